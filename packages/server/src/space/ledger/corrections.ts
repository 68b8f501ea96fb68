/**
 * The server's part of keeping an edit off the row of somebody else (the SDK's inserted-rows.ts).
 * If an update inserts other rows than its author was shown, its own commit writes a *correction*
 * into the table of outcomes, so that the fact survives whatever happens to the log.
 *
 * Like an outcome, a correction is deleted some time after its author has seen it. Another tab or a
 * peer may still bring an edit then, so one row for each replica says up to which number the
 * absence of a correction proves nothing.
 */
import {
  checksum, correctionKey, hasHash, limits, OUTCOME_TABLE, rowsFoundBy, rowsMadeBy, standInKey,
  updateKey, wasMade, wasMadeByStandIn, type EditedRow, type Effect, type Execution, type KeyText,
  type Reader, type ReplicaId, type SpaceId, type Update, type UpdateId,
} from '@oxbow/sdk/internal';
import type { Proof } from '../../transactions/message.js';
import type { Author } from './author.js';
import type { Repeats } from './repeats.js';
import { claimedId } from './unproved-ids.js';

/** What a correction has besides the fields of every row in its table. */
interface Correction {
  /** The first ID of the update. */
  readonly inserter: UpdateId;
  /** Its time. */
  readonly insertedAt: number;
  readonly made: readonly number[];
  /** The result of `rowsFoundBy`, unless it is empty. */
  readonly found?: readonly number[];
}

/** What has become of an update. `made` is undefined unless the result of its run counts. */
interface Result extends Pick<Execution, 'outcome' | 'effects' | 'steps'> {
  readonly made?: readonly number[] | undefined;
  readonly standsInFor?: readonly EditedRow[] | undefined;
}

export interface CorrectionsParts {
  readonly space: SpaceId;
  readonly rows: Pick<Reader, 'row'>;
  readonly repeats: Repeats;
  readonly nextCsn: () => number;
}

/** `missing` is set if nothing is known yet, because these spaces must be opened first. */
export interface Missed {
  readonly rows?: readonly number[];
  readonly missing?: readonly SpaceId[];
}

const NOTHING: Missed = {};
/** One update makes the server open at most this many spaces. Rows from further ones are missed. */
const OTHER_HOMES_MAX = limits.needsMax;

export class Corrections {
  readonly #parts: CorrectionsParts;

  constructor(parts: CorrectionsParts) {
    this.#parts = parts;
  }

  /**
   * The rows in `edits` that their inserts may not have made. An insert of another space counts
   * only if it has run already, so nobody has to hold that space to keep the answer true.
   */
  missedBy(update: Update, author: Author, rowsOf: (space: SpaceId) => Reader | undefined): Missed {
    const { edits } = update;
    if (edits === undefined) return NOTHING;
    const { user, rightTo, provedEdits } = author;
    const { space: home, rows } = this.#parts;
    const others = [...new Set(edits.map(({ space }) => space))]
      .filter((space) => space !== home && (rightTo?.(space) ?? 'none') !== 'none')
      .slice(0, OTHER_HOMES_MAX);
    const readers = new Map(others.map((space) => [space, rowsOf(space)]));
    const missing = others.filter((space) => readers.get(space) === undefined);
    if (missing.length > 0) return { missing };
    const isMadeInItsHome = (edit: EditedRow): boolean => {
      if (edit.space === home) return this.#hasRun(edit, update) && wasMadeFor(user, edit, rows);
      const reader = readers.get(edit.space);
      if (reader === undefined) return false;
      return (provedEdits?.has(edit) === true && wasMadeFor(user, edit, reader))
        || wasMadeByStandIn(edit, reader);
    };
    const missed = edits.filter((edit) => !isMadeInItsHome(edit) && !wasMadeByStandIn(edit, rows));
    return { rows: missed.map(({ row }) => row) };
  }

  #hasRun(edit: EditedRow, update: Update): boolean {
    // The ledger lets no update continue the numbers of a copy, unless a file has brought it.
    const isInSequence = edit.replica === update.id.replica && edit.seq < update.id.seq
      && update.formerly === undefined && update.rescued !== true;
    return isInSequence || countsAsRun(this.#parts.repeats.proofOf(edit), edit, update);
  }

  /** Adds the correction of an update to its effects, and what it has made as a stand-in. */
  addTo<R extends Result>(result: R, update: Update, user: string | null): R {
    const correction = this.#correctionOf(update, user, result);
    const { standsInFor: edits } = result;
    if (correction === undefined && !edits?.length) return result;
    const added = this.#rowsOfStandIn(update, edits ?? []).concat(correction ?? []);
    return { ...result, effects: [...result.effects, ...added] };
  }

  /** An edit gets a conflict without such a row, so deleting one leaves nothing behind. */
  #rowsOfStandIn({ id: { replica } }: Update, edits: readonly EditedRow[]): Effect[] {
    const { rows, nextCsn } = this.#parts;
    const made = new Map<KeyText, Set<unknown>>();
    for (const edit of edits) {
      const key = standInKey(edit);
      const { madeInstead: earlier } = rows.row(OUTCOME_TABLE, key) ?? {};
      const all = made.get(key) ?? new Set<unknown>(Array.isArray(earlier) ? earlier : []);
      made.set(key, all.add(edit.row));
    }
    return Array.from(made, ([key, all]) =>
      ({ table: OUTCOME_TABLE, key, row: { csn: nextCsn(), replica, madeInstead: [...all] } }));
  }

  #correctionOf(update: Update, user: string | null, result: Result): Effect | undefined {
    const { id, formerly = id, at, inserts } = update;
    if (inserts === undefined) return undefined;
    const { space, rows, repeats, nextCsn } = this.#parts;
    const { outcome, steps } = result;
    const made = result.made ?? rowsMadeBy(update, { outcome, steps, effects: [] }, space);
    const isAsShown =
      made.length === inserts.length && inserts.every((hash) => hasHash(made, hash));
    if (isAsShown) return undefined;
    const first = claimedId(formerly);
    // The first commit of a repeated update has said all that there is to say.
    const isRepeat = steps === undefined && outcome.kind !== 'rejected'
      && repeats.hasReached(first);
    if (isRepeat) return undefined;
    const isBorrowed = formerly !== id && repeats.isAnothers(first, user);
    const inserter = isBorrowed ? borrowedBy(user, first) : first;
    const key = correctionKey(updateKey(inserter));
    // A copy of a device may give one ID to two updates, and an edit could mean either of them.
    const { made: byCopy } = correctionIn(rows, key) ?? {};
    const found = byCopy === undefined ? rowsFoundBy(update, result, made) : [];
    const correction: Correction = {
      inserter, insertedAt: at, made: byCopy?.filter((hash) => hasHash(made, hash)) ?? made,
      ...(found.length > 0 && { found }),
    };
    const row = { csn: nextCsn(), replica: id.replica, ...correction };
    return { table: OUTCOME_TABLE, key, row };
  }
}

/**
 * A long queue pushes its own inserts out of the log, so a forgotten one counts as run, unless the
 * edit has been through something that can lose an insert or give its ID to another update.
 */
export function countsAsRun(proof: Proof, { settled }: EditedRow, update: Update): boolean {
  if (proof !== 'forgotten') return proof === 'proved';
  return settled !== 'unsure' && update.formerly === undefined && update.rescued !== true;
}

/** A first ID of another user gets its correction under this one, where only `user` looks. */
const borrowedBy = (user: string | null, { replica, seq }: UpdateId): UpdateId =>
  // reason: the ID is only used to make a key. No replica has a space in its ID.
  ({ replica: `${replica} ${checksum(JSON.stringify(user))}` as ReplicaId, seq });

const wasMadeFor = (user: string | null, edit: EditedRow, rows: Pick<Reader, 'row'>): boolean =>
  wasMade(edit, rows) && wasMade({ ...edit, ...borrowedBy(user, edit), needsProof: false }, rows);

/** True for the effects that `addTo` adds. */
export const isAboutInserts = ({ table, row }: Effect): boolean =>
  table === OUTCOME_TABLE && (row?.['inserter'] ?? row?.['madeInstead']) !== undefined;

/** The rows that the commit `csn` must write if it deletes these rows of the table of outcomes. */
export function forgetting(
  keys: readonly KeyText[], rows: Pick<Reader, 'row'>, csn: number,
): Effect[] {
  const seqs = new Map<ReplicaId, number>();
  for (const key of keys) {
    const { inserter } = correctionIn(rows, key) ?? {};
    if (inserter === undefined) continue;
    const { replica, seq } = inserter;
    const before = seqs.get(replica) ?? rows.row(OUTCOME_TABLE, correctionKey(replica))?.['seq'];
    seqs.set(replica, Math.max(seq, Number(before ?? 0)));
  }
  return Array.from(seqs, ([replica, seq]) => {
    const key = correctionKey(replica);
    // A row is deleted when its `replica` has seen it. No replica has this key as its ID.
    return { table: OUTCOME_TABLE, key, row: { csn, replica: key, seq } };
  });
}

const correctionIn = (rows: Pick<Reader, 'row'>, key: KeyText): Partial<Correction> | undefined =>
  rows.row(OUTCOME_TABLE, key);
