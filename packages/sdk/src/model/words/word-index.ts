/**
 * The index behind `words()`. It gives the same hits in the same order as a sorted map of all
 * index keys would, in a fifteenth of the memory. The rows are kept in blocks (block.ts) that are
 * small enough to be built without freezing a page. Because a block never changes, a changed row is
 * struck out of it and waits for the next scan, which puts all waiting rows into a new block. Small
 * blocks are joined on the way, so that there are never many of them (Bentley and Saxe 1980).
 *
 * A scan runs inside the app's code, which a server may stop at any instruction. So whatever a scan
 * builds takes effect with a single assignment to `#state`.
 */
import type { KeyText, Row } from '../../protocol/index.js';
import { firstAtOrAfter } from '../rows/ordered-map.js';
import type { OrderedMap } from '../rows/ordered-map.js';
import type { Hits, Range } from '../rows/reader.js';
import { foldedRow, sameIndexKey } from '../rows/table-shape.js';
import type { ListIndex } from '../rows/table-shape.js';
import { afterIndexKey, indexKey } from '../values/key.js';
import { BlockHits, UnorderedHits, type BlockWithRows } from './block-hits.js';
import { Block, type BlockRow } from './block.js';
import { FoundWords } from './found-words.js';
import { ROW_CHARS, type WordShape } from './texts.js';

/** A block of English text of this size is built in about 15 ms. */
export const BLOCK_CHARS = 384 * 1024;
/** A clone copies waiting rows up to this size, because it may never be scanned. */
const COPIED_CHARS_MAX = 1024;

/**
 * An empty range that asks each index of words to build a slice of itself, instead of all that is
 * missing. Because it is a range, it reaches every index behind a `Reader`: that of the committed
 * rows, that of the tentative rows, and those of all spaces in a query over many.
 */
export class Slice implements Range {
  readonly from = '';
  readonly to = '';
  /** If this is still positive after the scan, all these indexes are complete. */
  charsLeft = BLOCK_CHARS / 2;
  /** If true, the slice may end in the middle of a block, and the next one goes on there. */
  splitsBlocks = false;
}

/** A range whose hits may come in any order, which saves merging the blocks. */
export interface UnorderedRange extends Range {
  readonly isAnyOrder: true;
}

/** Only the index that has this `owner` token may change `rows` and `chars`. */
interface OwnedBlock extends BlockWithRows {
  readonly owner: object;
  readonly rows: (Row | undefined)[];
  /** The size of the rows when the block was built, and the size of those that are left. */
  readonly builtChars: number;
  chars: number;
}

interface State {
  readonly blocks: OwnedBlock[];
  /** Rows that have changed and are in no block yet. */
  readonly waiting: Map<KeyText, Row>;
  waitingChars: number;
  /** The index has only the rows of the table before this key. Undefined if it has all. */
  readonly next: KeyText | undefined;
}

/** Builds a block row by row, and yields the size of what it has looked at. */
type Building<T = void> = Generator<number, T, undefined>;

export class WordIndex implements ListIndex {
  readonly #shape: WordShape;
  #owner: object = {};
  #state: State;
  /** The block that a slice has left unfinished. It must be finished before `#state` changes. */
  #building: Building | undefined;

  /** Unless the table is empty, its rows are read by the first scan. */
  constructor(shape: WordShape, isTableEmpty: boolean) {
    this.#shape = shape;
    const next = isTableEmpty ? undefined : '';
    this.#state = { blocks: [], waiting: new Map(), waitingChars: 0, next };
  }

  write(key: KeyText, row: Row | undefined, old: Row | undefined): void {
    if (this.#building !== undefined) this.#build(this.#building);
    const state = this.#state;
    if (state.next !== undefined && key >= state.next) return;
    if (old !== undefined && state.waiting.delete(key)) {
      state.waitingChars -= this.#sizeOf(old);
    } else if (old !== undefined) {
      const hasSameWords = row !== undefined && sameIndexKey(this.#shape, old, row);
      this.#replace(key, old, hasSameWords ? row : undefined);
      if (hasSameWords) return;
    }
    const size = row === undefined ? 0 : this.#sizeOf(row);
    if (row !== undefined && size > 0) {
      state.waiting.set(key, row);
      state.waitingChars += size;
    }
    if (state.waitingChars >= BLOCK_CHARS) this.#build(this.#addWaiting());
  }

  scan(range: Range, reverse: boolean, rows: OrderedMap<Row>): Hits {
    // An app's bundle may have its own copy of the SDK, so `instanceof` would not do.
    if ('charsLeft' in range && typeof range.charsLeft === 'number') {
      let { charsLeft } = range;
      const splitsBlocks = 'splitsBlocks' in range && range.splitsBlocks === true;
      while (charsLeft > 0 && !this.#isComplete) {
        charsLeft -= this.#build(this.#nextBlock(rows), splitsBlocks ? charsLeft : Infinity);
      }
      range.charsLeft = charsLeft;
      return new BlockHits([], range, reverse);
    }
    while (!this.#isComplete) this.#build(this.#nextBlock(rows));
    const { blocks } = this.#state;
    return 'isAnyOrder' in range
      ? new UnorderedHits(blocks, range) : new BlockHits(blocks, range, reverse);
  }

  clone(): WordIndex {
    if (this.#building !== undefined) this.#build(this.#building);
    if (this.#state.waitingChars > COPIED_CHARS_MAX) this.#build(this.#addWaiting());
    const { blocks, waiting, ...rest } = this.#state;
    const copy = new WordIndex(this.#shape, true);
    copy.#state = { ...rest, blocks: [...blocks], waiting: new Map(waiting) };
    this.#owner = {};
    return copy;
  }

  get #isComplete(): boolean {
    return this.#state.next === undefined && this.#state.waiting.size === 0;
  }

  /** Replaces a row in its block by one with the same words, or strikes it out. */
  #replace(key: KeyText, old: Row, row: Row | undefined): void {
    const state = this.#state;
    const tail = this.#tailOf(key, old);
    for (const [at, found] of state.blocks.entries()) {
      const { tails } = found.block;
      if (tail > (tails.at(-1) ?? '') || tail < (tails[0] ?? '')) continue;
      const number = firstAtOrAfter(tails, tail);
      if (tails[number] !== tail || found.rows[number] === undefined) continue;
      const own = found.owner === this.#owner
        ? found : { ...found, owner: this.#owner, rows: [...found.rows] };
      state.blocks[at] = own;
      own.rows[number] = row;
      if (row === undefined) own.chars -= this.#sizeOf(old);
      if (2 * own.chars >= own.builtChars) return;
      // Most of this block's memory is wasted now, so its remaining rows move to a new one.
      state.blocks.splice(at, 1);
      for (const left of rowsIn(own)) state.waiting.set(left.key, left.row);
      state.waitingChars += own.chars;
      return;
    }
  }

  /** Works on a block until it is finished or `charsMax` is used up. Returns how much was used. */
  #build(building: Building, charsMax = Infinity): number {
    // If the code is stopped in here, the next scan begins the block again.
    this.#building = undefined;
    let chars = 0;
    while (chars < charsMax) {
      const step = building.next();
      if (step.done === true) return chars;
      chars += step.value;
    }
    this.#building = building;
    return chars;
  }

  #nextBlock(table: OrderedMap<Row>): Building {
    const { next } = this.#state;
    return this.#building ?? (next === undefined ? this.#addWaiting() : this.#addFrom(next, table));
  }

  *#addFrom(from: KeyText, table: OrderedMap<Row>): Building {
    const state = this.#state;
    const rows: BlockRow[] = [];
    const cursor = table.cursor(from, undefined);
    let [chars, work] = [0, 0];
    while (work < BLOCK_CHARS) {
      const row = cursor.next();
      if (row === undefined) break;
      const size = this.#sizeOf(row);
      if (size > 0) rows.push({ key: cursor.key, tail: this.#tailOf(cursor.key, row), row });
      chars += size;
      work += size || ROW_CHARS;
    }
    const next = work < BLOCK_CHARS ? undefined : afterIndexKey(cursor.key);
    yield work - chars;
    const added = rows.length === 0 ? [] : [yield* this.#blockOf(rows, chars)];
    this.#state = { ...state, blocks: [...state.blocks, ...added], next };
  }

  /** Builds a block of the waiting rows and of all blocks that are not much larger. */
  *#addWaiting(): Building {
    const { blocks, waiting, waitingChars, next } = this.#state;
    let rows = Array.from(waiting, ([key, row]) => ({ key, tail: this.#tailOf(key, row), row }));
    let chars = waitingChars;
    const kept: OwnedBlock[] = [];
    for (const block of [...blocks].sort((a, b) => a.chars - b.chars)) {
      if (block.chars > 2 * chars || chars + block.chars > BLOCK_CHARS) {
        kept.push(block);
      } else {
        rows = rows.concat(rowsIn(block));
        chars += block.chars;
      }
    }
    kept.push(yield* this.#blockOf(rows, chars));
    this.#state = { blocks: kept, waiting: new Map(), waitingChars: 0, next };
  }

  *#blockOf(rows: BlockRow[], chars: number): Building<OwnedBlock> {
    rows.sort((a, b) => (a.tail < b.tail ? -1 : 1));
    const found = new FoundWords(this.#shape, chars);
    for (const { row } of rows) {
      found.add(row);
      yield chars / rows.length;
    }
    const block = new Block(this.#shape, rows, found);
    const owner = this.#owner;
    return { owner, block, rows: rows.map(({ row }) => row), chars, builtChars: chars };
  }

  #sizeOf(row: Row): number {
    return this.#shape.splitter.sizeOf(this.#shape.list, row);
  }

  #tailOf(key: KeyText, row: Row): KeyText {
    const { fields, list } = this.#shape;
    if (fields.length === list.at) return key;
    return indexKey(fields.slice(list.at), foldedRow(this.#shape, row), key);
  }
}

const rowsIn = ({ block: { keys, tails }, rows }: BlockWithRows): BlockRow[] =>
  rows.flatMap((row, at) => (row ? { key: keys[at] ?? '', tail: tails[at] ?? '', row } : []));
