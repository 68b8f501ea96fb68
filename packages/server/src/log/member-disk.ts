/**
 * Writes the records of a Paxos member to the write-ahead log, and has old records deleted.
 *
 * The log can delete only its oldest records. Some of them may still be needed: the member's id,
 * its promise, and its base, which is the slot after which its log begins. So a checkpoint writes
 * these facts again at the end of the log, before the old records are deleted.
 *
 * The values that the member has accepted after the base are needed, too. To remember the place of
 * each value would take much memory. So they are tracked in runs of 64 records. For each run the
 * class remembers its first record and its highest slot, and forgets the run when the base has
 * reached that slot. It begins with the oldest run. So whatever the order of the slots, the log may
 * keep too much, but never too little.
 */
import { invariant } from '@oxbow/sdk/internal';
import { readRecord, recordSize, writeRecord } from '../paxos/codec/record-codec.js';
import { compareBallots } from '../paxos/data/ballot.js';
import type { Ballot } from '../paxos/data/ballot.js';
import type { Base, PaxosRecord } from '../paxos/data/record.js';
import type { WalRecord, WriteAheadLog } from './wal/write-ahead-log.js';

export type JoinedRecord = PaxosRecord & { readonly kind: 'joined' };

interface Run {
  readonly firstIndex: number;
  records: number;
  highestSlot: number;
}

const RUN_RECORDS = 64;

export interface MemberDiskOptions {
  readonly wal: WriteAheadLog;
  readonly group: number;
  /** A new checkpoint is written when at least this many bytes have followed the last one. */
  readonly checkpointBytes: number;
}

export class MemberDisk {
  readonly #options: MemberDiskOptions;
  #joined: JoinedRecord | undefined;
  #promised: Ballot | undefined;
  #runs: Run[] = [];
  /** The slots up to `base.slot` are no longer needed. */
  #base: Base | undefined;
  /** The index of the last checkpoint's first record. */
  #checkpointIndex = 0;
  #bytesSince = 0;
  /** The record that `#write` writes next. */
  #record: PaxosRecord | undefined;
  readonly #write = (target: Uint8Array, offset: number): void => {
    const record = this.#record;
    if (record !== undefined) writeRecord(target, offset, this.#options.group, record);
  };

  constructor(options: MemberDiskOptions) {
    this.#options = options;
  }

  /** The record with which this member joined its cluster. Undefined: the log is new. */
  get joined(): JoinedRecord | undefined {
    return this.#joined;
  }

  /**
   * Returns the records of this group that were in the log when the process started, in order.
   * Errors: `log-unreadable`.
   */
  recovered(records: readonly WalRecord[]): PaxosRecord[] {
    const own: PaxosRecord[] = [];
    for (const { index, payload } of records) {
      const { group, record } = readRecord(payload);
      if (group !== this.#options.group) continue;
      this.#note(index, record);
      own.push(withoutFile(record));
    }
    return own;
  }

  persist(record: PaxosRecord): void {
    const size = recordSize(record);
    this.#record = record;
    const index = this.#options.wal.append(size, this.#write);
    this.#bytesSince += size;
    this.#note(index, record);
  }

  /** Call this when the slots up to `base.slot` are no longer needed. */
  trimmed(base: Base): void {
    invariant(this.#base?.slot === base.slot, 'a base is written before its slots are deleted');
    if (this.#bytesSince >= this.#options.checkpointBytes) this.checkpoint();
  }

  /** Call this when the member needs no value that it has accepted after `slot` so far. */
  endsAt(slot: number): void {
    for (const run of this.#runs) run.highestSlot = Math.min(run.highestSlot, slot);
  }

  /**
   * Writes the member's id, base and promise again. Then lets the log delete the older records that
   * are no longer needed.
   */
  checkpoint(): void {
    const base = this.#base;
    if (this.#joined === undefined || base === undefined) return;
    this.#bytesSince = 0;
    const gone = this.#runs.findIndex(({ highestSlot }) => highestSlot > base.slot);
    this.#runs = gone < 0 ? [] : this.#runs.slice(gone);
    this.persist({ ...this.#joined, base });
    if (this.#promised !== undefined) this.persist({ kind: 'promised', ballot: this.#promised });
    this.#trim();
  }

  /**
   * Call this before writing all accepted values after the base again. Returns the argument for
   * `rewritten`.
   */
  beginRewrite(): number {
    this.checkpoint();
    return this.#checkpointIndex;
  }

  /** All accepted values after the base were written again since `beginRewrite`. */
  rewritten(begun: number): void {
    this.#runs = this.#runs.filter(({ firstIndex }) => firstIndex >= begun);
    this.#trim();
  }

  #trim(): void {
    this.#options.wal.trim(Math.min(this.#runs[0]?.firstIndex ?? Infinity, this.#checkpointIndex));
  }

  #note(index: number, record: PaxosRecord): void {
    switch (record.kind) {
      case 'joined':
        this.#joined = record;
        this.#base = record.base;
        this.#checkpointIndex = index;
        return;
      case 'promised':
        return this.#promise(record.ballot);
      case 'accepted':
        this.#promise(record.ballot);
        return this.#accepted(index, record.slot);
      case 'trimmed':
        this.#base = record.base;
        return;
      case 'chosen':
    }
  }

  #promise(ballot: Ballot): void {
    const promised = this.#promised;
    if (ballot === promised) return;
    if (promised === undefined || compareBallots(ballot, promised) > 0) this.#promised = ballot;
  }

  #accepted(index: number, slot: number): void {
    const run = this.#runs.at(-1);
    const isFull = run === undefined || run.records >= RUN_RECORDS;
    // A run never spans a checkpoint, so that `rewritten` can drop all runs before it.
    if (isFull || run.firstIndex < this.#checkpointIndex) {
      this.#runs.push({ firstIndex: index, records: 1, highestSlot: slot });
      return;
    }
    run.records += 1;
    run.highestSlot = Math.max(run.highestSlot, slot);
  }
}

/**
 * Copies the payload, which is a part of a whole file in memory. Without the copy, one small value
 * would keep that file in memory.
 */
function withoutFile(record: PaxosRecord): PaxosRecord {
  if (record.kind !== 'accepted' || record.value.kind !== 'command') return record;
  return { ...record, value: { ...record.value, payload: record.value.payload.slice() } };
}
