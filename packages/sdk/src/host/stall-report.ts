/**
 * Reports why updates cannot be sent. If the token is wrong or no server runs, a program that
 * awaits `committed` would wait silently. `health.stalled` has the reason, but only for code that
 * reads it.
 */
import type { Clock } from '../drivers/clock.js';
import type { AppDefinition } from '../model/index.js';
import { OxbowError } from '../protocol/index.js';
import { unreachableMs } from '../protocol/data/limits.js';
import { alsoUnavailable } from '../replica/links/token-errors.js';
import type { Stall } from '../replica/primitives/stall.js';
import type { Page } from './page.js';

interface Reporting {
  readonly onReport: (error: OxbowError) => void;
  readonly dev: boolean;
  readonly app: { readonly version: number };
}

/**
 * The pause between a change and the check for problems. A check after each single change would
 * make a mutation a quarter slower.
 */
const LOOK_MS = 100;

/** Refusals that concern only one space. */
export const REFUSALS: ReadonlySet<string> = new Set([
  'forbidden', 'access-failed', 'space-too-large', 'too-many-replicas', 'user-quota-used',
  'update-newer', 'app-older', 'migration-stopped',
]);

/**
 * Reports each code once. A refusal is reported immediately, and so is a newer version of the app
 * on the server. An unreachable server is reported only after a while. In a browser that is normal,
 * so there it is reported only in development mode (`dev`). Refusals that concern one space are
 * reported once for each space.
 */
export function reportStalls<A extends AppDefinition>(
  page: Pick<Page<A>, 'present' | 'ask'>, clock: Pick<Clock, 'after'>,
  { onReport, dev, app }: Reporting,
): void {
  const told = new Set<string>();
  const tell = ({ code, message }: Stall, once = code): void => {
    if (told.has(once)) return;
    told.add(once);
    onReport(new OxbowError(code, message));
    if (code !== 'login-required') return;
    // Only the leader tab has called the token function.
    const failed = page.present.machine.sessions.all.find(({ loginError }) => loginError);
    if (failed?.loginError) onReport(alsoUnavailable(failed.loginError));
  };
  let downSinceMs: number | undefined;
  const look = (): void => {
    isLookDue = false;
    const host = page.present;
    const { links, spaceIds } = host.machine;
    // The next session can expire as well.
    if (links.every(({ state }) => state === 'live')) told.delete('login-required');
    for (const { state, code, reason = '', appVersion = 0 } of links) {
      if (state === 'refused' && code !== undefined) tell({ code, message: reason });
      if (appVersion > app.version) tell(outdated(appVersion, app.version));
      // The server refuses a newer page, but this one may reach it through an older leader tab.
      else if (appVersion > 0 && appVersion < app.version) {
        tell({ ...outdated(appVersion, app.version), code: 'app-newer' });
      }
    }
    const stalls = spaceIds.map((space) => host.facts(space)?.stalled);
    for (const stall of stalls) {
      // These refusals are reported once for each space. Their message contains the name of the
      // space, so each message is reported once.
      if (stall !== undefined && REFUSALS.has(stall.code)) tell(stall, stall.message);
    }
    const down = stalls.find((stall) => stall?.code === 'not-connected');
    downSinceMs = down && (downSinceMs ?? host.now);
    if (down === undefined || downSinceMs === undefined || (isBrowser() && !dev)) return;
    // During the first attempt, no reason is known. Wait for its failure.
    const isKnown = links.some(({ reason }) => reason !== undefined);
    if (isKnown && host.now - downSinceMs >= unreachableMs) tell(down);
  };
  let isLookDue = false;
  page.ask(({ machine }) => machine.onHealthChange(() => {
    if (isLookDue) return;
    isLookDue = true;
    clock.after(LOOK_MS, look);
  }));
  page.present.machine.onHealth();
}

const outdated = (theirs: number, ours: number): Stall => ({
  code: 'app-outdated',
  message: `The server runs version ${theirs} of the app, this is version ${ours}. ` +
    'Run the newer version once your changes are saved.',
});

/** This is true in workers, too. Node's `navigator` has no `onLine`. */
const isBrowser = (): boolean => typeof navigator === 'object' && 'onLine' in navigator;
