/**
 * Finds the work for which the calls of `replica.sync` wait, also in closed spaces and other tabs.
 * A search reads the store and asks the server about each open space, which is too much to do for
 * each call of a burst. But a call cannot use a search that began before it, so calls share
 * *rounds*: those that come during one search all belong to the next.
 *
 * A round also waits for the work of all earlier ones, so each space needs only one number: the
 * first round that still waits for it.
 */
import type { SyncGoal } from '../../api/features.js';
import type { ReplicaHost } from '../../host/replica-host.js';
import type { AppDefinition } from '../../model/index.js';
import { OxbowError, updateKey, type SpaceId } from '../../protocol/index.js';
import { whenCurrent } from '../../replica/links/reads.js';
import type { Receipt } from '../../replica/log/receipt.js';
import type { PendingUpdate } from '../../replica/space/space.js';
import { CarriedUpdate } from '../../replica/carried-update.js';

export interface WorkEvents {
  /** Something has happened that the next `advance` will find. */
  changed(): void;
  /** An update for which this round and all later ones have waited has its outcome. */
  committed(round: number, space: SpaceId, receipt: Receipt): void;
  /** The rounds `from` up to `to` cannot know whether their work is done. */
  failed(error: OxbowError, from: number, to: number): void;
}

/** The pending updates of one space. */
interface Pending {
  /** The round for imported updates, which have no receipts in the log. */
  round: number;
  /** In the order of their rounds. Committed ones are removed from the front. */
  readonly receipts: Map<Receipt, number>;
  /** Follows the imported updates by their keys, so that their rejections are noticed too. */
  readonly carried: Map<string, Receipt>;
}

/** An open space that has not caught up for the rounds `from` up to `to`. */
interface Behind {
  from: number;
  to: number;
  /** Set while the server is being asked. */
  cancel?: (() => void) | undefined;
}

export class SyncWork<A extends AppDefinition> {
  readonly #events: WorkEvents;
  readonly #pending = new Map<SpaceId, Pending>();
  readonly #behind = new Map<SpaceId, Behind>();
  #host: ReplicaHost<A> | undefined;
  /** The last round whose search has begun. */
  #begun = 0;
  /** The last round for which the spaces with stored updates are in memory. */
  #listed = 0;
  /** Set while the store is being read. The answer to any other search is outdated. */
  #listing: object | undefined;
  /** The open spaces of the next round. Undefined if no call waits for one. */
  #next: Set<SpaceId> | undefined;

  constructor(events: WorkEvents) {
    this.#events = events;
  }

  /** Call it again with each host that replaces this one. The returned function ends it. */
  watch(host: ReplicaHost<A>): () => void {
    this.#host = host;
    // The new host may find work for any of the calls.
    this.#listed = 0;
    this.#next ??= new Set();
    for (const pending of this.#pending.values()) {
      for (const receipt of pending.receipts.keys()) pending.receipts.set(receipt, 1);
      pending.round = 1;
      // These follow the spaces of the former host, and the next search finds them again.
      pending.carried.clear();
    }
    return () => {
      this.#host = undefined;
      this.#listing = undefined;
      for (const behind of this.#behind.values()) {
        behind.cancel?.();
        behind.cancel = undefined;
      }
    };
  }

  /** Adds the goal of a call, and returns its round. */
  join({ pending, open }: SyncGoal): number {
    for (const [space, updates] of pending) this.#add(space, updates);
    const next = this.#next ??= new Set();
    for (const space of open) next.add(space);
    return this.#begun + 1;
  }

  /** False while the store may have work for this round that we don't know of. */
  isListed(round: number): boolean {
    return round <= this.#listed;
  }

  /** Starts what is due. Returns the unfinished spaces, each with the first round that waits. */
  advance(): Map<SpaceId, number> {
    const host = this.#host;
    const left = new Map<SpaceId, number>();
    if (host === undefined) return left;
    if (this.#next !== undefined && this.#listing === undefined) this.#beginRound(host, this.#next);
    this.dropCommitted();
    for (const [space, { round, receipts }] of this.#pending) {
      const [first = round] = this.#imported(space) > 0 ? [] : receipts.values();
      left.set(space, first);
    }
    for (const [space, behind] of this.#behind) {
      if (!host.isAsked(space)) {
        behind.cancel?.();
        this.#behind.delete(space);
        continue;
      }
      left.set(space, Math.min(behind.from, left.get(space) ?? Infinity));
      if (!behind.cancel && host.machine.spaces.has(space)) this.#catchUp(host, space, behind);
    }
    return left;
  }

  dropCommitted(): void {
    for (const [space, pending] of this.#pending) {
      const { receipts, carried } = pending;
      for (const [receipt, round] of receipts) {
        if (receipt.stage !== 'committed') break;
        receipts.delete(receipt);
        this.#events.committed(round, space, receipt);
      }
      const imported = this.#imported(space);
      for (const [key, receipt] of carried) {
        if (receipt.stage === 'committed') this.#events.committed(pending.round, space, receipt);
        else if (imported > 0) break;
        carried.delete(key);
      }
      if (receipts.size + imported === 0) this.#pending.delete(space);
    }
  }

  /** How many updates the round still waits for. */
  updatesOf(round: number): number {
    let count = 0;
    for (const [space, pending] of this.#pending) {
      if (pending.round > round) continue;
      count += this.#imported(space);
      for (const [{ stage }, first] of pending.receipts) {
        if (first > round) break;
        if (stage !== 'committed') count += 1;
      }
    }
    return count;
  }

  #beginRound(host: ReplicaHost<A>, open: ReadonlySet<SpaceId>): void {
    const round = ++this.#begun;
    this.#next = undefined;
    for (const space of open) {
      const behind = this.#behind.get(space);
      if (behind === undefined) this.#behind.set(space, { from: round, to: round });
      else behind.to = round;
    }
    this.#list(host, round);
  }

  /** A space with pending updates stays in memory by itself, so it needs no `open`. */
  #list(host: ReplicaHost<A>, round: number): void {
    const listing = this.#listing = {};
    const fail = (error: OxbowError): void => this.#events.failed(error, this.#listed + 1, round);
    host.spacesWithUpdates((spaces, error) => {
      if (this.#listing !== listing) return;
      if (error !== undefined) fail(error);
      let unanswered = spaces.length + 1;
      const answered = (): void => {
        if (--unanswered > 0) return;
        this.#listing = undefined;
        this.#listed = round;
        this.#events.changed();
      };
      for (const space of host.isClosed ? [] : spaces) {
        host.want(space, (opened) => {
          if (this.#listing !== listing) return;
          if (opened.ok) this.#add(space, opened.value.pending());
          else fail(opened.error);
          answered();
        });
      }
      answered();
    });
  }

  /** Rounds that begin after the question need another one, which follows the answer. */
  #catchUp(host: ReplicaHost<A>, space: SpaceId, behind: Behind): void {
    const { from, to } = behind;
    try {
      behind.cancel = whenCurrent(host.machine, space, () => {
        behind.cancel = undefined;
        behind.from = to + 1;
        if (behind.to === to) this.#behind.delete(space);
        this.#events.changed();
      });
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      this.#behind.delete(space);
      this.#events.failed(error, from, to);
    }
  }

  /** The updates may come from the store, so they count for each round that still reads it. */
  #add(space: SpaceId, updates: readonly PendingUpdate[]): void {
    if (updates.length === 0) return;
    const round = this.#listed + 1;
    const pending: Pending =
      this.#pending.get(space) ?? { round, receipts: new Map(), carried: new Map() };
    this.#pending.set(space, pending);
    for (const { receipt } of updates) {
      if (receipt === undefined || pending.receipts.has(receipt)) continue;
      pending.receipts.set(receipt, round);
    }
    const replica = this.#host?.machine.space(space);
    if (replica === undefined || this.#imported(space) === 0) return;
    for (const { own, isAwaited, update } of replica.insides.state.layers.log.entries) {
      const key = updateKey(update.id);
      if (own || !isAwaited || pending.carried.has(key)) continue;
      pending.carried.set(key, new CarriedUpdate(update, replica));
    }
  }

  /** How many updates from `importUnsynced` wait in the space. */
  #imported(space: SpaceId): number {
    const replica = this.#host?.machine.space(space);
    return replica === undefined ? 0 : replica.awaitedCount - replica.unsettledCount;
  }
}
