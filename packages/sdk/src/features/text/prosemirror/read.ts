/**
 * What a schema can read of a text. Any writer can store any node or mark, and a newer version of
 * the app has some that this one lacks. They are left out here, token for token, so the editor
 * stays usable. Edits are written as differences (write.ts), which keeps them in the text.
 */
import type { Mark, MarkType, Node, NodeType, Schema } from 'prosemirror-model';
import { isMarker } from '../machine/rows.js';
import type { BlockMarker, InlineNode, Marks, NodeSpec, Piece, Run } from '../machine/rows.js';
import { specOf, UNKNOWN_BLOCK } from './tokens.js';

/** Stands for an inline node that cannot be shown. */
export const PLACEHOLDER = '\ufffc';

export interface Readable {
  /** The schema can create each of their nodes and marks, except for `UNKNOWN_BLOCK`. */
  readonly spans: readonly Run[];
  /** False if the schema lacks a node, a mark or an attribute. A value that it refuses is known. */
  readonly isKnown: boolean;
}

export function readable(spans: readonly Run[], schema: Schema): Readable {
  const reader = new Reader(schema);
  const read = spans.map(({ piece, marks }) => ({
    piece: typeof piece === 'string' ? piece : isMarker(piece) ? reader.marker(piece) : reader.inline(piece),
    marks: marks && reader.marks(marks),
  }));
  return { spans: read, isKnown: reader.isKnown };
}

class Reader {
  isKnown = true;
  readonly #schema: Schema;

  constructor(schema: Schema) {
    this.#schema = schema;
  }

  marker({ block, keep }: BlockMarker): BlockMarker {
    const nodes = block.map((spec) => this.#block(spec));
    const ancestors = nodes.slice(0, -1).filter((spec) => spec !== undefined);
    const kept = nodes.slice(0, keep).filter((spec) => spec !== undefined);
    return { block: [...ancestors, nodes.at(-1) ?? { type: UNKNOWN_BLOCK }], keep: kept.length };
  }

  inline({ inline }: InlineNode): Piece {
    const { type, content } = inline;
    const node = this.#made(inline, this.#schema.nodes[type], (attrs) => {
      const made = this.#schema.nodeFromJSON({ type, attrs, content });
      made.check();
      return made;
    });
    if (node?.isInline !== true) return PLACEHOLDER;
    return { inline: { ...specOf(node), ...(content !== undefined && { content }) } };
  }

  marks(marks: Marks): Marks | undefined {
    const schema = this.#schema;
    const read = Object.entries(marks).flatMap(([name, given]) => {
      const [type = ''] = name.split(' ', 1);
      const markType = schema.marks[type];
      const make = (attrs: NodeSpec['attrs']): Mark => schema.markFromJSON({ type, attrs });
      const mark = this.#made({ type, attrs: given }, markType, make);
      // If attributes are part of the name, an edit needs all of them to name the mark.
      const named = Object.entries(given).filter(([attr]) => name.includes(JSON.stringify(attr)));
      const isShown = mark !== undefined && this.#knows(Object.fromEntries(named), markType);
      return isShown ? [[name, specOf(mark).attrs ?? {}] as const] : [];
    });
    return read.length === 0 ? undefined : Object.fromEntries(read);
  }

  /** A block whose attributes the schema refuses gets the default ones. */
  #block(spec: NodeSpec): NodeSpec | undefined {
    const { type } = spec;
    const nodeType = this.#schema.nodes[type];
    const make = (attrs: NodeSpec['attrs']): Node => this.#schema.nodeFromJSON({ type, attrs });
    const node = this.#made(spec, nodeType, make) ?? this.#made({ type }, nodeType, make);
    return node?.isBlock === true ? specOf(node) : undefined;
  }

  /** Undefined if the schema lacks the type, or refuses the attributes. */
  #made<T extends Node | Mark>(
    { attrs = {} }: NodeSpec, type: NodeType | MarkType | undefined,
    make: (attrs: NodeSpec['attrs']) => T,
  ): T | undefined {
    // If one person has aligned a block while another has changed its type, it may have an
    // attribute of its former type.
    const isFormer = (name: string): boolean =>
      Object.values(this.#schema.nodes).some((other) => this.#knows({ [name]: null }, other));
    const isKnown = this.#knows(attrs, type)
      || (type !== undefined && 'isBlock' in type && Object.keys(attrs).every(isFormer));
    if (!isKnown) this.isKnown = false;
    try {
      return type && make(attrs);
    } catch {
      // The schema's `validate` may throw anything.
      return undefined;
    }
  }

  #knows(attrs: object, type: NodeType | MarkType | undefined): boolean {
    const declared = type?.spec.attrs ?? {};
    return type !== undefined && Object.keys(attrs).every((name) => Object.hasOwn(declared, name));
  }
}
