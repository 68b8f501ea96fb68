/**
 * The leader tab's share of a recovery, beyond the reissue in each open space (reissue.ts).
 *
 * - It opens the closed spaces, because their commits may be lost as well.
 * - It keeps a space open while the user has no right to it, because the invitation may return.
 * - It sends only a few updates ahead, because the server refuses all of them if one has to wait.
 * - It keeps the author's order between spaces, which the server does only while it still waits.
 */
import type { ReplicaHost } from '../../host/replica-host.js';
import type { AppDefinition } from '../../model/index.js';
import { seenSpacesMax } from '../../protocol/data/limits.js';
import { DelayedUpdates } from '../../protocol/exchange/delayed-updates.js';
import { isForeign, isRecoveringHistory, realHistory } from '../../protocol/index.js';
import type { FormerPlace, OxbowError, SpaceId, Update } from '../../protocol/index.js';
import { mayReturn, wasCommitted, wasCommittedIn } from '../../protocol/wire/returning.js';
import { ownCommits, ownIn, ruleOf } from '../../replica/identity/own-commits.js';
import type { Extension } from '../../replica/extensions.js';
import type { OpenSpace } from '../../replica/space/open-space.js';
import { readSummaries } from './stored.js';

const AHEAD_MAX = 16;
/** How many closed spaces are downloaded at a time. */
const LOADING_MAX = 4;
const RETRY_MS = 5_000;
const DAY_MS = 86_400_000;

export class Recovery<A extends AppDefinition> implements Extension {
  readonly #host: ReplicaHost<A>;
  /** The server's history, as it has last named it. */
  #history = '';
  /** When to go through the store again. */
  #sweepAtMs = 0;
  /** The stored spaces that must still be opened. */
  #due: SpaceId[] = [];
  /** Each turn asks for `unchecked`, perhaps for days. */
  readonly #counts =
    new WeakMap<object, { recoverableCommits: unknown; csn: number; count: number }>();
  #isReading = false;
  /** True until every space with own commits has met the present history, or was refused. */
  #isGathering = false;

  constructor(host: ReplicaHost<A>) {
    this.#host = host;
    host.machine.extend('recovery', this);
  }

  /** How many own commits of the space may have to go back to the server. */
  unchecked({ replica: { insides: { state } } }: OpenSpace): number {
    const history = this.#history;
    if (!isRecoveringHistory(history) || !isForeign(realHistory(state.history), history)) return 0;
    const { recoverableCommits, kept, csn } = state;
    const known = this.#counts.get(state);
    if (known?.recoverableCommits === recoverableCommits && known.csn === csn) return known.count;
    const own = [...recoverableCommits, ...ownIn(state, kept.entries())];
    const count = own.filter(mayReturn).length;
    this.#counts.set(state, { recoverableCommits, csn, count });
    return count;
  }

  isNeeded(open: OpenSpace): boolean {
    return this.#host.isLeaderTab && this.unchecked(open) > 0;
  }

  endTurn(): void {
    const { machine, isLeaderTab, isClosed } = this.#host;
    if (!isLeaderTab || isClosed) return void (this.#sweepAtMs = 0);
    if (!this.#noteHistory()) {
      // An exchange takes its delays when it begins, which may be with the server's first answer.
      for (const open of machine.spaces.values()) {
        if (isRecoveringHistory(open.replica.insides.state.history)) this.#pace(open);
      }
    }
    const isRecovering = isRecoveringHistory(this.#history);
    if (!isRecovering && !(this.#history && machine.app.access?.keepOwnUpdatesDays)) return;

    const all = isRecovering ? [...machine.spaces.values()] : [];
    const loading = all.filter((open) => this.isNeeded(open) && this.#isServed(open)).length;
    if (!this.#isReading && machine.now >= this.#sweepAtMs) this.#listSpaces();
    if (!this.#isReading && loading < LOADING_MAX) this.#openNext();
    for (const open of all) this.#pace(open);

    const wasGathering = this.#isGathering;
    this.#isGathering = isRecovering && (this.#isReading || loading > 0);
    if (!wasGathering || this.#isGathering) return;
    for (const peer of machine.syncLinks.values()) for (const { space } of all) peer.changed(space);
  }

  /** Returns false if no link has named the server's history yet. */
  #noteHistory(): boolean {
    const { spaces, syncLinks } = this.#host.machine;
    for (const peer of syncLinks.values()) {
      for (const space of spaces.keys()) {
        const history = peer.historyOf(space) || peer.refusingHistory;
        if (!history) continue;
        if (history !== this.#history) this.#sweepAtMs = 0;
        this.#history = history;
        return true;
      }
    }
    return false;
  }

  /** False if nothing moves in the space for now, so that other spaces must not wait for it. */
  #isServed({ isDetached, forbidden }: OpenSpace): boolean {
    return !isDetached && forbidden === undefined;
  }

  #listSpaces(): void {
    const host = this.#host;
    const history = this.#history;
    this.#isReading = true;
    this.#sweepAtMs = host.now + DAY_MS;
    readSummaries(host, (read) => {
      this.#due = [...read.ok ? read.value : []].flatMap(([space, { rows, hasOwnCommits }]) => {
        const isBehind = isRecoveringHistory(history) && rows?.history !== history;
        return (rows === undefined ? hasOwnCommits : isBehind) ? space : [];
      });
      if (!read.ok) this.#sweepAtMs = host.now + RETRY_MS;
      this.#afterReading(read);
    });
  }

  #openNext(): void {
    const space = this.#due.pop();
    if (space === undefined) return;
    this.#isReading = true;
    this.#host.want(space, (opened) => {
      const open = this.#host.machine.spaces.get(space);
      if (open !== undefined && this.#host.isLeaderTab) this.#dropExpired(open);
      this.#afterReading(opened);
    });
  }

  #afterReading(result: { ok: true } | { ok: false; error: OxbowError }): void {
    const { isClosed, config, machine } = this.#host;
    this.#isReading = false;
    if (isClosed) return;
    // If the store cannot be opened, `health.storage` says so already.
    if (!result.ok && result.error.code !== 'store-unavailable') config.onReport?.(result.error);
    machine.onHealth();
  }

  /** See `AccessRule.keepOwnUpdatesDays`. */
  #dropExpired(open: OpenSpace<A>): void {
    const { config: { app, clock }, machine } = this.#host;
    const { state, settler } = open.replica.insides;
    if (!state.isDropped || realHistory(state.history) !== this.#history) return;
    const oldestAt = clock.now() - (app.access?.keepOwnUpdatesDays ?? 0) * DAY_MS;
    const young = state.recoverableCommits.filter(({ at }) => at > oldestAt);
    // The server may say that the space was deleted since.
    if (young.length > 0) machine.linger(open.space, machine.now);
    if (young.length === state.recoverableCommits.length) return;
    settler.setRecoverableCommits(young);
    // The files that only these commits have named go, too.
    machine.dropRows(open);
  }

  #pace(open: OpenSpace<A>): void {
    const { state } = open.replica.insides;
    state.delays ??= (link, alsoWaits) => {
      const mustWait = (update: Update): boolean =>
        alsoWaits?.(update) === true || this.#mustWait(open, update);
      const delays = state.layers.neighbours?.delays(link, mustWait)
        ?? new DelayedUpdates(mustWait);
      const { toSend } = delays;
      delays.toSend = (update) =>
        this.#withHeldPlaces(open, this.#withRightsInOrder(open, toSend(update)));
      return delays;
    };
  }

  /**
   * Keeps the author's order between a space and the one with its members. Otherwise a user could
   * leave before their work is back, or a member could read what was written after their removal.
   * The server does the waiting, because only it can give up on a right that never returns.
   */
  #withRightsInOrder(home: OpenSpace<A>, update: Update): Update {
    const { id, context, context: { was } } = update;
    const { state: ours } = home.replica.insides;
    if (!wasCommitted(was) || ours.held(id)?.own !== true) return update;
    const members = ruleOf(ours);
    let { after } = was;
    for (const other of this.#host.machine.spaces.values()) {
      const { space, replica: { insides: { state } } } = other;
      if (Object.hasOwn(after, space)) continue;
      if (space !== members && !wasCommittedIn(was, ruleOf(state))) continue;
      const csn = lastOwnBefore(other, was);
      if (csn !== undefined) after = { ...after, [space]: csn };
    }
    return { ...update, context: { ...context, was: { ...was, after } } };
  }

  /**
   * Names the places of the updates that wait on this device in other spaces. The server may not
   * have seen those, so after the waiting period it would let the updates of others skip them.
   */
  #withHeldPlaces(home: OpenSpace<A>, update: Update): Update {
    const { id, context, context: { was } } = update;
    if (!wasCommitted(was) || home.replica.insides.state.held(id)?.own !== true) return update;
    const others = [...this.#host.machine.spaces.values()].filter((other) => other !== home);
    const placesIn = (isServed: boolean): Map<string, number> => earliestPlaces(others
      .flatMap((other) => (this.#isServed(other) === isServed ? this.#heldIn(other, was) : [])));
    // Each space gets one place. Work that lacks its right needs it most, because it can't ask.
    const next = new Map(Object.entries(was.next ?? {}));
    for (const [space, us] of new Map([...placesIn(true), ...placesIn(false)])) {
      next.set(space, Math.min(us, next.get(space) ?? Infinity));
    }
    const named = Object.fromEntries([...next].slice(0, seenSpacesMax));
    return { ...update, context: { ...context, was: { ...was, next: named } } };
  }

  /** Work that lacks its right keeps its place only behind an update that may bring that right. */
  #heldIn(open: OpenSpace<A>, sent: FormerPlace): (FormerPlace | undefined)[] {
    const { state } = open.replica.insides;
    if (this.#isServed(open)) {
      return [state.layers.log.entries.find(({ own }) => own)?.update.context.was];
    }
    if (!wasCommittedIn(sent, ruleOf(state))) return [];
    return ownCommits(state).map(({ body }) => body?.context.was)
      .filter((was) => was !== undefined && was.us > sent.us);
  }

  #mustWait(open: OpenSpace<A>, { id, context: { was } }: Update): boolean {
    const { state } = open.replica.insides;
    if (state.held(id)?.own !== true) return false;
    const first = state.held({ ...id, seq: state.settledSeq(id.replica) + 1 })?.update;
    if (first?.context.was && id.seq >= first.id.seq + AHEAD_MAX) return true;
    const { joint, spaces } = this.#host.machine;
    if (was === undefined || joint === undefined) return false;
    return this.#isGathering || [...spaces.values()].some((other) =>
      other !== open && this.#isServed(other) && hasEarlier(other, was));
  }
}

/** True if the space may have the only record of work that the server has lost. */
export const awaitsRecovery = (
  { extensions }: { readonly extensions: readonly Extension[] }, open: OpenSpace,
): boolean => extensions.some((one) => one instanceof Recovery && one.isNeeded(open));

/** For each space, the time of the first of these commits, or of those behind them. */
function earliestPlaces(all: readonly (FormerPlace | undefined)[]): Map<string, number> {
  const earliest = new Map<string, number>();
  for (const held of all) {
    if (!wasCommitted(held)) continue;
    const places = Object.keys(held.csns).map((space) => [space, held.us] as const);
    for (const [space, us] of [...places, ...Object.entries(held.next ?? {})]) {
      // The time of a pending update is only a lower bound, and must not block the one before it.
      earliest.set(space, Math.min(Math.max(us, held.us), earliest.get(space) ?? Infinity));
    }
  }
  return earliest;
}

/** The number of the last own commit before `place` that may still have to return to the space. */
function lastOwnBefore({ space, replica }: OpenSpace, place: FormerPlace): number | undefined {
  const { recoverableCommits, layers: { log } } = replica.insides.state;
  const isEarlier = (was: FormerPlace | undefined): boolean =>
    wasCommitted(was) && was.history === place.history && was.us < place.us;
  const pending = log.entries.findLast(({ own, update }) => own && isEarlier(update.context.was));
  const last = pending?.update
    ?? recoverableCommits.findLast(({ body }) => isEarlier(body?.context.was))?.body;
  return last?.context.was?.csns?.[space];
}

/** True if a lost update waits in this space that came before `place` in a space of both. */
function hasEarlier({ replica }: OpenSpace, place: FormerPlace): boolean {
  for (const { own, update: { context: { was } } } of replica.insides.state.layers.log.entries) {
    if (!own) continue;
    if (!wasCommitted(was) || (wasCommitted(place) && was.us >= place.us)) return false;
    if (Object.keys(was.csns).some((space) => Object.hasOwn(place.after, space))) return true;
  }
  return false;
}
