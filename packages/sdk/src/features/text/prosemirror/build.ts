/**
 * Builds a document from the flat sequence (tokens.ts). Edits of several people can give a sequence
 * that no valid document has, such as a list item that begins with a heading, or two titles. So the
 * builder asks the schema at each step. It adds the blocks that the schema demands, and turns a
 * block for which there is no room into the default one.
 *
 * Each token of the text becomes one token of the document, in the same order. Only if the schema
 * has no room for any more text does the document end early.
 */
import {
  Fragment, Mark, type ContentMatch, type Node, type NodeType, type Schema,
} from 'prosemirror-model';
import { isMarker, type BlockMarker, type Marks, type Run } from '../machine/rows.js';
import { PLACEHOLDER, readable, type Readable } from './read.js';

export interface Built extends Readable {
  readonly content: Fragment;
  /** Those of `spans` that the content has, with a space for each marker that had no room. */
  readonly placed: readonly Run[];
}

/** A node that still takes children. */
interface Open {
  readonly node: Node;
  readonly children: Node[];
  match: ContentMatch;
}

/**
 * Children for `parent` that follow its first `index` ones. Without `index`: all, and enough.
 * `depth` says how many nodes of each marker's path lead to `parent`.
 */
export function build(given: readonly Run[], parent: Node, index?: number, depth = 0): Built {
  const { spans, isKnown } = readable(given, parent.type.schema);
  const builder = new Builder(parent, index ?? 0);
  const placed: Run[] = [];
  for (const span of spans) {
    const { piece } = span;
    const isBegun = isMarker(piece)
      && builder.begin({ block: piece.block.slice(depth), keep: piece.keep - depth });
    // If no block fits any more, the words join the one before.
    const shown = isMarker(piece) && !isBegun ? { piece: ' ' } : span;
    if (!isBegun && !builder.add(shown)) break;
    placed.push(shown);
  }
  const content = builder.finish(index === undefined);
  return { content, spans, placed, isKnown: isKnown && placed.length === spans.length };
}

class Builder {
  readonly #schema: Schema;
  readonly #root: Open;
  /** The open nodes below the root, the outermost first. */
  readonly #stack: Open[] = [];

  constructor(parent: Node, index: number) {
    this.#schema = parent.type.schema;
    this.#root = { node: parent, children: [], match: parent.contentMatchAt(index) };
  }

  /** Adds inline content. False if there is no room for it. */
  add({ piece, marks }: Run): boolean {
    const schema = this.#schema;
    const given = typeof piece === 'object' && !isMarker(piece)
      ? schema.nodeFromJSON(piece.inline) : schema.text(String(piece));
    const node = this.#makeRoom(given) ? given : schema.text(PLACEHOLDER);
    if (node !== given && !this.#makeRoom(node)) return false;
    this.#append(node.mark(this.#marks(marks, this.#top.node.type)));
    return true;
  }

  /** Begins a block. False if there is room neither for that one nor for the default block. */
  begin({ block, keep }: BlockMarker): boolean {
    const schema = this.#schema;
    const most = Math.min(keep, this.#stack.length - 1);
    const types = block.map(({ type }) => schema.nodes[type]);
    let depth = 0;
    while (depth < most && continues(this.#stack[depth], types[depth], types[depth + 1])) depth++;
    let isBegun = false;
    for (const { type, attrs } of block.slice(depth)) {
      const given = schema.nodes[type];
      const node = (itemFor(this.#stack[depth - 1], given) ?? given)?.create(attrs);
      isBegun = node !== undefined && this.#makeRoom(node, depth);
      if (node === undefined || !isBegun) continue;
      this.#open(node);
      depth = this.#stack.length;
    }
    if (isBegun) return true;
    const isInText = (this.#stack[depth - 1] ?? this.#root).node.inlineContent;
    return this.#makeRoom(schema.text(' '), isInText ? depth - 1 : depth);
  }

  finish(isWhole: boolean): Fragment {
    this.#closeTo(0);
    return isWhole ? filled(this.#root) : Fragment.fromArray(this.#root.children);
  }

  get #top(): Open {
    return this.#stack.at(-1) ?? this.#root;
  }

  /**
   * Closes, adds or opens nodes until the innermost open one takes this child. At most `deepest`
   * of the open nodes stay open. If there is no room, nothing changes.
   */
  #makeRoom(child: Node, deepest = this.#stack.length): boolean {
    for (let depth = deepest; depth >= 0; depth--) {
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
    return false;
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
    while (this.#stack.length > depth) {
      const open = this.#top;
      this.#stack.pop();
      const { children } = this.#top;
      children[children.length - 1] = open.node.copy(filled(open));
    }
  }

  #marks(marks: Marks | undefined, parent: NodeType): readonly Mark[] {
    let set = Mark.none;
    for (const [name, attrs] of Object.entries(marks ?? {})) {
      const [type = ''] = name.split(' ', 1);
      const mark = this.#schema.mark(type, attrs);
      if (parent.allowsMarkType(mark.type)) set = mark.addToSet(set);
    }
    return set;
  }
}

/**
 * Whether a marker that has `type` and then `child` in its path can continue the open node. The
 * types differ if one person has numbered a list while another has added an item.
 */
function continues(open: Open | undefined, type?: NodeType, child?: NodeType): boolean {
  if (open === undefined || type === undefined) return false;
  return open.node.type === type || open.node.type.compatibleContent(type)
    || itemFor(open, child) !== undefined;
}

/** The type that an item of another kind of list gets in the open one, such as that of a task. */
function itemFor(list: Open | undefined, item: NodeType | undefined): NodeType | undefined {
  if (list?.match.edgeCount !== 1 || item === undefined || item.inlineContent) return undefined;
  const own = list.match.defaultType;
  // A quote has similar content, but it belongs to a group of blocks that can stand elsewhere.
  return own?.compatibleContent(item) && own.spec.group === item.spec.group ? own : undefined;
}

const filled = ({ children, match }: Open): Fragment =>
  Fragment.fromArray(children).append(match.fillBefore(Fragment.empty, true) ?? Fragment.empty);
