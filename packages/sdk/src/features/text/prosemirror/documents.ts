/** Reads and writes a rich text without an editor. Nothing here needs a DOM. */
import type { Node, Schema } from 'prosemirror-model';
import { StepMap } from 'prosemirror-transform';
import { OxbowError } from '../../../protocol/index.js';
import { mustKnowOptions } from '../../../protocol/data/known-options.js';
import { isContent } from '../machine/restore.js';
import type { Marks, Piece, TextContent } from '../machine/rows.js';
import type { SharedText } from '../shared-text.js';
import { build } from './build.js';
import { returnsIn } from './line-ends.js';
import { tokensOf } from './tokens.js';
import { reportUnstored } from './unstored.js';
import { writeChange, writeRepairs } from './write.js';

/**
 * Converts an open text, or the result of `contentOf`, to a document of this schema. If you pass
 * undefined, you get an empty document.
 *
 * Errors: `bad-argument`.
 *
 * @example
 * ```ts
 * const content = space.query((tx) => contentOf(tx.body, id));
 * const doc = docOf(content, schema);
 * ```
 */
export function docOf(text: SharedText | TextContent | undefined, schema: Schema): Node {
  const content: unknown = 'editor' in Object(text) ? Object(text).content() : text ?? [];
  if (!isContent(content)) {
    throw new OxbowError('bad-argument', 'docOf takes an open text, or what contentOf has returned.');
  }
  const empty = schema.topNodeType.create();
  return empty.copy(build(content, empty).content);
}

/**
 * A document in the form that `initial` takes. The result is plain data, so you can also compute it
 * once and keep it in a row, as a template. Errors: `bad-argument`.
 */
export function contentOfDoc(doc: Node): TextContent {
  mustBeDoc(doc, 'contentOfDoc');
  const runs: { piece: Piece; readonly marks?: Marks }[] = [];
  const surplus = new Set(returnsIn(doc).flatMap((one) => (one.isBeforeLineFeed ? one.pos : [])));
  for (const { piece, marks, pos } of tokensOf(doc)) {
    if (surplus.has(pos)) continue;
    const last = runs.at(-1);
    if (typeof piece === 'string' && typeof last?.piece === 'string' && last.marks === marks) {
      last.piece += piece;
    } else {
      runs.push({ piece, ...(marks && { marks }) });
    }
  }
  return runs;
}

/** The options of {@link setDoc}. */
export interface SetDocOptions {
  /**
   * The content that your document was derived from, as `text.content()` or `contentOf` returned
   * it. Changes that people have made since then are kept. Default: the current content.
   */
  readonly base?: TextContent | undefined;
}

/**
 * Changes the text to match this document, writing only the difference. Blocks and words that
 * remain keep their anchors, and whatever others type into them in the meantime stays in place.
 * Call `text.flush()` to get the receipt.
 *
 * Errors: `bad-argument`, `bad-value`, `value-too-large`, `live-closed`.
 *
 * @example
 * ```ts
 * const base = body.content();
 * const improved = await improve(docOf(base, schema));
 * setDoc(body, improved, { base });
 * ```
 */
export function setDoc(text: SharedText, doc: Node, options: SetDocOptions = {}): void {
  mustBeDoc(doc, 'setDoc');
  mustKnowOptions('setDoc', options, { base: true });
  const { base = text.content() } = options;
  const before = docOf(base, doc.type.schema);
  // Parsers make documents that break the schema, such as a list item that begins with code.
  const now = docOf(contentOfDoc(doc), doc.type.schema);
  reportUnstored(text, now, doc);
  if (before.eq(now)) return;
  text.edit(() => text.editor.editVersion(base, (editor) => {
    writeRepairs(editor, before);
    writeChange(editor, before, now, {
      mapping: new StepMap([0, before.content.size, now.content.size]),
    });
  }));
}

function mustBeDoc(doc: Node, call: string): void {
  const { type }: Partial<Node> = Object(doc);
  if (type !== undefined && type === type.schema?.topNodeType) return;
  throw new OxbowError('bad-argument', `${call} takes a whole document, such as schema.nodeFromJSON(json).`);
}
