/**
 * Says whether a merged document is what its authors meant. It sees only documents: those that the
 * rounds began with, the one that each author made, and the merged one. Each character occurs
 * once, so it can be followed without knowing how a library names it.
 */
import type { Node } from 'prosemirror-model';

export interface Version {
  readonly doc: Node;
  /** The documents on the way there, because changing something back is a choice, too. */
  readonly steps: readonly Node[];
  /** The author may have deleted or joined blocks. */
  readonly hasRemoved: boolean;
  /** What the author has deleted in any round, and has not brought back. */
  readonly deleted: ReadonlySet<string>;
}

/** A node at one place of a document, with all characters in it. */
interface Box {
  readonly node: Node;
  readonly chars: string[];
  /** The nodes of the same type around this one. */
  readonly outer: readonly Node[];
}

interface Char {
  /** The innermost node of each type around the character. Its own block is under `block`. */
  readonly boxes: Readonly<Record<string, Box | undefined>>;
  readonly marks: readonly string[];
  /** The block before its own has no words. */
  readonly followsEmpty: boolean;
}

type Chars = ReadonlyMap<string, Char>;

interface Author extends Version {
  readonly chars: Chars;
  readonly earlier: readonly Chars[];
}

interface Round {
  readonly base: Chars;
  readonly authors: readonly Author[];
  readonly merged: Chars;
  /** All documents of the earlier rounds. */
  readonly past: readonly Node[];
}

function charsOf(doc: Node): Chars {
  const chars = new Map<string, Char>();
  let [last, followsEmpty]: [Node | undefined, boolean] = [undefined, false];
  const visit = (node: Node, boxes: Char['boxes'], all: readonly Box[]): void => {
    if (node.isTextblock) [last, followsEmpty] = [node, last?.content.size === 0];
    for (const char of node.text ?? '') {
      chars.set(char, { boxes, followsEmpty, marks: node.marks.map((mark) => JSON.stringify(mark)) });
      for (const box of all) box.chars.push(char);
    }
    const around = boxes[node.type.name];
    const box = { node, chars: [], outer: around === undefined ? [] : [...around.outer, around.node] };
    node.forEach((child) => visit(child, { ...boxes, [node.isTextblock ? 'block' : node.type.name]: box }, [...all, box]));
  };
  visit(doc, {}, []);
  return chars;
}

/** One sentence for each thing that has gone against an author's intent. */
export function faultsOfMerge(base: Node, versions: readonly Version[], merged: Node, past: readonly Node[]): string[] {
  const authors = versions.map((version) => ({ ...version, chars: charsOf(version.doc), earlier: version.steps.map(charsOf) }));
  const round = { base: charsOf(base), authors, merged: charsOf(merged), past };
  const doubled = merged.textContent.length > round.merged.size && versions.every(({ doc }) => doc.textContent.length === charsOf(doc).size);
  return [...doubled ? ['words: some are doubled'] : [], ...words(round), ...places(round), ...tables(round), ...attributes(round), ...marks(round)];
}

/** The merge must have a value that an author has chosen, and the old one if nobody has. */
function isMeant({ base, authors, merged }: Round, valueIn: (chars: Chars) => unknown): boolean {
  const was = valueIn(base);
  const choosing = authors.filter(({ earlier }) => earlier.some((chars) => valueIn(chars) !== was));
  return (choosing.length === 0 ? [was] : choosing.map(({ chars }) => valueIn(chars))).includes(valueIn(merged));
}

function* words(round: Round): Generator<string> {
  const { base, authors, merged } = round;
  for (const char of new Set([base, merged, ...authors.map(({ chars }) => chars)].flatMap((chars) => [...chars.keys()]))) {
    // An undo takes back only its author's deletion.
    if (!merged.has(char) && !base.has(char) && authors.some(({ deleted }) => deleted.has(char))) continue;
    if (!isMeant(round, (chars) => chars.has(char))) yield `words: ${char} ${merged.has(char) ? 'is back' : 'is lost'}`;
  }
}

/** The nearest characters on both sides in the author's block that everybody knew. */
function neighboursOf(char: string, { chars }: Author, base: Chars): (string | undefined)[] {
  const all = chars.get(char)?.boxes['block']?.chars ?? [];
  const at = all.indexOf(char);
  return [all.slice(0, at).findLast((one) => base.has(one)), all.slice(at).find((one) => base.has(one))];
}

const areTogether = (chars: Chars, kind: string, a: string, b: string): boolean =>
  chars.get(a)?.boxes[kind] === chars.get(b)?.boxes[kind];

/** New words stay with the words beside which they were typed, and do not join other blocks. */
function* places({ base, authors, merged, past }: Round): Generator<string> {
  for (const author of authors) {
    const others = authors.filter((one) => one !== author);
    for (const [char, { boxes }] of author.chars) {
      if (base.has(char) || !merged.has(char) || others.some(({ chars }) => chars.has(char))) continue;
      const [left, right] = neighboursOf(char, author, base);
      const neighbours = [left, right].filter((one) => one !== undefined);
      const company = merged.get(char)?.boxes['block']?.chars ?? [];
      const own = boxes['block']?.chars ?? [];
      // If the author has joined the two, another person's new block may have come between them.
      const wereTogether = (one: string, other = char): boolean =>
        author.earlier.every((chars) => !chars.has(other) || !chars.has(one) || areTogether(chars, 'block', other, one));
      const isClear = neighbours.length > 0 && neighbours.every((one) => merged.has(one) && wereTogether(one))
        && (neighbours.length === 2 || !others.some(({ earlier }) => earlier.some((chars) => hasSplitThere(chars, base, { left, right, own }))));
      const isJoinCrossed = left === undefined && right !== undefined && author.hasRemoved
        && others.some(({ chars }) => hasNewBlockBefore(chars, base, right));
      // Words typed where the author has joined two blocks may stay with the author's words on the
      // left.
      const isAtSeam = right !== undefined && own.slice(0, own.indexOf(char)).some((one) => company.includes(one) && !wereTogether(right, one));
      // Words that an undo has brought back may rejoin their old block, if another undo restores
      // it. And if they have never shared a block with their neighbours, nobody has put them there.
      const isHome = (): boolean => {
        const lives = past.map(charsOf).filter((chars) => chars.has(char));
        const wasWith = (one: string): boolean => lives.some((chars) => areTogether(chars, 'block', char, one));
        return company.some((one) => !author.chars.has(one) && wasWith(one)) || (lives.length > 0 && !neighbours.some(wasWith));
      };
      if (isClear && !isJoinCrossed && !isAtSeam && !neighbours.some((one) => company.includes(one)) && !isHome()) yield `place: ${char} has left its block`;

      // The words of a block that others have deleted do not run into the words of another block.
      const known = new Set(own.flatMap((one) => base.get(one)?.boxes['block']?.chars ?? []));
      const stranger = company.find((one) => base.has(one) && !known.has(one) && !own.includes(one));
      const isJoined = others.some(({ earlier, hasRemoved }) => hasRemoved && earlier.some((chars, at) => hasJoined(chars, base) || hasJoined(chars, earlier[at - 1] ?? base)));
      const isOpenToJoins = neighbours.length === 0 && others.some(({ hasRemoved }) => hasRemoved);
      if (stranger !== undefined && !isJoined && !isOpenToJoins) yield `place: ${char} has joined the block of ${stranger}`;
    }
  }
}

/** True if the block before that of `char` ends with new words, or is new and empty. */
function hasNewBlockBefore(chars: Chars, base: Chars, char: string): boolean {
  const all = [...chars.keys()];
  const before = all[all.indexOf(chars.get(char)?.boxes['block']?.chars[0] ?? char) - 1];
  const isNewlyEmpty = chars.get(char)?.followsEmpty === true && base.get(char)?.followsEmpty === false;
  return isNewlyEmpty || (before !== undefined && !base.has(before));
}

/** True if words of `base` have come into another block than their own. */
function hasJoined(chars: Chars, base: Chars): boolean {
  const old = [...chars.keys()].filter((char) => base.has(char));
  return old.some((char, at) => areTogether(chars, 'block', char, old[at - 1] ?? char) && !areTogether(base, 'block', char, old[at - 1] ?? char));
}

/**
 * The author has typed at the edge of the block `own`. If another person has split the old block at
 * the same place, or has typed there as well and may have split that, both sides are right.
 */
function hasSplitThere(other: Chars, base: Chars, { left, right, own }: { left?: string | undefined; right?: string | undefined; own: readonly string[] }): boolean {
  const neighbour = left ?? right ?? '';
  const block = other.get(neighbour)?.boxes['block']?.chars ?? [];
  const behind = block[block.indexOf(neighbour) + 1];
  const cutOff = (base.get(neighbour)?.boxes['block']?.chars ?? []).filter((one) => !own.includes(one));
  return cutOff.some((one) => !block.includes(one)) || (left !== undefined && behind !== undefined && !base.has(behind));
}

/** No command joins or splits cells and rows, so what everybody knew stays together, or apart. */
function* tables({ base, authors, merged }: Round): Generator<string> {
  for (const kind of ['table_cell', 'table_row']) {
    const inTable = [...base.keys()].filter((char) => [base, merged, ...authors.map(({ chars }) => chars)].every((chars) => chars.get(char)?.boxes[kind]));
    for (const [at, char] of inTable.entries()) {
      const before = inTable[at - 1] ?? char;
      const was = areTogether(base, kind, before, char);
      const isAgreed = authors.every(({ chars }) => areTogether(chars, kind, before, char) === was);
      if (isAgreed && areTogether(merged, kind, before, char) !== was) yield `table: ${before} and ${char} ${was ? 'have left their' : 'share a'} ${kind}`;
    }
  }
}

const PROPERTIES: readonly (readonly [kind: string, attribute: string])[] = [
  ['block', 'type'], ['block', 'align'], ['task', 'isDone'], ['tasks', 'owner'], ['table_cell', 'color'],
];

/** A node is recognized by its first old character, if that is the first one for all authors. */
function* attributes(round: Round): Generator<string> {
  const { base, authors, merged } = round;
  const views = [base, ...authors.map(({ chars }) => chars)];
  for (const [kind, attribute] of PROPERTIES) {
    for (const char of merged.keys()) {
      if (!views.every((chars) => chars.get(char)?.boxes[kind]?.chars.find((one) => base.has(one)) === char)) continue;
      if (base.get(char)?.boxes[kind]?.node.firstChild?.textContent === '') continue;
      const valueIn = (chars: Chars): unknown => {
        const node = chars.get(char)?.boxes[kind]?.node;
        return attribute === 'type' ? node?.type.name : node?.attrs[attribute];
      };
      // Deleting a range can move the words into another block.
      const mayHaveMoved = ({ chars, hasRemoved }: Author): boolean =>
        hasRemoved && (valueIn(chars) !== valueIn(base) || chars.get(char)?.boxes[kind]?.chars[0] !== char);
      if (kind === 'block' && authors.some(mayHaveMoved)) continue;
      // A task or cell that an author has joined to the one before is gone. If nobody else knew any
      // words of that one, it looks like the same node, except that the words left its first block.
      const isInFirstBlock = (chars: Chars): boolean => chars.get(char)?.boxes[kind]?.node.firstChild?.textContent.includes(char) === true;
      if (['task', 'table_cell'].includes(kind) && authors.some(({ chars, hasRemoved }) => hasRemoved && !isInFirstBlock(chars))) continue;
      // The same holds if that one has only the author's own words. And an undo of the join brings
      // the node back as its author knew it, like an undo of a deletion.
      const hasJoinedNode = ({ earlier, hasRemoved }: Author): boolean => hasRemoved && earlier.some((chars, at) => {
        const [first = char] = chars.get(char)?.boxes[kind]?.chars ?? [];
        const before = earlier[at - 1] ?? base;
        return before.has(first) && before.has(char) && !areTogether(before, kind, first, char);
      });
      if (kind === 'task' && authors.some(hasJoinedNode)) continue;
      // Words that an author has moved out of a nested list are in an outer one now, which may have
      // no earlier words by which to tell the two apart.
      const outerIn = (chars: Chars): readonly Node[] => chars.get(char)?.boxes[kind]?.outer ?? [];
      const isInOuterList = kind === 'tasks' && authors.some(({ chars }) => outerIn(chars).length < outerIn(base).length)
        && views.flatMap(outerIn).some(({ attrs }) => attrs[attribute] === valueIn(merged));
      if (!isMeant(round, valueIn) && !isInOuterList) yield `attribute: ${attribute} of the ${kind} of ${char} is ${String(valueIn(merged))}`;
    }
  }
}

function* marks(round: Round): Generator<string> {
  const { base, authors, merged } = round;
  for (const [char, { marks: has, boxes }] of merged) {
    if (boxes['block']?.node.type.name === 'title') continue;
    const knowing = authors.filter(({ chars }) => chars.has(char));
    const lists = knowing.map(({ chars }) => chars.get(char)?.marks ?? []);
    const old = base.get(char)?.marks;
    if (old !== undefined) {
      // A character has one link at most, and any number of other marks.
      const nameOf = (mark: string): string => (mark.includes('"link"') ? 'link' : mark);
      for (const name of new Set([old, has, ...lists].flat().map(nameOf))) {
        const valueIn = (chars: Chars): unknown => chars.has(char) && chars.get(char)?.marks.find((mark) => nameOf(mark) === name);
        if (!isMeant(round, valueIn)) yield `mark: ${name} is wrong on ${char}`;
      }
      continue;
    }
    // A new character gets the mark of another person only if it was typed inside of that mark.
    const order = [...merged.keys()];
    const isOthers = (one: string): boolean => base.has(one) || !knowing.some(({ chars }) => chars.has(one));
    const right = order.slice(order.indexOf(char)).filter(isOthers);
    for (const mark of has.filter((one) => !lists.flat().includes(one))) {
      const isInside = right.some((one) => authors.some(({ chars }) => chars.get(one)?.marks.includes(mark)));
      if (!isInside && !authors.some(({ hasRemoved }) => hasRemoved)) yield `mark: ${mark} has swallowed ${char}`;
    }
  }
}
