/**
 * Shares the write-ahead log of a node among its groups. In a partitioned cluster, a node belongs
 * to several groups. Each group gets a view that it uses like a log of its own. The commits of
 * all groups then wait for the same syncs (Chang et al., "Bigtable", OSDI'06 §6).
 *
 * The log deletes its oldest files first, and they contain records of all groups. So a record stays
 * until no group needs it or any older one. A group that writes little would keep old files for
 * ever. It is therefore asked to write again what it still needs (`WriteAheadLogEvents.onRewrite`).
 */
import { OxbowError } from '@oxbow/sdk/internal';
import { groupOfRecord, isLeftRecord, leftRecord } from '../../paxos/codec/record-codec.js';
import type {
  PayloadWriter, WalRecord, WriteAheadLog, WriteAheadLogEvents,
} from './write-ahead-log.js';

export interface LogShareOptions {
  readonly wal: WriteAheadLog;
  /** Reads the number of the group from a record. */
  readonly groupOf: (payload: Uint8Array) => number;
  /**
   * When all groups together have written this many bytes, those that still need older records are
   * asked to write them again. Default: the size of a segment file.
   */
  readonly rewriteBytes?: number;
}

type Phase = 'new' | 'recovering' | 'running' | 'over';

const REWRITE_BYTES = 32 * 1024 * 1024;

export class LogShare {
  readonly #options: LogShareOptions;
  readonly #views = new Map<number, LogView>();
  /** The callbacks of `drop` that wait for the disk. */
  readonly #drops = new Set<() => void>();
  #phase: Phase = 'new';
  #failure: OxbowError | undefined;
  /** The number of the last record. */
  #lastIndex = 0;
  /**
   * The bytes of new records since groups were last asked to write old records again. Repeated
   * records do not count. Otherwise groups with much data would make each other repeat it for ever.
   */
  #bytesSince = 0;
  /** The number of the last record at that time. */
  #oldIndex = 0;
  /**
   * True: the log has begun a new file before the last one was full, so that old files can be
   * deleted soon.
   */
  #wasRenewed = false;
  readonly #channel: ShareChannel = {
    started: () => this.#started(),
    appended: (index, bytes) => this.#appended(index, bytes),
    trimmed: () => this.#trim(),
    renewed: (view) => this.#askOthers(view),
  };

  constructor(options: LogShareOptions) {
    this.#options = options;
  }

  /**
   * The groups with records on this disk. Known once the first view has recovered. Start or drop
   * all of them: their records take memory and keep old files until then.
   */
  get groups(): readonly number[] {
    return [...this.#views.values()].filter(({ keepFrom }) => keepFrom < Infinity)
      .map(({ group }) => group).sort((a, b) => a - b);
  }

  /** Always the same view for the same group, until the group is dropped. */
  view(group: number): WriteAheadLog {
    return this.#viewOf(group);
  }

  /**
   * This node is no longer a member of the group, so its records are not needed. They stay on disk
   * for a while, but no later start sees them. Stop the group first. After `done`, `view` returns a
   * new, empty log. If the disk fails, `done` is called, too, and the next start may find the
   * records again.
   */
  drop(group: number, done: () => void): void {
    if (this.#phase !== 'running') return done();
    const ended = (): void => {
      if (this.#drops.delete(ended)) done();
    };
    this.#drops.add(ended);
    const record = leftRecord(group);
    const index = this.#options.wal.append(record.length, (target, offset) =>
      target.set(record, offset));
    this.#options.wal.flushed(() => {
      this.#views.delete(group);
      this.#trim();
      ended();
    });
    this.#appended(index, record.length);
  }

  /**
   * Deletes the present files, because they contain data that was erased from the states. The log
   * goes on in a new file, to which all groups write again what they need. `done` is called when
   * the old files are gone.
   */
  purge(done: (error?: Error) => void): void {
    this.#options.wal.renew(() => this.#askOthers(), done);
  }

  /** Writes everything to disk and closes the files. Stop the groups first. */
  stop(done: () => void): void {
    this.#phase = 'over';
    this.#options.wal.stop(done);
  }

  #viewOf(group: number): LogView {
    const known = this.#views.get(group);
    if (known !== undefined) return known;
    const view = new LogView(group, this.#options.wal, this.#channel);
    this.#views.set(group, view);
    return view;
  }

  /**
   * The first group that starts has the whole log read. The others get their records from memory.
   */
  #started(): void {
    if (this.#phase === 'running') return this.#deliver();
    if (this.#failure !== undefined) return this.#fail(this.#failure);
    if (this.#phase !== 'new') return;
    this.#phase = 'recovering';
    this.#options.wal.start({
      onRecovered: (records) => this.#recovered(records),
      onFatal: (error) => this.#fail(error),
    });
  }

  #recovered(records: readonly WalRecord[]): void {
    try {
      for (const record of records) {
        this.#lastIndex = record.index;
        if (isLeftRecord(record.payload)) this.#views.get(groupOfRecord(record.payload))?.left();
        else this.#viewOf(this.#options.groupOf(record.payload)).found(record);
      }
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      return this.#fail(error);
    }
    this.#oldIndex = this.#lastIndex;
    this.#phase = 'running';
    this.#deliver();
  }

  #deliver(): void {
    for (const view of [...this.#views.values()]) {
      const isNew = view.recovered();
      // The group may need records in files that were ended before it has started.
      if (isNew && this.#wasRenewed) view.askRewrite(this.#lastIndex);
    }
  }

  #fail(error: OxbowError): void {
    this.#phase = 'over';
    this.#failure = error;
    for (const view of [...this.#views.values()]) view.failed(error);
    for (const ended of [...this.#drops]) ended();
  }

  #appended(index: number, bytes: number): void {
    this.#lastIndex = index;
    this.#bytesSince += bytes;
    if (this.#bytesSince < (this.#options.rewriteBytes ?? REWRITE_BYTES)) return;
    this.#bytesSince = 0;
    const oldIndex = this.#oldIndex;
    this.#oldIndex = index;
    // Ask in a later turn, because a group is writing now.
    this.#options.wal.flushed(() => this.#askOldest(oldIndex));
  }

  /**
   * Asks the groups that need a record up to `index` to write it again. If all groups need one,
   * none is asked.
   */
  #askOldest(index: number): void {
    const views = [...this.#views.values()].filter(({ keepFrom }) => keepFrom < Infinity);
    const oldest = views.filter(({ keepFrom }) => keepFrom <= index);
    if (oldest.length < views.length) for (const view of oldest) view.askRewrite(this.#lastIndex);
  }

  /**
   * The log goes on in a new file, and the old ones must be deleted. That is possible only when no
   * group needs them, so all groups but `view` must write again what they need.
   */
  #askOthers(view?: LogView): void {
    this.#wasRenewed = true;
    for (const other of [...this.#views.values()]) {
      if (other !== view) other.askRewrite(this.#lastIndex);
    }
  }

  #trim(): void {
    let keepFrom = Infinity;
    for (const view of this.#views.values()) keepFrom = Math.min(keepFrom, view.keepFrom);
    if (this.#phase === 'running' && keepFrom < Infinity) this.#options.wal.trim(keepFrom);
  }
}

/** What a view tells the share. */
interface ShareChannel {
  started(): void;
  /** `bytes`: the size of the record. 0 if the group has been asked to write old records again. */
  appended(index: number, bytes: number): void;
  trimmed(): void;
  /** The log goes on in a new file, because this view has asked for it. */
  renewed(view: LogView): void;
}

class LogView implements WriteAheadLog {
  readonly group: number;
  readonly #wal: WriteAheadLog;
  readonly #share: ShareChannel;
  #phase: Phase = 'new';
  #events: WriteAheadLogEvents | undefined;
  /** Recovered records, until the group has started. */
  #records: WalRecord[] = [];
  /** The group needs no record before this index. `Infinity`: it has none. */
  #keepFrom = Infinity;
  /** The group was asked to write the records up to this index again, if it still needs them. */
  #repeatUpTo = 0;
  /**
   * The callback of `stop`. It is called when everything is on disk, or when the log has failed.
   */
  #stopped: (() => void) | undefined;

  constructor(group: number, wal: WriteAheadLog, share: ShareChannel) {
    this.group = group;
    this.#wal = wal;
    this.#share = share;
  }

  get keepFrom(): number {
    return this.#keepFrom;
  }

  /** The bytes of all groups, because they wait for the same disk. */
  get inFlightBytes(): number {
    return this.#wal.inFlightBytes;
  }

  start(events: WriteAheadLogEvents): void {
    this.#phase = 'recovering';
    this.#events = events;
    this.#share.started();
  }

  append(payloadBytes: number, write: PayloadWriter): number {
    if (this.#phase !== 'running') {
      throw new OxbowError('log-failed', 'The log takes no records of this group now: it is starting, has stopped or has failed.');
    }
    const index = this.#wal.append(payloadBytes, write);
    if (this.#keepFrom === Infinity) this.#keepFrom = index;
    this.#share.appended(index, this.#keepFrom <= this.#repeatUpTo ? 0 : payloadBytes);
    return index;
  }

  flushed(done: () => void): void {
    if (this.#phase === 'running') this.#wal.flushed(done);
  }

  trim(index: number): void {
    if (this.#phase !== 'running' || this.#keepFrom === Infinity || index <= this.#keepFrom) return;
    this.#keepFrom = index;
    this.#share.trimmed();
  }

  renew(begun: () => void, done: (error?: Error) => void): void {
    if (this.#phase !== 'running') return;
    this.#wal.renew(() => {
      if (this.#phase !== 'running') return;
      begun();
      this.#share.renewed(this);
    }, (error) => {
      if (this.#phase === 'running') done(error);
    });
  }

  /** The other groups go on using the log. */
  stop(done: () => void): void {
    const wasRunning = this.#phase === 'running';
    this.#phase = 'over';
    if (!wasRunning) return done();
    this.#stopped = done;
    this.#wal.flushed(() => this.#tellStopped());
  }

  found(record: WalRecord): void {
    if (this.#keepFrom === Infinity) this.#keepFrom = record.index;
    this.#records.push(record);
  }

  /**
   * The log says here that this node has left the group. Records after this one are from a time
   * when the node had joined the group again.
   */
  left(): void {
    this.#keepFrom = Infinity;
    this.#records = [];
  }

  /** Gives the group its records. Returns false if it has not started, or has them already. */
  recovered(): boolean {
    if (this.#phase !== 'recovering') return false;
    this.#phase = 'running';
    const records = this.#records;
    this.#records = [];
    this.#events?.onRecovered(records);
    return true;
  }

  /** `lastIndex`: the index of the last record in the log. */
  askRewrite(lastIndex: number): void {
    if (this.#phase !== 'running') return;
    this.#repeatUpTo = lastIndex;
    this.#events?.onRewrite?.();
  }

  failed(error: OxbowError): void {
    const isListening = this.#phase === 'recovering' || this.#phase === 'running';
    this.#phase = 'over';
    if (isListening) this.#events?.onFatal(error);
    this.#tellStopped();
  }

  #tellStopped(): void {
    const stopped = this.#stopped;
    this.#stopped = undefined;
    stopped?.();
  }
}
