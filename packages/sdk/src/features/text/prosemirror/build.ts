/**
 * Builds a document from the flat sequence (tokens.ts). Edits of several people can give a sequence
 * that no valid document has, such as a list item that begins with a heading. So the builder asks
 * the schema at each step, and adds the blocks that it demands. It drops no token.
 */
import {
  Fragment, Mark, type ContentMatch, type MarkType, type Node, type NodeType, type Schema,
} from 'prosemirror-model';
import { isMarker, type BlockMarker, type Marks, type NodeSpec } from '../machine/rows.js';
import type { Span } from '../machine/shown-text.js';

export interface Built {
  readonly content: Fragment;
  /** False if the schema lacks a node, a mark or an attribute, which is then not shown. */
  readonly isKnown: boolean;
}

/** A node that still takes children. */
interface Open {
  readonly node: Node;
  readonly children: Node[];
  match: ContentMatch;
}

/** Children for `doc` that follow its first `index` ones. Without `index`: all, and enough. */
export function build(spans: readonly Span[], doc: Node, index?: number): Built {
  const builder = new Builder(doc, index ?? 0);
  for (const span of spans) builder.add(span);
  return builder.finish(index === undefined);
}

class Builder {
  readonly #schema: Schema;
  readonly #root: Open;
  /** The open nodes below the root, the outermost first. */
  readonly #stack: Open[] = [];
  #isKnown = true;

  constructor(doc: Node, index: number) {
    this.#schema = doc.type.schema;
    this.#root = { node: doc, children: [], match: doc.contentMatchAt(index) };
  }

  add({ piece, marks }: Span): void {
    if (isMarker(piece)) return this.#begin(piece);
    const known = typeof piece === 'string' ? this.#schema.text(piece) : this.#node(piece.inline);
    const node = known?.isInline === true ? known : this.#unknown(this.#schema.text('\ufffc'));
    if (this.#makeRoom(node)) this.#append(node.mark(this.#marks(marks, this.#top.node.type)));
  }

  finish(isWhole: boolean): Built {
    this.#closeTo(0);
    const content = isWhole ? filled(this.#root) : Fragment.fromArray(this.#root.children);
    return { content, isKnown: this.#isKnown };
  }

  get #top(): Open {
    return this.#stack.at(-1) ?? this.#root;
  }

  #begin({ block, keep }: BlockMarker): void {
    let kept = 0;
    while (kept < keep && this.#stack[kept]?.node.type.name === block[kept]?.type) kept++;
    this.#closeTo(kept);
    let isBegun = false;
    for (const { type, attrs } of block.slice(kept)) {
      const node = this.#node({ type, attrs });
      isBegun = (node?.isBlock === true || this.#unknown(false)) && this.#makeRoom(node);
      if (isBegun && node !== undefined) this.#open(node);
    }
    if (isBegun) return;
    // The text of a block that cannot be shown gets the default block.
    if (this.#top.node.inlineContent) this.#closeTo(this.#stack.length - 1);
    this.#makeRoom(this.#schema.text(' '));
  }

  /** Closes, adds or opens nodes until the innermost open one takes this child. */
  #makeRoom(child: Node | undefined): boolean {
    for (let depth = this.#stack.length; child !== undefined && depth >= 0; depth--) {
      const { node, match } = this.#stack[depth - 1] ?? this.#root;
      const fill = match.matchType(child.type) ? Fragment.empty
        : node.inlineContent ? null : match.fillBefore(Fragment.from(child));
      const wrappers = fill ? [] : node.inlineContent ? null : match.findWrapping(child.type);
      if (wrappers === null) continue;
      this.#closeTo(depth);
      fill?.forEach((filler) => this.#append(filler));
      for (const type of wrappers) this.#open(type.create());
      return true;
    }
    return this.#unknown(false);
  }

  #append(child: Node): void {
    const top = this.#top;
    top.match = top.match.matchType(child.type) ?? top.match;
    top.children.push(child);
  }

  #open(node: Node): void {
    this.#append(node);
    this.#stack.push({ node, children: [], match: node.type.contentMatch });
  }

  #closeTo(depth: number): void {
    while (this.#stack.length > Math.max(depth, 0)) {
      const open = this.#top;
      this.#stack.pop();
      const { children } = this.#top;
      children[children.length - 1] = open.node.copy(filled(open));
    }
  }

  #node(spec: NodeSpec): Node | undefined {
    const schema = this.#schema;
    return this.#checked(spec, schema.nodes[spec.type], () => schema.nodeFromJSON(spec));
  }

  #marks(marks: Marks | undefined, parent: NodeType): readonly Mark[] {
    const schema = this.#schema;
    let set = Mark.none;
    for (const [name, attrs] of Object.entries(marks ?? {})) {
      const [type = ''] = name.split(' ', 1);
      const spec = { type, attrs };
      const mark = this.#checked(spec, schema.marks[type], () => schema.markFromJSON(spec));
      if (mark !== undefined && parent.allowsMarkType(mark.type)) set = mark.addToSet(set);
    }
    return set;
  }

  /** Undefined if the schema lacks the type, or refuses the attributes. */
  #checked<T>(
    { attrs = {} }: NodeSpec, type: NodeType | MarkType | undefined, make: () => T,
  ): T | undefined {
    // ProseMirror would drop an attribute that it does not know, and the next edit would erase it.
    const declared = type?.spec.attrs ?? {};
    if (Object.keys(attrs).some((name) => !Object.hasOwn(declared, name))) this.#isKnown = false;
    try {
      return make();
    } catch {
      // Any writer can store any node, and the schema's `validate` may throw anything.
      return this.#unknown(undefined);
    }
  }

  #unknown<T>(instead: T): T {
    this.#isKnown = false;
    return instead;
  }
}

const filled = ({ children, match }: Open): Fragment =>
  Fragment.fromArray(children).append(match.fillBefore(Fragment.empty, true) ?? Fragment.empty);
