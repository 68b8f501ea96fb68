/**
 * Brings changes of the shared text into a document. The blocks around a change are built anew, and
 * one step puts them in. Replacing them by an ordinary step would tell ProseMirror that all their
 * characters are new, and the cursor and the undo history would lose their places. So the step has
 * a position map of its own, which is made from the ids of the characters.
 */
import { Fragment, type Node } from 'prosemirror-model';
import { Step, StepMap, StepResult } from 'prosemirror-transform';
import { sameValue } from '../../../model/index.js';
import { positionAfter, type TextChange, type TextUpdate } from '../machine/changes.js';
import { isMarker } from '../machine/rows.js';
import type { ShownText } from '../machine/shown-text.js';
import { build } from './build.js';
import { countOf, eachGap, pairWithin, tokensOf, tokensOfSpans, TOP } from './tokens.js';
import type { Pairing, Token } from './tokens.js';
import { pairEnds } from './write.js';

/** A document, and how it differs from the shared text that it shows. */
export interface Shown {
  readonly doc: Node;
  /** The indexes of the tokens that only the document has, because its schema demands them. */
  readonly forced: readonly number[];
  /** True if both have exactly the same tokens. */
  readonly isExact: boolean;
  /** False if the text has something that the schema lacks. An edit could destroy that. */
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
  const isPartial = update !== undefined && before.isExact && !before.doc.inlineContent;
  const partly = isPartial ? showBlocks(text, before, update) : undefined;
  return partly ?? showAll(text, before, update);
}

function showAll(text: ShownText, before: Shown, update: TextUpdate | undefined): Showing {
  const spans = text.spans(0, text.length);
  const { content, isKnown } = build(spans, before.doc);
  const doc = before.doc.copy(content);
  const [stored, all] = [tokensOfSpans(spans), tokensOf(doc)];
  const within = pairWithin(stored, all);
  const isStored = new Set(within);
  const forced = within === undefined ? [] : [...all.keys()].filter((at) => !isStored.has(at));
  const isExact = isKnown && areEqual(stored, all);
  const shown = { doc, forced, isExact, isKnown: isKnown && within !== undefined };
  if (doc.eq(before.doc)) return { shown: { ...shown, doc: before.doc }, step: undefined };

  const [old, fresh] = [sectionOf(before), sectionOf(shown)];
  const pairing = update !== undefined && before.isKnown && shown.isKnown
    ? pairByChanges(update.changes, 0, old.tokens.length)
    : pairEnds(old.tokens, fresh.tokens, old.tokens.map(() => -1));
  return { shown, step: new ShowStep(before.doc, doc, new StepMap(rangesOf(old, fresh, pairing))) };
}

function sectionOf({ doc, forced }: Shown): Section {
  const isForced = new Set(forced);
  const tokens = tokensOf(doc).filter((_, at) => !isForced.has(at));
  return { tokens, from: 0, to: doc.content.size };
}

/** Builds only the top-level blocks that were touched. Undefined if the schema must mend them. */
function showBlocks(
  text: ShownText, before: Shown, { changes, touched }: TextUpdate,
): Showing | undefined {
  const old = before.doc;
  const children: Node[] = [];
  const ranges: number[] = [];
  let [index, count, pos, next] = [0, 0, 0, 0];
  const isTouched = (): boolean => {
    while ((touched[next]?.to ?? Infinity) < count) next++;
    const from = touched[next]?.from ?? Infinity;
    return index < old.childCount && from <= count + countOf(old.child(index));
  };
  const pass = (): Node => {
    const child = old.child(index++);
    [count, pos] = [count + countOf(child), pos + child.nodeSize];
    return child;
  };
  while (index < old.childCount) {
    if (!isTouched()) {
      children.push(pass());
      continue;
    }
    const first = { index, count, pos };
    while (isTouched()) pass();
    const from = first.index === 0 ? 0 : positionAfter(changes, first.count);
    const to = index === old.childCount ? text.length : positionAfter(changes, count);
    const spans = text.spans(from, to);
    const { content, isKnown } = build(spans, old, first.index);
    const tokens = tokensOf(old.copy(content));
    if (!isKnown || !areEqual(tokensOfSpans(spans), tokens)) return undefined;
    content.forEach((child) => children.push(child));
    const replaced = tokensOf(old, { ...TOP, pos: first.pos }, first.index, index);
    const its = changes.filter((change) => first.count <= change.from && change.to <= count);
    for (const number of rangesOf(
      { tokens: replaced, from: first.pos, to: pos }, { tokens, from: 0, to: content.size },
      pairByChanges(its, first.count, replaced.length),
    )) ranges.push(number);
  }
  const content = Fragment.fromArray(children);
  if (old.childCount === 0 || !old.type.validContent(content)) return undefined;
  const doc = old.copy(content);
  if (doc.eq(old)) return { shown: before, step: undefined };
  return { shown: { ...before, doc }, step: new ShowStep(old, doc, new StepMap(ranges)) };
}

const areEqual = (a: readonly Token[], b: readonly Token[]): boolean => a.length === b.length
  && a.every(({ piece, marks }, at) =>
    sameValue(piece, b[at]?.piece) && sameValue(marks, b[at]?.marks));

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
  readonly #before: Node;
  readonly #after: Node;
  readonly #map: StepMap;

  constructor(before: Node, after: Node, map: StepMap) {
    super();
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
