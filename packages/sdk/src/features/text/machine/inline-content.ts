/**
 * Merges the content of an inline node, such as a footnote or a formula. The node counts as one
 * character of the text, so its own characters have no ids. If the later edit simply won, the words
 * of another person would be lost. So both sides are compared with what the author saw.
 */
import { sameValue } from '../../../model/index.js';
import type { Value } from '../../../protocol/index.js';

/** A node as ProseMirror writes it in JSON. Any writer can store any values in its fields. */
type Child = Readonly<Record<string, Value>>;

/** Larger differences are not searched for common characters, and count as one replacement. */
const PAIRS_MAX = 100_000;

/** The author has changed `was` into `set`, and others have changed it into `now`. */
export function mergeContent(
  was: Value | undefined, set: Value | undefined, now: Value | undefined,
): Value | undefined {
  if (isSame(was, set)) return now;
  if (isSame(was, now) || isSame(set, now)) return set;
  const [base, mine, theirs] = [childrenOf(was), childrenOf(set), childrenOf(now)];
  const hasText = [base, mine, theirs].some((children) => children.some(isText));
  if (hasText || mine.length !== base.length || theirs.length !== base.length) {
    const merged = mergeUnits(unitsOf(base), unitsOf(mine), unitsOf(theirs));
    return merged.length > 0 ? joinTexts(merged) : undefined;
  }
  // The schema may demand exactly these blocks, so each one is merged with its counterparts.
  return mine.map((child, at) => {
    const [old = {}, other = {}] = [base[at], theirs[at]];
    const isMarkupKept = isSame({ ...old, content: null }, { ...child, content: null });
    const { content: _, ...node } = isMarkupKept ? other : child;
    const content = mergeContent(old['content'], child['content'], other['content']);
    return content === undefined ? node : { ...node, content };
  });
}

/** Keeps what either side has added, and leaves out what either side has deleted. */
function mergeUnits(base: Child[], mine: Child[], theirs: Child[]): Child[] {
  const [inMine, inTheirs] = [pair(base, mine), pair(base, theirs)];
  const merged: Child[] = [];
  let [nextMine, nextTheirs] = [0, 0];
  const [myOld, theirOld] = [new Set(inMine), new Set(inTheirs)];
  const takeNew = (units: Child[], old: Set<number>, from: number): number => {
    let at = from;
    for (; at < units.length && !old.has(at); at++) merged.push(Object(units[at]));
    return at;
  };
  for (let at = 0; at <= base.length; at++) {
    // The author's characters come first, so that they stay behind the author's last keystroke.
    nextMine = takeNew(mine, myOld, nextMine);
    nextTheirs = takeNew(theirs, theirOld, nextTheirs);
    const own = inMine[at] === nextMine ? mine[nextMine++] : undefined;
    const other = inTheirs[at] === nextTheirs ? theirs[nextTheirs++] : undefined;
    if (own && other) merged.push(isSame(own, base[at]) ? other : own);
  }
  return merged;
}

/** For each unit of `a`, its index in `b` or -1, by a longest common subsequence. */
function pair(a: readonly Child[], b: readonly Child[]): number[] {
  const isAlike = (i: number, j: number): boolean =>
    (isText(a[i]) ? a[i]?.['text'] === b[j]?.['text'] : isSame(a[i], b[j]));
  const pairing = a.map(() => -1);
  let [first, endA, endB] = [0, a.length, b.length];
  for (; first < endA && first < endB && isAlike(first, first); first++) pairing[first] = first;
  while (first < endA && first < endB && isAlike(endA - 1, endB - 1)) pairing[--endA] = --endB;
  if ((endA - first) * (endB - first) > PAIRS_MAX) return pairing;

  const width = endB - first + 1;
  const lengths = new Uint16Array((endA - first + 1) * width);
  const cell = (i: number, j: number): number => (i - first) * width + j - first;
  const longest = (i: number, j: number): number => lengths[cell(i, j)] ?? 0;
  for (let i = endA - 1; i >= first; i--) {
    for (let j = endB - 1; j >= first; j--) {
      lengths[cell(i, j)] = isAlike(i, j)
        ? longest(i + 1, j + 1) + 1 : Math.max(longest(i + 1, j), longest(i, j + 1));
    }
  }
  for (let [i, j] = [first, first]; i < endA && j < endB;) {
    if (isAlike(i, j)) pairing[i++] = j++;
    else if (longest(i + 1, j) >= longest(i, j + 1)) i++;
    else j++;
  }
  return pairing;
}

/** Each character becomes a text node of its own. */
const unitsOf = (children: readonly Child[]): Child[] => children.flatMap((child) =>
  (isText(child) ? Array.from(String(child['text']), (text) => ({ ...child, text })) : [child]));

function joinTexts(units: readonly Child[]): Child[] {
  const children: Child[] = [];
  for (const unit of units) {
    const last = children.at(-1);
    if (last && isText(last) && isText(unit) && isSame(last['marks'], unit['marks'])) {
      children[children.length - 1] = { ...last, text: String(last['text']) + String(unit['text']) };
    } else {
      children.push(unit);
    }
  }
  return children;
}

const childrenOf = (content: Value | undefined): Child[] =>
  (Array.isArray(content) ? content.map((child): Child => ({ ...Object(child) })) : []);

const isText = (child: Child | undefined): boolean => typeof child?.['text'] === 'string';

const isSame = (a: Value | undefined, b: Value | undefined): boolean =>
  sameValue(a ?? null, b ?? null);
