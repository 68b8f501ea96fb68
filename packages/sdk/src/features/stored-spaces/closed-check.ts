/**
 * Finds the closed spaces on this device that an operator has erased, or to which the user's right
 * has ended. A server tells that only about spaces that a client asks for. So the leader tab passes
 * the stored spaces to the `Refresher` one after the other. This file decides which are due.
 *
 * It checks all of them when it has connected, at most once an hour, and at least once a day. When
 * a right ends, it checks at once the spaces that follow the same rule.
 */
import type { ReplicaHost } from '../../host/replica-host.js';
import type { AppDefinition } from '../../model/index.js';
import { OxbowError, type SpaceId } from '../../protocol/index.js';
import type { OpenSpace } from '../../replica/space/open-space.js';
import type { Refresher } from './refresh.js';
import { stored } from './stored.js';

/** The spaces that the app opens at its start go first. */
const START_MS = 3_000;
const STEP_MS = 100;
const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

/** With more spaces due than this, the store is not listed again for a rule that was planned. */
const BACKLOG = 16;

/** After these failures the server has not answered, so the space is still due. */
const UNANSWERED: readonly string[] = ['not-connected', 'no-progress', 'replica-closed'];

/**
 * Returns a function that ends the checks. `watchedMs` tells when a space was last known to be
 * watched by `keepOffline`, which hears of an erasure or an ended right by itself.
 */
export function checkClosedSpaces<A extends AppDefinition>(
  host: ReplicaHost<A>, refresher: Refresher<A>,
  watchedMs: (space: SpaceId) => number | undefined = () => undefined,
): () => void {
  const { machine, config: { app, clock, onReport } } = host;
  const due = new Set<SpaceId>();
  /** Those of them that follow a rule under which a right has ended, and these rules. */
  const suspects = new Set<SpaceId>();
  const rules = new Set<string | undefined>();
  let listings = 0;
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

  /** Without `isSuspect`, all stored spaces become due. */
  const plan = (isSuspect?: (space: SpaceId) => boolean): void => {
    listings += 1;
    stored(host, (names) => {
      listings -= 1;
      if (host.isClosed) return;
      // If the store cannot be opened, `health.storage` says so already.
      if (!names.ok && names.error.code === 'store-unavailable') return;
      if (!names.ok) return onReport?.(names.error);
      for (const space of names.value) {
        if (isSuspect?.(space) === false) continue;
        due.add(space);
        if (isSuspect !== undefined) suspects.add(space);
      }
      look();
    });
  };

  const planRule = (rule: string | undefined): void => {
    if (rules.has(rule) && (due.size > BACKLOG || listings > BACKLOG / 4)) return;
    rules.add(rule);
    plan((space) => ruleOf(space) === rule);
  };

  const isWatched = (space: SpaceId): boolean =>
    !suspects.has(space) && host.now - (watchedMs(space) ?? -Infinity) < HOUR_MS;

  const look = (): void => {
    if (!canAsk()) return;
    const isLinkNew = [...machine.syncLinks.values()].some(({ sinceMs }) => sinceMs > checkedMs);
    if (host.now >= checkedMs + (isLinkNew ? HOUR_MS : DAY_MS)) {
      checkedMs = host.now;
      cancelStart = clock.after(START_MS, () => {
        if (canAsk()) plan();
        else checkedMs = -Infinity;
      });
    }
    for (const open of machine.spaces.values()) {
      if (open.forbidden?.code !== 'access-ended') ended.delete(open);
      else if (app.access !== undefined && !ended.has(open)) {
        ended.add(open);
        planRule(ruleOf(open.space));
      }
    }
    // A space in memory is on the link, or has just left it.
    for (const { space, isDetached } of machine.spaces.values()) if (!isDetached) due.delete(space);
    if (isBusy) return;
    for (const space of due) {
      if (!isWatched(space)) return check(space);
      due.delete(space);
    }
    if (listings > 0) return;
    suspects.clear();
    rules.clear();
  };

  const check = (space: SpaceId): void => {
    isBusy = true;
    due.delete(space);
    refresher.add({ space, isOnlyCheck: true }, (result) => void clock.after(STEP_MS, () => {
      if (!result.ok && UNANSWERED.includes(result.error.code)) due.add(space);
      isBusy = false;
      look();
    }));
  };

  const stop = machine.onHealthChange(look);
  look();
  return () => {
    isStopped = true;
    cancelStart?.();
    stop();
  };
}
