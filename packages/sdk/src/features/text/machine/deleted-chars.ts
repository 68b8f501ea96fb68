/**
 * What an editor has deleted. An editor's undo only says "insert these words here", and new ids for
 * them would leave all anchors behind, such as those of a comment. The rows keep nothing of deleted
 * characters, so this memory is the only way to recognize them.
 */
import { changedMarks, marksChange } from './apply.js';
import { mergeAtoms } from './blocks.js';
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
  /** As the editor has shown it. */
  readonly piece: Piece;
  /** Set if the rows had more than the editor's schema could show. */
  readonly hidden?: { readonly stored: Run; readonly shown: Run };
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
  /** The deletions that an undo of this editor has taken back. */
  readonly #undone = new WeakSet<Deleted>();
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

  /** The spans were just deleted by an editor that showed these runs, one for each character. */
  noteShown(spans: readonly Span[], runs: readonly Run[]): void {
    const shownRuns = runs.values();
    for (const { node, offset, piece, marks } of spans) {
      for (let at = 0; at < sizeOf(piece); at++) {
        const id = idAt(bunchOf(node.id), offset + at);
        const [deleted, shown] = [this.#chars.get(id), shownRuns.next().value];
        if (deleted === undefined || shown === undefined) continue;
        const stored = { piece: deleted.piece, marks };
        this.#chars.set(id, { ...deleted, piece: shown.piece, hidden: { stored, shown } });
      }
    }
  }

  noteUndone(ids: Iterable<CharId>): void {
    for (const id of ids) {
      const deleted = this.#chars.get(id);
      if (deleted !== undefined) this.#undone.add(deleted);
    }
  }

  /** The edits that have deleted these characters, unless an undo has taken that back. */
  turnsOf(ids: readonly CharId[]): Set<number> {
    return new Set(ids.flatMap((id) => {
      const deleted = this.#chars.get(id);
      return deleted === undefined || this.#undone.has(deleted) ? [] : deleted.turn;
    }));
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
    let lastPiece: Piece | undefined;
    for (const { piece: whole, marks } of runs) {
      for (let at = 0; at < sizeOf(whole); at++) {
        const piece = charOf(whole, at);
        let id = wanted.next().value;
        while (id !== undefined && !isAlike(this.#chars.get(id)?.piece, piece)) {
          // A block that comes back is the one in which its first character was.
          const skipped = this.#chars.get(id);
          if (isMarker(lastPiece) && isMarker(skipped?.piece)) {
            found[found.length - 1] = withHidden({ id, piece: lastPiece }, skipped);
          }
          id = wanted.next().value;
        }
        if (id === undefined) return undefined;
        found.push(withHidden({ id, piece, marks }, this.#chars.get(id)));
        lastPiece = piece;
      }
    }
    return joinRuns(found);
  }
}

/** Adds to a character that comes back what the editor could not show of it. */
export function withHidden(char: Found, deleted: Deleted | undefined): Found {
  if (deleted?.hidden === undefined) return char;
  const { stored, shown } = deleted.hidden;
  const [was, set, now] = [shown.piece, char.piece, stored.piece];
  const areAtoms = typeof was === 'object' && typeof set === 'object' && typeof now === 'object';
  return {
    id: char.id,
    piece: areAtoms ? mergeAtoms(was, set, now) : now,
    marks: changedMarks(stored.marks, marksChange(shown.marks, char.marks)),
  };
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
