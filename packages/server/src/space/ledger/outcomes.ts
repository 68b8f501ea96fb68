/**
 * Stores the results of updates for authors that do not know them yet. The server keeps only the
 * newest commits of a space, and each commit contains the result of its update: applied, changed or
 * rejected. An author that is offline for long would find its commits deleted. So before a commit
 * is deleted, its result is written into a table of the space, unless the update was simply applied
 * (model/rows/outcome-row.ts). The server does this with commits of its own. The row is deleted
 * when a later update of the same author shows that the author has seen the result.
 *
 * The same commits write the rows by which a reissued update is recognized (first-ids.ts).
 *
 * A bundle can show an update under its first id at any later time. So each replica whose updates
 * were committed under new ids has one row for good, with the highest of their first numbers. So
 * has each replica whose clock was set back, with its latest time (the SDK's latest-time.ts).
 *
 * Older versions of the server do not write such rows. So one more row in the table, the coverage,
 * says for which commits the results are complete. If there is a gap after these commits when a
 * space is opened, the coverage starts anew.
 */
import {
  COVERAGE_KEY, decodeStoredRows, encodeEntry, encodeRow, isLaterTime, isReissued, latestTimeKey,
  OUTCOME_TABLE, outcomeEffect, outcomeIn, reissuedKey, standingWith, type CommitEntry, type Effect,
  type KeyText, type ReplicaId, type Row, type SpaceId, type Standing, type Tables, type Update,
  type UpdateId,
} from '@oxbow/sdk/internal';
import type { RecentLogBounds } from '../store/recent-log.js';
import type { KeptCommit } from '../store/state-store.js';
import { authorOfOrdinary, decodeKept, ifReadable, isDecoded } from '../store/stored-commits.js';
import { SERVER_REPLICA } from '../running/migrate.js';
import type { Write } from './writes.js';
import { forgetting, isAboutInserts } from './corrections.js';
import { FirstIds, hasFirstIdIn, isAboutFirstId } from './first-ids.js';
import { erasureIn, type Deletion } from '../store/erasure.js';

/**
 * The name of the commits that write these rows. Names of mutations contain no dot, so no mutation
 * can have this name.
 */
export const OUTCOMES = '.outcomes';
/**
 * If the row for a rejected update would be longer than this, only the error code is stored,
 * without its details.
 */
const ROW_CHARS_MAX = 2 * 1024;
/** How many rows one commit may write or delete. */
const ROWS_MAX = 500;
/** Each commit may write a correction, so the usual commits of outcomes can't delete them all. */
const SEEN_MAX = 8 * ROWS_MAX;

/**
 * The table has all results that their authors may not know, of the commits after `since` up to
 * `through`.
 */
interface Coverage {
  readonly since: number;
  readonly through: number;
  /**
   * Set if `since` counts the commits of the group from which the space was imported. This is the
   * number of the commit that ended the import.
   */
  readonly importCsn?: number;
  /** The last erasure. It stands here because this row is written before its commit is trimmed. */
  readonly erased?: Deletion;
  /** The latest times include all commits after this one. Older versions leave it out. */
  readonly timesSince?: number;
  /** See `LastWriters`. Without it, any device may have made the commits that are gone. */
  readonly writers?: readonly Write[];
}

interface Unseen {
  readonly csn: number;
  readonly key: KeyText;
  /** The row to write. Undefined if it is in the table already. */
  effect: ReturnType<typeof outcomeEffect> | undefined;
}

/** The run of an update whose author may have been shown another run in a lost history. */
export interface Rerun {
  readonly history: string;
  /** False if the sender may be the author, to whom this run is then the only one. */
  readonly isFromPeer: boolean;
}

export interface OutcomesBounds extends RecentLogBounds {
  /** The approximate size of one commit that the server itself makes. */
  readonly liftCharsMax: number;
}

export interface OutcomesConfig {
  readonly tables: Tables;
  readonly bounds: OutcomesBounds;
  /** The newest commits of the space, as read from disk. The last one has the number `csn`. */
  readonly entries: readonly KeptCommit[];
  readonly csn: number;
  /** Returns the commits that are in memory now, without a gap. */
  readonly present?: () => readonly CommitEntry[];
  /** Returns the devices that have last written to the space. */
  readonly lastWriters?: () => readonly Write[];
  /** True if the replica belongs to another user. */
  readonly isAnothers: (replica: ReplicaId, user: string | null) => boolean;
}

export class Outcomes {
  readonly firstIds: FirstIds;
  readonly #tables: Tables;
  readonly #bounds: OutcomesBounds;
  readonly #isAnothers: OutcomesConfig['isAnothers'];
  readonly #lastWriters: OutcomesConfig['lastWriters'];
  #coverage: Coverage;
  /**
   * The results that their authors may not have seen yet, for each author in the order of the
   * commits.
   */
  readonly #unseen = new Map<ReplicaId, Unseen[]>();
  /** Results that are not in the table yet, in the order of the commits. */
  readonly #unwritten = new Set<Unseen>();
  /** Those of them that have a replica's highest reissued number or latest time, by their keys. */
  readonly #unwrittenMaxima = new Map<KeyText, Unseen>();
  /** The keys of rows that can be deleted, because the authors have seen these results. */
  readonly #seen = new Set<KeyText>();
  /** The number and size of the commits since the last one that wrote results. */
  #entries = 0;
  #chars = 0;
  /** Set until `#noteEarlierTimes` has run. */
  #present: OutcomesConfig['present'];
  /** True if a planned row can't be worked out from the commits again after a restart. */
  #hasUrgentRow = false;

  constructor({ tables, bounds, entries, csn, isAnothers, present, lastWriters }: OutcomesConfig) {
    this.#lastWriters = lastWriters;
    this.#isAnothers = isAnothers;
    this.#tables = tables;
    this.#bounds = bounds;
    this.firstIds = new FirstIds(tables);
    const before = csn - entries.length;
    const stored = coverageOf(tables);
    this.#coverage = stored !== undefined && stored.through >= before
      ? stored : { since: before, through: before };
    // In a new space, `noteTime` sees every commit, so none has to be decoded a second time.
    if (csn > 0) this.#present = present;
    else if (present !== undefined) this.#coverage = { ...this.#coverage, timesSince: 0 };
    const [oldest] = entries;
    const erased = (isDecoded(oldest) ? erasureIn(oldest) : undefined) ?? stored?.erased;
    if (erased !== undefined) this.#coverage = { ...this.#coverage, erased };
    const rows = [...tables.rows(OUTCOME_TABLE)]
      .filter(([key, row]) => key !== COVERAGE_KEY && !isAboutFirstId(row))
      // reason: all other rows of this table have these fields.
      .map(([key, row]) => ({ key, ...row as { csn: number; replica: ReplicaId } }));
    for (const { replica, csn: at, key } of rows.sort((a, b) => a.csn - b.csn)) {
      this.#add(replica, { csn: at, key, effect: undefined });
    }
    const covered = this.#coverage.through - before;
    for (const entry of entries.slice(0, covered).filter(isDecoded)) this.firstIds.note(entry);
    for (const kept of entries.slice(covered)) {
      if (isDecoded(kept)) this.note(kept, encodeEntry(kept).length);
      else this.#noteOrdinary(kept);
    }
  }

  /** Does what `note` would do, but decodes the commit only if its author has unseen results. */
  #noteOrdinary(text: string): void {
    this.#entries += 1;
    this.#chars += text.length;
    if (this.#unseen.size === 0 || !this.#unseen.has(authorOfOrdinary(text))) return;
    const entry = ifReadable(() => decodeKept(text));
    if (entry?.body !== undefined) this.#see(entry.id.replica, entry.body.context.csn);
  }

  /** When the space or its history was last erased. */
  get erased(): Deletion | undefined {
    return this.#coverage.erased;
  }

  /** The results of all updates that were committed after this commit are known. */
  get since(): number {
    return this.#coverage.since;
  }

  /**
   * Tells whether the update `id` was applied, although its commit is deleted. `neededBy` is an
   * update that depends on it. Its author did not know that commit yet, so if the update had been
   * rejected, the table would still have the result. That is not true of a reissued update, whose
   * replica may have seen the result, and so had it deleted, before the update got its id.
   */
  standingOf(id: UpdateId, space: SpaceId, neededBy?: Update): Standing {
    const settled = outcomeIn(this.#tables, id);
    // A row with the result `applied` belongs to an update that was brought by a file or a peer,
    // or may be a `Rerun`. Another update may have the same id.
    if (settled !== undefined && settled.outcome.kind !== 'applied') {
      return standingWith(id, settled.outcome, neededBy?.needs);
    }
    const since = sinceOnThisServer(this.#tables, this.since);
    const wouldBeHere = id.replica === neededBy?.id.replica && since <= neededBy.context.csn
      && !isReissued(neededBy, space);
    return wouldBeHere ? standingWith(id, { kind: 'applied' }, neededBy.needs) : 'unknown';
  }

  /** True if all results that authors may not know are in the table. */
  get isWritten(): boolean {
    return this.#unwritten.size === 0 && this.firstIds.isWritten;
  }

  /**
   * True if results must be written now, because their commits may soon be deleted. A single commit
   * can take three quarters of `keptCharsMax`, so commits of at most a quarter may wait.
   */
  get isDue(): boolean {
    const { keptEntriesMax, keptCharsMax } = this.#bounds;
    return this.#hasUrgentRow || this.#seen.size > SEEN_MAX
      || this.#entries * 2 >= keptEntriesMax || this.#chars * 4 >= keptCharsMax;
  }

  /**
   * Call this for each executed update. `chars` is the length of its commit as text. If it may be
   * a `rerun`, its author learns from the row whether this is the run that it was shown (the SDK's
   * rolled-back.ts).
   */
  note(entry: CommitEntry, chars: number, rerun?: Rerun): void {
    const { id, csn, user, outcome, body } = entry;
    // Do not count the commits that write results. Otherwise they would cause further ones for
    // ever.
    if (id.replica === SERVER_REPLICA && body?.name === OUTCOMES) return;
    this.#entries += 1;
    this.#chars += chars;
    if (body !== undefined) this.#see(id.replica, body.context.csn);
    if (body?.formerly !== undefined && !this.#isAnothers(body.formerly.replica, user)) {
      this.#raise(reissuedKey(body.formerly.replica), 'seq', body.formerly.seq, csn);
    }
    this.firstIds.note(entry);
    for (const row of entry.effects) {
      if (isAboutInserts(row)) this.#add(id.replica, { csn, key: row.key, effect: undefined });
    }
    // This update may have been imported from a file, and its author may have lost it and used the
    // same id for another update. The time in the row tells which of the two it is about.
    const madeAt = body?.rescued === true || rerun?.isFromPeer === true ? body?.at : undefined;
    if (outcome.kind === 'applied' && madeAt === undefined && rerun === undefined) return;
    // A file can continue the numbers of a copy unnoticed, so the author must know which it was.
    const isFromPeer = rerun?.isFromPeer === true && body?.rescued !== true ? true : undefined;
    this.#keep(id, { csn, outcome, madeAt, history: rerun?.history, isFromPeer });
    this.#hasUrgentRow ||= rerun !== undefined;
  }

  /** The highest first number among the reissued updates of a replica. */
  reissuedSeq(replica: ReplicaId): number {
    return this.#maximum(reissuedKey(replica), 'seq');
  }

  /**
   * Call this for each executed update, with the time of its replica's previous one. A row for that
   * time is due immediately, because it may be stored nowhere else.
   */
  noteTime(entry: CommitEntry, previous = 0): void {
    const { id: { replica }, csn, body, madeAt = body?.at ?? 0 } = entry;
    if (replica === SERVER_REPLICA || !isLaterTime(previous, madeAt)) return;
    this.#raise(latestTimeKey(replica), 'madeAt', previous, csn);
    this.#hasUrgentRow ||= this.#unwrittenMaxima.has(latestTimeKey(replica));
  }

  /** An older version may have made the stored commits. Reading them would slow down opening. */
  #noteEarlierTimes(): void {
    const entries = this.#present?.() ?? [];
    if (entries[0] === undefined) return;
    this.#present = undefined;
    const times = new Map<ReplicaId, number | undefined>();
    for (const entry of entries) {
      this.noteTime(entry, times.get(entry.id.replica));
      times.set(entry.id.replica, entry.madeAt ?? entry.body?.at);
    }
    const timesSince = Math.max(entries[0].csn - 1, this.#coverage.importCsn ?? 0);
    this.#coverage = { timesSince, ...this.#coverage };
  }

  #maximum(key: KeyText, field: string): number {
    const row = this.#unwrittenMaxima.get(key)?.effect?.row ?? this.#tables.row(OUTCOME_TABLE, key);
    return Number(row?.[field] ?? 0);
  }

  #raise(key: KeyText, field: string, value: number, csn: number): void {
    if (value <= this.#maximum(key, field)) return;
    const planned = this.#unwrittenMaxima.get(key) ?? { csn, key, effect: undefined };
    // A row is deleted when its `replica` has seen it. No replica has this key as its id.
    planned.effect = { table: OUTCOME_TABLE, key, row: { csn, replica: key, [field]: value } };
    this.#unwrittenMaxima.set(key, planned);
    this.#unwritten.add(planned);
  }

  /** Plans a row for the update. It stays until its replica shows that it has seen the commit. */
  #keep(id: UpdateId, settled: Parameters<typeof outcomeEffect>[1]): void {
    const { csn, outcome } = settled;
    let effect = outcomeEffect(id, settled);
    if (outcome.kind === 'rejected' && charsOf(effect) > ROW_CHARS_MAX) {
      const { kind, code } = outcome;
      effect = outcomeEffect(id, { ...settled, outcome: { kind, code } });
    }
    const unseen: Unseen = { csn, key: effect.key, effect };
    this.#unwritten.add(unseen);
    this.#add(id.replica, unseen);
  }

  /**
   * Returns the rows to write with the next commit, which gets the number `csn`. If `isWritten` is
   * still false afterwards, another commit is needed.
   */
  take(csn: number): readonly Effect[] {
    this.#noteEarlierTimes();
    const effects = this.takeFirstIds();
    let room = effects.reduce((left, one) => left - charsOf(one), this.#bounds.liftCharsMax);
    for (const unseen of this.#unwritten) {
      if (effects.length === ROWS_MAX || room <= 0) break;
      if (unseen.effect !== undefined) {
        effects.push(unseen.effect);
        room -= charsOf(unseen.effect);
      }
      unseen.effect = undefined;
      this.#unwritten.delete(unseen);
      this.#unwrittenMaxima.delete(unseen.key);
    }
    const deleted: KeyText[] = [];
    for (const key of this.#seen) {
      if (effects.length === ROWS_MAX || room <= 0) break;
      effects.push({ table: OUTCOME_TABLE, key, row: null });
      room -= key.length;
      this.#seen.delete(key);
      deleted.push(key);
    }
    effects.push(...forgetting(deleted, this.#tables, csn));
    // One commit can have two rows, of which only the first was taken.
    const [next] = this.#unwritten;
    this.#coverage = { ...this.#coverage, through: next === undefined ? csn : next.csn - 1 };
    const writers = this.#lastWriters?.();
    if (writers !== undefined) this.#coverage = { ...this.#coverage, writers: [...writers] };
    this.#entries = 0;
    this.#chars = 0;
    this.#hasUrgentRow = false;
    return [...effects, coverageEffect(this.#coverage)];
  }

  /** Like `take`, but only for the rows of `firstIds`. */
  takeFirstIds(): Effect[] {
    const effects: Effect[] = [];
    let room = this.#bounds.liftCharsMax;
    for (const effect of this.firstIds.take()) {
      effects.push(effect);
      room -= charsOf(effect);
      if (effects.length === ROWS_MAX || room <= 0) break;
    }
    return effects;
  }

  #add(replica: ReplicaId, unseen: Unseen): void {
    const others = this.#unseen.get(replica);
    if (others === undefined) this.#unseen.set(replica, [unseen]);
    else others.push(unseen);
  }

  /**
   * Call this when an update shows that its author has all commits up to `csn`, and so knows their
   * results.
   */
  #see(replica: ReplicaId, csn: number): void {
    const unseen = this.#unseen.get(replica);
    if (unseen?.[0] === undefined || unseen[0].csn > csn) return;
    const later = unseen.filter((one) => one.csn > csn);
    for (const one of unseen) {
      if (one.csn <= csn && !this.#unwritten.delete(one)) this.#seen.add(one.key);
    }
    if (later.length > 0) this.#unseen.set(replica, later);
    else this.#unseen.delete(replica);
  }
}

const charsOf = ({ key, row }: Effect): number => encodeRow([key, row ?? {}]).length;

export const coverageEffect = (coverage: Coverage): Effect =>
  ({ table: OUTCOME_TABLE, key: COVERAGE_KEY, row: { ...coverage } });

export const coverageOf = (rows: Pick<Tables, 'row'>): Coverage | undefined =>
  coverageIn(rows.row(OUTCOME_TABLE, COVERAGE_KEY));

function coverageIn(row: Row | undefined): Coverage | undefined {
  const { since, through, importCsn, erased, timesSince, writers } = row ?? {};
  if (typeof since !== 'number' || typeof through !== 'number') return undefined;
  return {
    since, through, ...(typeof importCsn === 'number' && { importCsn }),
    ...(typeof timesSince === 'number' && { timesSince }),
    ...(Array.isArray(writers) && { writers }),
    // reason: only `Outcomes` writes this field.
    ...(erased !== undefined && { erased: erased as Deletion }),
  };
}

/** True if the rows have everything that must outlast this commit, so that it may be deleted. */
export function isCovered(rows: Pick<Tables, 'row'>, entry: CommitEntry): boolean {
  const { through = 0, erased } = coverageOf(rows) ?? {};
  if (entry.csn > through) return false;
  // Older versions moved `through` without writing the erasure or the first ids.
  if (erasureIn(entry) !== undefined) return erased !== undefined;
  return hasFirstIdIn(rows, entry);
}

/**
 * The commit at which a store must stop trimming, given the stored text of the coverage. The rows
 * for one commit can take several more commits, which would push it out before a crash lets the
 * next leader write the rest. If that commit is gone already, later ones need not stay.
 */
export function firstUncoveredCsn(text: string | null | undefined): number | undefined {
  const coverage = text ? coverageIn(decodeStoredRows(`[${text}]`)[0]?.[1]) : undefined;
  return coverage && coverage.through + 1;
}

/** What `since` is for a client that counts this server's commits, and not a former group's. */
export function sinceOnThisServer(tables: Tables, since: number): number {
  return Math.min(since, coverageOf(tables)?.importCsn ?? since);
}
