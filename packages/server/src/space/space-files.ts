/**
 * The `.file` rows of one open space, and their marks for garbage collection.
 *
 * A search marks each file that no row names. Each commit whose rows name a marked file also clears
 * the mark. So a mark proves that no row has named the file since, not even between two searches,
 * and that no read of the past since then can find its id.
 */
import {
  encodeEffects, encodeRow, FILE_TABLE, fileIdsIn, fileKey, fileOfRow, keyText, limits, sizeOfFile,
  textIdReader, textLinkOf, type Effect, type FileId, type FileRow, type Row, type Tables,
} from '@oxbow/sdk/internal';
import { EditedTexts, textLinkIn } from './edited-texts.js';

/** The name of the commits that write these rows. No mutation has a dot in its name. */
export const FILES = '.files';

/**
 * A commit has room for only so many more rows. If it names more marked files, it writes one row
 * instead, which voids all marks of the space up to its time.
 */
const CLEARED_MAX = 100;
const ABSENT_MAX = 100;
const VOID_KEY = keyText('void');

/** A search for the files that no row names. Commits may be made between its steps. */
export interface FileSearch {
  /** Shrinks with each step, and with each commit until `end` is called. */
  readonly unnamed: ReadonlySet<FileId>;
  /** The first files that rows name, but that are not `stored`. */
  readonly absent: ReadonlySet<FileId>;
  /** Reads rows of about this length as text. Returns true when it has read all. */
  step(charsMax: number): boolean;
  end(): void;
}

export class SpaceFiles {
  readonly #tables: Tables;
  readonly #texts: EditedTexts;
  readonly #searches = new Set<Set<FileId>>();
  #count = 0;
  #bytes = 0;
  #marked = 0;

  constructor(tables: Tables) {
    this.#tables = tables;
    this.#texts = new EditedTexts(tables);
    for (const [, row] of tables.rows(FILE_TABLE)) this.#add(row, 1);
  }

  get count(): number {
    return this.#count;
  }

  /** The size of all files, including those that are still coming. */
  get bytes(): number {
    return this.#bytes;
  }

  find(id: FileId): FileRow | undefined {
    return fileOfRow(this.#tables.row(FILE_TABLE, fileKey(id)));
  }

  /** No commit may be made while the caller iterates. */
  *all(after?: FileId): Generator<FileRow, void, undefined> {
    const from = after === undefined ? '' : fileKey(after);
    for (const { row } of this.#tables.scan(FILE_TABLE, '', { from, to: undefined }, false)) {
      const file = fileOfRow(row);
      if (file !== undefined && file.id !== after) yield file;
    }
  }

  /** Since when no row has named the file. Undefined: it has no valid mark. */
  markOf({ unnamedAt }: FileRow): number | undefined {
    const { until = -1 } = this.#tables.row(FILE_TABLE, VOID_KEY) ?? {};
    return unnamedAt !== undefined && unnamedAt > Number(until) ? unnamedAt : undefined;
  }

  /** Adds the rows that clear marks. `lastAt`: the time of the last commit. No mark is later. */
  withMarksCleared(effects: readonly Effect[], lastAt: number): readonly Effect[] {
    if (this.#marked === 0 || effects.some(isOfFiles)) return effects;
    const text = encodeEffects(effects);
    const named = new Set([...fileIdsIn(text), ...this.#texts.idsAfter(effects)]);
    const marked = [...named].flatMap((id) => this.find(id) ?? [])
      .filter((file) => this.markOf(file) !== undefined);
    if (marked.length === 0) return effects;
    const isRoom = marked.length <= CLEARED_MAX && text.length < limits.entryCharsMax / 2;
    return isRoom ? [...effects, ...marked.map((file) => fileEffect(withoutMark(file)))]
      : [...effects, { table: FILE_TABLE, key: VOID_KEY, row: { until: lastAt } }];
  }

  /** Call this before the rows are changed. */
  change(effects: readonly Effect[]): void {
    if (this.#searches.size > 0) this.#noteNamed(this.#texts.idsAfter(effects));
    else if (this.#marked === 0) this.#texts.forget();
    for (const effect of effects) {
      const { table, key, row } = effect;
      this.#texts.change(effect);
      if (table === FILE_TABLE) {
        this.#add(this.#tables.row(table, key), -1);
        this.#add(row, 1);
      } else if (this.#searches.size > 0 && row !== null) {
        this.#noteNamed(fileIdsIn(encodeRow([key, row])));
      }
    }
  }

  search(): FileSearch {
    const unnamed = new Set(Array.from(this.all(), ({ id }) => id));
    const absent = new Set<FileId>();
    const texts = textsOf(this.#tables.clone());
    this.#searches.add(unnamed);
    return {
      unnamed, absent,
      step: (charsMax) => {
        for (let chars = 0; chars < charsMax;) {
          const { value: text } = texts.next();
          if (text === undefined) return true;
          for (const id of fileIdsIn(text)) {
            unnamed.delete(id);
            if (absent.size < ABSENT_MAX && this.find(id)?.state !== 'stored') absent.add(id);
          }
          chars += text.length;
        }
        return false;
      },
      end: () => void this.#searches.delete(unnamed),
    };
  }

  #noteNamed(ids: readonly FileId[]): void {
    for (const unnamed of this.#searches) for (const id of ids) unnamed.delete(id);
  }

  #add(row: Row | null | undefined, sign: 1 | -1): void {
    const file = fileOfRow(row);
    if (file === undefined) return;
    this.#count += sign;
    this.#bytes += sign * sizeOfFile(file.id);
    if (file.unnamedAt !== undefined) this.#marked += sign;
  }
}

/** Each row as JSON, and each id that is spread over several rows. */
function* textsOf(tables: Tables): Generator<string, undefined, undefined> {
  for (const table of tables.names()) {
    if (table === FILE_TABLE) continue;
    const idsFrom = textIdReader((key) => textLinkIn(tables, table, key));
    for (const keyed of tables.rows(table)) {
      yield encodeRow(keyed);
      yield* idsFrom(textLinkOf(keyed[1]));
    }
  }
  return undefined;
}

const isOfFiles = ({ table }: Effect): boolean => table === FILE_TABLE;

export const fileEffect = (file: FileRow): Effect =>
  ({ table: FILE_TABLE, key: fileKey(file.id), row: file });

export const fileDeletion = ({ id }: FileRow): Effect =>
  ({ table: FILE_TABLE, key: fileKey(id), row: null });

export const withoutMark = ({ id, place, user, state, isLost }: FileRow): FileRow =>
  ({ id, place, user, state, ...(isLost && { isLost }) });
