/** Counts the rows that an import passes over in one space, and puts them into words. */
import type { SpaceId } from '@oxbow/sdk/internal';
import { quoted } from '../../space/import/bad-line.js';
import type { Omission } from '../../space/import/row-reader.js';

export interface Omitted {
  readonly table: string;
  readonly why: Omission;
  readonly rows: number;
}

const REASONS: Readonly<Record<Omission, string>> = {
  'table-removed': "the server's app doesn't have that table",
  'key-changed': "they lack that table's present key",
  'table-emptied': 'a restore has emptied that table since the import began',
};

/** All rows of one table are left out for the same reason. */
export function countOmission(byTable: Map<string, Omitted>, table: string, why: Omission): void {
  byTable.set(table, { table, why, rows: (byTable.get(table)?.rows ?? 0) + 1 });
}

export const omittedText = (space: SpaceId, { table, why, rows }: Omitted): string =>
  `'${space}' doesn't get ${rows} rows of ${quoted(table)}, because ${REASONS[why]}.`;
