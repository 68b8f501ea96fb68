/** Turns the arguments of `search` into a range of the index and a filter for its hits. */
import { OxbowError } from '../../protocol/index.js';
import type { Row, Value } from '../../protocol/index.js';
import type { IndexHit } from '../rows/reader.js';
import type { SearchPlan } from '../rows/table-shape.js';
import { startBounds } from '../values/key.js';
import { wordsOf } from '../values/words.js';
import { BlockHit } from './block-hits.js';
import type { Block } from './block.js';

/** `at` is the number of fields before `words()`, and `wordsIn` splits a row. */
export function planSearch(
  parts: readonly Value[], at: number, wordsIn: (row: Row) => readonly string[],
): SearchPlan {
  const text = parts.at(-1);
  if (parts.length !== at + 1 || typeof text !== 'string') {
    const wanted = at === 0 ? 'one string' : `the ${at} field(s) before words(), and then a string`;
    throw new OxbowError('bad-query', `Cannot search: in this index, search takes ${wanted}.`);
  }
  const head = parts.slice(0, -1);
  // The longest word probably has the fewest rows, so it gives the range. The others filter it.
  const words = [...new Set(wordsOf(text))].sort((a, b) => b.length - a.length);
  const [longest, ...others] = words;
  return {
    head, text,
    bounds: longest === undefined ? undefined : startBounds([...head, longest]),
    filter: others.length === 0 ? undefined : hasAllStarts(head, others, wordsIn),
  };
}

/** Half a surrogate pair can begin a word, but its key text does not begin that of the word. */
const ENDS_IN_HALF_A_PAIR = /[\ud800-\udbff]$/;

/**
 * Returns a test of whether each of `starts` begins a word in the row of a hit. It intersects the
 * posting lists of a block once for all its hits, and splits a row with `wordsIn` only if it must.
 */
function hasAllStarts(
  head: readonly Value[], starts: readonly string[], wordsIn: (row: Row) => readonly string[],
): (hit: IndexHit) => boolean {
  const canUseBlocks = !starts.some((start) => ENDS_IN_HALF_A_PAIR.test(start));
  const matchesByBlock = new Map<Block, Uint32Array>();
  return (hit) => {
    if (!canUseBlocks || !(hit instanceof BlockHit) || hit.block.isCut) {
      const words = wordsIn(hit.row);
      return starts.every((start) => words.some((word) => word.startsWith(start)));
    }
    const matches = matchesByBlock.get(hit.block) ?? matchesIn(hit.block, head, starts);
    matchesByBlock.set(hit.block, matches);
    return matches[hit.rowNumber] === starts.length;
  };
}

/** For each row of the block, how many of `starts` it has before the first one that it lacks. */
function matchesIn(block: Block, head: readonly Value[], starts: readonly string[]): Uint32Array {
  const matches = new Uint32Array(block.keys.length);
  for (const [before, start] of starts.entries()) {
    const [from, to] = startBounds([...head, start]);
    let isAnyLeft = false;
    for (const rowNumber of block.rowNumbers.subarray(block.seek(from)[0], block.seek(to)[0])) {
      if (matches[rowNumber] !== before) continue;
      matches[rowNumber] = before + 1;
      isAnyLeft = true;
    }
    if (!isAnyLeft) break;
  }
  return matches;
}
