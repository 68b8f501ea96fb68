import { describe, expect, it, vi } from 'vitest';
import type { OpenForm } from './open-form.js';
import { keptInSession } from '../../testing/kept-in-session.js';
import { forgetUnfinished, keepUnfinished, keptUnfinished } from './unfinished.js';

const unfinished: OpenForm = {
  draft: {
    bookingId: 'b1', zone: 'Europe/Berlin', title: 'Review', notes: '', isPrivate: true,
    slot: { room: 'blue', start: 1, end: 2 }, wishes: [], invited: ['ann'],
  },
  form: {
    zone: 'Europe/Berlin',
    title: 'Review of', notes: '', isPrivate: true,
    slot: { room: 'blue', date: '2026-10-25', from: '02:30', to: '03:30', fromFold: 'second' },
    wishes: [{ key: 'w', room: 'hall', date: '', from: '' }],
    invited: ['ann', 'cal'],
    repeat: { every: 'week', times: '', until: '2026-12-25' },
  },
};

describe('a form that the user has begun', () => {
  const kept = keptInSession();

  it('comes back unchanged after a reload, but only to its owner and until it is finished', () => {
    keepUnfinished('team ann', unfinished);
    expect(keptUnfinished('team ann')).toMatchObject(unfinished);
    expect(keptUnfinished('team bob')).toBeUndefined();
    forgetUnfinished();
    expect(keptUnfinished('team ann')).toBeUndefined();
  });

  it('is forgotten if the stored data cannot be read or the browser keeps none', () => {
    keepUnfinished('team ann', unfinished);
    for (const key of kept.keys()) kept.set(key, '{"owner":"team ann"');
    expect(keptUnfinished('team ann')).toBeUndefined();
    vi.stubGlobal('sessionStorage', {
      getItem: () => {
        throw new DOMException('no', 'SecurityError');
      },
    });
    expect(keptUnfinished('team ann')).toBeUndefined();
  });
});
