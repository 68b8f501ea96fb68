/**
 * Restores an earlier version of a text. The version names its characters by their ids, and ids
 * never leave a text. So nothing has to be compared by its letters: what is new is deleted, and
 * what was deleted comes back in its old place.
 */
import { sameValue } from '../../../model/index.js';
import { marksChange } from './apply.js';
import { isCharId, isMarksChange, isPiece } from './edit.js';
import { bunchOf, idAt, isMarker, offsetOf, partsBetween, sizeOf } from './rows.js';
import type { Run, TextContent } from './rows.js';
import type { TextEditor } from './text-editor.js';

export const isContent = (value: unknown): value is TextContent =>
  Array.isArray(value) && value.every((run: unknown) => {
    const { id, piece, marks = {} }: Record<string, unknown> = Object(run);
    return (id === undefined || isCharId(id)) && isPiece(piece, Infinity) && isMarksChange(marks);
  });

export function restore(editor: TextEditor<unknown>, content: TextContent): void {
  let at = 0;
  for (const whole of content) {
    for (let run: Run | undefined = whole; run !== undefined;) {
      const count = restoreStart(editor, at, run);
      at += count;
      run = restOf(run, count);
    }
  }
  editor.delete(at, editor.shown.length);
}

/** Puts the first characters of the run at the position, and returns how many those are. */
function restoreStart(editor: TextEditor<unknown>, at: number, { id, piece, marks }: Run): number {
  const { shown } = editor;
  const row = id === undefined ? undefined : shown.last(id);
  const [part] = row && id ? partsBetween(row, offsetOf(id), offsetOf(id) + sizeOf(piece)) : [];
  const position = id === undefined ? -1 : shown.positionOf(id, 0) ?? -1;
  const start = typeof piece === 'string' ? piece.slice(0, sizeOf(part ?? 0)) : piece;
  const isSame = typeof part === 'object' && typeof start === 'object'
    ? isMarker(part) === isMarker(start) : typeof part === 'number' || part === start;
  if (id === undefined || part === undefined || position < at || !isSame) {
    // The content is from another text, or from before a restore of the server.
    editor.insert(at, piece, marks);
    return sizeOf(piece);
  }
  editor.delete(at, position);
  if (typeof part === 'number') {
    editor.revive(id, start, marks, { isUndo: false });
    // A block that comes back may take over openings that it did not have in this version.
    if (isMarker(start) && !sameValue(shown.get(id)?.parts[0], start)) {
      editor.replaceAtom(at, start);
    }
  } else {
    if (typeof start === 'object' && !sameValue(part, start)) editor.replaceAtom(at, start);
    const change = marksChange(row?.marks, marks);
    if (change !== undefined) editor.format(at, at + sizeOf(start), change);
  }
  return sizeOf(start);
}

function restOf({ id, piece, marks }: Run, count: number): Run | undefined {
  if (id === undefined || typeof piece !== 'string' || count === piece.length) return undefined;
  return { id: idAt(bunchOf(id), offsetOf(id) + count), piece: piece.slice(count), marks };
}
