/**
 * Remembers the updates that were committed under a new id, after their commits are gone. Another
 * copy of such an update can arrive at any later time: from its author, a peer or a file. So each
 * gets a row under its first id in the table of outcomes. Until that row is written, reissued.ts
 * recognizes the update.
 *
 * Clients download the table, so only the newest rows stay. The others are summed up in one row for
 * each replica and user, with their highest number and latest time. An update within these bounds
 * may be a repeat, so the server asks its author instead of running it.
 *
 * Two tabs can undo one update without knowing of each other, which also makes two copies of one
 * request. So an undo gets such a row too, under an id that is derived from the undone update.
 * A tab never repeats its own undo, so only the deleted rows of other tabs put its undos in doubt.
 * The retry of a conflict is treated like an undo (follow-ups.ts).
 */
import {
  checksum, isOfKey, isReissued, keyText, OUTCOME_TABLE, outcomeEffect, outcomeIn, updateKey,
  type CommitEntry, type Effect, type KeyText, type Outcome, type ReplicaId, type Row, type SpaceId,
  type Tables, type Update, type UpdateId,
} from '@oxbow/sdk/internal';
import {
  fits, identitiesOf, isEmpty, markOf, nothingToUndo, replacementOf, UNDO_PREFIX, verdictsOf,
  type Identity, type Verdict,
} from './follow-ups.js';
import { standInFor } from './unproved-ids.js';

/** Beyond either limit, an update that may be a repeat is rejected with `maybe-applied`. */
export const FIRST_IDS_MAX = 10_000;
/** Undos are far more common than new ids, and nearly all second copies arrive at once. */
export const UNDOS_MAX = 1_000;

/** What a row says about its update, apart from the outcome. */
type Remembered = {
  readonly csn: number;
  readonly first: UpdateId;
  readonly madeAt: number;
  readonly user: string | null;
  /** For an undo, the tab that made it (`tabOf`). A summary names that of its last undo. */
  readonly tab?: string;
  /**
   * In a summary of undos, the last commit among those of all other tabs, or 0. In a stored summary
   * without `tab` and this field, the undo of every tab is in doubt.
   */
  readonly othersCsn?: number;
  /** See `Identity.mark`. */
  readonly mark?: string;
  /** In a row with a mark, the `markOf` the undo itself. */
  readonly by?: string;
};

/** Undefined if no row of the replica and the user has been deleted. */
type Summary = Remembered | undefined;

export class FirstIds {
  readonly #tables: Tables;
  /** The rows of single updates, written or not, the oldest first. */
  readonly #rows = new Map<KeyText, Remembered>();
  readonly #undoRows = new Map<KeyText, Remembered>();
  /** Null: the row is to be deleted. */
  readonly #unwritten = new Map<KeyText, Row | null>();
  /** The replicas that any row is about. The updates of all others need no lookup. */
  readonly #replicas = new Set<ReplicaId>();
  /** The rows, whether they are written or not. */
  readonly #all: Pick<Tables, 'row'> = {
    row: (table, key) => this.#unwritten.get(key) ?? this.#tables.row(table, key),
  };

  constructor(tables: Tables) {
    this.#tables = tables;
    const rows = [...tables.rows(OUTCOME_TABLE)].filter(([, row]) => isAboutFirstId(row))
      // reason: `#remember` and `#forget` write these fields.
      .map(([key, row]) => [key, row as Remembered] as const);
    for (const [key, row] of rows.sort(([, a], [, b]) => a.csn - b.csn)) {
      this.#replicas.add(row.first.replica);
      if ('kind' in row) this.#listOf(row.first).set(key, row);
    }
  }

  get isWritten(): boolean {
    return this.#unwritten.size === 0;
  }

  /** If so, updates skip the lookups, which take a few percent of the time of a commit. */
  get #hasNoRows(): boolean {
    return this.#replicas.size === 0;
  }

  /** The result of the same update, if it was committed under another id long ago. */
  outcomeOf(update: Update, user: string | null): Outcome | undefined {
    const { id, formerly: first = id, at, name, needs } = update;
    if (this.#hasNoRows && !isOfKey(first.replica)) return undefined;
    for (const identity of [{ first, at, name }, ...identitiesOf(needs)]) {
      const outcome = this.#recordOf(identity, user)?.outcome;
      if (outcome !== undefined) return outcome;
    }
    return undefined;
  }

  /** Like `Reissued.hasFollowUp`, for one that was committed long ago. */
  hasFollowUp(identity: Identity, user: string | null): boolean {
    return !this.#hasNoRows && this.#recordOf(identity, user) !== undefined;
  }

  /** What the row of this request says, whether it is written or not. */
  #recordOf(identity: Identity, user: string | null): ReturnType<typeof outcomeIn> {
    const { replica } = identity.first;
    // Older versions wrote rows without `first`, and only for replicas with peers.
    if (!this.#replicas.has(replica) && !isOfKey(replica)) return undefined;
    if (!fits(identity, rowIn(this.#all, identity, user)?.mark)) return undefined;
    return outcomeIn(this.#all, rowIdOf(identity, user));
  }

  /** True if the update may be one of those whose rows were deleted, or replaced by one. */
  mayHaveForgotten(update: Update, user: string | null, space: SpaceId): boolean {
    if (this.#hasNoRows) return false;
    const { id, formerly: first = id, at, name, needs, context } = update;
    if (this.#summaryAbout({ first, at, name }, user) !== undefined) return true;
    const replacement = replacementOf(update);
    if (replacement !== undefined) return this.#summaryAbout(replacement, user) !== undefined;
    // An author who has seen the result of the other undos really wants this one. A reissue hides
    // that, because it renews `csn`, and the first number may be that of another history.
    const seenCsn = isReissued(update, space) ? 0 : context.csn;
    return identitiesOf(needs).some((followUp) => {
      const undos = this.#summaryAbout(followUp, user);
      return undos !== undefined && seenCsn < lastOfOthers(undos, tabOf(id, first));
    });
  }

  /** The summary, if one of its deleted rows may have been about this request. */
  #summaryAbout(identity: Identity, user: string | null): Summary {
    const { replica } = identity.first;
    if (!this.#replicas.has(replica)) return undefined;
    const summary = this.#summary(summaryKey(replica, user));
    return summary !== undefined && isWithin(summary, identity) ? summary : undefined;
  }

  /** Call this for each commit. It does no harm to pass one again. */
  note(entry: CommitEntry): void {
    for (const verdict of rowsFor(entry, this.#all)) this.#remember(verdict, entry);
    // Its author may have redone the update before learning that the undo has changed nothing.
    if (this.#repeatsAnotherUndo(entry)) this.#remember(nothingToUndo(entry.id), entry);
  }

  /** A second copy of the same undo doesn't count, because its author can still take it back. */
  #repeatsAnotherUndo(entry: CommitEntry): boolean {
    const { id, csn, user, outcome, body } = entry;
    if (body?.needs?.undoes === undefined) return false;
    if (outcome.kind === 'rejected' || !isEmpty(entry)) return false;
    const isEarlier = (identity: Identity): boolean =>
      (this.#recordOf(identity, user)?.csn ?? csn) < csn;
    if (body.formerly !== undefined) {
      // The first copy of a reissued undo may have no row, so only `by` shows that it was another.
      const [oldest] = identitiesOf(body.needs).filter(isEarlier)
        .flatMap((identity) => rowIn(this.#all, identity, user) ?? [])
        .sort((a, b) => a.csn - b.csn);
      return oldest?.by !== undefined && oldest.by !== markOf(body.formerly, body.at);
    }
    const copies = [id, standInFor(id)].map((first) => ({ first, at: body.at, name: body.name }));
    return identitiesOf(body.needs).some(isEarlier) && !copies.some(isEarlier);
  }

  #remember({ identity, outcome }: Verdict, { id, csn, user, body }: CommitEntry): void {
    const { first, at: madeAt, mark } = identity;
    // The row outlasts an erased history, so it leaves out the details of a rejection.
    const told = outcome.kind === 'rejected' ? { kind: outcome.kind, code: outcome.code } : outcome;
    const { key, row } = outcomeEffect(rowIdOf(identity, user), { csn, outcome: told });
    const list = this.#listOf(first);
    if (list.has(key) || this.#tables.row(OUTCOME_TABLE, key) !== undefined) return;
    if (csn <= (this.#summaryAbout(identity, user)?.csn ?? 0)) return;
    const ofUndo = list === this.#undoRows && { tab: tabOf(id, body?.formerly) };
    const marks = mark !== undefined && body && { mark, by: markOf(body.formerly ?? id, body.at) };
    const remembered = { ...row, csn, first, madeAt, user, ...ofUndo, ...marks };
    this.#replicas.add(first.replica);
    list.set(key, remembered);
    this.#unwritten.set(key, remembered);
  }

  #listOf({ replica }: UpdateId): Map<KeyText, Remembered> {
    return replica.startsWith(UNDO_PREFIX) ? this.#undoRows : this.#rows;
  }

  /** Yields the changes to the table. Each one counts as written once it is taken. */
  *take(): Generator<Effect, void, undefined> {
    this.#trim(this.#rows, FIRST_IDS_MAX);
    this.#trim(this.#undoRows, UNDOS_MAX);
    for (const [key, row] of this.#unwritten) {
      this.#unwritten.delete(key);
      yield { table: OUTCOME_TABLE, key, row };
    }
  }

  #trim(list: Map<KeyText, Remembered>, sizeMax: number): void {
    for (const [key, row] of list) {
      if (list.size <= sizeMax) return;
      this.#forget(key, row);
      list.delete(key);
    }
  }

  /** The summary comes before the deletion, because a crash may come between their commits. */
  #forget(key: KeyText, { csn, first: { replica, seq }, madeAt, user, tab }: Remembered): void {
    const ofSummary = summaryKey(replica, user);
    const before = this.#summary(ofSummary);
    this.#unwritten.set(ofSummary, {
      csn, replica: ofSummary, user,
      first: { replica, seq: Math.max(seq, before?.first.seq ?? 0) },
      madeAt: Math.max(madeAt, before?.madeAt ?? 0),
      ...(tab !== undefined && { tab, othersCsn: lastOfOthers(before, tab) }),
    });
    this.#unwritten.set(key, null);
  }

  #summary(key: KeyText): Summary {
    const row = this.#unwritten.get(key) ?? this.#tables.row(OUTCOME_TABLE, key);
    // reason: `#forget` writes these fields.
    return row as Summary;
  }
}

/** True if these rows recognize another copy of the update, or if the ledger does that. */
export function hasFirstIdIn(rows: Pick<Tables, 'row'>, entry: CommitEntry): boolean {
  const { user } = entry;
  return rowsFor(entry, rows).every(({ identity }) => {
    if (outcomeIn(rows, rowIdOf(identity, user)) !== undefined) return true;
    // reason: `#forget` writes these fields.
    const summary = rows.row(OUTCOME_TABLE, summaryKey(identity.first.replica, user)) as Summary;
    return summary !== undefined && isWithin(summary, identity);
  });
}

/** One for each row that the commit needs. */
function rowsFor(entry: CommitEntry, rows: Pick<Tables, 'row'>): Verdict[] {
  const { body, outcome, user } = entry;
  const verdicts = verdictsOf(entry, (identity) =>
    !fits(identity, rowIn(rows, identity, user)?.mark));
  if (body?.formerly === undefined) return verdicts;
  const identity = { first: body.formerly, at: body.at, name: body.name };
  return [{ identity, outcome }, ...verdicts];
}

function rowIn(
  rows: Pick<Tables, 'row'>, identity: Identity, user: string | null,
): Remembered | undefined {
  const key = keyText(updateKey(rowIdOf(identity, user)));
  // reason: `#remember` writes these fields.
  return rows.row(OUTCOME_TABLE, key) as Remembered | undefined;
}

/** Both ids count, because a reissue gives several tabs one id, and copies share a first id. */
const tabOf = (id: UpdateId, first = id): string => checksum(`${id.replica} ${first.replica}`);

/** The last commit in a summary of undos that another tab than this one may have made, or 0. */
const lastOfOthers = (summary: Summary, tab: string): number =>
  (summary?.tab === tab ? summary.othersCsn : summary?.csn) ?? 0;

const isWithin = (summary: Remembered, { first, at }: Identity): boolean =>
  first.seq <= summary.first.seq && at <= summary.madeAt;

export const isAboutFirstId = (row: Row): boolean => 'first' in row;

/**
 * Copies of a replica give the same id to different updates, so the row's id also depends on the
 * update's time, user and name. A replica with peers leaves out the name, as its stored rows do.
 */
function rowIdOf({ first: { replica, seq }, at, name }: Identity, user: string | null): UpdateId {
  const marks = isOfKey(replica) ? [at, user] : [at, user, name];
  // reason: the id is only used to make a key. No replica has a space in its id.
  return { replica: `${replica} ${checksum(JSON.stringify(marks))}` as ReplicaId, seq };
}

/** Anybody can name any first id, so one user's updates must not cast doubt on another's. */
const summaryKey = (replica: ReplicaId, user: string | null): KeyText =>
  keyText(`${replica} forgotten ${checksum(JSON.stringify(user))}`);
