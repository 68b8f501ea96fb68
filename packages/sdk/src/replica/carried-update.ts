/**
 * Follows an update that was imported from a file (rescue.ts) until its outcome is known. It has
 * the id of another replica, and the log stores no stages for such updates. So its state is looked
 * up in the log and in the kept commits whenever somebody asks. This also works when the same file
 * is imported again after a restart.
 */
import type { AppDefinition } from '../model/index.js';
import { isRival, updateKey } from '../protocol/index.js';
import type {
  CommitEntry, Mark, ReplicaId, Update, UpdateId, Value,
} from '../protocol/index.js';
import { keptCommitsWith } from './log/kept-by-id.js';
import { isEntryOf } from './log/recent-log.js';
import { isSameWish, type LogEntry } from './log/log.js';
import type { FinalOutcome, Receipt as Held, Stage } from './log/receipt.js';
import type { SpaceReplica } from './space/space.js';

type Reader<A extends AppDefinition> = Pick<SpaceReplica<A>, 'insides' | 'subscribe' | 'askedFor'>;

/** The update is settled, but its outcome is no longer known here. */
const UNKNOWN: FinalOutcome = { kind: 'unknown' };

export class CarriedUpdate<A extends AppDefinition> implements Held {
  readonly #update: Update;
  readonly #replica: Reader<A>;
  /** The latest known outcome. It no longer changes once `#isFinal` is true. */
  #outcome: FinalOutcome = { kind: 'applied' };
  #isFinal = false;
  /**
   * The id that the update had in the log when it was last there. If a server sends all committed
   * rows at once, we may only learn that the update with this id is settled.
   */
  #heldAs: UpdateId;

  constructor(update: Update, replica: Reader<A>) {
    this.#update = update;
    this.#replica = replica;
    this.#heldAs = update.id;
  }

  get id(): UpdateId {
    return this.#update.id;
  }

  get name(): string {
    return this.#update.name;
  }

  get args(): Value {
    return this.#replica.askedFor(this.#update);
  }

  get at(): number {
    return this.#update.at;
  }

  /** The stages between `local` and `committed` are not known for updates of other replicas. */
  get stage(): Stage {
    this.#look();
    return this.#isFinal ? 'committed' : 'local';
  }

  get outcome(): FinalOutcome {
    this.#look();
    return this.#outcome;
  }

  /** Whether the update is in the log or settled. */
  get isKnown(): boolean {
    return this.held !== undefined || this.#settledAs() !== undefined;
  }

  onChange(fn: () => void): () => void {
    let { stage, outcome } = this;
    return this.#replica.subscribe(() => {
      const before = { stage, outcome };
      ({ stage, outcome } = this);
      if (stage !== before.stage || outcome !== before.outcome) fn();
    });
  }

  #look(): void {
    if (this.#isFinal) return;
    const { held } = this;
    if (held !== undefined) this.#heldAs = held.update.id;
    const settled = held === undefined ? this.#settledAs() : undefined;
    this.#outcome = held?.outcome ?? settled ?? this.#outcome;
    this.#isFinal = settled !== undefined;
  }

  /** The id that the update has here, as a pending one, in a commit or as a conflict. */
  get presentId(): UpdateId | undefined {
    const found = this.held?.update.id ?? this.settledId;
    if (found !== undefined) return found;
    const { id, formerly = id, name, at } = this.#update;
    const { conflicts, ids } = this.#replica.insides.state;
    return [id, ids.reissued.get(updateKey(formerly))].map((one) => one && conflicts.get(one))
      .find((conflict) => conflict?.name === name && conflict.askedAt === at)?.id;
  }

  /**
   * The update's entry in the log. The entry has one of our own ids if the server was restored
   * before it committed the update.
   */
  get held(): LogEntry | undefined {
    const { id, formerly = id } = this.#update;
    const { state } = this.#replica.insides;
    const held = state.held(id);
    if (held !== undefined && isSameUpdate(held.update, this.#update)) return held;
    return state.layers.log.withFirstId(formerly)
      .find(({ own, update }) => own && isSameUpdate(update, this.#update));
  }

  /** The id under which the update was settled, as long as its commit is kept. */
  get settledId(): UpdateId | undefined {
    return this.#commitAmong(this.#bearers)?.id;
  }

  /** The kept commits whose present or first id is that of this update. */
  get #bearers(): readonly CommitEntry[] {
    const { id, formerly = id } = this.#update;
    const { state } = this.#replica.insides;
    const found = new Set([id, formerly].flatMap((one) => keptCommitsWith(one, state)));
    return [...found].sort((a, b) => a.csn - b.csn).filter(({ id: of, body }) =>
      isSameId(of, id) || isSameId(body?.formerly ?? of, formerly));
  }

  #commitAmong(bearers: readonly CommitEntry[]): CommitEntry | undefined {
    return bearers.findLast((one) => (isSameId(one.id, this.id)
      ? isEntryOf(one, this.#update, this.#replica.insides.state.user)
      : one.body && isSameUpdate({ ...one.body, id: one.id }, this.#update)));
  }

  #settledAs(): FinalOutcome | undefined {
    const { id, formerly = id } = this.#update;
    const { state } = this.#replica.insides;
    const bearers = this.#bearers;
    const entry = this.#commitAmong(bearers);
    if (entry !== undefined) return entry.outcome;
    // A commit that only had this id first may be a copy's, so it can't say who used the number.
    const isUsedByAnother = bearers.some((one) => isSameId(one.id, id))
      || isForgotten(this.#update, state);
    if (id.seq <= state.settledSeq(id.replica) && !isUsedByAnother) return UNKNOWN;
    if (bearers.length > 0) return undefined;
    // Our own updates up to this sequence number were given new ids when we got another replica id.
    if (id.seq <= (state.ids.anew[id.replica] ?? 0)) return UNKNOWN;
    const { replica, seq } = state.ids.reissued.get(updateKey(formerly)) ?? this.#heldAs;
    return replica !== id.replica && seq <= state.settledSeq(replica) ? UNKNOWN : undefined;
  }
}

const isSameId = (a: UpdateId, b: UpdateId): boolean => a.seq === b.seq && a.replica === b.replica;

type Call = Pick<Update, 'id' | 'formerly' | 'name' | 'at'>;

/**
 * Copies of a profile give one id to different updates, and the calls of a loop share their name
 * and time. So only all three together identify an update.
 */
const isSameUpdate = (a: Call, b: Call): boolean =>
  isSameId(a.formerly ?? a.id, b.formerly ?? b.id) && isSameWish(a, b);

/**
 * Whether the author has since used this update's number, or an earlier one, for another update.
 * That happens when the author's disk goes back in time.
 */
export function isForgotten(
  update: Update, state: { settledMark(replica: ReplicaId): Mark | undefined },
): boolean {
  const mark = state.settledMark(update.id.replica);
  return mark !== undefined && isRival(update, mark);
}
