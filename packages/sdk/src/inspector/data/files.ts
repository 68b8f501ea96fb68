/** The files of a space: those that its rows name, and those that only the server still has. */
import type { FileMachine, FileState } from '../../features/files/machine/file-machine.js';
import { FILE_TABLE } from '../../model/rows/file-row.js';
import { fileIdsIn } from '../../protocol/files/file-id.js';
import { IdsInTexts } from '../../protocol/files/ids-in-texts.js';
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
  const named = new Map<FileId, Set<string>>();
  const note = (id: FileId, table: string, key: unknown): void => {
    const rows = named.get(id) ?? new Set();
    if (table !== FILE_TABLE) rows.add(`${table} ${key}`);
    named.set(id, rows);
  };
  const texts = { committed: new IdsInTexts(), tentative: new IdsInTexts() };
  for (const { table, key, committed, tentative } of allRows(state)) {
    for (const id of idsIn([committed, tentative])) note(id, table, key);
    texts.committed.add(table, committed);
    texts.tentative.add(table, tentative);
  }
  for (const { id, table, key } of [...texts.committed.found(), ...texts.tentative.found()]) {
    note(id, table, key);
  }
  return [...named]
    .map(([id, rows]) => ({ id, rows: [...rows], ...machine.state(state.space, id) }))
    .sort((a, b) => Number(a.server === 'stored') - Number(b.server === 'stored'));
}

function idsIn(value: unknown): readonly FileId[] {
  if (typeof value === 'string') return fileIdsIn(value);
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return [];
  const isCollection = value instanceof Map || value instanceof Set;
  return (isCollection ? [...value] : Object.entries(value)).flat().flatMap(idsIn);
}
