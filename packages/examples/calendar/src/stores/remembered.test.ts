import { beforeEach, describe, expect, it, vi } from 'vitest';
import { keptInSession } from '../testing/kept-in-session.js';
import { rememberOffline, worksOffline } from './remembered.js';

describe('the choice to work offline', () => {
  const kept = keptInSession();
  beforeEach(() => void vi.stubGlobal('localStorage', sessionStorage));

  it('does not pass to the next user of the browser', () => {
    rememberOffline('ann', true);
    expect(worksOffline('ben')).toBe(false);
    expect(worksOffline('ann')).toBe(true);
  });

  it('survives the update from a page that stored it without a name', () => {
    kept.set('oxbow-calendar.offline', 'yes');
    expect(worksOffline('ann')).toBe(true);
    expect(worksOffline('ben')).toBe(false);
    expect(worksOffline('ann')).toBe(true);
  });
});
