/**
 * Reads the records of an LMDB file in the order of their keys. It reads the file instead of LMDB's
 * memory map. So damage is reported as `store-damaged` with the number of the page, and never ends
 * the process with a signal.
 *
 * All records come from one snapshot. While LMDB writes to the file, a read transaction must keep
 * the pages of this snapshot. Neighbouring pages are read together.
 */
import * as fs from 'node:fs';
import { OxbowError } from '../../protocol/index.js';
import {
  branchNodes, checkSyncedMeta, freeRuns, isUnwritten, leafNodes, META_BYTES, mustBePage, mustHold,
  newerMeta, PAGE, PAGE_HEAD_BYTES, pageBytesOf, PageDamage,
  type BranchNode, type LeafNode, type Meta, type Tree,
} from './lmdb-pages.js';

/** Lets other work have its turn between two pages. */
interface Pace {
  maybeRest(): Promise<void>;
}

/** Makes the error `store-damaged`, with the cure that fits this kind of store. */
type Damaged = (what: string) => OxbowError;

export interface PageRecord {
  readonly key: Buffer;
  readonly value: Buffer;
}

/**
 * What a page must be, according to the page above it. Its keys are in this range: from ≤ key < to.
 */
interface Expected {
  readonly page: number;
  readonly level: number;
  readonly from: Buffer | undefined;
  readonly to: Buffer | undefined;
}

/** The largest number of bytes that are read at once. */
const RUN_BYTES_MAX = 1024 * 1024;
const LEAVES_AHEAD = 64;
/**
 * A file without a transaction has two pages, which are larger on some ARM systems. On Windows it
 * may be as long as its first map.
 */
const NEW_FILE_BYTES_MAX = (process.arch === 'x64' && process.platform !== 'win32' ? 8 : 128) * 1024;

export class PageFile {
  readonly meta: Meta;
  readonly #descriptor: number;
  readonly #damaged: Damaged;
  #walks = 0;
  #isClosing = false;

  /**
   * Opens the file and checks its meta pages. Returns undefined if there is no file yet, or only
   * what a power cut has left of its creation, which must be deleted before LMDB sees it. Errors:
   * `store-damaged`.
   */
  static open(path: string, damaged: Damaged, overlappingSync = false): PageFile | undefined {
    const size = fs.statSync(path, { throwIfNoEntry: false })?.size ?? 0;
    if (size === 0) return undefined;
    const descriptor = fs.openSync(path, 'r');
    try {
      const first = readSync(descriptor, 0);
      const meta = newerMeta(first, readSync(descriptor, pageBytesOf(first)));
      if (overlappingSync) checkSyncedMeta(first, readSync(descriptor, meta.pageBytes / 2));
      return new PageFile(descriptor, meta, damaged);
    } catch (error) {
      fs.closeSync(descriptor);
      if (!isDamaged(error)) throw error;
      if (size <= NEW_FILE_BYTES_MAX && isUnwritten(fs.readFileSync(path))) return undefined;
      throw damaged(error.message);
    }
  }

  private constructor(descriptor: number, meta: Meta, damaged: Damaged) {
    this.#descriptor = descriptor;
    this.meta = meta;
    this.#damaged = damaged;
  }

  get bytes(): number {
    return (this.meta.lastPage + 1) * this.meta.pageBytes;
  }

  close(): void {
    this.#isClosing = true;
    if (this.#walks === 0) fs.closeSync(this.#descriptor);
  }

  /**
   * Yields the records whose keys come after `after`, page by page. Undefined: all records. Errors:
   * `store-damaged`.
   */
  records(pace: Pace, after?: Buffer): AsyncGenerator<PageRecord[]> {
    return this.#guarded(new TreeWalk(this, this.meta.main, Buffer.compare).records(after), pace);
  }

  /**
   * Yields all records that can be read, in the order of their keys. Leaves out damaged pages, and
   * everything that can be found only through them. Errors: `store-damaged` if the first page of
   * the tree is damaged.
   */
  readable(pace: Pace, after?: Buffer): AsyncGenerator<PageRecord[]> {
    const walk = new TreeWalk(this, this.meta.main, Buffer.compare);
    walk.isLenient = true;
    return this.#guarded(walk.records(after), pace);
  }

  /**
   * Checks everything that LMDB relies on: each page's place, order and count, and that no page is
   * both in use and free. `visit` gets the records to check them. Errors: `store-damaged`.
   */
  async check(pace?: Pace, visit?: (records: readonly PageRecord[]) => void): Promise<void> {
    for await (const records of this.#guarded(this.#checked(), pace)) {
      if (records.length > 0) visit?.(records);
    }
  }

  async *#checked(): AsyncGenerator<PageRecord[]> {
    const used = new PageSet(this.meta.lastPage);
    const main = new TreeWalk(this, this.meta.main, Buffer.compare, used);
    yield* main.records(undefined);
    main.mustBeWhole();
    const free = new TreeWalk(this, this.meta.free, compareNumbers, used);
    const runs: { page: number; pages: number }[] = [];
    for await (const records of free.records(undefined)) {
      for (const { value } of records) for (const run of freeRuns(value)) runs.push(run);
      yield [];
    }
    free.mustBeWhole();
    for (const { page, pages } of runs) {
      const isInside = page >= 2 && pages > 0 && page + pages - 1 <= this.meta.lastPage;
      mustHold(isInside, `free page ${page} does not exist`);
      for (let at = page; at < page + pages; at++) {
        mustHold(!used.has(at), `page ${at} is used and free`);
      }
    }
  }

  /** Reads pages by their numbers. Neighbouring pages are read at once. */
  async read(pages: readonly number[]): Promise<ReadonlyMap<number, Buffer>> {
    const { pageBytes, lastPage } = this.meta;
    const sorted = [...pages].sort((a, b) => a - b);
    const found = new Map<number, Buffer>();
    for (let index = 0; index < sorted.length;) {
      const first = sorted[index] ?? 0;
      mustHold(first >= 2 && first <= lastPage, `page ${first} does not exist`);
      let count = 1;
      const countMax = Math.min(sorted.length - index, RUN_BYTES_MAX / pageBytes);
      while (count < countMax && sorted[index + count] === first + count) count++;
      const bytes = await this.readRun(first, count);
      for (let at = 0; at < count; at++) {
        found.set(first + at, bytes.subarray(at * pageBytes, (at + 1) * pageBytes));
      }
      index += count;
    }
    return found;
  }

  readRun(page: number, count: number): Promise<Buffer> {
    const { pageBytes, lastPage } = this.meta;
    mustHold(page >= 2 && page + count - 1 <= lastPage, `page ${page} does not exist`);
    const bytes = Buffer.allocUnsafeSlow(count * pageBytes);
    return new Promise((resolve, reject) => {
      fs.read(this.#descriptor, bytes, 0, bytes.length, page * pageBytes, (error, read) => {
        if (error !== null) reject(new PageDamage(`page ${page} cannot be read (${error.message})`));
        else if (read < bytes.length) reject(new PageDamage('the end of the file is missing'));
        else resolve(bytes);
      });
    });
  }

  /** Keeps the file open until the walk ends, also after `close`. */
  async *#guarded(
    walk: AsyncGenerator<PageRecord[]>, pace: Pace | undefined,
  ): AsyncGenerator<PageRecord[]> {
    this.#walks += 1;
    try {
      for await (const records of walk) {
        if (this.#isClosing) {
          throw new OxbowError('store-closed', 'The state was closed while it was read.');
        }
        yield records;
        await pace?.maybeRest();
      }
    } catch (error) {
      throw isDamaged(error) ? this.#damaged(error.message) : error;
    } finally {
      this.#walks -= 1;
      if (this.#isClosing && this.#walks === 0) fs.closeSync(this.#descriptor);
    }
  }
}

type Compare = (a: Buffer, b: Buffer) => number;

class TreeWalk {
  readonly #file: PageFile;
  readonly #tree: Tree;
  readonly #compare: Compare;
  readonly #used: PageSet | undefined;
  /** If true, damaged pages are skipped, except the first one. If false, they cause an error. */
  isLenient = false;
  #branchPages = 0;
  #leafPages = 0;
  #overflowPages = 0;
  #entries = 0;

  constructor(file: PageFile, tree: Tree, compare: Compare, used?: PageSet) {
    this.#file = file;
    this.#tree = tree;
    this.#compare = compare;
    this.#used = used;
  }

  async *records(after: Buffer | undefined): AsyncGenerator<PageRecord[]> {
    const { root } = this.#tree;
    if (root === -1) return;
    const page = (await this.#file.read([root])).get(root);
    mustHold(page !== undefined, 'its root is missing');
    yield* this.#below(page, { page: root, level: 1, from: undefined, to: undefined }, after);
  }

  /**
   * Compares the number of pages and records with the numbers in the file's header. A difference
   * shows that a part of the tree was skipped.
   */
  mustBeWhole(): void {
    const { branchPages, leafPages, overflowPages, entries } = this.#tree;
    const isWhole = branchPages === this.#branchPages && leafPages === this.#leafPages &&
      overflowPages === this.#overflowPages && entries === this.#entries;
    mustHold(isWhole, 'records are missing, or there are too many');
  }

  async *#below(
    page: Buffer, at: Expected, after: Buffer | undefined,
  ): AsyncGenerator<PageRecord[]> {
    const isLeaf = at.level === this.#tree.depth;
    mustBePage(page, at.page, isLeaf ? PAGE.leaf : PAGE.branch, this.#file.meta);
    this.#take(at.page, 1);
    if (isLeaf) {
      const records = await this.#leaf(page, at, after);
      if (records.length > 0) yield records;
      return;
    }
    this.#branchPages += 1;
    const children = this.#children(page, at).filter(({ to }) =>
      after === undefined || to === undefined || this.#compare(to, after) > 0);
    // Read many leaves at once, but inner pages one by one, because everything below each of them
    // is read first.
    const ahead = at.level + 1 === this.#tree.depth ? LEAVES_AHEAD : 1;
    for (let index = 0; index < children.length; index += ahead) {
      const group = children.slice(index, index + ahead);
      if (this.isLenient) {
        for (const child of group) yield* this.#readableBelow(child, after);
        continue;
      }
      const pages = await this.#file.read(group.map((child) => child.page));
      for (const child of group) {
        const below = pages.get(child.page);
        mustHold(below !== undefined, `page ${child.page} is missing`);
        yield* this.#below(below, child, after);
      }
    }
  }

  async *#readableBelow(child: Expected, after: Buffer | undefined): AsyncGenerator<PageRecord[]> {
    try {
      const page = (await this.#file.read([child.page])).get(child.page);
      if (page !== undefined) yield* this.#below(page, child, after);
    } catch (error) {
      if (!isDamaged(error)) throw error;
    }
  }

  #children(page: Buffer, at: Expected): Expected[] {
    const nodes = branchNodes(page, at.page);
    mustHold(nodes.length > 1, `page ${at.page} has too few entries`);
    return nodes.map((node, index) => {
      const from = index === 0 ? at.from : this.#within(node, at);
      const next = nodes[index + 1];
      const to = next === undefined ? at.to : next.key;
      const isOrdered = from === undefined || to === undefined || this.#compare(from, to) < 0;
      mustHold(isOrdered, `page ${at.page} is out of order`);
      return { page: node.page, level: at.level + 1, from, to };
    });
  }

  #within({ key }: BranchNode, { page, from, to }: Expected): Buffer {
    const isInside = (from === undefined || this.#compare(from, key) <= 0) &&
      (to === undefined || this.#compare(key, to) < 0);
    mustHold(isInside, `page ${page} is out of order`);
    return key;
  }

  async #leaf(page: Buffer, at: Expected, after: Buffer | undefined): Promise<PageRecord[]> {
    this.#leafPages += 1;
    const nodes = leafNodes(page, at.page);
    this.#entries += nodes.length;
    this.#mustAscend(nodes, at);
    const records: PageRecord[] = [];
    for (const node of nodes) {
      if (after !== undefined && this.#compare(node.key, after) <= 0) continue;
      const value = node.value ?? await this.#overflow(node).catch((error: unknown) => {
        if (this.isLenient && isDamaged(error)) return undefined;
        throw error;
      });
      if (value !== undefined) records.push({ key: node.key, value });
    }
    return records;
  }

  #mustAscend(nodes: readonly LeafNode[], { page, from, to }: Expected): void {
    let former: Buffer | undefined;
    for (const { key } of nodes) {
      const isAbove = former === undefined
        ? from === undefined || this.#compare(from, key) <= 0
        : this.#compare(former, key) < 0;
      const isBelow = to === undefined || this.#compare(key, to) < 0;
      mustHold(isAbove && isBelow, `page ${page} is out of order`);
      former = key;
    }
  }

  async #overflow({ overflow }: LeafNode): Promise<Buffer> {
    const { page, pages, bytes } = overflow;
    const run = await this.#file.readRun(page, pages);
    mustBePage(run, page, PAGE.overflow, this.#file.meta);
    mustHold(run.readUInt32LE(20) === pages, `page ${page} has another length`);
    this.#take(page, pages);
    this.#overflowPages += pages;
    return run.subarray(PAGE_HEAD_BYTES, PAGE_HEAD_BYTES + bytes);
  }

  #take(page: number, count: number): void {
    for (let at = page; at < page + count; at++) this.#used?.mustAdd(at);
  }
}

const isDamaged = (error: unknown): error is PageDamage => error instanceof PageDamage;

/** A set of page numbers, with one bit per page. */
class PageSet {
  readonly #bits: Uint8Array;

  constructor(lastPage: number) {
    this.#bits = new Uint8Array((lastPage >>> 3) + 1);
  }

  has(page: number): boolean {
    return ((this.#bits[page >>> 3] ?? 0) & (1 << (page & 7))) !== 0;
  }

  mustAdd(page: number): void {
    mustHold(!this.has(page), `page ${page} is used twice`);
    this.#bits[page >>> 3] = (this.#bits[page >>> 3] ?? 0) | (1 << (page & 7));
  }
}

const compareNumbers: Compare = (a, b) => {
  mustHold(a.length === 8 && b.length === 8, 'the free list has invalid keys');
  return Number(a.readBigUInt64LE() - b.readBigUInt64LE());
};

function readSync(descriptor: number, offset: number): Buffer {
  const bytes = Buffer.alloc(META_BYTES);
  const read = fs.readSync(descriptor, bytes, 0, META_BYTES, offset);
  mustHold(read === META_BYTES, 'the end of the file is missing');
  return bytes;
}
