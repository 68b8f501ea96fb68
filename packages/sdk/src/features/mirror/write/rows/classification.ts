/**
 * Says what a review (../review.ts) does with each row of one table, given only plain facts. The
 * rows that it lets through still go to `decide`.
 */
import type { AbsentRow } from './decision.js';

/** What holds for all rows of the table in one space. */
export interface TableFacts {
  /** The space has no records for this table yet. */
  readonly isAdopting: boolean;
  /** Version 0.6 has copied the space, and kept no records. */
  readonly wasCopied: boolean;
  /** An earlier mirror may have copied it (inherited.ts). */
  readonly isInherited: boolean;
  /** The table has some of the space's rows that lack a record. */
  readonly hasUnrecordedRows: boolean;
  readonly isRequested: boolean;
  readonly isConfirmed: boolean;
  readonly isInDoubt: boolean;
  readonly isErased: boolean;
  /** The server still has all commits since the space's record. */
  readonly isComplete: boolean;
  readonly seesAllSpaces: boolean;
  /** Set if the space may have gone back. It is `back` once the last copied update has returned. */
  readonly restore: 'awaited' | 'back' | undefined;
}

interface CommonFacts {
  readonly isRecorded: boolean;
  /** The database has refused its last write, or it has a tombstone. */
  readonly isUnwritten: boolean;
  /** After a restore, its last write was no replay. */
  readonly isNewWork: boolean;
}

/** How the table has a row. One that is `missing` is in no other space either. */
export type Presence = 'equal' | 'unequal' | 'missing';

/** A row that the space has. */
export interface PresentFacts extends CommonFacts {
  readonly kind: 'present';
  /** Undefined if nobody has looked, or if its key belongs to another row. */
  readonly presence: Presence | undefined;
  /** It is not the row of its record, and gives other values. */
  readonly hasChanged: boolean;
  /** A device may have caused that change, but it doesn't count as an edit. */
  readonly mayBeEdited: boolean;
  readonly isInCommits: boolean;
  readonly isEditedSinceInstallation: boolean;
}

/** A row that only the table or a record has. */
export interface AbsentFacts extends CommonFacts {
  readonly kind: 'absent';
  readonly isInTable: boolean;
  /** Its record shows that Oxbow once had it. */
  readonly wasInOxbow: boolean;
  /** How a commit has removed it. */
  readonly removal: 'deletion' | 'departure' | undefined;
  readonly isDeletionRefused: boolean;
  readonly hasTombstone: boolean;
}

export interface Classified {
  /**
   * - `decide`: it is written if it has changed.
   * - `adopt`: it gets a record, and stays as it is in the table.
   * - `lacking`: it is deleted, awaited or kept, depending on `evidence`.
   * - `leave`: it is none of the mirror's business.
   */
  readonly fate: 'decide' | 'adopt' | 'lacking' | 'leave';
  readonly evidence?: AbsentRow['evidence'];
  /** It differs for no known reason, or the table lacks it although it may be due. */
  readonly report?: 'unexplained' | 'withheld';
  /** It is not as the mirror has written it. */
  readonly differs: boolean;
  /** It shows that the space has gone back. */
  readonly holdsSpace: boolean;
}

export function classify(table: TableFacts, row: PresentFacts | AbsentFacts): Classified {
  const isStranger = row.kind === 'absent' && !row.isRecorded;
  const differs = row.kind === 'present'
    ? table.restore !== undefined && row.hasChanged && (row.isRecorded || row.presence !== 'equal')
    : row.isInTable && (row.isRecorded || table.isAdopting);
  const holdsSpace = table.restore === undefined
    ? differs && isStranger && table.isInDoubt && !table.isComplete
    : differs && !(table.restore === 'back' && (row.isNewWork || row.isUnwritten));
  const fate = row.kind === 'present' ? fateOfPresent(table, row) : fateOfAbsent(table, row);
  return { ...fate, differs, holdsSpace };
}

type Fate = Pick<Classified, 'fate' | 'evidence' | 'report'>;

function fateOfPresent(table: TableFacts, row: PresentFacts): Fate {
  if (row.isRecorded) {
    const isWithheld = row.mayBeEdited && row.presence === 'missing'
      && !table.isRequested && !table.isConfirmed;
    return isWithheld ? { fate: 'decide', report: 'withheld' } : { fate: 'decide' };
  }
  if (row.presence === undefined || isDue(table, row, row.isInCommits)) return { fate: 'decide' };
  if (row.presence === 'missing') {
    const mayBeDeleted = table.isInherited
      ? !row.isEditedSinceInstallation : table.wasCopied && table.hasUnrecordedRows;
    return mayBeDeleted ? { fate: 'adopt', report: 'withheld' } : { fate: 'decide' };
  }
  const isUnexplained = row.presence === 'unequal' && !table.isComplete;
  return isUnexplained ? { fate: 'adopt', report: 'unexplained' } : { fate: 'adopt' };
}

function fateOfAbsent(table: TableFacts, row: AbsentFacts): Fate {
  if (row.isRecorded || isDue(table, row, row.removal !== undefined)) {
    return { fate: 'lacking', evidence: evidenceOf(table, row) };
  }
  const isUnexplained = table.isAdopting && !table.isComplete;
  return isUnexplained ? { fate: 'leave', report: 'unexplained' } : { fate: 'leave' };
}

/** True if a row without a record must become as it is in Oxbow. */
function isDue(table: TableFacts, row: CommonFacts, isInCommits: boolean): boolean {
  if (table.isRequested || table.isConfirmed || (table.isErased && table.wasCopied)) return true;
  return table.isAdopting && (row.isUnwritten || isInCommits);
}

function evidenceOf(table: TableFacts, row: AbsentFacts): AbsentRow['evidence'] {
  if (table.isConfirmed) return 'operator';
  if (row.removal !== undefined) return row.removal;
  if (table.isErased) return 'operator';
  if (row.isDeletionRefused) return 'deletion';
  if (row.hasTombstone) return 'tombstone';
  // A request removes the rows that Oxbow never had, but not those that may be in an archive.
  return table.isRequested && !row.wasInOxbow && table.seesAllSpaces ? 'operator' : 'none';
}
