/**
 * Writes a space to disk. A space is a part of the data that is synchronised as a whole, and
 * store-keys.ts lists its records. Changes are reported one by one as they happen, and written
 * together in one atomic write.
 *
 * The committed rows are stored in pages of many rows. New commits are stored beside the pages, as
 * *entries* with the changed rows. In quiet times the pages are rewritten with these changes (a
 * *checkpoint*), and entries that all pages contain are deleted. After any write, pages and entries
 * together give the rows after the last commit, so a crash needs no repair. A large space also
 * keeps *folds* between the two (folds.ts). `csn` is the number of a commit.
 *
 * A page counts only when the list of pages (the *directory*) names it. So the many pages of a
 * first load can go ahead in small writes, and after a crash the next start deletes them.
 */
import { PRIMARY, type Hits, type Range, type Shapes } from '../../model/index.js';
import { indexesOf } from '../../model/rows/tables.js';
import {
  cutPages, invariant, LEDGER_TABLE, ledgerPages,
  ledgerRow, tabId, tabNumberOf,
  type BaseSnapshot, type CommitEntry, type KeyText, type LedgerLine, type PageRow, type ReplicaId,
  type Row, type SnapshotPage, type Update, type UpdateId,
} from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';
import * as limits from '../../protocol/data/limits.js';
import { PAGE_BOUNDS } from '../../protocol/wire/page.js';
import type { PageBounds } from '../../protocol/wire/page.js';
import { entryTextAlone, rowLines } from '../../protocol/wire/record-codec.js';
import type { ReplicaChanges, SpaceHead, StoredUpdate } from './changes.js';
import type { ConflictRecord } from '../outcomes/conflict.js';
import { conflictText, undoText } from '../outcomes/conflict-text.js';
import type { PersistOp, WriteAhead } from '../primitives/outputs.js';
import { EntryPacks } from './entry-packs.js';
import { Folds } from './folds.js';
import type { PageEnd } from './page-ends.js';
import { pageRecord, slotOfPage, type Directory, type PageMap, type PageSlot } from './pages.js';
import { PostponedCheckpoint } from './postponed-checkpoint.js';
import { ordersOf } from './sorted-page.js';
import {
  conflictKey, recoverableKey, headKey, olderPrefix, pageEndsKey, pageKey, pagesKey, sealed,
  undoKey, unlistedKey,
} from './store-keys.js';
import type { UndoRecord, Undos } from '../outcomes/undo.js';
import type { UpdatePacks } from './update-packs.js';

/** Increase it when older code would misread what this code writes. */
export const LAYOUT_VERSION = 4;
/** A space has this version until its first fold, because only folds need the newer one. */
export const UNFOLDED_LAYOUT_VERSION = 3;
/**
 * Takes the place of version 3 in a main record that counts conflicts. Version 0.11 would delete a
 * conflict and leave the count, but it first replaces a main record whose version is below its own.
 */
const COUNTING_LAYOUT_VERSION = 2.5;

/** The source of the rows for rewritten pages: a `SpaceReplica`. */
export interface CheckpointSource {
  readonly head: SpaceHead;
  readonly base: {
    scan(table: string, index: string, range: Range, reverse: boolean): Hits;
    row(table: string, key: KeyText): Row | undefined;
  };
  ledger(): readonly LedgerLine[];
  /**
   * Returns the row as it is stored, without the migrations that the app sees (row-migrations.ts).
   */
  given?(row: Row): Row;
}

/** Everything that a space holds in memory: a `SpaceReplica`. */
export interface Content {
  readonly head: SpaceHead;
  readonly tentative: readonly Update[];
  snapshot(): BaseSnapshot;
  conflicts(): readonly ConflictRecord[];
  readonly insides: {
    readonly state: {
      readonly undos: Pick<Undos, 'list'>; readonly recoverableCommits?: readonly CommitEntry[];
    };
  };
}

/** The records on disk, as `readSpace` (layout-reading.ts) found them. */
export interface LayoutState {
  readonly head: SpaceHead;
  /** False if the next write must contain the main record of the space (`head`). */
  readonly isHeadStored: boolean;
  readonly updates: UpdatePacks;
  /** The number of the last update that was made here under the id `head.replica`. */
  readonly issued: number;
  /**
   * The same for the other tabs of this browser. Each tab has a number and counts its
   * own updates.
   */
  readonly issuedBySeat?: Readonly<Record<number, number>>;
  readonly pages: PageMap;
  /** All pages contain the changes of the commits up to this number. */
  readonly reached: number;
  /** See `Directory.folded`. */
  readonly folded?: number | undefined;
  readonly folds?: Folds | undefined;
  readonly entries: EntryPacks;
  /** The records with older own commits (recent-log.ts). */
  readonly older?: EntryPacks | undefined;
  /** Own commits up to this number are in `older` already, or are not on this disk at all. */
  readonly trimmed?: number | undefined;
  /** The last update of each earlier web page (page-ends.ts). */
  readonly pageEnds?: readonly PageEnd[];
  /**
   * The next write also does these operations. They delete records that are damaged or no longer
   * needed.
   */
  readonly garbage: readonly PersistOp[];
  /** The keys of the records in `meta` that extensions have written. */
  readonly added?: readonly string[];
  /** The keys of all records in `meta`. */
  readonly metaKeys?: readonly string[];
  /** The conflicts whose records are intact. */
  readonly conflicts?: readonly ConflictRecord[];
  /** The pages of large tables that lack the order of an index. Checkpoints rewrite them. */
  readonly unsorted?: readonly PageSlot[] | undefined;
}

/** The main record of a space, as it is on disk. */
export interface WrittenHead {
  readonly layout: number;
  readonly head: SpaceHead;
  /**
   * The number of the last update that was made here before this record was written. A replica that
   * forgets its numbers would use them twice. Later updates have records of their own, and none of
   * these is deleted without writing the main record again.
   */
  readonly issued: number;
  /**
   * The same for the other tabs of this browser, by their numbers. Absent for tabs that never
   * wrote.
   */
  readonly issuedBySeat?: Readonly<Record<number, number>>;
  /** How many conflicts are stored, because no other record would show that one is missing. */
  readonly conflicts?: number;
}

/**
 * For one collection: the key of each record to write, and its text. Undefined: delete the record.
 */
type Pending = Map<string, (() => string) | undefined>;

/** Tests use smaller values. */
export interface LayoutBounds extends PageBounds {
  readonly checkpointEntriesMin: number;
  readonly checkpointCharsMin: number;
  /**
   * A few hundred commits can touch every page of a space. So a checkpoint waits for its usual
   * number of commits once for each so many pages, and a commit costs the disk the same in any
   * large space.
   */
  readonly pagesPerCheckpoint: number;
  /** A space that waits longer than usual folds its commits after so many, or so many chars. */
  readonly foldEntriesMin: number;
  readonly foldCharsMin: number;
  /** A table with this many pages is large. A smaller one is parsed and sorted in about a frame. */
  readonly largeTablePages: number;
  /** More new pages than this are written one by one. */
  readonly pagesPerWriteMax: number;
}

export interface LayoutOptions {
  readonly bounds?: LayoutBounds;
  /** The app, for the orders of its indexes. */
  readonly app?: Shapes;
}

export const LAYOUT_BOUNDS: LayoutBounds = {
  ...PAGE_BOUNDS,
  checkpointEntriesMin: limits.checkpointEntriesMin,
  checkpointCharsMin: limits.checkpointCharsMin,
  pagesPerCheckpoint: 16,
  foldEntriesMin: limits.checkpointEntriesMin / 4,
  foldCharsMin: limits.checkpointCharsMin / 4,
  largeTablePages: 3,
  pagesPerWriteMax: 16,
};

export class SpaceLayout implements ReplicaChanges {
  readonly #space: string;
  readonly #bounds: LayoutBounds;
  readonly #pages: PageMap;
  #pending = new Map<PersistOp['collection'], Pending>();
  readonly #updates: UpdatePacks;
  readonly #entries: EntryPacks;
  readonly #older: EntryPacks;
  readonly #folds: Folds;
  readonly #postponed: PostponedCheckpoint;
  #isHeadDue = false;
  #head: SpaceHead;
  /**
   * For each tab of this browser, by its number: the number of the last update that it has made.
   */
  #issued: Map<number, number>;
  #isHeadStored: boolean;
  #pageEnds: readonly PageEnd[];
  #arePageEndsDue = false;
  #csn: number;
  #reached: number;
  /** Pages and folds together contain the commits up to this number. */
  #folded: number;
  #version: number;
  #trimmed: number;
  /** Own commits up to this number are too old to be kept. */
  #expired = 0;
  #nextPage = 1;
  readonly #added: Set<string>;
  readonly #app: Shapes | undefined;
  readonly #unsorted: Set<PageSlot>;
  /** The keys of the records in `meta`, after all writes that were taken. */
  readonly #metaKeys: Set<string>;
  readonly #conflictKeys: Set<string>;
  /** True until a damaged or replaced disk has had its first write, which must be atomic. */
  #needsRepair: boolean;
  #checkpointFactor = 1;

  constructor(space: string, state: LayoutState, { bounds = LAYOUT_BOUNDS, app }: LayoutOptions) {
    this.#app = app;
    this.#unsorted = new Set(state.unsorted);
    this.#metaKeys = new Set(state.metaKeys);
    this.#conflictKeys = new Set(state.conflicts?.map(({ id }) => conflictKey(space, id)));
    this.#needsRepair = state.garbage.length > 0;
    this.#space = space;
    this.#postponed = new PostponedCheckpoint(space);
    this.#bounds = bounds;
    this.#pages = state.pages;
    this.#added = new Set(state.added);
    this.#head = state.head;
    this.#issued = new Map([[0, state.issued]]);
    for (const [tabNumber, issued] of Object.entries(state.issuedBySeat ?? {})) {
      this.#issued.set(Number(tabNumber), issued);
    }
    this.#isHeadStored = state.isHeadStored;
    this.#pageEnds = state.pageEnds ?? [];
    this.#updates = state.updates;
    this.#entries = state.entries;
    this.#older = state.older ?? new EntryPacks(olderPrefix(space));
    this.#trimmed = state.trimmed ?? 0;
    this.#csn = state.head.csn;
    this.#reached = state.reached;
    this.#folded = state.folded ?? state.reached;
    this.#folds = state.folds ?? new Folds();
    this.#version = state.folded === undefined ? UNFOLDED_LAYOUT_VERSION : LAYOUT_VERSION;
    this.#entries.reached(this.#folded);
    for (const page of [...this.#pageNumbers, ...this.#folds.pages]) {
      this.#nextPage = Math.max(this.#nextPage, page + 1);
    }
    for (const { collection, key } of state.garbage) this.#set(collection, key);
    this.#countPages();
  }

  /** True if `take` would return something. */
  get hasChanges(): boolean {
    if (this.#isHeadDue || this.#updates.hasChanges) return true;
    return this.#entries.added.length + this.#older.added.length + this.#pending.size > 0;
  }

  /**
   * If many new pages wait, returns a write for each, because one large write would freeze the app.
   * These must be followed by the write that `take` returns next.
   */
  takeAhead(): WriteAhead[] {
    const pending = this.#pending.get('pages');
    const pages = [...pending ?? []].filter(([, text]) => text !== undefined);
    const mustBeAtomic = this.#needsRepair || this.#postponed.isWaiting;
    if (pages.length <= this.#bounds.pagesPerWriteMax || mustBeAtomic) return [];
    const space = this.#space;
    // Any build would take pages without a main record and a directory for damage.
    const blanks = [
      [headKey(space), writtenHead(this.#version, emptyHead(this.#head.replica), new Map())],
      [pagesKey(space), NO_PAGES],
      [unlistedKey(space), true],
    ] as const;
    const first = blanks.flatMap(([key, value]) =>
      (this.#metaKeys.has(key) ? [] : opOf('meta', key, sealed(JSON.stringify(value)))));
    for (const [key] of pages) pending?.delete(key);
    this.#set('meta', unlistedKey(space));
    return [() => first, ...pages.map(([key, text]) => () => [opOf('pages', key, text?.())])];
  }

  /**
   * Returns everything that was reported since the last call, for one atomic write. The writes must
   * happen in the order of the calls.
   */
  take(): PersistOp[] {
    this.#touchPages();
    if (this.#arePageEndsDue) this.#putPageEnds();
    if (this.#isHeadDue) {
      const head = withConflicts(
        writtenHead(this.#version, this.#head, this.#issued), this.#conflictKeys.size);
      this.#set('meta', headKey(this.#space), () => sealed(JSON.stringify(head)));
    }
    const ops: PersistOp[] = [];
    for (const [collection, pending] of this.#pending) {
      for (const [key, text] of pending) ops.push(opOf(collection, key, text?.()));
    }
    for (const [key, text] of this.#pending.get('meta') ?? []) {
      if (text) this.#metaKeys.add(key);
      else this.#metaKeys.delete(key);
    }
    // These come after the operations that delete damaged records, because a new record may have
    // the same key.
    for (const [key, text] of this.#updates.take(this.#head.replica)) {
      ops.push(opOf('updates', key, text));
    }
    for (const [key, text] of [...this.#entries.take(), ...this.#older.take()]) {
      ops.push(opOf('entries', key, text));
    }
    this.#pending = new Map();
    this.#isHeadDue = this.#needsRepair = false;
    return this.#postponed.adjust(ops);
  }

  /**
   * Notes which pages are out of date because of new commits. This is not done at each commit,
   * because the search for a page takes a good part of the time of a mutation.
   */
  #touchPages(): void {
    for (const entry of this.#entries.added) {
      const { csn, effects, id } = entry;
      this.#folds.add(entry);
      for (const { table, key } of effects) this.#pages.touch(table, key, csn);
      this.#pages.touch(LEDGER_TABLE, id.replica, csn);
    }
  }

  /**
   * Stores the last update of each earlier web page (page-ends.ts). `hasChanges` does not count
   * this change, so that opening a space causes no write. The list is needed only when an update of
   * this browser is added or removed, and that write contains it.
   */
  pageEndsChanged(ends: readonly PageEnd[]): void {
    this.#pageEnds = ends;
    this.#arePageEndsDue = true;
  }

  #putPageEnds(): void {
    this.#arePageEndsDue = false;
    this.#set('meta', pageEndsKey(this.#space), () => sealed(JSON.stringify(this.#pageEnds)));
  }

  updateAdded({ update }: StoredUpdate): void {
    const { replica, seq } = update.id;
    this.#updates.add(update);
    const tabNumber = tabNumberOf(this.#head.replica, replica);
    if (tabNumber !== undefined && seq > (this.#issued.get(tabNumber) ?? 0)) {
      this.#issued.set(tabNumber, seq);
    }
    this.#noteHead();
  }

  /** The number of the last update that a tab of this browser has made under this id. */
  issuedBy(replica: ReplicaId): number {
    return this.#issued.get(tabNumberOf(this.#head.replica, replica) ?? -1) ?? 0;
  }

  /** The last update that each tab of this browser has made. */
  get lastIssued(): UpdateId[] {
    return [...this.#issued].map(([tabNumber, seq]) =>
      ({ replica: tabId(this.#head.replica, tabNumber), seq }));
  }

  updateRemoved(id: UpdateId): void {
    this.#updates.remove(id);
    // Also write the main record again. It keeps the number of our last update, even if that update
    // is deleted.
    this.headChanged(this.#head);
  }

  entriesCommitted(entries: readonly CommitEntry[]): void {
    for (const entry of entries) {
      invariant(entry.csn === this.#csn + 1, explain('entries are committed without gaps'));
      this.#csn = entry.csn;
      this.#entries.add(entry);
    }
  }

  lastBeyond(keptChars: number): number {
    return this.#entries.lastBeyond(keptChars);
  }

  entriesTrimmed(throughCsn: number, older: readonly CommitEntry[]): void {
    for (const entry of older) if (entry.csn > this.#trimmed) this.#older.add(entry);
    this.#trimmed = Math.max(this.#trimmed, throughCsn);
    this.#expired = (older[0]?.csn ?? throughCsn + 1) - 1;
    this.#dropEntries();
  }

  baseReplaced(snapshot: BaseSnapshot): void {
    for (const key of [...this.#entries.clear(), ...this.#older.clear()]) this.#set('entries', key);
    const old = [...this.#pages.slots()];
    this.#pages.clear();
    for (const slot of this.#write(pagesOf(snapshot), old)) this.#pages.append(slot);
    this.#csn = snapshot.csn;
    this.#reached = snapshot.csn;
    this.#folded = snapshot.csn;
    this.#dropFolds(Infinity);
    this.#trimmed = snapshot.csn;
    this.#putDirectory();
  }

  conflictPut(record: ConflictRecord): void {
    const key = conflictKey(this.#space, record.id);
    this.#set('meta', key, () => sealed(conflictText(record)));
    this.#conflictKeys.add(key);
    this.headChanged(this.#head);
  }

  conflictRemoved(id: UpdateId): void {
    const key = conflictKey(this.#space, id);
    this.#set('meta', key);
    if (this.#conflictKeys.delete(key)) this.headChanged(this.#head);
  }

  undoPut(record: UndoRecord): void {
    this.#set('meta', undoKey(this.#space, record.id), () => sealed(undoText(record)));
  }

  undoRemoved(id: UpdateId): void {
    this.#set('meta', undoKey(this.#space, id));
  }

  recoverableCommitsReplaced(
    former: readonly CommitEntry[], entries: readonly CommitEntry[],
  ): void {
    const [before, after] = [new Set(former), new Set(entries)];
    for (const entry of former) {
      if (!after.has(entry)) this.#set('meta', recoverableKey(this.#space, entry.csn));
    }
    for (const entry of entries) {
      if (before.has(entry)) continue;
      const key = recoverableKey(this.#space, entry.csn);
      this.#set('meta', key, () => sealed(entryTextAlone(entry)));
    }
  }

  headChanged(head: SpaceHead): void {
    if (head.replica !== this.#head.replica) this.#issued = new Map();
    this.#head = head;
    this.#isHeadStored = true;
    this.#isHeadDue = true;
  }

  /** Must be called with the writes of extensions. */
  noteAdded(ops: readonly PersistOp[]): void {
    for (const { kind, key } of ops) {
      if (kind === 'delete') this.#added.delete(key);
      else {
        this.#added.add(key);
        this.#noteHead();
      }
    }
  }

  /** The keys of the records that extensions have written. */
  get added(): readonly string[] {
    return [...this.#added];
  }

  /** Deletes the last records of a space that has no rows and no updates. It is then like new. */
  erase(): void {
    for (const key of [headKey, pagesKey, pageEndsKey]) this.#set('meta', key(this.#space));
    this.#isHeadStored = this.#isHeadDue = this.#arePageEndsDue = false;
  }

  /**
   * The disk was replaced by an empty one, so everything in memory must be written again. An
   * earlier write that is under way may still arrive on the new disk. So outdated records are
   * deleted there as usual.
   */
  startOver(held: Content): void {
    for (const page of this.#pageNumbers) this.#set('pages', pageKey(this.#space, page));
    this.#pages.clear();
    this.#unsorted.clear();
    this.#conflictKeys.clear();
    this.#needsRepair = true;
    this.#arePageEndsDue = this.#pageEnds.length > 0;
    this.headChanged(held.head);
    this.baseReplaced(held.snapshot());
    for (const update of held.tentative) this.updateAdded({ update });
    for (const record of held.conflicts()) this.conflictPut(record);
    for (const record of held.insides.state.undos.list) this.undoPut(record);
    this.recoverableCommitsReplaced([], held.insides.state.recoverableCommits ?? []);
  }

  /** True if pages or folds lack so many commits, or orders, that the next start would be slow. */
  get needsCheckpoint(): boolean {
    return this.#needsPages || this.#needsFold;
  }

  get #needsFold(): boolean {
    const { foldEntriesMin, foldCharsMin } = this.#bounds;
    return this.#checkpointFactor > 1 &&
      (this.#csn - this.#folded >= foldEntriesMin || this.#entries.charsOver >= foldCharsMin);
  }

  get #needsPages(): boolean {
    const factor = this.#checkpointFactor;
    return this.#csn - this.#reached >= factor * this.#bounds.checkpointEntriesMin ||
      this.#entries.charsOver + this.#folds.chars >= factor * this.#bounds.checkpointCharsMin ||
      this.#unsorted.size > 0 || this.#postponed.isWaiting;
  }

  /** The first page of each table does not count, because it may be almost empty. */
  #countPages(): void {
    let pages = 0;
    for (const { length } of this.#pages.slotsByTable.values()) pages += length - 1;
    this.#checkpointFactor = Math.floor(pages / this.#bounds.pagesPerCheckpoint) || 1;
  }

  /**
   * Returns one atomic write, which rewrites the pages that have been out of date longest, about
   * `budgetChars` in total. If the pages can wait, it folds as much instead. Returns nothing while
   * only few commits are missing, or while changes wait for `take`. Call it in quiet times, until
   * it returns nothing.
   */
  maybeCheckpoint(source: CheckpointSource, budgetChars: number): PersistOp[] {
    if (this.hasChanges || !this.needsCheckpoint) return [];
    invariant(source.head.csn === this.#csn, explain('no commit is missing'));
    if (this.#needsPages) this.#rewritePages(source, budgetChars);
    else this.#fold(source, budgetChars);
    this.#raiseReached();
    this.#dropEntries();
    this.#putDirectory();
    return this.take();
  }

  #rewritePages(source: CheckpointSource, budgetChars: number): void {
    let chars = 0;
    while (chars < budgetChars && !this.#postponed.isWaiting) {
      const [slot = this.#pages.oldestDirty()] = this.#unsorted;
      if (slot === undefined) break;
      chars += this.#rewrite(slot, source);
      // A whole table has to be sorted, right after a start, so each task takes only one page.
      if (this.#unsorted.size > 0) break;
    }
  }

  #fold(source: CheckpointSource, budgetChars: number): void {
    const ledger = new Map(source.ledger().map(ledgerRow));
    const page = this.#nextPage++;
    const { record, lastCsn } = this.#folds.fold(page, budgetChars, (table, key) => {
      if (table === LEDGER_TABLE) return ledger.get(key);
      const row = source.base.row(table, key);
      return row && (source.given?.(row) ?? row);
    });
    this.#set('pages', pageKey(this.#space, page), () => record);
    this.#folded = lastCsn;
    this.#version = LAYOUT_VERSION;
    this.headChanged(this.#head);
  }

  /** The checkpoint with these operations has failed. Returns those that must still be written. */
  postpone(ops: readonly PersistOp[]): PersistOp[] {
    return this.#postponed.postpone(ops);
  }

  /** Returns how many chars will be written. */
  #rewrite(slot: PageSlot, source: CheckpointSource): number {
    const removed = [slot];
    let cut = this.#cut(removed, source);
    const next = this.#pages.after(slot);
    // Join a page that has become small with the next one, so that a table does not end up in tiny
    // pages.
    if (next !== undefined && cut.length > 0 && charsOf(cut) < this.#bounds.pageCharsMin) {
      removed.push(next);
      cut = this.#cut(removed, source);
    }
    this.#pages.replace(removed, this.#write(cut, removed));
    return charsOf(cut);
  }

  /** Cuts the present rows of neighbouring pages into new pages. */
  #cut(slots: readonly PageSlot[], source: CheckpointSource): SnapshotPage[] {
    const [first, last] = [slots[0], slots.at(-1)];
    invariant(first && last, explain('there is a page to cut'));
    const from = this.#pages.isFirst(first) ? '' : first.from;
    const range = { from, to: this.#pages.after(last)?.from };
    const rows = first.table === LEDGER_TABLE
      ? ledgerRows(source.ledger(), range)
      : tableRows(source, first.table, range);
    return [...cutPages(first.table, rows, this.#bounds)];
  }

  /**
   * Writes the new pages of `cut`, except those that are already on disk, and deletes the other
   * pages of `old`. Returns the pages in the order of `cut`.
   */
  #write(cut: Iterable<SnapshotPage>, old: readonly PageSlot[]): PageSlot[] {
    const oldByHash = new Map<string, PageSlot>();
    for (const slot of old) {
      const lacksOrders = this.#unsorted.delete(slot);
      if (slot.page !== undefined && !lacksOrders) oldByHash.set(slot.hash, slot);
    }
    const kept = new Set<PageSlot>();
    const slots = [...cut].map((page): PageSlot => {
      const same = oldByHash.get(page.hash);
      if (same?.table !== page.table || same.from !== page.rows[0]?.[0] || kept.has(same)) {
        return this.#putPage(page);
      }
      kept.add(same);
      same.dirtyCsn = undefined;
      return same;
    });
    for (const slot of old) {
      if (slot.page !== undefined && !kept.has(slot)) {
        this.#set('pages', pageKey(this.#space, slot.page));
      }
    }
    return slots;
  }

  #putPage(cut: SnapshotPage): PageSlot {
    const page = this.#nextPage++;
    const slot = slotOfPage(cut, page);
    // Also write the main record again, because it says which version of the layout the pages have.
    this.headChanged(this.#head);
    this.#set('pages', pageKey(this.#space, page), () => {
      const { table, rows } = cut;
      const { length } = this.#pages.slotsByTable.get(table) ?? [];
      return length < this.#bounds.largeTablePages
        ? pageRecord(slot, rows)
        : pageRecord(slot, rows, ordersOf(rows, indexesOf(this.#app, table)));
    });
    return slot;
  }

  #raiseReached(): void {
    this.#reached = Math.max(this.#reached, this.#pages.reached(this.#csn));
    this.#folded = Math.max(this.#folded, this.#reached);
    this.#entries.reached(this.#folded);
    this.#dropFolds(this.#reached);
  }

  #dropFolds(throughCsn: number): void {
    for (const page of this.#folds.drop(throughCsn)) this.#set('pages', pageKey(this.#space, page));
  }

  /**
   * Deletes entries that pages and folds contain and that are gone from the list of recent commits.
   * Also deletes the own commits that have become too old.
   */
  #dropEntries(): void {
    const keys = [
      ...this.#entries.drop(Math.min(this.#trimmed, this.#folded)),
      ...this.#older.drop(this.#expired),
    ];
    for (const key of keys) this.#set('entries', key);
  }

  get #pageNumbers(): number[] {
    return [...this.#pages.slots()].flatMap(({ page }) => page ?? []);
  }

  #putDirectory(): void {
    const text = JSON.stringify({
      reached: this.#reached,
      pages: this.#pageNumbers,
      ...(this.#version === LAYOUT_VERSION && { folded: this.#folded, folds: this.#folds.pages }),
    } satisfies Directory);
    this.#set('meta', pagesKey(this.#space), () => sealed(text));
    this.#countPages();
  }

  /** Notes a record for the next write. Without a text, the record is deleted. */
  #set(collection: PersistOp['collection'], key: string, text?: () => string): void {
    this.#noteHead();
    const pending = this.#pending.get(collection);
    if (pending === undefined) this.#pending.set(collection, new Map([[key, text]]));
    else pending.set(key, text);
  }

  /**
   * Makes sure that the first write contains the main record. Without it, the next start could not
   * tell a new space from a damaged one.
   */
  #noteHead(): void {
    if (!this.#isHeadStored) this.headChanged(this.#head);
  }
}

/** An update that is not committed yet, as it was read from its record. */
export interface OwnedUpdate extends StoredUpdate {
  /**
   * True if the update was made here. Used only if the main record cannot be read, which has our
   * replica id.
   */
  readonly own: boolean;
}

export const emptyHead = (replica: ReplicaId): Omit<SpaceHead, 'lost'> =>
  ({ history: '', csn: 0, at: 0, lamport: 0, replica });

/** The directory of a space without pages. */
export const NO_PAGES: Directory = { reached: 0, pages: [] };

function writtenHead(
  layout: number, head: SpaceHead, issuedBy: ReadonlyMap<number, number>,
): WrittenHead {
  const others = [...issuedBy].filter(([tabNumber]) => tabNumber > 0);
  const written = { layout, head, issued: issuedBy.get(0) ?? 0 };
  return others.length === 0 ? written : { ...written, issuedBySeat: Object.fromEntries(others) };
}

function withConflicts(written: WrittenHead, conflicts: number): WrittenHead {
  if (conflicts === 0) return written;
  const isUnfolded = written.layout === UNFOLDED_LAYOUT_VERSION;
  return { ...written, layout: isUnfolded ? COUNTING_LAYOUT_VERSION : written.layout, conflicts };
}

const opOf = (
  collection: PersistOp['collection'], key: string, value: string | undefined,
): PersistOp => value === undefined
  ? { kind: 'delete', collection, key }
  : { kind: 'put', collection, key, value };

function* pagesOf(snapshot: BaseSnapshot): Generator<SnapshotPage, void, undefined> {
  yield* ledgerPages(snapshot.ledger);
  const pages = snapshot.pages();
  for (let next = pages.next(); next.done !== true; next = pages.next()) yield next.value;
}

function* tableRows(
  source: CheckpointSource, table: string, range: Range,
): Generator<PageRow, void, undefined> {
  for (const { key, row } of source.base.scan(table, PRIMARY, range, false)) {
    yield [key, source.given?.(row) ?? row];
  }
}

function ledgerRows(lines: readonly LedgerLine[], { from, to }: Range): PageRow[] {
  return lines
    .filter(({ replica }) => replica >= from && (to === undefined || replica < to))
    .sort((a, b) => (a.replica < b.replica ? -1 : 1))
    .map(ledgerRow);
}

const charsOf = (pages: readonly SnapshotPage[]): number =>
  pages.reduce((chars, { rows }) => chars + rowLines(rows).length, 0);
