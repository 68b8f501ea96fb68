/**
 * Reads spaces from the database. There is nothing to apply, because a batch writes its commits and
 * their rows together.
 *
 * A space is read with several statements. Only its owner writes to it, and not while it is read.
 * But the node may have lost the space, or the database its last commits, without the node knowing.
 * So each read ends with a batch, which succeeds only if neither has happened.
 */
import { decodeRows, type SpaceId } from '@oxbow/sdk/internal';
import { keptFactorOf } from '../../space/store/recent-log.js';
import {
  SpaceTooLarge, type GroupStore, type PastAsk, type PastFound, type SpaceEntries, type StoredSpace,
  type StorePlace, type NamesAsk, type NamesFound, type LoadPermit, SHORT_LOG_CHARS_MAX, UNQUEUED,
} from '../../space/store/state-store.js';
import { isDecoded, StoredCommits } from '../../space/store/stored-commits.js';
import type { TransactionRecord } from '../../transactions/log-records.js';
import { rowBytes } from '../../transactions/row-bytes.js';
import { spaceLogOf, type SpaceLog } from './batch.js';
import type { Calls } from './calls.js';
import type { DatabaseTime } from './database-time.js';
import type { Database, Done, RowPage } from './database.js';
import type { LockedSpaces } from './locked-spaces.js';
import type { Tidying } from './tidying.js';

export interface DatabaseStoreParts {
  readonly database: Database;
  readonly calls: Calls;
  readonly time: DatabaseTime;
  readonly tidying: Pick<Tidying, 'loaded' | 'scale' | 'shorten' | 'hasDeletedRows'>;
  readonly history: string;
  readonly historyMs: number;
  /** See `Batches`. */
  readonly afterWrite: (then: () => void) => void;
  readonly afterProof: (then: () => void) => void;
  readonly locked: Pick<LockedSpaces, 'has' | 'whenOpen'>;
}

/** How many commits are decoded before other work gets its turn. */
const COMMITS_AT_ONCE = 2_048;

type Rows = StoredSpace['rows'][number][];
type Loaded = Parameters<GroupStore['load']>[1];

export class DatabaseStore implements GroupStore {
  readonly #parts: DatabaseStoreParts;

  constructor(parts: DatabaseStoreParts) {
    this.#parts = parts;
  }

  load(space: SpaceId, done: Loaded, bytesMax = Infinity, permit = UNQUEUED): void {
    const { locked, afterProof } = this.#parts;
    // A lock may last for hours, and other spaces must not wait for it.
    if (locked.has(space)) permit.release();
    locked.whenOpen(space, () => this.#read(space, bytesMax, permit, (finish) => afterProof(() => {
      answerWith<StoredSpace | undefined>(finish, done);
    })));
  }

  /** `finish` throws if the space is too large or cannot be decoded. */
  #read(
    space: SpaceId, bytesMax: number, permit: LoadPermit,
    then: (finish: () => StoredSpace | undefined) => void,
  ): void {
    const { database, calls, time, tidying } = this.#parts;
    calls.persist((done: Done<Pick<StoredSpace, 'deleted'> | undefined>) =>
      database.loadSpace(space, done), (found) => {
      if (found === undefined) return then(() => undefined);
      const reading = new RowReading(space, bytesMax);
      const finish = (log: SpaceLog, commits: StoredCommits): StoredSpace => {
        const stored = { ...found, rows: reading.rows, ...decoded(space, log, commits) };
        time.raise(log.commits.at(-1)?.timestampUs ?? 0);
        tidying.scale(space, keptFactorOf(stored.rows.length));
        tidying.loaded(space, { entries: log.commits.length, chars: stored.entriesChars });
        return stored;
      };
      const decode = (log: SpaceLog, commits: StoredCommits, from = 0): void => {
        const to = from + COMMITS_AT_ONCE;
        try {
          for (const { csn, entry } of log.commits.slice(from, to)) commits.add(csn, entry);
        } catch (error) {
          return then(() => { throw error; });
        }
        if (to < log.commits.length) calls.after(0, () => decode(log, commits, to));
        else then(() => finish(log, commits));
      };
      this.#readRows(reading, undefined, () => {
        const { failure } = reading;
        if (failure !== undefined) return then(() => { throw failure.cause; });
        permit.whenLogFits(() => this.loadLog(space, (log) => {
          const chars = log.commits.reduce((sum, { entry }) => sum + entry.length, 0);
          if (chars <= SHORT_LOG_CHARS_MAX) permit.releaseLog();
          decode(log, new StoredCommits(log.commits.at(-1)?.csn ?? 0));
        }));
      });
    });
  }

  #readRows(reading: RowReading, after: string | undefined, then: () => void): void {
    const { database, calls, tidying } = this.#parts;
    calls.persist<RowPage>((done) => database.loadRows(reading.space, after, done), (page) => {
      // An earlier owner has ended before its sweep.
      if (page.rows.some(({ value }) => value === null)) tidying.hasDeletedRows(reading.space);
      reading.add(page);
      if (page.next === undefined) then();
      else this.#readRows(reading, page.next, then);
    });
  }

  loadLog(space: SpaceId, then: (log: SpaceLog) => void): void {
    const { database, calls } = this.#parts;
    calls.persist<SpaceLog['commits']>((done) => database.loadCommits(space, done), (commits) =>
      calls.persist<Parameters<typeof spaceLogOf>[1]>(
        (done) => database.loadLedger(space, done), (lines) => then(spaceLogOf(commits, lines))));
  }

  dropCommits(space: SpaceId, kept: number): void {
    this.#parts.tidying.shorten(space, kept);
  }

  scaleCommits(space: SpaceId, factor: number): void {
    this.#parts.tidying.scale(space, factor);
  }

  readPast(
    { space, atUs, after }: PastAsk, done: (found: PastFound | undefined, error?: Error) => void,
  ): void {
    const { database, calls, historyMs, afterWrite } = this.#parts;
    if (historyMs === 0) return done({ kind: 'off' });
    calls.once<RowPage & { readonly sinceUs: number }>(
      (answer) => database.readPast(space, atUs, after, answer),
      (page) => afterWrite(() => {
        const { sinceUs, next } = page;
        if (atUs < sinceUs) return done({ kind: 'missing', sinceUs });
        const more = next === undefined ? {} : { next };
        answerWith<PastFound>(() => ({ kind: 'rows', rows: rowsOf(page), ...more }), done);
      }),
      () => done(undefined));
  }

  /** All nodes share the database, so these are the spaces of all groups. */
  readNames(ask: NamesAsk, done: (found: NamesFound | undefined) => void): void {
    const { database, calls } = this.#parts;
    calls.once<NamesFound>(
      (answer) => database.readNames(ask, answer), done, () => done(undefined));
  }

  opened(done: (at: StorePlace) => void): void {
    done({ appliedSlot: 0, history: this.#parts.history, isBound: true, base: undefined });
  }

  bind(_cluster: string, done: () => void): void {
    done();
  }

  /** An update over several nodes is one statement, so none is ever half done. */
  unsettled(done: (records: readonly TransactionRecord[]) => void): void {
    done([]);
  }

  apply(_slot: number, _batches: readonly SpaceEntries[], done: () => void): void {
    done();
  }

  close(done: () => void): void {
    done();
  }
}

/** Text that cannot be decoded fails one read, and not the node. */
function answerWith<T>(decode: () => T, done: (value: T | undefined, error?: Error) => void): void {
  let value: T;
  try {
    value = decode();
  } catch (error) {
    return done(undefined, error instanceof Error ? error : new Error(String(error)));
  }
  done(value);
}

/** Collects the rows of a space. Once they take more than `bytesMax`, it only measures them. */
class RowReading {
  readonly space: SpaceId;
  readonly #bytesMax: number;
  #rows: Rows = [];
  #bytes = 0;
  #error: { readonly cause: unknown } | undefined;

  constructor(space: SpaceId, bytesMax: number) {
    this.space = space;
    this.#bytesMax = bytesMax;
  }

  add(page: RowPage): void {
    try {
      for (const found of rowsOf(page)) {
        this.#bytes += rowBytes(found.row);
        this.#rows.push(found);
      }
    } catch (cause) {
      // Somebody has changed a row by SQL. That must not stop the other spaces of the node.
      this.#error ??= { cause };
    }
    if (this.#bytes > this.#bytesMax) this.#rows = [];
  }

  get failure(): { readonly cause: unknown } | undefined {
    if (this.#error !== undefined || this.#bytes <= this.#bytesMax) return this.#error;
    return { cause: new SpaceTooLarge(this.space, this.#bytes) };
  }

  get rows(): Rows {
    return this.#rows;
  }
}

function rowsOf(page: RowPage): Rows {
  const present = page.rows.filter(({ value }) => value !== null);
  return decodeRows(`[${present.map(({ value }) => value).join(',')}]`)
    .map(([key, row], at) => ({ table: present[at]?.table ?? '', key, row }));
}

function decoded(
  space: SpaceId, { commits, ledger: lines }: SpaceLog, reading: StoredCommits,
): Pick<StoredSpace, 'head' | 'ledger' | 'entries'> & { readonly entriesChars: number } {
  const ledger = lines.flatMap((line) => line ?? []);
  if (ledger.length < lines.length) {
    throw new Error(`A line in the ledger of '${space}' cannot be decoded. Restore a backup.`);
  }
  const stored = reading.finish();
  const [first, last] = [commits[0], stored.entries.findLast(isDecoded)];
  if (first === undefined || last?.csn !== first.csn + commits.length - 1) {
    throw new Error(`Commits of '${space}' are missing in the database. Restore a backup.`);
  }
  // The ledger has the last Lamport counter of each replica, which is also its highest.
  const lamport = ledger.reduce((most, line) => Math.max(most, line.lamport ?? 0), last.lamport);
  return { ...stored, head: { csn: last.csn, at: last.at, lamport }, ledger };
}
