/**
 * What an editor has deleted. An editor's undo only says "insert these words here", and new ids for
 * them would leave all anchors behind, such as those of a comment. The rows keep nothing of deleted
 * characters, so this memory is the only way to recognize them.
 */
import { bunchOf, idAt, isMarker, offsetOf, sizeOf } from './rows.js';
import type { CharId, Marks, Piece, Run } from './rows.js';
import type { Span } from './shown-text.js';

/** Beyond this, the oldest deletions are forgotten, and their undo makes new ids. */
const CHARS_MAX = 500_000;

interface Deleted {
  readonly piece: Piece;
  /** A later edit has a higher number. */
  readonly turn: number;
}

interface Found {
  readonly id: CharId;
  piece: Piece;
  readonly marks: Marks | undefined;
}

export class DeletedChars {
  /** The oldest first. */
  readonly #chars = new Map<CharId, Deleted>();
  #turn = 0;

  beginEdit(): void {
    this.#turn += 1;
  }

  add(spans: readonly Span[]): void {
    const turn = this.#turn;
    for (const { node, offset, piece } of spans) {
      for (let at = 0; at < sizeOf(piece); at++) {
        const id = idAt(bunchOf(node.id), offset + at);
        this.#chars.delete(id);
        this.#chars.set(id, { piece: charOf(piece, at), turn });
      }
    }
    if (this.#chars.size <= CHARS_MAX) return;
    for (const id of [...this.#chars.keys()].slice(0, -CHARS_MAX / 2)) this.#chars.delete(id);
  }

  /**
   * The runs with the ids that they had. `ids` are all deleted characters of one place, and an undo
   * brings back those that went last before the present edit. Undefined if these had other content.
   */
  find(ids: readonly CharId[], runs: readonly Run[]): readonly Readonly<Found>[] | undefined {
    const count = runs.reduce((sum, { piece }) => sum + sizeOf(piece), 0);
    const turnOf = (id: CharId): number => this.#chars.get(id)?.turn ?? 0;
    const latest = new Set(ids.filter((id) => turnOf(id) < this.#turn)
      .sort((a, b) => turnOf(b) - turnOf(a)).slice(0, count));
    const wanted = ids.filter((id) => latest.has(id)).values();
    const found: Found[] = [];
    for (const { piece: whole, marks } of runs) {
      for (let at = 0; at < sizeOf(whole); at++) {
        const [id, piece] = [wanted.next().value, charOf(whole, at)];
        if (id === undefined || !isAlike(this.#chars.get(id)?.piece, piece)) return undefined;
        const last = found.at(-1);
        if (typeof piece === 'string' && typeof last?.piece === 'string' && last.marks === marks
          && idAt(bunchOf(last.id), offsetOf(last.id) + last.piece.length) === id) {
          last.piece += piece;
        } else {
          found.push({ id, piece, marks });
        }
      }
    }
    return found;
  }
}

const charOf = (piece: Piece, at: number): Piece =>
  (typeof piece === 'string' ? piece.charAt(at) : piece);

/** A block may come back with other ancestors than it had. */
const isAlike = (was: Piece | undefined, is: Piece): boolean =>
  (typeof was === 'object' && typeof is === 'object' ? isMarker(was) === isMarker(is) : was === is);
