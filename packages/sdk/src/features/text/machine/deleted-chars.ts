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

/** The visible characters on both sides of a deletion. Undefined at an end of the text. */
export interface Sides {
  readonly left: CharId | undefined;
  readonly right: CharId | undefined;
}

export interface Deleted {
  readonly piece: Piece;
  /** A later edit has a higher number. */
  readonly turn: number;
  readonly sides: Sides;
  /** The deletion before this one, if the character had come back in between. */
  readonly earlier: Deleted | undefined;
}

export interface Found {
  readonly id: CharId;
  readonly piece: Piece;
  readonly marks?: Marks | undefined;
}

export class DeletedChars {
  /** The oldest first. */
  readonly #chars = new Map<CharId, Deleted>();
  #turn = 0;

  /** The number of the present edit, or of the last one. */
  get turn(): number {
    return this.#turn;
  }

  beginEdit(): void {
    this.#turn += 1;
  }

  /** Undefined unless one of these edits has deleted the character. */
  deletedIn(turns: ReadonlySet<number>, id: CharId): Deleted | undefined {
    let deleted = this.#chars.get(id);
    while (deleted !== undefined && !turns.has(deleted.turn)) deleted = deleted.earlier;
    return deleted;
  }

  add(spans: readonly Span[], sides: Sides): void {
    const turn = this.#turn;
    for (const { node, offset, piece } of spans) {
      for (let at = 0; at < sizeOf(piece); at++) {
        const id = idAt(bunchOf(node.id), offset + at);
        const last = this.#chars.get(id);
        const earlier = last && { ...last, earlier: undefined };
        this.#chars.delete(id);
        this.#chars.set(id, { piece: charOf(piece, at), turn, sides, earlier });
      }
    }
    if (this.#chars.size <= CHARS_MAX) return;
    for (const id of [...this.#chars.keys()].slice(0, -CHARS_MAX / 2)) this.#chars.delete(id);
  }

  /**
   * The runs with the ids that they had. `ids` are all deleted characters of one place, and an undo
   * brings back those that went last before the present edit. Undefined if these had other content.
   */
  find(ids: readonly CharId[], runs: readonly Run[]): readonly Found[] | undefined {
    const count = runs.reduce((sum, { piece }) => sum + sizeOf(piece), 0);
    const turnOf = (id: CharId): number => this.#chars.get(id)?.turn ?? 0;
    const latest = new Set(ids.filter((id) => turnOf(id) < this.#turn)
      .sort((a, b) => turnOf(b) - turnOf(a)).slice(0, count));
    return this.findAmong(ids.filter((id) => latest.has(id)), runs);
  }

  /** Skips characters that the runs lack, because an undo may also take back their typing. */
  findAmong(ids: readonly CharId[], runs: readonly Run[]): readonly Found[] | undefined {
    const wanted = ids.values();
    const found: Found[] = [];
    for (const { piece: whole, marks } of runs) {
      for (let at = 0; at < sizeOf(whole); at++) {
        const piece = charOf(whole, at);
        let id = wanted.next().value;
        while (id !== undefined && !isAlike(this.#chars.get(id)?.piece, piece)) {
          id = wanted.next().value;
        }
        if (id === undefined) return undefined;
        found.push({ id, piece, marks });
      }
    }
    return joinRuns(found);
  }
}

/** Joins letters that have consecutive ids and the same marks. */
export function joinRuns(chars: readonly Found[]): Found[] {
  const runs: Found[] = [];
  for (const char of chars) {
    const last = runs.at(-1);
    if (typeof char.piece === 'string' && typeof last?.piece === 'string' && last.marks === char.marks
      && idAt(bunchOf(last.id), offsetOf(last.id) + last.piece.length) === char.id) {
      runs[runs.length - 1] = { ...last, piece: last.piece + char.piece };
    } else {
      runs.push(char);
    }
  }
  return runs;
}

export const charOf = (piece: Piece, at: number): Piece =>
  (typeof piece === 'string' ? piece.charAt(at) : piece);

/** A block may come back with other ancestors than it had. */
export const isAlike = (was: Piece | undefined, is: Piece): boolean =>
  (typeof was === 'object' && typeof is === 'object' ? isMarker(was) === isMarker(is) : was === is);
