/**
 * Anchors for the positions of an editor. Those count the starts and ends of all nodes, so they are
 * not the positions of the shared text.
 */
import type { EditorState } from 'prosemirror-state';
import { OxbowError } from '../../../protocol/index.js';
import { BEFORE } from '../machine/passages.js';
import { placesIn } from './plugin.js';

/**
 * Returns an anchor for a ProseMirror or Tiptap position. It sticks to the character on its left,
 * unless `side` says otherwise.
 *
 * Errors: `bad-argument`.
 *
 * @example
 * ```ts
 * const { from, to } = state.selection;
 * const comment = {
 *   from: anchorAtPos(state, from, 'right'),
 *   to: anchorAtPos(state, to),
 * };
 * ```
 */
export function anchorAtPos(state: EditorState, pos: number, side?: 'left' | 'right'): string {
  const places = placesIn(state);
  if (places === undefined || !Number.isInteger(pos) || pos < 0 || pos > state.doc.content.size) {
    throw new OxbowError(
      'bad-argument',
      'anchorAtPos takes the present state of an editor that shows a shared text, and a position in it.',
    );
  }
  return places.text.anchorAt(places.positionAt(pos), side);
}

/**
 * Where an anchor is in the editor. Undefined if its character has not arrived here, or while the
 * editor does not show the text yet. You can call it in the `decorations` of a plugin.
 */
export function posOfAnchor(state: EditorState, anchor: string): number | undefined {
  const places = placesIn(state);
  const position = places?.text.positionOf(anchor);
  if (position === undefined) return undefined;
  return places?.posOf(position, anchor.startsWith(BEFORE) ? 1 : -1);
}
