/**
 * Finds the closed spaces on this device that an operator has erased, or to which the user's right
 * has ended. A server tells that only about spaces that a client asks for. So the leader tab opens
 * the stored spaces one after the other, each until it is up to date or refused, and the usual code
 * drops the rows.
 *
 * It checks all of them when it has connected, at most once an hour, and at least once a day. When
 * a right ends, it checks at once the spaces that follow the same rule.
 */
import type { ReplicaHost } from '../../host/replica-host.js';
import type { AppDefinition } from '../../model/index.js';
import { isForeign, OxbowError, type SpaceId } from '../../protocol/index.js';
import type { OpenSpace } from '../../replica/space/open-space.js';
import { hasRows, stored } from './stored.js';

/** The spaces that the app opens at its start go first. */
const START_MS = 3_000;
const STEP_MS = 100;
const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

/** Returns a function that ends the checks. */
export function checkClosedSpaces<A extends AppDefinition>(host: ReplicaHost<A>): () => void {
  const { machine, config: { app, clock, onReport } } = host;
  const due = new Set<SpaceId>();
  /** The spaces whose end was noticed. */
  const ended = new WeakSet<OpenSpace<A>>();
  let checkedMs = -Infinity;
  let cancelStart: (() => void) | undefined;
  let isBusy = false;
  let isStopped = false;

  const canAsk = (): boolean =>
    !isStopped && !host.isClosed && host.isLeaderTab && machine.syncLinks.size > 0;

  const ruleOf = (space: SpaceId): string | undefined => {
    try {
      return app.access?.from(space);
    } catch (cause) {
      const problem = `access.from throws for '${space}'. Let it return a name for every space.`;
      onReport?.(new OxbowError('access-failed', problem, { cause }));
      return undefined;
    }
  };

  const plan = (isDue: (space: SpaceId) => boolean): void => stored(host, (names) => {
    if (host.isClosed) return;
    // If the store cannot be opened, `health.storage` says so already.
    if (!names.ok && names.error.code === 'store-unavailable') return;
    if (!names.ok) return onReport?.(names.error);
    for (const space of names.value) if (isDue(space)) due.add(space);
    look();
  });

  const look = (): void => {
    if (!canAsk()) return;
    const isLinkNew = [...machine.syncLinks.values()].some(({ sinceMs }) => sinceMs > checkedMs);
    if (host.now >= checkedMs + (isLinkNew ? HOUR_MS : DAY_MS)) {
      checkedMs = host.now;
      cancelStart = clock.after(START_MS, () => {
        if (canAsk()) plan(() => true);
        else checkedMs = -Infinity;
      });
    }
    for (const open of machine.spaces.values()) {
      if (open.forbidden?.code !== 'access-ended') ended.delete(open);
      else if (app.access !== undefined && !ended.has(open)) {
        ended.add(open);
        const rule = ruleOf(open.space);
        plan((space) => ruleOf(space) === rule);
      }
    }
    // A space in memory is on the link, or has just left it.
    for (const space of due) if (machine.spaces.get(space)?.isDetached === false) due.delete(space);
    const [next] = due;
    if (next !== undefined && !isBusy) check(next);
  };

  const check = (space: SpaceId): void => {
    isBusy = true;
    due.delete(space);
    const finish = (): void => void clock.after(STEP_MS, () => {
      isBusy = false;
      look();
    });
    host.want(space, (opened) => {
      if (!opened.ok && canAsk()) onReport?.(opened.error);
      const open = machine.spaces.get(space);
      // The app may have forgotten the space since it was listed.
      if (open === undefined || !hasRows(open.replica.head)) return finish();
      machine.linger(space, host.now);
      const storedCsn = open.replica.csn;
      let isAnswered = false;
      const stop = machine.onHealthChange(() => {
        const { history, csn } = open.replica.head;
        let isDone = false;
        for (const peer of machine.syncLinks.values()) {
          const theirs = peer.toldOf(space)?.theirs;
          isAnswered ||= theirs !== undefined;
          isDone ||= peer.refusalOf(space) !== undefined
            || (theirs !== undefined && theirs.csn <= csn && !isForeign(theirs.history, history));
        }
        if (!isDone && canAsk() && !open.isDetached) return;
        stop();
        // A space that takes too long to load waits for the next round, or it would load for ever.
        if (!isDone && !(isAnswered && canAsk())) due.add(space);
        // The cache needs a few seconds to find the files that the server has deleted.
        if (csn !== storedCsn && (host.files?.health(space)?.hereBytes ?? 0) > 0) {
          machine.linger(space, host.now);
        } else if (!host.isAsked(space) && host.isAskedElsewhere?.(space) !== true) {
          machine.release(open, host.now);
        }
        finish();
      });
    });
  };

  const stop = machine.onHealthChange(look);
  look();
  return () => {
    isStopped = true;
    cancelStart?.();
    stop();
  };
}
