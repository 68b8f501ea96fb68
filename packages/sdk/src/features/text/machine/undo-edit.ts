/**
 * One undo or redo of an editor. The history of CodeMirror or ProseMirror knows only positions and
 * letters, so its undo of a deletion looks like typing. This class compares it with what the editor
 * has deleted before (deleted-chars.ts), so that the characters come back with their old ids. It
 * also records what the undo has done, for a binding that has to correct it afterwards.
 */
import type { TextRange } from './changes.js';
import type { Deleted, DeletedChars, Found } from './deleted-chars.js';
import { idsBetween, type Undo } from './originals.js';
import { bunchOf, idAt, isMarker, offsetOf, sizeOf } from './rows.js';
import type { CharId, Marks, Piece, Run } from './rows.js';
import { idOf, type ShownText } from './shown-text.js';

/** What an undo needs of its `TextEditor`. */
interface Editor {
  readonly shown: ShownText;
  readonly deleted: DeletedChars;
  readonly births: ReadonlyMap<CharId, number>;
  isOwn(id: CharId): boolean;
  revive(id: CharId, piece: Piece, marks: Marks | undefined): void;
}

export class UndoEdit implements Undo {
  readonly copies = new Set<CharId>();
  readonly revived = new Set<CharId>();
  /** What it has deleted. */
  readonly dropped: Found[] = [];
  readonly #editor: Editor;
  readonly #turns: ReadonlySet<number>;

  /** `turns` are those of the edits that it takes back, as far as they are known. */
  constructor(editor: Editor, turns: ReadonlySet<number>) {
    this.#editor = editor;
    this.#turns = turns;
  }

  deletionOf(id: CharId): Deleted | undefined {
    return this.#editor.deleted.deletedIn(this.#turns, id);
  }

  isOwn(id: CharId): boolean {
    return this.#editor.isOwn(id);
  }

  /**
   * Brings back the characters that the editor has deleted last at the position, if they are what
   * the runs say. Otherwise it does nothing and returns false.
   */
  undelete(at: number, runs: readonly Run[]): boolean {
    if (runs.length === 0) return false;
    const { shown, deleted } = this.#editor;
    const ids = shown.deletedAt(at);
    const found = this.#turns.size === 0 ? deleted.find(ids, runs)
      : deleted.findAmong(ids.filter((id) => this.deletionOf(id)), runs);
    return this.#bringBack(found);
  }

  /**
   * The same for words of a plain text that are back already, wholly or in part, because of another
   * person's undo or a restored version. Only the missing ones are added.
   */
  undeleteRest(at: number, words: string): boolean {
    const { shown, deleted } = this.#editor;
    const { all, visible } = idsBetween(shown, { from: at - words.length, to: at + words.length });
    const turns = deleted.turnsOf(visible);
    const ids = all.filter((id) => deleted.deletedIn(turns, id));
    return this.#bringBack(deleted.findAmong(ids, [{ piece: words }]));
  }

  /** True if the undone edits have deleted words between these positions. */
  hasUndoneWords(range: TextRange): boolean {
    return this.#undoneIn(range).some(({ piece }) => !isMarker(piece));
  }

  /**
   * True if the runs can be made from what the undone edits have deleted in the range, and the
   * blocks in that range were added later than the deleted ones.
   */
  hasOriginals(range: TextRange, runs: readonly Run[]): boolean {
    const { shown, deleted, births } = this.#editor;
    const found = deleted.findAmong(this.#undoneIn(range).map(({ id }) => id), runs) ?? [];
    const lastBorn = found.reduce((last, { id }) => Math.max(last, births.get(id) ?? 0), 0);
    return found.length > 0 && shown.spans(range.from, range.to)
      .every((span) => !isMarker(span.piece) || (births.get(idOf(span)) ?? 0) > lastBorn);
  }

  #undoneIn({ from, to }: TextRange): Found[] {
    const { shown } = this.#editor;
    return Array.from({ length: to - from + 1 }, (_, at) => shown.deletedAt(from + at)).flat()
      .flatMap((id) => {
        const deleted = this.deletionOf(id);
        return deleted === undefined ? [] : { id, piece: deleted.piece };
      });
  }

  #bringBack(found: readonly Found[] | undefined): boolean {
    const ids = new Set<CharId>();
    for (const { id, piece, marks } of found ?? []) {
      this.#editor.revive(id, piece, marks);
      addIds(ids, id, piece);
    }
    for (const id of ids) this.revived.add(id);
    this.#editor.deleted.noteUndone(ids);
    return found !== undefined;
  }
}

export function addIds(ids: Set<CharId>, first: CharId, piece: Piece): void {
  for (let at = 0; at < sizeOf(piece); at++) ids.add(idAt(bunchOf(first), offsetOf(first) + at));
}
