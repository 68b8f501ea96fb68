import { describe, expect, it } from 'vitest';
import type { SyncState } from './SyncStatus.js';
import { daysOf, linkAfter, linkOf, refusalOf, waitingText, warningOf } from './sync-words.js';

const wire = { transport: 'ws://x' } as const;
const disk = { kind: 'indexeddb', status: 'ok' } as const;

describe('the state of the connection in words', () => {
  it('one live link is enough to be online, but not a link that is being tried again', () => {
    expect(linkOf([])).toBe('offline');
    expect(linkOf([{ ...wire, state: 'waiting' }])).toBe('offline');
    expect(
      linkOf([
        { ...wire, state: 'waiting' },
        { ...wire, state: 'connecting' },
      ]),
    ).toBe('connecting');
    expect(linkOf([{ ...wire, state: 'resuming' }])).toBe('online');
    expect(linkOf([{ ...wire, state: 'live', leaderless: ['team'] }])).toBe('offline');
    expect(
      linkOf([
        { ...wire, state: 'refused', code: 'x' },
        { ...wire, state: 'live' },
      ]),
    ).toBe('online');
  });

  it('a link that was down does not show as connecting at each attempt', () => {
    const seen = (['connecting', 'offline', 'connecting', 'online', 'connecting'] as const);
    let link: SyncState['link'] = 'connecting';
    expect(seen.map((next) => (link = linkAfter(link, next))))
      .toEqual(['connecting', 'offline', 'offline', 'online', 'connecting']);
  });

  it('warns if bookings are lost when the page closes, and if the server refuses the user', () => {
    expect(warningOf(disk, [{ ...wire, state: 'live' }])).toBeUndefined();
    expect(
      warningOf({ kind: 'memory', status: 'memory', code: 'store-unavailable' }, []),
    ).toContain('lost');
    expect(warningOf({ ...disk, status: 'failing', code: 'store-full' }, [])).toContain(
      'store-full',
    );
    expect(warningOf(disk, [{ ...wire, state: 'refused', code: 'token-invalid' }])).toContain(
      'token-invalid',
    );
  });

  it('says so if there is a connection but no data is arriving', () => {
    expect(warningOf(disk, [{ ...wire, state: 'live' }], { code: 'no-progress' })).toContain('no-progress');
    expect(warningOf(disk, [{ ...wire, state: 'waiting' }], { code: 'not-connected' })).toBeUndefined();
  });

  it('explains a server whose release was rolled back without a message for developers', () => {
    const refused = { ...wire, state: 'refused', code: 'app-newer', reason: 'Update the server first.' } as const;
    expect(warningOf(disk, [refused]))
      .toBe('The server runs an earlier version of the calendar, so nothing syncs for now. This device keeps your changes.');
  });

  it('says whether the server refuses the user completely or only in this space', () => {
    const refused = { ...wire, state: 'refused', code: 'token-invalid' } as const;
    expect(refusalOf(undefined, [refused])).toBe('token-invalid');
    expect(refusalOf({ code: 'forbidden' }, [{ ...wire, state: 'live' }])).toBe('forbidden');
    expect(warningOf(disk, [], { code: 'forbidden' })).toContain('haven’t been sent');
    // Another node accepts the user.
    expect(refusalOf(undefined, [refused, { ...wire, state: 'live' }])).toBeUndefined();
    expect(refusalOf({ code: 'not-connected' }, [])).toBeUndefined();
  });

  it('counts the full days for which the oldest change has waited', () => {
    expect([undefined, 23 * 3_600_000, 49 * 3_600_000].map(daysOf)).toEqual([0, 0, 2]);
  });

  it('describes each change that waits', () => {
    const titleOf = (id: string) => (id === 'b1' ? 'Planning' : undefined);
    expect(waitingText('book', { id: 'b2', title: 'Retro' }, titleOf)).toBe('Book “Retro”');
    expect(waitingText('move', { id: 'b1' }, titleOf)).toBe('Move “Planning”');
    expect(waitingText('edit', { id: 'b9' }, titleOf)).toBe('Change “a booking”');
    expect(waitingText('addRoom', { id: 'r', name: 'Kiln' }, titleOf)).toBe('Add the room “Kiln”');
    expect(waitingText('cancel', null, titleOf)).toBe('Cancel a booking');
  });
});
