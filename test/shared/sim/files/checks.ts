/**
 * The guarantees of files, checked against the commits and the disks.
 *
 * 1. Bytes that anybody gets are those of the id.
 * 2. Each piece of a `stored` file is on a majority, less the copies that faults have destroyed.
 * 3. No file is deleted while a row, a text, or the readable past, names it.
 * 4. When the faults are over, each member has each file that can be had, and no other folder.
 * 5. A file follows a row that a device has moved, or that device says so (device.ts).
 * 6. A server on copied data deletes no file (copied-data.ts).
 * 7. A dead node is not removed while it has the only copy of a file (file-world.ts).
 */
import {
  FILE_TABLE, fileIdOf, fileIdsIn, fileOfRow, updateKey, type CommitEntry, type FileId,
  type FileRow, type Piece, type SpaceId,
} from '@oxbow/sdk/internal';
import type { TextRow } from '@oxbow/sdk/text';
import { folderKey, type Folder } from '../../../../packages/server/src/files/chunk-store.js';
import { Violation, type Truth } from '../checks/checkers.js';
import { spaceId } from '../clients/open-space.js';
import { truthOf, type Setting } from '../setting.js';
import type { Random } from '../world/random.js';
import { sha256 } from './disks.js';
import { CHUNK_BYTES } from './draw.js';

export interface Content {
  readonly id: FileId;
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly pieces: ReadonlyMap<Piece, Uint8Array>;
}

export function drawContent(random: Random): Content {
  const bytes = Uint8Array.from({ length: random.int(1, 5 * CHUNK_BYTES) }, () => random.int(0, 256));
  const chunks = Array.from({ length: Math.ceil(bytes.length / CHUNK_BYTES) }, (_, at) =>
    bytes.slice(at * CHUNK_BYTES, (at + 1) * CHUNK_BYTES));
  const list = Buffer.concat(chunks.map(sha256));
  const pieces = new Map<Piece, Uint8Array>([['list', list], ...chunks.entries()]);
  return { id: fileIdOf(bytes.length, sha256(list)), bytes, pieces };
}

/** What the commits of one space say. */
interface Rows {
  readonly truth: Truth;
  seen: number;
  /** By the key of the row. */
  readonly files: Map<string, FileRow>;
  /** The files that each row of the app names. */
  readonly names: Map<string, readonly FileId[]>;
  /** The time of the last commit before which a row named the file. */
  readonly namedUntil: Map<FileId, number>;
  /** The rows of the shared text, by their ids. */
  readonly text: Map<string, TextRow>;
  /** Files that have been named but not stored ever since this update of another space. */
  readonly awaited: Map<FileId, string>;
}

/** A server's chunks, or those that all servers share. */
export interface Disk {
  readonly name: string;
  readonly bytes: ReadonlyMap<string, Uint8Array>;
}

export type FileCounts = Record<'stored' | 'lost' | 'collected' | 'handed over', number>;

export class FileChecks {
  readonly #setting: Pick<Setting, 'truths' | 'swarm'>;
  readonly #contents: ReadonlyMap<FileId, Content>;
  readonly #disks: () => readonly Disk[];
  readonly #rows = new Map<string, Rows>();
  /** How many copies faults have destroyed, by the key of the piece. */
  readonly #destroyed = new Map<string, number>();
  /** The fewest voters that any node has counted on since the row was made, by its folder. */
  readonly #voters = new Map<string, number>();
  readonly counts: FileCounts = { stored: 0, lost: 0, collected: 0, 'handed over': 0 };

  constructor(
    setting: Pick<Setting, 'truths' | 'swarm'>, contents: readonly Content[],
    disks: () => readonly Disk[],
  ) {
    this.#setting = setting;
    this.#contents = new Map(contents.map((content) => [content.id, content]));
    this.#disks = disks;
  }

  mustBeRight(who: string, id: FileId, piece: Piece, bytes: Uint8Array): void {
    if (this.#isRight(id, piece, bytes)) return;
    throw new Violation('the bytes of a file are those of its id', `${who} has other bytes for ${piece} of ${id}`);
  }

  #isRight(id: FileId, piece: Piece, bytes: Uint8Array | undefined): boolean {
    const right = this.#contents.get(id)?.pieces.get(piece);
    return right !== undefined && bytes !== undefined && Buffer.compare(right, bytes) === 0;
  }

  destroyed(key: string, copies = 1): void {
    this.#destroyed.set(key, (this.#destroyed.get(key) ?? 0) + copies);
  }

  /** Call this whenever a node asks for the voters of a space. */
  countedOn(space: SpaceId, voters: number): void {
    for (const { place } of this.#rows.get(space)?.files.values() ?? []) {
      const key = `${space} ${place}`;
      this.#voters.set(key, Math.min(voters, this.#voters.get(key) ?? Infinity));
    }
  }

  filesOf(space: string): readonly FileRow[] {
    return [...this.#rowsOf(space).files.values()];
  }

  isNamed(space: string, id: FileId): boolean {
    return [...this.#rowsOf(space).names.values()].some((ids) => ids.includes(id));
  }

  /** True if the file has not followed the row that this update has moved here. */
  isAwaited(space: string, id: FileId, update: string): boolean {
    return this.#rowsOf(space).awaited.get(id) === update;
  }

  /** Call this after each commit. */
  chosen(space: string): void {
    this.#rowsOf(space);
  }

  #rowsOf(space: string): Rows {
    const truth = truthOf(this.#setting, space);
    const known = this.#rows.get(space);
    const rows: Rows = known?.truth === truth ? known
      : { truth, seen: 0, files: new Map(), names: new Map(), namedUntil: new Map(), text: new Map(), awaited: new Map() };
    this.#rows.set(space, rows);
    // After a restore, the commits of the backup were checked before.
    const isNew = known === undefined || known === rows;
    for (const entry of truth.entries.slice(rows.seen)) {
      rows.seen += 1;
      if (truth.deletions.some(({ csn }) => csn === entry.csn)) rows.files.clear();
      this.#take(spaceId(space), rows, entry, isNew);
      takeText(rows, entry);
      takeMoves(rows, entry);
    }
    return rows;
  }

  #take(space: SpaceId, rows: Rows, { effects, at }: CommitEntry, isNew: boolean): void {
    for (const { table, key, row } of effects) {
      if (table !== FILE_TABLE) {
        for (const id of rows.names.get(`${table} ${key}`) ?? []) rows.namedUntil.set(id, at);
        rows.names.set(`${table} ${key}`, fileIdsIn(JSON.stringify(row)));
        continue;
      }
      const [before, file] = [rows.files.get(key), fileOfRow(row)];
      if (file === undefined) rows.files.delete(key);
      else rows.files.set(key, file);
      if (!isNew || before === undefined || before.state === file?.state) continue;
      if (file === undefined) this.#mustBeUnnamed(space, rows, before.id, at);
      else if (file.state === 'stored') {
        this.counts.stored += 1;
        this.#mustHaveMajority(space, file, [...this.#piecesOf(file)], 'when it is stored');
      } else this.counts.lost += 1;
    }
  }

  #mustBeUnnamed(space: string, { names, namedUntil }: Rows, id: FileId, at: number): void {
    const { uploads, servers: { historyMs } } = this.#setting.swarm;
    const isNamed = [...names.values()].some((ids) => ids.includes(id));
    const unnamedMs = isNamed ? 0 : at - (namedUntil.get(id) ?? -Infinity);
    this.counts.collected += 1;
    if (unnamedMs >= Math.max(uploads?.graceMs ?? 0, historyMs)) return;
    throw new Violation('no file is deleted while a row or the past names it',
      `${id} of ${space} was named ${unnamedMs} ms before`);
  }

  /** Call this when a server has deleted a folder with these keys and bytes. */
  deleted(node: string, folder: Folder, gone: ReadonlyMap<string, Uint8Array>): void {
    const file = this.filesOf(folder.space).find(({ place }) => place === folder.place);
    if (file === undefined) return;
    this.counts['handed over'] += 1;
    const pieces = [...this.#piecesOf(file)].filter((piece) =>
      this.#isRight(file.id, piece, gone.get(`${folderKey(folder)}/${piece}`)));
    this.#mustHaveMajority(folder.space, file, pieces, `after ${node} has deleted its folder`);
  }

  #mustHaveMajority(space: SpaceId, file: FileRow, pieces: readonly Piece[], when: string): void {
    const majority = Math.floor((this.#voters.get(`${space} ${file.place}`) ?? 1) / 2) + 1;
    for (const piece of pieces) {
      const key = `${folderKey({ space, place: file.place })}/${piece}`;
      const copies = this.#disks().filter(({ bytes }) => this.#isRight(file.id, piece, bytes.get(key)));
      if (copies.length + (this.#destroyed.get(key) ?? 0) >= majority) continue;
      throw new Violation('a stored file is on a majority of the voters',
        `${piece} of ${file.place} in ${space} is on [${copies.map(({ name }) => name).join()}] ${when}`);
    }
  }

  #piecesOf({ id }: FileRow): Iterable<Piece> {
    return this.#contents.get(id)?.pieces.keys() ?? [];
  }

  /** True if each piece of the file is right on one of these disks. */
  isWholeOn(disks: readonly Disk[], space: SpaceId, file: FileRow): boolean {
    const folder = folderKey({ space, place: file.place });
    return [...this.#piecesOf(file)].every((piece) =>
      disks.some(({ bytes }) => this.#isRight(file.id, piece, bytes.get(`${folder}/${piece}`))));
  }
}

/** Reads the whole text from its head, unlike the code that is checked. */
function takeText({ text, names, namedUntil }: Rows, { effects, at }: CommitEntry): void {
  const written = effects.filter(({ table }) => table === 'body');
  if (written.length === 0) return;
  for (const { key, row } of written) {
    if (row === null) text.delete(key);
    else text.set(key, row as unknown as TextRow);
  }
  const [head = ''] = [...text.keys()].sort();
  let shown = '';
  for (let row = text.get(head), left = text.size; row && left-- > 0; row = text.get(head + row.next)) {
    shown += row.parts.filter((part) => typeof part === 'string').join('');
  }
  for (const id of names.get('text') ?? []) namedUntil.set(id, at);
  names.set('text', fileIdsIn(shown));
}

function takeMoves({ awaited, names, files }: Rows, { effects, of }: CommitEntry): void {
  if (of !== undefined) for (const id of fileIdsIn(JSON.stringify(effects))) awaited.set(id, updateKey(of.id));
  for (const id of awaited.keys()) {
    const isStored = [...files.values()].some((file) => file.id === id && file.state === 'stored');
    if (isStored || ![...names.values()].flat().includes(id)) awaited.delete(id);
  }
}
