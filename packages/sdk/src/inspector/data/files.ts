/** The files of a space: those that its rows name, and those that only the server still has. */
import type { FileMachine, FileState } from '../../features/files/machine/file-machine.js';
import { FILE_TABLE } from '../../model/rows/file-row.js';
import { fileIdsIn } from '../../protocol/files/file-id.js';
import type { FileId } from '../../protocol/index.js';
import type { InspectedState } from './inspected-state.js';
import { allRows } from './rows.js';

/** An attached file, with the rows that refer to it. */
export interface FileView extends FileState {
  readonly id: string;
  /** The rows that name the file, committed or tentative, each as its table and key. */
  readonly rows: readonly string[];
}

/** Those that the server lacks come first. This reads all rows of the space. */
export function filesOf(state: InspectedState, machine: FileMachine): readonly FileView[] {
  const named = new Map<FileId, string[]>();
  for (const { table, key, committed, tentative } of allRows(state)) {
    for (const id of new Set(idsIn([committed, tentative]))) {
      const rows = named.get(id) ?? [];
      if (table !== FILE_TABLE) rows.push(`${table} ${key}`);
      named.set(id, rows);
    }
  }
  return [...named].map(([id, rows]) => ({ id, rows, ...machine.state(state.space, id) }))
    .sort((a, b) => Number(a.server === 'stored') - Number(b.server === 'stored'));
}

function idsIn(value: unknown): readonly FileId[] {
  if (typeof value === 'string') return fileIdsIn(value);
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return [];
  const isCollection = value instanceof Map || value instanceof Set;
  return (isCollection ? [...value] : Object.entries(value)).flat().flatMap(idsIn);
}
