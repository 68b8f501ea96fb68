/**
 * Decides what happens to one row of the team's table. A row can differ from its record because of
 * a migration, a new `row` function or a move out of sight, so a difference alone is never taken
 * for a device's act. Without a commit of a device or a request of an operator:
 *
 * 1. No row is deleted.
 * 2. No row is inserted a second time.
 * 3. No column is set whose computed value is unchanged.
 *
 * And a release replaces only values that the mirror has written, even if it comes with an edit.
 */
import type { KeyText } from '../../../../protocol/index.js';

/** By the names of their columns. */
export type Hashes = Readonly<Record<string, string>>;

/** The columns of the table `oid` that have got a value, by their numbers (filled-columns.ts). */
export interface Filled {
  readonly oid: string;
  readonly names: Readonly<Record<number, string>>;
}

/** What the mirror has last computed for a row. */
export interface RowRecord {
  readonly key: KeyText;
  /** The hash of the row in Oxbow. An operator's request removes it. */
  readonly source?: string | undefined;
  /** The hash of the app's version and the table's options (`versionOf`). */
  readonly version?: string;
  /** The values that `row` has returned. */
  readonly columns: Hashes;
  /** The values that a type or a trigger has stored in another form. */
  readonly stored?: Hashes | undefined;
  /** The last values of the columns that `row` no longer returns. */
  readonly former?: Hashes | undefined;
  /**
   * The fields that `row` has read, and the hash of their values (inputs.ts). A record that lacks
   * them gets them when its row is next compared.
   */
  readonly inputs?: { readonly fields: readonly string[]; readonly hash: string } | undefined;
  readonly filled?: Filled | undefined;
}

/** A row that its space has. */
export interface PresentRow {
  readonly kind: 'present';
  /** What has written the row since its record. An edit may also be an operator's rollback. */
  readonly evidence: 'edit' | 'migration' | 'none';
  readonly before: RowRecord | undefined;
  readonly now: RowRecord;
}

/** A row that its space no longer has. */
export interface AbsentRow {
  readonly kind: 'absent';
  /**
   * - `deletion`: a commit has deleted it, and has put it nowhere else.
   * - `departure`: a commit has deleted it, and may have moved it to another space.
   * - `operator`: an operator has deleted the space, or accepted the server's version of it.
   * - `tombstone`: an earlier change has decided to await or keep it.
   */
  readonly evidence: 'deletion' | 'departure' | 'operator' | 'tombstone' | 'none';
  /** False if the team has deleted the row, or another space has taken it over. */
  readonly isInTable: boolean;
  readonly canMove: boolean;
}

export interface Write {
  readonly action: 'write';
  /**
   * Only an `edit` inserts a row. The cause is `unknown` if the server has trimmed the commit, or
   * if an edit has come together with a release.
   */
  readonly cause: 'edit' | 'release' | 'unknown';
  readonly set: readonly string[];
  /** These are set only where they replace no value of the team, and are reported otherwise. */
  readonly offered: readonly string[];
  /** These get their default, but only if they still have the value that the mirror has written. */
  readonly reset: readonly string[];
  /** These would be reset, but a release may have handed them to the team. So they are reported. */
  readonly doubted: readonly string[];
}

/** `record` updates only the record, `touch` only its source and inputs, and `skip` nothing. */
export type PresentDecision = Write | { readonly action: 'skip' | 'touch' | 'record' };

/** `await` deletes the row unless it turns out to have moved. `keep` leaves that to an operator. */
export interface AbsentDecision {
  readonly action: 'delete' | 'await' | 'keep';
}

export function decide(row: PresentRow): PresentDecision;
export function decide(row: AbsentRow): AbsentDecision;
export function decide(row: PresentRow | AbsentRow): PresentDecision | AbsentDecision {
  if (row.kind === 'absent') {
    if (!row.isInTable || row.evidence === 'deletion') return { action: 'delete' };
    if (row.evidence === 'none') return { action: 'keep' };
    return { action: row.canMove || row.evidence === 'tombstone' ? 'await' : 'delete' };
  }

  const { evidence, before, now } = row;
  const all = Object.keys(now.columns);
  const dropped = droppedByEdit(before, all, now.version);
  const whole: Write = { action: 'write', cause: 'edit', set: all, offered: [], ...dropped };
  if (before?.source === undefined) return whole;

  const changed = all.filter((name) => now.columns[name] !== before.columns[name]);
  const lost = lostColumns(before, all);
  const isSameRow = before.source === now.source;
  const isSameVersion = before.version === now.version;
  const hasSameColumns = lost.length === 0 && all.length === Object.keys(before.columns).length;
  const hasSameInputs = isSameRow || (!!now.inputs && now.inputs.hash === before.inputs?.hash);
  // Between releases, other values can only come from outside the row, such as from the clock.
  if (hasSameInputs && isSameVersion && hasSameColumns) {
    if (!isSameRow) return { action: changed.length === 0 ? 'record' : 'touch' };
    return { action: now.inputs && !before.inputs ? 'touch' : 'skip' };
  }
  if (isSameRow || evidence === 'migration') {
    if (changed.length === 0) return { action: 'record' };
    return { action: 'write', cause: 'release', set: [], offered: changed, reset: [], doubted: [] };
  }
  if (changed.length + lost.length === 0) return { action: 'record' };
  if (!isSameVersion) return { ...whole, cause: 'unknown', set: [], offered: changed };
  if (evidence === 'edit') return whole;
  // Without the commit, a new column may just as well come from a function that `row` calls.
  const offered = changed.filter((name) => before.columns[name] === undefined);
  const set = changed.filter((name) => !offered.includes(name));
  return { ...whole, cause: 'unknown', set, offered };
}

/** What becomes of the columns that `row` no longer returns for an edited row. */
export function droppedByEdit(
  before: RowRecord | undefined, present: readonly string[], version: string | undefined,
): Pick<Write, 'reset' | 'doubted'> {
  const lost = lostColumns(before, present);
  return before?.version === version ? { reset: lost, doubted: [] } : { reset: [], doubted: lost };
}

/** The recorded columns that are not among the `present` ones. */
export const lostColumns = (before: RowRecord | undefined, present: readonly string[]): string[] =>
  Object.keys(before?.columns ?? {}).filter((name) => !present.includes(name));
