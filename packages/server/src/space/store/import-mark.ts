/**
 * The row that says how far `oxbow space import` has filled a space. An import is a series of
 * commits: some write rows, and one for each line of the ledger bears the id of that replica's last
 * update. So every engine stores it like any other work, and a killed import can go on.
 *
 * No client may see these commits, or the space before the last of them. So the space is closed
 * until then, and its kept log begins there: all clients get a base.
 */
import { keyText, type Effect, type Reader } from '@oxbow/sdk/internal';

export const IMPORT_TABLE = '.import';
/** The name of the commits that write rows. No mutation has a dot in its name. */
export const IMPORT = '.import';
const KEY = keyText('import');

export type ImportMark = {
  /** A hash of what is imported. */
  readonly id: string;
  /** How many rows and lines of the ledger the space has taken. */
  readonly items: number;
  /** The last commit of the import. Undefined: it has not ended. */
  readonly endCsn?: number;
  /**
   * Set if the file had no ledger: the date of the import. Devices cannot know whether their older
   * commits are among the rows, so they neither call them lost nor send them again.
   */
  readonly unknownUntil?: number;
  /** The tables that a restore has emptied. The rest of the import must not fill them again. */
  readonly emptied?: readonly string[];
};

/** The id of an import without lines, which takes the place of one that is abandoned. */
export const NO_FILE = '0'.repeat(64);

export const isUnfinished = (mark: ImportMark | undefined): boolean =>
  mark !== undefined && mark.endCsn === undefined;

export const isAbandoned = (mark: ImportMark | undefined): boolean =>
  mark?.id === NO_FILE && mark.endCsn !== undefined;

export const importMarkOf = (rows: Pick<Reader, 'row'>): ImportMark | undefined =>
  // reason: only `importEffect` writes this row.
  rows.row(IMPORT_TABLE, KEY) as ImportMark | undefined;

/** True if the import has ended, and its file had a ledger, as only the export of a group has. */
export const isImportOfGroup = (mark: ImportMark | undefined): boolean =>
  mark?.endCsn !== undefined && mark.unknownUntil === undefined;

export const importEffect = (mark: ImportMark): Effect =>
  ({ table: IMPORT_TABLE, key: KEY, row: mark });

export const SPACE_IMPORTING = {
  code: 'space-importing',
  message: 'An operator imports the space. If `oxbow space import` was stopped, the operator must run it again.',
} as const;
