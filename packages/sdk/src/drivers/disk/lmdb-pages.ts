/**
 * Reads the pages of an LMDB file and checks everything in them.
 *
 * LMDB maps the file into memory and trusts it. A single flipped bit can end the process with a
 * signal, at every start again, or silently hide rows. So everything that must find damage, or
 * survive it, reads the file through these functions: the check after a crash, the regular check,
 * and the export.
 *
 * Layout: `MDB_page`, `MDB_node`, `MDB_meta` in mdb.c, as lmdb-js 3 builds it. A page begins with a
 * header of 24 bytes, which contains the number of the transaction that wrote it. Offsets in a page
 * are counted from the end of this header. Lists of free pages contain runs (see `freeRuns`).
 */

export const PAGE_HEAD_BYTES = 24;
const NODE_HEAD_BYTES = 8;
const MAGIC = 0xbeefc0de;
const DATA_VERSION = 2;
const KEY_BYTES_MAX = 1_978;
export const META_BYTES = PAGE_HEAD_BYTES + 144;

export const PAGE = { branch: 1, leaf: 2, overflow: 4, meta: 8 } as const;
const NODE_IS_BIG = 1;
/** The flags of the tree that lists the free pages. Its keys are numbers. */
const FREE_FLAGS = 8;
/** Among them, LMDB notes the options `noSubdir`, `overlappingSync` and `safeRestore`. */
const OPTION_FLAGS = 0x4000 | 0x1000 | 0x800;
const TRANSACTION_AT = PAGE_HEAD_BYTES + 128;
/** A disk writes this many bytes completely or not at all. */
const SECTOR_BYTES = 512;

/** A B+tree. There are two: one contains the records, the other one lists the free pages. */
export interface Tree {
  readonly flags: number;
  readonly depth: number;
  readonly branchPages: number;
  readonly leafPages: number;
  readonly overflowPages: number;
  readonly entries: number;
  /** -1 if the tree is empty. */
  readonly root: number;
}

/** What a meta page says: where the two trees of a snapshot begin. */
export interface Meta {
  readonly pageBytes: number;
  readonly free: Tree;
  readonly main: Tree;
  readonly lastPage: number;
  readonly transaction: number;
}

export interface PageBounds {
  readonly pageBytes: number;
  readonly lastPage: number;
  readonly transaction: number;
}

export interface BranchNode {
  readonly key: Buffer;
  readonly page: number;
}

export interface LeafNode {
  readonly key: Buffer;
  /** Undefined: the value is too large for this page, and has pages of its own (`overflow`). */
  readonly value: Buffer | undefined;
  readonly overflow: { readonly page: number; readonly bytes: number; readonly pages: number };
}

/** Says what is wrong with a file. `PageFile` turns it into the error of the file's owner. */
export class PageDamage extends Error {}

export function mustHold(condition: boolean, what: string): asserts condition {
  if (!condition) throw new PageDamage(what);
}

/**
 * A file has two meta pages, and the newer one is valid. The second one begins at
 * `pageBytesOf(first)`.
 */
export function newerMeta(first: Buffer, second: Buffer): Meta {
  const [a, b] = [parseMeta(first, 0), parseMeta(second, 1)];
  mustHold(a.pageBytes === b.pageBytes, 'its meta pages disagree');
  return a.transaction >= b.transaction ? a : b;
}

/**
 * With `overlappingSync`, the middle of the first page describes the last snapshot that has reached
 * the disk, to which LMDB returns after a power cut. It lacks the first fields of a meta page.
 */
export function checkSyncedMeta(first: Buffer, synced: Buffer): void {
  if (wide(synced, TRANSACTION_AT) === 0) return;
  const at = PAGE_HEAD_BYTES + 16;
  newerMeta(first, Buffer.concat([first.subarray(0, at), synced.subarray(at)]));
}

/** True if these bytes have nothing but zeros, and meta pages from before the first transaction. */
export function isUnwritten(file: Buffer): boolean {
  for (let at = 0; at < file.length; at += SECTOR_BYTES) {
    const sector = file.subarray(at, at + SECTOR_BYTES);
    const isMeta = sector.length >= META_BYTES && sector.readUInt32LE(PAGE_HEAD_BYTES) === MAGIC;
    const zeros = isMeta ? sector.subarray(TRANSACTION_AT, TRANSACTION_AT + 8) : sector;
    if (zeros.some((byte) => byte !== 0)) return false;
  }
  return true;
}

export function pageBytesOf(first: Buffer): number {
  mustHold(first.length >= META_BYTES, 'the file has no meta page');
  mustHold(first.readUInt32LE(PAGE_HEAD_BYTES) === MAGIC, 'the file is not an LMDB file');
  const bytes = first.readUInt32LE(PAGE_HEAD_BYTES + 24);
  mustHold(bytes >= 512 && bytes <= 65_536 && Number.isInteger(Math.log2(bytes)), 'impossible page size');
  return bytes;
}

function parseMeta(page: Buffer, number: number): Meta {
  const pageBytes = pageBytesOf(page);
  const at = PAGE_HEAD_BYTES;
  mustHold((page.readUInt32LE(at + 4) & 0xffff) === DATA_VERSION, 'unknown LMDB format');
  mustHold((page.readUInt16LE(18) & PAGE.meta) !== 0, `page ${number} is not a meta page`);
  const meta = {
    pageBytes,
    free: parseTree(page, at + 24),
    main: parseTree(page, at + 72),
    lastPage: wide(page, at + 120),
    transaction: wide(page, TRANSACTION_AT),
  };
  const mapBytes = wide(page, at + 16);
  mustHold(mapBytes < 2 ** 47 && mapBytes >= (meta.lastPage + 1) * pageBytes, 'impossible map size');
  mustHold((meta.free.flags & ~OPTION_FLAGS) === FREE_FLAGS && meta.main.flags === 0, 'a tree has unknown flags');
  return meta;
}

function parseTree(page: Buffer, at: number): Tree {
  const root = page.readBigUInt64LE(at + 40) === 0xffff_ffff_ffff_ffffn ? -1 : wide(page, at + 40);
  const depth = page.readUInt16LE(at + 6);
  const entries = wide(page, at + 32);
  mustHold((root === -1) === (depth === 0) && (depth > 0 || entries === 0), 'a tree has impossible counts');
  return {
    flags: page.readUInt16LE(at + 4),
    depth, entries, root,
    branchPages: wide(page, at + 8),
    leafPages: wide(page, at + 16),
    overflowPages: wide(page, at + 24),
  };
}

/** Checks that this is the page that its parent has named. */
export function mustBePage(page: Buffer, number: number, kind: number, bounds: PageBounds): void {
  mustHold(number >= 2 && number <= bounds.lastPage, `page ${number} does not exist`);
  mustHold(wide(page, 0) === number, `page ${number} has another number in its header`);
  mustHold(wide(page, 8) <= bounds.transaction, `page ${number} is newer than its snapshot`);
  mustHold(page.readUInt16LE(18) === kind, `page ${number} is of another kind`);
}

export function branchNodes(page: Buffer, number: number): BranchNode[] {
  return nodesOf(page, number).map((at) => {
    const child = page.readUInt32LE(at) + page.readUInt16LE(at + 4) * 2 ** 32;
    return { key: keyAt(page, at), page: child };
  });
}

export function leafNodes(page: Buffer, number: number): LeafNode[] {
  return nodesOf(page, number).map((at) => {
    const bytes = page.readUInt32LE(at);
    const key = keyAt(page, at);
    mustHold(key.length > 0 && key.length <= KEY_BYTES_MAX, `a key of page ${number} has an impossible size`);
    const from = at + NODE_HEAD_BYTES + key.length;
    if (!isBig(page, at)) {
      return { key, value: page.subarray(from, from + bytes), overflow: NO_OVERFLOW };
    }
    const overflow = { page: wide(page, from), bytes, pages: wide(page, from + 16) };
    // A value keeps the pages of a longer one that it has replaced in the same transaction.
    mustHold(overflow.pages >= pagesFor(bytes, page.length), `a value's size in page ${number} is wrong`);
    return { key, value: undefined, overflow };
  });
}

const NO_OVERFLOW = { page: 0, bytes: 0, pages: 0 };

function pagesFor(bytes: number, pageBytes: number): number {
  return Math.floor((PAGE_HEAD_BYTES - 1 + bytes) / pageBytes) + 1;
}

/**
 * Returns the offsets of the entries (nodes) of a page. They may have any order, but must fill the
 * end of the page without gaps.
 */
function nodesOf(page: Buffer, number: number): number[] {
  const lower = page.readUInt16LE(20);
  const upper = page.readUInt16LE(22);
  const room = page.length - PAGE_HEAD_BYTES;
  const isSane = lower % 2 === 0 && lower > 0 && lower <= upper && upper <= room;
  mustHold(isSane, `page ${number} has impossible bounds`);
  const isLeaf = page.readUInt16LE(18) === PAGE.leaf;
  const nodes: number[] = [];
  let used = 0;
  for (let slot = 0; slot < lower; slot += 2) {
    const at = page.readUInt16LE(PAGE_HEAD_BYTES + slot);
    mustHold(at >= upper && at + NODE_HEAD_BYTES <= room, `a node of page ${number} lies outside`);
    const bytes = nodeBytes(page, PAGE_HEAD_BYTES + at, isLeaf);
    mustHold(at + bytes <= room, `a node of page ${number} leaves it`);
    used += bytes + (bytes & 1);
    nodes.push(PAGE_HEAD_BYTES + at);
  }
  mustHold(used === room - upper, `the nodes of page ${number} do not fill it`);
  return nodes;
}

function nodeBytes(page: Buffer, at: number, isLeaf: boolean): number {
  const keyBytes = page.readUInt16LE(at + 6);
  if (!isLeaf) return NODE_HEAD_BYTES + keyBytes;
  const flags = page.readUInt16LE(at + 4);
  mustHold(flags === 0 || flags === NODE_IS_BIG, 'a node has unknown flags');
  return NODE_HEAD_BYTES + keyBytes + (flags === NODE_IS_BIG ? 24 : page.readUInt32LE(at));
}

const isBig = (page: Buffer, at: number): boolean => page.readUInt16LE(at + 4) === NODE_IS_BIG;

const keyAt = (page: Buffer, at: number): Buffer =>
  page.subarray(at + NODE_HEAD_BYTES, at + NODE_HEAD_BYTES + page.readUInt16LE(at + 6));

/**
 * Reads a record of the list of free pages. Several free pages in a row are stored as two numbers:
 * how many they are, as a negative number, and then the number of the first one.
 */
export function freeRuns(value: Buffer): { readonly page: number; readonly pages: number }[] {
  const count = value.length < 8 ? -1 : wide(value, 0);
  mustHold(count >= 0 && (count + 1) * 8 <= value.length, 'a free list is longer than its record');
  const runs: { page: number; pages: number }[] = [];
  for (let index = 1; index <= count; index++) {
    const entry = Number(value.readBigInt64LE(index * 8));
    if (entry === 0) continue;
    if (entry > 0) runs.push({ page: entry, pages: 1 });
    else if (++index <= count) runs.push({ page: wide(value, index * 8), pages: -entry });
  }
  return runs;
}

/** Reads a 64-bit number, which must be small enough to be exact. */
export function wide(page: Buffer, at: number): number {
  const high = page.readUInt32LE(at + 4);
  mustHold(high < 2 ** 21, 'a number is impossibly large');
  return page.readUInt32LE(at) + high * 2 ** 32;
}
