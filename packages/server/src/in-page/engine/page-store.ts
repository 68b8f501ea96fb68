/**
 * The database of a primary that runs in a page. It lies in a `Storage` of the SDK, so IndexedDB,
 * a file in Node and the disks of the simulation all fit. Give it a storage of its own, with
 * `strict` durability: clients are told of a commit as soon as the storage has saved it.
 *
 * Commits and their rows are one transaction, so there is no log to replay after a crash. A full
 * disk changes nothing, and the same write may be tried again. After any other error nobody knows
 * what was written, so the store refuses all calls until it is opened again.
 */
import type { Storage } from '@oxbow/sdk';
import { invariant, OxbowError, type SpaceId } from '@oxbow/sdk/internal';
import { nodeLimits } from '../../clients/limits.js';
import { firstUncoveredCsn } from '../../space/ledger/outcomes.js';
import {
  headsFound, namesFound, SpaceTooLarge, type GroupStore, type LoggedSlot, type NamesAsk,
  type NamesFound, type PastAsk, type PastFound, type SpaceEntries, type SpaceHead,
  type StoredSpace, type StorePlace,
} from '../../space/store/state-store.js';
import { gatherChanges, type SpaceChanges } from '../../store/records/state-changes.js';
import type { RecentBounds } from '../../store/records/store-writes.js';
import { rowBytes } from '../../transactions/row-bytes.js';
import {
  ALL_SPACES, coverageOf, damaged, endsAt, entriesOf, HEAD_PREFIX, NOTE_KEY, PAGE_FORMAT, PLACE_KEY,
  rangeOf, readSpace, SMALL_RECORDS, writeChanges, writesOfImage,
  type KeptCommits, type Pair, type Place, type SpaceImage, type Write,
} from './page-records.js';

export type { SpaceImage };

export type Result<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly error: OxbowError };
export type Done<T> = (result: Result<T>) => void;

type Disk = Extract<Parameters<Parameters<Storage['open']>[0]>[0], { ok: true }>['value'];
type KeyRange = Parameters<Disk['read']>[1];

export interface Beginning {
  readonly history: string;
  /** Default: the note stays. */
  readonly note?: string | undefined;
  /** These replace all spaces. Default: the spaces stay. */
  readonly spaces?: readonly SpaceImage[] | undefined;
}

/** A task ends with one call of `end`. It gets `fail` for its reads and writes. */
interface Turn<T> {
  readonly end: (value: T) => void;
  readonly fail: (error: OxbowError) => void;
}

const COLLECTION = 'entries';
const NONE: KeptCommits = { sizes: [] };

export class PageStore implements GroupStore {
  /** Called once, when the browser has deleted the database or given it to another page. */
  onLost: ((error: OxbowError) => void) | undefined;
  readonly #disk: Disk;
  readonly #bounds: RecentBounds;
  #place: Place = { format: PAGE_FORMAT, slot: 0 };
  #note: string | undefined;
  readonly #heads = new Map<SpaceId, SpaceHead>();
  /** What a space keeps is read before the first write to it. */
  readonly #kept = new Map<SpaceId, KeptCommits>();
  /** The first task is running. Their callers each wait for an answer, which bounds the list. */
  readonly #tasks: (() => void)[] = [];
  #broken: OxbowError | undefined;

  private constructor(disk: Disk, bounds: RecentBounds) {
    this.#disk = disk;
    this.#bounds = bounds;
    disk.onLost = (cause) => {
      this.#broken = cause.code === 'store-lost' ? lost(cause) : cause;
      this.onLost?.(this.#broken);
    };
  }

  /** Errors: those of `Storage.open`, and `primary-damaged`. */
  static open(storage: Storage, done: Done<PageStore>, bounds: RecentBounds = nodeLimits): void {
    storage.open((opened) => {
      if (!opened.ok) return done(opened);
      const store = new PageStore(opened.value, bounds);
      opened.value.read(COLLECTION, SMALL_RECORDS, (read) => {
        const error = read.ok ? store.#take(read.value) : read.error;
        if (error === undefined) done({ ok: true, value: store });
        else store.close(() => done({ ok: false, error }));
      });
    });
  }

  #take(pairs: readonly Pair[]): OxbowError | undefined {
    try {
      for (const [key, value] of pairs) {
        const read: unknown = JSON.parse(value);
        // reason: only this class writes these records.
        if (key === PLACE_KEY) this.#place = read as Place;
        else if (key === NOTE_KEY) this.#note = String(read);
        // reason: as above.
        else this.#heads.set(key.slice(HEAD_PREFIX.length) as SpaceId, read as SpaceHead);
      }
    } catch (cause) {
      if (this.#place.format <= PAGE_FORMAT) return damaged('the list of spaces', cause);
    }
    if (this.#place.format <= PAGE_FORMAT) return undefined;
    return new OxbowError('store-newer', 'Newer code wrote the database of this primary. Run the newer version.');
  }

  /** Undefined: no history has begun, so the store is empty. */
  get history(): string | undefined {
    return this.#place.history;
  }

  /** The text that came with `begin`, such as the view that names the history. */
  get note(): string | undefined {
    return this.#note;
  }

  /** In order. */
  get spaces(): readonly SpaceId[] {
    return [...this.#heads.keys()].sort();
  }

  /**
   * Begins a history, in one transaction. No server may run on the store meanwhile. Errors:
   * `primary-full`, and those of `Store.write`.
   */
  begin({ history, note, spaces }: Beginning, done: Done<void>): void {
    const images = spaces?.filter(({ head }) => head.csn > 0);
    for (const { entries, head } of images ?? []) {
      invariant(endsAt(entries, head.csn), 'the commits of an image end at its head');
    }
    const write = (turn: Turn<void>, old: readonly string[]): void => {
      const place = { ...this.#place, history };
      const writes = old.map((key): Write => [key, null])
        .concat(images?.flatMap(writesOfImage) ?? []);
      writes.push([PLACE_KEY, JSON.stringify(place)]);
      if (note !== undefined) writes.push([NOTE_KEY, JSON.stringify(note)]);
      this.#write(writes, turn, () => {
        this.#place = place;
        this.#note = note ?? this.#note;
        if (images === undefined) return;
        this.#kept.clear();
        this.#heads.clear();
        for (const { space, head } of images) this.#heads.set(space, head);
      });
    };
    this.#inTurn(done, (turn) => {
      if (images === undefined) return write(turn, []);
      this.#read(ALL_SPACES, turn, (pairs) => write(turn, [
        ...this.spaces.map((space) => HEAD_PREFIX + space), ...pairs.map(([key]) => key),
      ]));
    });
  }

  /** Asks the browser not to evict the database. */
  keep(): void {
    if (this.#disk.asksToBeKept === true) this.#disk.keep?.(() => undefined);
  }

  // `GroupStore`.

  opened(done: (at: StorePlace, error?: Error) => void): void {
    this.#inTurn<void>((result) => {
      const { history, slot: appliedSlot, timestampUs } = this.#place;
      invariant(history !== undefined, 'a history has begun before a server starts');
      const at = { history, appliedSlot, timestampUs, isBound: true, base: undefined };
      done(at, result.ok ? undefined : result.error);
    }, (turn) => this.#read({ from: '', to: '' }, turn, () => turn.end()));
  }

  bind(_history: string, done: () => void): void {
    done();
  }

  /** Does nothing for a slot that is saved. Errors: as for `begin`. */
  apply(
    slot: number, batches: readonly SpaceEntries[], done: (error?: OxbowError) => void,
    { timestampUs }: LoggedSlot = {},
  ): void {
    if (slot <= this.#place.slot) return done();
    invariant(
      batches.every(({ erasure, records, isMoved }) => !erasure && !records && !isMoved),
      'a primary has one group, and no operator');
    const changes = ended(gatherChanges(batches));
    this.#inTurn<void>((result) => done(result.ok ? undefined : result.error), (turn) =>
      this.#withKept(changes, turn, () => {
        const place = { ...this.#place, slot, timestampUs: timestampUs || this.#place.timestampUs };
        const writes: Write[] = [[PLACE_KEY, JSON.stringify(place)]];
        const kept = changes.map((change) => {
          const { csn = 0 } = this.#heads.get(change.space) ?? {};
          invariant(change.entries[0]?.csn === csn + 1, 'entries continue where the space ends');
          return writeChanges(change, this.#kept.get(change.space) ?? NONE, this.#bounds, writes);
        });
        this.#write(writes, turn, () => {
          this.#place = place;
          changes.forEach(({ space, head }, at) => {
            this.#heads.set(space, head);
            this.#kept.set(space, kept[at] ?? NONE);
          });
        });
      }));
  }

  #withKept(changes: readonly SpaceChanges[], turn: Turn<void>, then: () => void): void {
    const unknown = changes.find(({ space }) => this.#heads.has(space) && !this.#kept.has(space));
    if (unknown === undefined) return then();
    const { space } = unknown;
    this.#read(entriesOf(space), turn, (entries) => {
      this.#read(coverageOf(space), turn, ([coverage]) => {
        const sizes = entries.map(([, text]) => text.length);
        this.#kept.set(space, { sizes, uncoveredCsn: firstUncoveredCsn(coverage?.[1]) });
        this.#withKept(changes, turn, then);
      });
    });
  }

  /** Errors: `primary-damaged`, `SpaceTooLarge`, and those of `Store.read`. */
  load(
    space: SpaceId, done: (stored: StoredSpace | undefined, error?: Error) => void,
    bytesMax = Infinity,
  ): void {
    this.#inTurn<readonly Pair[]>((result) => {
      if (!result.ok) return done(undefined, result.error);
      const head = this.#heads.get(space);
      if (head === undefined) return done(undefined);
      let stored: StoredSpace;
      try {
        stored = readSpace(space, head, result.value);
      } catch (error) {
        if (error instanceof OxbowError) return done(undefined, error);
        throw error;
      }
      const bytes = stored.rows.reduce((sum, { row }) => sum + rowBytes(row), 0);
      if (bytes > bytesMax) done(undefined, new SpaceTooLarge(space, bytes));
      else done(stored);
    }, (turn) => this.#read(rangeOf(space), turn, turn.end));
  }

  readNames(ask: NamesAsk, done: (found: NamesFound | undefined, error?: Error) => void): void {
    this.#inTurn<void>((result) => {
      if (!result.ok) return done(undefined, result.error);
      const spaces = this.spaces
        .filter((space) => ask.ranges.some(({ from, to }) => from <= space && space < to))
        .map((space) => ({ space, isPresent: true, csn: 0, ...this.#heads.get(space) }));
      done((ask.wantsHeads === true ? headsFound : namesFound)(spaces, ask.max));
    }, (turn) => turn.end());
  }

  readPast(_ask: PastAsk, done: (found: PastFound) => void): void {
    done({ kind: 'off' });
  }

  /** There is one group, so no transaction is ever half done. */
  unsettled(done: (records: readonly never[]) => void): void {
    done([]);
  }

  /** Completes all earlier calls first. */
  close(done: () => void): void {
    this.#enqueue(() => {
      this.#broken ??= new OxbowError('store-closed', 'The database of the primary is closed.');
      // Everything is saved, so an error changes nothing for the caller.
      this.#disk.close(() => this.#answer(done));
    });
  }

  // One task at a time.

  #inTurn<T>(done: Done<T>, task: (turn: Turn<T>) => void): void {
    const turn: Turn<T> = {
      end: (value) => this.#answer(() => done({ ok: true, value })),
      fail: (error) => this.#answer(() => done({ ok: false, error })),
    };
    this.#enqueue(() => (this.#broken === undefined ? task(turn) : turn.fail(this.#broken)));
  }

  #enqueue(task: () => void): void {
    this.#tasks.push(task);
    if (this.#tasks.length === 1) task();
  }

  #answer(tell: () => void): void {
    try {
      tell();
    } finally {
      this.#tasks.shift();
      this.#tasks[0]?.();
    }
  }

  #read<T>(range: KeyRange, turn: Turn<T>, then: (pairs: readonly Pair[]) => void): void {
    this.#disk.read(COLLECTION, range, (read) =>
      (read.ok ? then(read.value) : turn.fail(this.#broken ?? read.error)));
  }

  #write(writes: readonly Write[], turn: Turn<void>, saved: () => void): void {
    const ops = writes.map(([key, value]) => (value === null
      ? { kind: 'delete', collection: COLLECTION, key } as const
      : { kind: 'put', collection: COLLECTION, key, value } as const));
    this.#disk.write(ops, (written) => {
      if (written.ok) {
        saved();
        turn.end();
      } else if (written.error.code === 'store-full') turn.fail(full(written.error));
      else turn.fail(this.#broken ??= written.error);
    });
  }
}

function ended<T>(steps: Generator<undefined, T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

const full = (cause: OxbowError): OxbowError => new OxbowError(
  'primary-full',
  'The disk of the primary is full, so nothing becomes final. All updates stay on their devices. ' +
    'Free disk space on the primary.',
  { cause },
);

const lost = (cause: OxbowError): OxbowError => new OxbowError(
  'primary-lost', 'The browser has deleted the database of the primary. Let the deputy take over.',
  { cause },
);
