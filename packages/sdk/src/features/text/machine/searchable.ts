/**
 * The text that an app copies into a field for `words()`. Unlike `textOf`, it has the words of
 * nodes that keep them in attributes or in content of their own, such as mentions and footnotes.
 */
import type { NoIndexes, TableReadTx } from '../../../model/index.js';
import type { Value } from '../../../protocol/index.js';
import { contentOf } from './definition.js';
import { isMarker, type Attrs, type TextRow } from './rows.js';

/**
 * Returns the words by which a node is found, or undefined for the default. Attributes that have
 * their default value may be missing from `attrs`.
 */
export type LabelOf = (
  node: { readonly type: string; readonly attrs: Attrs },
) => string | undefined;

/** The attributes in which the usual nodes of Tiptap and ProseMirror keep what a reader sees. */
const LABELS = ['label', 'name', 'alt', 'title', 'latex'];

/**
 * Like `textOf`, but also includes the words of mentions, images, footnotes and other nodes in rich
 * text. By default, a node's words are its content and its attributes `label`, `name`, `alt`,
 * `title` and `latex`. A mention that has none of them appears as its `id`.
 *
 * @example
 * ```ts
 * tx.note.update(id, { plain: searchableTextOf(tx.body, id) ?? '' });
 * ```
 */
export function searchableTextOf(
  rows: TableReadTx<TextRow, 'id', NoIndexes>, id: string, labelOf?: LabelOf,
): string | undefined {
  const label = (node: Value): string => {
    const { type, attrs } = Object(node);
    const known = { type: String(type), attrs: Object(attrs) };
    return labelOf?.(known) ?? defaultLabel(known.type, known.attrs);
  };
  // Any writer can store any value in the content of a node.
  const textIn = (node: Value): string => {
    const { type, text, content } = Object(node);
    if (typeof text === 'string') return text;
    const inner = Array.isArray(content) ? content.map(textIn).join('') : '';
    const words = [label(node), inner.trim()].filter((part) => part !== '').join(' ');
    if (words !== '') return ` ${words} `;
    return /break/i.test(String(type)) ? '\n' : ' ';
  };
  return contentOf(rows, id)?.map(({ piece }, at) => {
    if (typeof piece === 'string') return piece;
    if (!isMarker(piece)) return textIn(piece.inline);
    const labels = piece.block.slice(piece.keep).map(label).filter((words) => words !== '');
    return (at === 0 ? '' : '\n') + labels.map((words) => `${words} `).join('');
  }).join('');
}

function defaultLabel(type: string, attrs: Attrs): string {
  const found = LABELS.map((name) => attrs[name])
    .filter((value) => typeof value === 'string' && value !== '');
  const { id } = attrs;
  return found.length === 0 && /mention/i.test(type) && typeof id === 'string' ? id : found.join(' ');
}
