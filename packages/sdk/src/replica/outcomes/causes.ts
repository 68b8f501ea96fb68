/**
 * Finds the causes of conflicts: commits of others, and own updates that were refused before. A
 * device may return with thousands of updates that are all refused. To compare each with all others
 * would take quadratic time, so the written rows are indexed, once for each batch of outcomes.
 */
import type { ReadSet, Shapes } from '../../model/index.js';
import { OrderedMap } from '../../model/rows/ordered-map.js';
import { updateKey } from '../../protocol/index.js';
import { obstaclesMax } from '../../protocol/data/limits.js';
import type { Effect, Row, UpdateId } from '../../protocol/index.js';
import type { RecentLog } from '../log/recent-log.js';
import type { LogEntry } from '../log/log.js';
import { indexKeysIn } from '../log/index-keys.js';
import type { Obstacle } from './conflict.js';

export class Causes {
  readonly #shapes: Shapes;
  readonly #kept: RecentLog;
  #refused: Writes<UpdateId> | undefined;
  /** The commits after `from`, up to `to`. */
  #commits: { readonly writes: Writes<Obstacle>; readonly from: number; to: number } | undefined;

  constructor(shapes: Shapes, kept: RecentLog) {
    this.#shapes = shapes;
    this.#kept = kept;
  }

  /** If this is false, `noteRefused` has nothing to do. */
  get hasRefused(): boolean {
    return this.#refused !== undefined;
  }

  /** The server has refused this own update. */
  refused({ update: { id }, attempt, execution }: LogEntry): void {
    (this.#refused ??= new Writes(this.#shapes)).add(id, id, [...attempt, ...execution.effects]);
  }

  /**
   * Notes in each of these updates which earlier ones of its replica were refused in this batch
   * and had used the same data. Call it once for each update, before that update runs again.
   */
  noteRefused(entries: readonly LogEntry[]): void {
    const refused = this.#refused;
    if (refused === undefined) return;
    for (const entry of entries) {
      if (!refused.mayMeet(entry)) continue;
      const { execution: { reads, effects }, update: { id, needs }, refusedBelow = [] } = entry;
      if (entry.removed || refusedBelow.length >= obstaclesMax) continue;
      const needed = needs?.seqs[id.replica]?.map((seq) => ({ ...id, seq }));
      const isEarlier = ({ replica, seq }: UpdateId) => replica === id.replica && seq < id.seq;
      const met = refused.met({ reads, effects, needed }, isEarlier);
      if (met.length > 0) entry.refusedBelow = [...refusedBelow, ...met].slice(0, obstaclesMax);
    }
  }

  /**
   * The commits of others that the author of this update had not seen, and that changed something
   * which it had read or wanted to write.
   */
  obstaclesTo({ execution, attempt, update }: LogEntry): Obstacle[] {
    const seen = update.context.csn;
    let commits = this.#commits;
    if (commits === undefined || seen < commits.from) {
      const from = commits === undefined ? seen : 0;
      commits = this.#commits = { writes: new Writes(this.#shapes), from, to: from };
    }
    for (const { entry, before } of this.#kept.since(commits.to)) {
      const { id, csn, user, body, effects } = entry;
      commits.to = csn;
      if (effects.length === 0) continue;
      commits.writes.add({ id, csn, user, name: body?.name }, id, effects, before);
    }
    return commits.writes.met(
      { reads: execution.reads, effects: [...attempt, ...execution.effects] },
      ({ id, csn }) => csn > seen && id.replica !== update.id.replica,
    );
  }
}

/** What an update has read and written, and the updates that it names. */
interface Use {
  readonly reads: ReadSet;
  readonly effects: readonly Effect[];
  readonly needed?: readonly UpdateId[] | undefined;
}

/** The writers at each key of an index, for the first `count` rows that were added. */
interface IndexWriters {
  readonly writers: OrderedMap<number[]>;
  count: number;
}

/** Which writer has written which rows. The maps hold positions in `#writers`. */
class Writes<W> {
  readonly #shapes: Shapes;
  readonly #writers: W[] = [];
  readonly #rows: (Effect & { readonly writer: number })[] = [];
  readonly #byId = new Map<string, number[]>();
  readonly #byKey = new Map<string, number[]>();
  readonly #byIndex = new Map<string, IndexWriters>();
  /** The written keys of all tables. */
  readonly #keys = new Set<string>();

  constructor(shapes: Shapes) {
    this.#shapes = shapes;
  }

  /** `before[i]` is the row that `effects[i]` replaced. */
  add(
    by: W, id: UpdateId, effects: readonly Effect[], before?: readonly (Row | undefined)[],
  ): void {
    const writer = this.#writers.push(by) - 1;
    append(this.#byId, updateKey(id), writer);
    effects.forEach(({ table, key, row }, i) => {
      append(this.#byKey, nameOf(table, key), writer);
      this.#keys.add(key);
      for (const one of [row, before?.[i]]) {
        if (one) this.#rows.push({ table, key, row: one, writer });
      }
    });
  }

  /** A quick test for updates that have read at most one row. If it fails, `met` finds nothing. */
  mayMeet({ onlyRead, execution: { reads, effects }, update }: LogEntry): boolean {
    const mayHaveRead = onlyRead
      ? this.#keys.has(onlyRead.key) : reads.keys.size + reads.ranges.length > 0;
    return mayHaveRead || update.needs !== undefined
      || effects.some(({ key }) => this.#keys.has(key));
  }

  /** The first wanted writers that this use meets, at most `obstaclesMax`. */
  met({ reads, effects, needed = [] }: Use, isWanted: (writer: W) => boolean): W[] {
    const found = new Map<number, W>();
    const meet = (writers: readonly number[] = []): void => {
      let left = obstaclesMax;
      for (const at of writers) {
        const writer = this.#writers[at];
        if (writer === undefined || !isWanted(writer)) continue;
        found.set(at, writer);
        if (--left === 0) return;
      }
    };
    for (const id of needed) meet(this.#byId.get(updateKey(id)));
    for (const { table, key } of effects) meet(this.#byKey.get(nameOf(table, key)));
    for (const [table, keys] of reads.keys) {
      for (const key of keys) meet(this.#byKey.get(nameOf(table, key)));
    }
    for (const { table, index, from, to } of reads.ranges) {
      const cursor = this.#indexKeysOf(table, index).cursor(from, to);
      for (let at = cursor.next(); at !== undefined; at = cursor.next()) meet(at);
    }
    return [...found].sort(([a], [b]) => a - b).slice(0, obstaclesMax).map(([, writer]) => writer);
  }

  #indexKeysOf(table: string, index: string): OrderedMap<number[]> {
    const name = nameOf(table, index);
    const indexKeys = this.#byIndex.get(name) ?? { writers: new OrderedMap(), count: 0 };
    this.#byIndex.set(name, indexKeys);
    for (const { table: its, key, row, writer } of this.#rows.slice(indexKeys.count)) {
      if (its !== table || row === null) continue;
      for (const indexKey of indexKeysIn(this.#shapes, { table, index }, row, key)) {
        append(indexKeys.writers, indexKey, writer);
      }
    }
    indexKeys.count = this.#rows.length;
    return indexKeys.writers;
  }
}

const nameOf = (table: string, part: string): string => `${table}\u0000${part}`;

function append(
  map: Map<string, number[]> | OrderedMap<number[]>, key: string, writer: number,
): void {
  const writers = map.get(key);
  if (writers === undefined) map.set(key, [writer]);
  else if (writers.at(-1) !== writer) writers.push(writer);
}
