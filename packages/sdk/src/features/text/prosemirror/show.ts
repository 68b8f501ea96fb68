/**
 * Brings changes of the shared text into a document. The blocks around a change are built anew, and
 * one step puts them in. Replacing them by an ordinary step would tell ProseMirror that all their
 * characters are new, and the cursor and the undo history would lose their places. So the step has
 * a position map of its own, which is made from the ids of the characters.
 */
import { Fragment, type Node } from 'prosemirror-model';
import { Step, StepMap, StepResult } from 'prosemirror-transform';
import { positionAfter, type TextChange, type TextUpdate } from '../machine/changes.js';
import { isMarker } from '../machine/rows.js';
import type { ShownText } from '../machine/shown-text.js';
import { build } from './build.js';
import {
  countOf, eachGap, isShownAs, pairBuilt, specOf, tokensOf, tokensOfSpans, TOP,
} from './tokens.js';
import type { Pairing, Place, Token } from './tokens.js';
import { pairEnds } from './write.js';

/** A document, and how it differs from the shared text that it shows. */
export interface Shown {
  readonly doc: Node;
  /** The indexes of the tokens that only the document has, because its schema demands them. */
  readonly forced: readonly number[];
  /** True if both have exactly the same tokens. */
  readonly isExact: boolean;
  /** False if the text has something that the schema lacks, which is then not shown. */
  readonly isKnown: boolean;
}

export interface Showing {
  readonly shown: Shown;
  /** Undefined if the document stays. */
  readonly step: Step | undefined;
}

/** A part of a document. */
interface Section {
  readonly tokens: readonly Token[];
  readonly from: number;
  readonly to: number;
}

/** Without `update`, it is not known how the text has changed since `before`. */
export function show(text: ShownText, before: Shown, update?: TextUpdate): Showing {
  const isPartial = update !== undefined && before.isExact && before.isKnown
    && !before.doc.inlineContent;
  const partly = isPartial ? showBlocks(text, before, update) : undefined;
  return partly ?? showAll(text, before, update);
}

function showAll(text: ShownText, before: Shown, update: TextUpdate | undefined): Showing {
  const { content, spans, placed, isKnown } = build(text.spans(0, text.length), before.doc);
  const doc = before.doc.copy(content);
  const [stored, all] = [tokensOfSpans(spans), tokensOf(doc)];
  const isStored = new Set(pairBuilt(tokensOfSpans(placed), all));
  const forced = [...all.keys()].filter((at) => !isStored.has(at));
  const shown = { doc, forced, isExact: areEqual(stored, all), isKnown };
  if (doc.eq(before.doc)) return { shown: { ...shown, doc: before.doc }, step: undefined };

  const [old, fresh] = [sectionOf(before), sectionOf(shown)];
  // The changes count the tokens of the text, and a document that ends early has fewer.
  const isComplete = update !== undefined && fresh.tokens.length === stored.length
    && positionAfter(update.changes, old.tokens.length, 1) === stored.length;
  const pairing = isComplete
    ? pairByChanges(update.changes, 0, old.tokens.length)
    : pairEnds(old.tokens, fresh.tokens, old.tokens.map(() => -1));
  return { shown, step: new ShowStep(before.doc, doc, new StepMap(rangesOf(old, fresh, pairing))) };
}

function sectionOf({ doc, forced }: Shown): Section {
  const isForced = new Set(forced);
  const tokens = tokensOf(doc).filter((_, at) => !isForced.has(at));
  return { tokens, from: 0, to: doc.content.size };
}

/** Builds only the blocks that were touched. Undefined if the schema must mend them. */
function showBlocks(text: ShownText, before: Shown, update: TextUpdate): Showing | undefined {
  const old = before.doc;
  const patched = patch(text, update, old, { ...TOP, start: 0 });
  if (patched === undefined) return undefined;
  const doc = old.copy(patched.content);
  if (doc.eq(old)) return { shown: before, step: undefined };
  return { shown: { ...before, doc }, step: new ShowStep(old, doc, new StepMap(patched.ranges)) };
}

/** New children of a node, and the ranges of their position map. */
interface Patch {
  readonly content: Fragment;
  readonly ranges: readonly number[];
}

/**
 * The children of `parent` after the update. `place` is that of its first child, and `start` counts
 * the tokens before it. What is inserted between two children belongs to the earlier one. Undefined
 * if the update has changed more than the content of `parent`, or has made that invalid.
 */
function patch(
  text: ShownText, update: TextUpdate, parent: Node, place: Place & { readonly start: number },
): Patch | undefined {
  const { changes, touched } = update;
  const depth = place.path.length;
  const children: Node[] = [];
  const ranges: number[] = [];
  const moved = (position: number): number =>
    (position === 0 ? 0 : positionAfter(changes, position, 1));
  /** True if the marker at this old position is still there, and still begins a child. */
  const beginsChild = (position: number): boolean => {
    if (changes.some(({ from, to }) => from <= position && position < to)) return false;
    const piece = text.spans(moved(position), moved(position) + 1)[0]?.piece;
    return isMarker(piece) && piece.keep <= depth;
  };
  let [index, count, pos, next] = [0, place.start, place.pos, 0];
  while (index < parent.childCount) {
    const first = { index, count, pos };
    const child = parent.child(index);
    while ((touched[next]?.to ?? Infinity) < count + Number(count > 0)) next++;
    const isTouched = (touched[next]?.from ?? Infinity) <= count + countOf(child);
    do {
      const passed = parent.child(index++);
      [count, pos] = [count + countOf(passed), pos + passed.nodeSize];
    } while (isTouched && index < parent.childCount && !beginsChild(count));
    if (!isTouched) {
      // The marker of a child says whether that is the first one.
      if ((children.length === 0) !== (first.index === 0)) return undefined;
      children.push(child);
      continue;
    }

    const keep = children.length === 0 ? place.keep : depth;
    const its = { pos: first.pos, path: place.path, keep };
    const path = [...place.path, specOf(child)];
    const inner = { pos: first.pos + 1, path, keep, start: first.count };
    const isInside = index === first.index + 1 && child.firstChild?.isBlock === true
      && (children.length === 0) === (first.index === 0);
    const within = isInside ? patch(text, update, child, inner) : undefined;
    if (within !== undefined) {
      children.push(child.copy(within.content));
      for (const number of within.ranges) ranges.push(number);
      continue;
    }
    const given = text.spans(moved(first.count), moved(count));
    const { content, spans, isKnown } = build(given, parent, first.index, depth);
    const tokens = tokensOf(parent.copy(content), { ...its, pos: 0 });
    if (!isKnown || !areEqual(tokensOfSpans(spans), tokens)) return undefined;
    content.forEach((node) => children.push(node));
    const replaced = tokensOf(parent, its, first.index, index);
    const own = changes.filter(({ from, to }) => first.count <= from && to <= count
      && (to > first.count || first.count === 0));
    for (const number of rangesOf(
      { tokens: replaced, from: first.pos, to: pos }, { tokens, from: 0, to: content.size },
      pairByChanges(own, first.count, replaced.length),
    )) ranges.push(number);
  }
  const content = Fragment.fromArray(children);
  return children.length > 0 && parent.type.validContent(content) ? { content, ranges } : undefined;
}

const areEqual = (stored: readonly Token[], shown: readonly Token[]): boolean =>
  stored.length === shown.length && stored.every((token, at) => isShownAs(token, shown[at]));

/** For `count` tokens from the position `start` on, which contain all the changes. */
function pairByChanges(changes: readonly TextChange[], start: number, count: number): Pairing {
  const pairing: number[] = [];
  let next = 0;
  for (const { from, to, insert } of changes) {
    while (pairing.length < from - start) pairing.push(next++);
    while (pairing.length < to - start) pairing.push(-1);
    next += insert.length;
  }
  while (pairing.length < count) pairing.push(next++);
  return pairing;
}

/**
 * The ranges of a `StepMap`: start, old size and new size. Between two tokens stand the ends and
 * the starts of blocks. As many of them as possible count as kept, so that a paragraph keeps its
 * end.
 */
function rangesOf(old: Section, fresh: Section, pairing: Pairing): number[] {
  const ranges: number[] = [];
  const behind = ({ tokens, from }: Section, at: number): number =>
    (tokens[at - 1]?.pos ?? from - 1) + 1;
  const posOf = ({ tokens, to }: Section, at: number): number => tokens[at]?.pos ?? to;
  eachGap(pairing, fresh.tokens.length, ({ from, to, start, end }) => {
    const first = behind(old, from);
    const [oldSize, newSize] = [posOf(old, to) - first, posOf(fresh, end) - behind(fresh, start)];
    const kept = Math.min(posOf(old, to) - behind(old, to), posOf(fresh, end) - behind(fresh, end));
    if (from < to || start < end) {
      const rest = to === old.tokens.length || isMarker(old.tokens[to]?.piece) ? kept : 0;
      ranges.push(first, oldSize - rest, newSize - rest);
    } else if (oldSize !== newSize) {
      ranges.push(first + kept, oldSize - kept, newSize - kept);
    }
  });
  return ranges;
}

/** Replaces a whole document by another one. */
class ShowStep extends Step {
  /** Tiptap's code highlighting looks for these two to see which blocks a step has replaced. */
  readonly from = 0;
  readonly to: number;
  readonly #before: Node;
  readonly #after: Node;
  readonly #map: StepMap;

  constructor(before: Node, after: Node, map: StepMap) {
    super();
    this.to = before.content.size;
    this.#before = before;
    this.#after = after;
    this.#map = map;
  }

  apply(doc: Node): StepResult {
    return doc.eq(this.#before) ? StepResult.ok(this.#after) : StepResult.fail('Not the shown document');
  }

  override getMap(): StepMap {
    return this.#map;
  }

  invert(): Step {
    return new ShowStep(this.#after, this.#before, this.#map.invert());
  }

  map(): null {
    return null;
  }

  toJSON(): unknown {
    const slice = { content: this.#after.content.toJSON() };
    return { stepType: 'replace', from: 0, to: this.#before.content.size, slice };
  }
}
