/**
 * Keeps undo away from the work of others. ProseMirror's history stores the inverse of each step,
 * and maps it through all later changes. The inverse of typing is "delete this range", and mapping
 * lets the range grow around whatever others have put into it.
 *
 * The history has no option for this, but it leaves inverting and mapping to the steps. So the
 * user's steps are exchanged for ones that do the same, and whose inverses fall into parts when
 * they are mapped over an insertion. Undo and redo thus remain the editor's own commands.
 */
import { Fragment, Slice, type Node } from 'prosemirror-model';
import type { Transaction } from 'prosemirror-state';
import {
  Mapping, ReplaceAroundStep, ReplaceStep, Step, StepMap, StepResult, type Mappable,
} from 'prosemirror-transform';
import { sameValue } from '../../../model/index.js';
import type { TextRange } from '../machine/changes.js';
import { isCell } from './tokens.js';

/**
 * The maps of steps that change a leaf outside of the history, as when an upload gives an image its
 * address. They report a replacement, but the image is still the one that the user has inserted.
 */
const leafChanges = new WeakSet<StepMap>();

/** Call this before the history sees the transaction. */
export function spareOthersInUndo(tr: Transaction): void {
  const { steps, docs, mapping } = tr;
  steps.forEach((step, at) => {
    const [doc, map] = [docs[at], mapping.maps[at]];
    const isUntracked = step instanceof ReplaceStep && tr.getMeta('addToHistory') === false;
    if (isUntracked && doc && map && changedLeaf(step, doc)) leafChanges.add(map);
    // An app's own subclass stays as it is.
    const kind: unknown = step.constructor;
    if (step instanceof ReplaceStep && kind === ReplaceStep) steps[at] = sparing(step);
    if (step instanceof ReplaceAroundStep && kind === ReplaceAroundStep) {
      steps[at] = sparingAround(step);
    }
  });
}

/**
 * True if a plugin answers an undo or a redo with a change that moves content, as when it fills up
 * a table. The history does not map its older steps through such an answer, so they would hit other
 * words. `last` is the transaction before `tr`, unless the editor shows that one already.
 */
export function misleadsHistory(tr: Transaction, last: Transaction | undefined): boolean {
  const root: Transaction | undefined = last?.getMeta('appendedTransaction') ?? last;
  if (root?.getMeta('history$') === undefined || tr.getMeta('history$') !== undefined) return false;
  return tr.mapping.maps.some((map, at) => {
    let isMoving = false;
    map.forEach((from, to, start, end) => {
      isMoving ||= to - from !== end - start && from < (tr.docs[at]?.content.size ?? 0);
    });
    return isMoving;
  });
}

/** The edit of the text that has changed a document. Its turn is known once it is written. */
interface Edit {
  turn?: number;
}

const edits = new WeakMap<Node, Edit>();
/** For the content of an inverse step: the edits that have deleted it. */
const deleters = new WeakMap<Slice, readonly Edit[]>();

/** `inverse` puts back what a step has deleted from `doc`. */
function noteDeleter<S extends { readonly slice: Slice }>(inverse: S, doc: Node): S {
  const edit = edits.get(doc) ?? {};
  edits.set(doc, edit);
  if (inverse.slice.size > 0) deleters.set(inverse.slice, [edit]);
  return inverse;
}

/** The transactions were written as the edit with this turn. */
export function noteTurn(transactions: readonly Transaction[], turn: number): void {
  for (const doc of transactions.flatMap(({ docs }) => docs)) {
    const edit = edits.get(doc);
    if (edit !== undefined) edit.turn = turn;
  }
}

/** The turns of the edits whose deletions these transactions take back. */
export const undoneBy = (transactions: readonly Transaction[]): number[] => transactions
  .flatMap(({ steps }) => steps.flatMap((step) => (step instanceof PartsStep ? step.parts : step)))
  .flatMap((step) => deleters.get(Object(step).slice) ?? [])
  .flatMap(({ turn }) => turn ?? []);

function sparing(step: ReplaceStep, expected?: Node): SparingStep {
  const own = new SparingStep(step.from, step.to, step.slice, isStructure(step));
  own.expected = expected;
  return own;
}

function sparingAround(step: ReplaceAroundStep, expected?: Node): SparingAroundStep {
  const { from, to, gapFrom, gapTo, slice, insert } = step;
  const own = new SparingAroundStep(from, to, gapFrom, gapTo, slice, insert, isStructure(step));
  own.expected = expected;
  return own;
}

/** Such a step fails rather than delete content. The field is not in ProseMirror's types. */
const isStructure = (step: Step): boolean => Object(step).structure === true;

/** ProseMirror changes the attributes of a leaf by replacing it. Returns the new leaf, if any. */
function changedLeaf({ from, to, slice }: ReplaceStep, doc: Node): Node | undefined {
  const leaf = to === from + 1 && slice.content.size === 1 ? slice.content.child(0) : undefined;
  return leaf?.isText === false && doc.nodeAt(from)?.type === leaf.type ? leaf : undefined;
}

/** The markup of `target`, with the attributes that others have changed since `expected`. */
function withAttrsOfOthers(target: Node, expected: Node, now: Node): Slice {
  const changed = Object.entries(now.attrs)
    .filter(([name, value]) => !sameValue(value, expected.attrs[name]));
  const attrs = { ...target.attrs, ...Object.fromEntries(changed) };
  return new Slice(Fragment.from(target.type.create(attrs, null, target.marks)), 0, 0);
}

class SparingStep extends ReplaceStep {
  /** For the inverse of a change of a leaf: that leaf as the user's step has left it. */
  expected: Node | undefined;

  override apply(doc: Node): StepResult {
    const { expected, from, to } = this;
    const [now, target] = expected ? [doc.nodeAt(from), changedLeaf(this, doc)] : [];
    if (!expected || !now || !target) return super.apply(doc);
    return StepResult.fromReplace(doc, from, to, withAttrsOfOthers(target, expected, now));
  }

  override invert(doc: Node): ReplaceStep {
    return sparing(noteDeleter(super.invert(doc), doc), changedLeaf(this, doc));
  }

  override merge(other: Step): ReplaceStep | null {
    const merged = super.merge(other);
    if (merged !== null && merged.slice.size > 0) {
      const both = [this.slice, Object(other).slice].flatMap((slice) => deleters.get(slice) ?? []);
      deleters.set(merged.slice, both);
    }
    return merged && sparing(merged);
  }

  override map(mapping: Mappable): ReplaceStep | null {
    const mapped = super.map(mapping);
    if (mapped === null || mapped.from === mapped.to) return mapped && sparing(mapped);
    const around = { from: mapping.map(this.from, -1), to: mapping.map(this.to, 1) };
    const own = remainsOf(this, mapping);
    const isAlone = sizeOf(own) === around.to - around.from;
    if (isAlone) return sparing(mapped, this.expected);
    const parts = new PartsStep((doc) => partsOf(doc, mapped, own, around), [this.slice.size]);
    // reason: the history takes any step, and only the types of the subclass ask for this kind.
    return parts as Step as ReplaceStep;
  }
}

/** Wraps or unwraps blocks, changes the markup of a node, or pastes blocks into a paragraph. */
class SparingAroundStep extends ReplaceAroundStep {
  /** For the inverse of a change of markup: the node as the user's step has left it. */
  expected: Node | undefined;

  /** Leaves the attributes that others have changed since the user's step. */
  override apply(doc: Node): StepResult {
    const { expected, from, to, gapFrom, gapTo } = this;
    const [now, target] = [expected && doc.nodeAt(from), this.slice.content.firstChild];
    if (!expected || !now || !target || now.sameMarkup(expected)) return super.apply(doc);
    const slice = withAttrsOfOthers(target, expected, now);
    return new ReplaceAroundStep(from, to, gapFrom, gapTo, slice, 1, true).apply(doc);
  }

  override invert(doc: Node): ReplaceAroundStep {
    const isMarkup = this.gapFrom === this.from + 1 && this.gapTo === this.to - 1
      && this.insert === 1 && this.slice.size === 2 && this.slice.openStart === 0;
    const inverse = noteDeleter(super.invert(doc), doc);
    return sparingAround(inverse, isMarkup ? this.slice.content.child(0) : undefined);
  }

  override map(mapping: Mappable): ReplaceAroundStep | null {
    const mapped = super.map(mapping);
    if (mapped === null) return null;
    const own = [{ from: this.from, to: this.gapFrom }, { from: this.gapTo, to: this.to }]
      .flatMap((range) => remainsOf(range, mapping));
    const deleted = mapped.to - mapped.from - (mapped.gapTo - mapped.gapFrom);
    if (isStructure(this) || deleted <= sizeOf(own)) return sparingAround(mapped, this.expected);
    const sizes = [this.insert, this.slice.size - this.insert];
    const parts = new PartsStep((doc) => own.flatMap((range) => contentIn(doc, range)), sizes);
    // reason: as in `SparingStep`.
    return parts as Step as ReplaceAroundStep;
  }
}

const sizeOf = (ranges: readonly TextRange[]): number =>
  ranges.reduce((size, { from, to }) => size + to - from, 0);

/** Where the content of the range is after the mapping, without what was inserted into it. */
function remainsOf({ from, to }: TextRange, given: Mappable): TextRange[] {
  const whole = given instanceof Mapping ? untouched({ from, to }, given) : undefined;
  if (whole !== undefined) return from < to ? [whole] : [];
  const mapping = given instanceof Mapping ? withoutLeafChanges(given) : given;
  const ranges: { from: number; to: number }[] = [];
  for (let old = from; old < to; old++) {
    const { pos, deleted } = mapping.mapResult(old, 1);
    const last = ranges.at(-1);
    if (deleted || pos < (last?.to ?? 0) || mapping.map(old + 1, -1) !== pos + 1) continue;
    if (last?.to === pos) last.to++;
    else ranges.push({ from: pos, to: pos + 1 });
  }
  return ranges;
}

function withoutLeafChanges(mapping: Mapping): Mapping {
  const maps = mapping.maps.map((map) => (leafChanges.has(map) ? StepMap.empty : map));
  return new Mapping(maps, Object(mapping).mirror, mapping.from, mapping.to);
}

/** The quick case: where the range is after the mapping, if nothing has changed inside it. */
function untouched(range: TextRange, mapping: Mapping): TextRange | undefined {
  let { from, to } = range;
  for (const map of mapping.maps.slice(mapping.from, mapping.to)) {
    let isTouched = false;
    map.forEach((start, end) => (isTouched ||= start < to && end > from));
    if (isTouched) return undefined;
    [from, to] = [map.map(from, 1), map.map(to, -1)];
  }
  return { from, to };
}

/**
 * The steps that do what `step` would do, but delete only the ranges `own`. `around` also covers
 * what others have put directly before and behind the step's range.
 */
function partsOf(
  doc: Node, step: ReplaceStep, own: readonly TextRange[], around: TextRange,
): ReplaceStep[] {
  const [$from, $to] = [doc.resolve(step.from), doc.resolve(step.to)];
  // A block that has only the words of others is theirs now, and is not joined with its neighbour.
  const isOthersFirst = $from.parent.inlineContent && $from.parentOffset > 0
    && around.from <= $from.start();
  const isOthersLast = $to.parent.inlineContent && step.to < $to.end() && around.to >= $to.end();
  const isJoining = !$from.sameParent($to) && (isOthersFirst || isOthersLast);
  if (sizeOf(own) === step.to - step.from && !isJoining) return [step];

  const parts = own.flatMap(({ from, to }) => {
    // The last range ends where the user's edit ended, so what follows it can move up again.
    const whole = new ReplaceStep(from, to, Slice.empty);
    const isTail = to === step.to && from > step.from && !isOthersLast && step.slice.size === 0
      && doc.resolve(from).sharedDepth(to) >= $to.depth - 1;
    return isTail && whole.apply(doc).doc !== null ? [whole] : contentIn(doc, { from, to });
  });
  const [first, ...rest] = parts;
  if (step.slice.size === 0) return parts;
  const both = first?.from === step.from && new ReplaceStep(step.from, first.to, step.slice);
  if (both && both.apply(doc).doc !== null) return [both, ...rest];
  return [new ReplaceStep(step.from, step.from, step.slice), ...parts];
}

/** Steps that delete the text and the whole nodes in the range. A table's row keeps its cells. */
function contentIn(doc: Node, { from, to }: TextRange): ReplaceStep[] {
  const steps: ReplaceStep[] = [];
  const visit = (parent: Node, start: number): void => {
    let left = parent.childCount;
    parent.forEach((node, offset) => {
      const [begin, end] = [start + offset, start + offset + node.nodeSize];
      if (end <= from || begin >= to) return;
      const isWhole = from <= begin && end <= to && !isCell(node.type);
      const step = new ReplaceStep(Math.max(begin, from), Math.min(end, to), Slice.empty);
      if (node.isInline || (isWhole && left > 1 && step.apply(doc).doc !== null)) {
        steps.push(step);
        left--;
      } else {
        visit(node, begin + 1);
      }
    });
  };
  visit(doc, 0);
  return steps;
}

/**
 * The history assumes that an undo puts back what the step had deleted, and asks the map where each
 * position of that content is now. If it is not back, the usual answer would point at other words.
 */
class LossyMap extends StepMap {
  readonly #start: number;

  constructor(ranges: readonly number[]) {
    super(ranges);
    this.#start = ranges[0] ?? 0;
  }

  recover(): number {
    return this.#start;
  }
}

type Plan = readonly Step[] | ((doc: Node) => readonly Step[]);

/**
 * Several replacements that do not overlap, in the order of the document. Which ones they are
 * depends on the document, so `apply` must come first. Like the history, it skips those that fail.
 */
class PartsStep extends Step {
  readonly #plan: Plan;
  /** How much the undone step has deleted in each of its ranges. */
  readonly #sizes: readonly number[];
  /** The parts that were applied, and the document that each has changed. */
  #done: { readonly part: ReplaceStep; readonly doc: Node }[] = [];

  constructor(plan: Plan, sizes: readonly number[]) {
    super();
    this.#plan = plan;
    this.#sizes = sizes;
  }

  get parts(): ReplaceStep[] {
    return this.#done.map(({ part }) => part);
  }

  apply(before: Node): StepResult {
    let doc = before;
    this.#done = [];
    // From the last to the first, so that the positions of the others stay right.
    for (const part of this.#partsIn(before).reverse()) {
      const after = part.apply(doc).doc;
      if (after !== null) this.#done.push({ part, doc });
      doc = after ?? doc;
    }
    this.#done.reverse();
    return this.#done.length > 0 ? StepResult.ok(doc) : StepResult.fail('Nothing is left to change');
  }

  override getMap(): StepMap {
    const { parts } = this;
    const ranges = parts.flatMap(({ from, to, slice }) => [from, to - from, slice.size]);
    const isRestored = this.#sizes
      .every((size, at) => size === 0 || parts[at]?.slice.size === size);
    return isRestored ? new StepMap(ranges) : new LossyMap(ranges);
  }

  invert(before: Node): Step {
    let shift = 0;
    const inverses = this.#done.map(({ part: { from, to, slice }, doc }) => {
      const inverse = new SparingStep(from + shift, from + shift + slice.size, doc.slice(from, to));
      shift += slice.size - (to - from);
      return noteDeleter(inverse, before);
    });
    return new PartsStep(inverses, inverses.map(({ slice }) => slice.size));
  }

  map(mapping: Mappable): Step | null {
    // The history maps only inverses, whose parts are fixed.
    if (typeof this.#plan === 'function') return null;
    return new PartsStep(this.#plan.flatMap((part) => part.map(mapping) ?? []), this.#sizes);
  }

  toJSON(): unknown {
    const [first, last] = [this.#done[0], this.#done.at(-1)];
    if (!first || !last) return new ReplaceStep(0, 0, Slice.empty).toJSON();
    const [from, to] = [first.part.from, last.part.to];
    const slice = first.part.apply(first.doc).doc?.slice(from, this.getMap().map(to));
    return new ReplaceStep(from, to, slice ?? Slice.empty).toJSON();
  }

  #partsIn(doc: Node): ReplaceStep[] {
    const parts = typeof this.#plan === 'function' ? this.#plan(doc) : this.#plan;
    return parts.flatMap((part) =>
      (part instanceof PartsStep ? part.#partsIn(doc) : part instanceof ReplaceStep ? [part] : []));
  }
}
