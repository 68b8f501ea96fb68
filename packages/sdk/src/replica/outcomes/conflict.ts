/**
 * The list of conflicts. An *update* is one call of a mutation. If the server does not apply an
 * update of this user as asked, the update stays in this list until the user has acknowledged that.
 * The list is stored, because the user may be away when the server decides. With a callback that
 * fires once, what the user had entered would be lost.
 */
import { updateKey } from '../../protocol/index.js';
import * as limits from '../../protocol/data/limits.js';
import type {
  Context, Effect, Needs, Update, UpdateId, Value, VersionVector,
} from '../../protocol/index.js';
import { CHANGED_MEANWHILE } from '../../protocol/wire/replaced-rows.js';
import type { LogEntry } from '../log/log.js';
import type { FinalOutcome } from '../log/receipt.js';

export type { FinalOutcome };

/**
 * Someone else's update that caused a conflict. The server committed it first, and it changed
 * something that your update read or wanted to write.
 */
export interface Obstacle {
  /** The ID of the update. */
  readonly id: UpdateId;
  /** The sequence number of its commit. */
  readonly csn: number;
  /** The user who made it, or null if nobody was signed in. */
  readonly user: string | null;
  /** The name of the mutation. */
  readonly name: string | undefined;
}

/**
 * One update of this user that the server did not apply as asked. Plain data; values may have any
 * type that can be sent.
 */
export interface ConflictRecord {
  readonly id: UpdateId;
  /** The number of its commit. 0 if it has none, or if the number is unknown. */
  readonly csn: number;
  /** When the server decided about it, in ms since 1970. */
  readonly at: number;
  /**
   * What the user asked for: the mutation `name` with `args`, at the time `askedAt` (ms since
   * 1970). `attempt` has the rows that it changed here at first, before the server had decided.
   */
  readonly name: string;
  readonly version: number;
  readonly args: Value;
  readonly askedAt: number;
  readonly attempt: readonly Effect[];
  /** See `Update.app`. Older versions did not store it. */
  readonly app?: number | undefined;
  /** What the retry of a lost commit needs for the same `tx.now`, and to compare its result. */
  readonly repeated?: Pick<Context, 'aheadMs' | 'lostResult'> | undefined;
  /** What the server decided, and which rows the update has changed in the end. */
  readonly outcome: FinalOutcome;
  readonly effects: readonly Effect[];
  /**
   * The updates of others that caused the conflict, oldest first, at most `limits.obstaclesMax`.
   */
  readonly obstacles: readonly Obstacle[];
  /**
   * Earlier updates of this user that this one depended on and that were refused, too. Only
   * refusals that arrived in this run of the program are known.
   */
  readonly refused: readonly UpdateId[];
  /** Set if this update was an undo: the update that it should undo. */
  readonly undoes?: UpdateId | undefined;
  /** The first id and the time of that update. */
  readonly undone?: Needs['undone'];
  /**
   * Set if the request has had another id before: that of the conflict which this update retried,
   * or its own first id. All conflicts of one request share it, so only one retry takes effect.
   */
  readonly retries?: Needs['retries'];
  /**
   * Set if the server was restored from a backup and has lost the update: the id that the update
   * had first.
   */
  readonly firstId?: UpdateId | undefined;
  /**
   * The rows that the lost commit has inserted, and those of own lost inserts that it has used. A
   * retry takes both over, because somebody else may have these keys by then.
   */
  readonly lostRows?: Pick<Update, 'inserts' | 'edits'> | undefined;
  /** The lost commits of other devices that came before this one. A retry names them. */
  readonly lost?: VersionVector | undefined;
  /** The pending updates that its author had seen before a restore. A retry names them too. */
  readonly seen?: Context['seen'];
  /** Set if the update has taken effect, but not as people were shown. See `Conflict.changed`. */
  readonly changed?: 'result' | 'order' | 'undo' | undefined;
  /**
   * Set if `changed` is `undo` and the device knows what the update has replaced (stale-undos.ts):
   * the rows as the update found them on the server, the same rows as its undo leaves them, and the
   * version of the app whose format they have.
   */
  readonly overwritten?: readonly Effect[] | undefined;
  readonly left?: readonly Effect[] | undefined;
  readonly appVersion?: number | undefined;
}

/** Own conflicts that the user has not acknowledged yet, oldest first. */
export class Conflicts {
  readonly #records = new Map<string, ConflictRecord>();
  /** The same records, oldest first. */
  readonly #sorted: ConflictRecord[];
  #list: readonly ConflictRecord[] | undefined;

  constructor(stored: readonly ConflictRecord[]) {
    for (const record of stored) this.#records.set(updateKey(record.id), record);
    this.#sorted = [...this.#records.values()].sort(byAge);
  }

  /** The same array while nothing changed. */
  get list(): readonly ConflictRecord[] {
    return (this.#list ??= [...this.#sorted]);
  }

  get(id: UpdateId): ConflictRecord | undefined {
    return this.#records.get(updateKey(id));
  }

  /** Returns the oldest record if it was dropped to make room. */
  put(record: ConflictRecord): ConflictRecord | undefined {
    this.remove(record.id);
    this.#records.set(updateKey(record.id), record);
    const sorted = this.#sorted;
    sorted.splice(sorted.findLastIndex((other) => byAge(other, record) <= 0) + 1, 0, record);
    if (this.#records.size <= limits.conflictsMax) return undefined;
    const [oldest] = sorted;
    if (oldest !== undefined) this.remove(oldest.id);
    return oldest;
  }

  /** Returns false if it was not in the list. */
  remove(id: UpdateId): boolean {
    this.#list = undefined;
    const record = this.get(id);
    if (record !== undefined) this.#sorted.splice(this.#sorted.indexOf(record), 1);
    return this.#records.delete(updateKey(id));
  }
}

const byAge = (a: ConflictRecord, b: ConflictRecord): number =>
  a.at - b.at || a.csn - b.csn || a.id.seq - b.id.seq;

/** What the server has decided about an update. */
export interface Settlement {
  readonly csn: number;
  readonly at: number;
  readonly outcome: FinalOutcome;
  readonly effects: readonly Effect[];
  readonly obstacles: readonly Obstacle[];
}

export function conflictRecord(
  entry: LogEntry, settled: Settlement, changed?: ConflictRecord['changed'],
): ConflictRecord {
  const { update, attempt, refusedBelow } = entry;
  const { id, name, version, args, at: askedAt, needs, formerly, context: { lost, seen } } = update;
  const { csn, at, outcome, obstacles } = settled;
  // A commit may also write rows of the server, whose tables begin with a dot.
  const effects = settled.effects.filter(({ table }) => table[0] !== '.');
  const refused = refusedBelow ?? [];
  return {
    id, csn, at, name, version, args, askedAt, attempt, outcome, effects, obstacles, refused,
    undoes: needs?.undoes, undone: needs?.undone,
    retries: needs?.retries ?? (formerly && { ...formerly, at: askedAt }),
    ...(update.app && { app: update.app }),
    ...(lost && { lost, seen }),
    // With the first id, the server recognizes the update if a tab of an older version retries it.
    ...(changed && { changed, firstId: entry.firstId }),
    // A device keeps only a hash of the rows that a lost commit wrote.
    ...(changed === 'result' && { attempt: [] }),
  };
}

/**
 * What a retry of this conflict names, so that the server lets only one take effect. All retries
 * name the first conflict, until the user has been told that one of them has run. If a restore
 * loses both an update that has run and its retry, `hasRun` lets the user send each of them again.
 */
export function requestOf(record: ConflictRecord): NonNullable<Needs['retries']> {
  const { id, firstId = id, askedAt: at, outcome, changed, retries } = record;
  const hasRun = outcome.kind === 'rejected' ? outcome.code === 'already-retried'
    : changed ?? (outcome.kind === 'merged' || outcome.kind === 'alternative');
  return hasRun ? { ...id, at, hasRun: true } : retries ?? { ...firstId, at };
}

/** What a retry says about a lost history or a refused `put`, in addition to the `present`. */
export function contextOfRetry(record: ConflictRecord, present: Context): Partial<Context> {
  const { lost, seen, firstId, retries, changed, outcome } = record;
  return {
    ...(outcome.kind === 'rejected' && outcome.code === CHANGED_MEANWHILE && { overwrites: true }),
    // Even an empty `lost` makes `conflictRecord` pass both lists on to the next retry.
    ...((lost ?? seen) && { lost: lost ?? {} }),
    ...(seen && { seen: [...present.seen ?? [], ...seen].slice(0, limits.awaitedMax) }),
    // The update may return before the retry arrives, even if the retry has other arguments.
    ...(firstId && !retries && !changed && { isUnsure: true }),
  };
}
