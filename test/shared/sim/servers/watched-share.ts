/**
 * Checks that each group of a server finds all records again that it still needs. All groups share
 * one log, which deletes its oldest files. If it deleted a vote of another group, that group could
 * later choose a second value for the same slot.
 */
import { LogShare, type LogShareOptions } from '../../../../packages/server/src/log/wal/log-share.js';
import type { WriteAheadLog } from '../../../../packages/server/src/log/wal/write-ahead-log.js';
import { Violation } from '../checks/checkers.js';

/** Which records of the log one group needs. Records have numbers. */
class Needed {
  /** Records that are on disk, in order. */
  synced: readonly number[] = [];
  /** Records that may still be lost in a power failure, in order. */
  written: number[] = [];
  /**
   * The group has said that it needs nothing before `from`. That counts as soon as the record
   * `after` is on disk, which it wrote just before.
   */
  trims: readonly { readonly from: number; readonly after: number }[] = [];

  trimmed(from: number): void {
    const after = this.written.at(-1) ?? this.synced.at(-1) ?? 0;
    this.trims = [...this.trims, { from, after }];
  }

  /** All records up to this one are on disk. */
  flushed(last: number): void {
    const from = this.#neededFrom(last);
    this.trims = this.trims.filter(({ after }) => after > last);
    const synced = this.written.filter((index) => index <= last);
    this.written = this.written.filter((index) => index > last);
    this.synced = [...this.synced, ...synced].filter((index) => index >= from);
  }

  /**
   * The server has started again, and has found these records. Returns a record that is missing.
   */
  recovered(found: readonly number[]): number | undefined {
    const from = this.#neededFrom(found.at(-1) ?? 0);
    const there = new Set(found);
    const lost = this.synced.find((index) => index >= from && !there.has(index));
    // Records that the group gave up before the crash stay needless, although they are still there.
    this.synced = found.filter((index) => index >= from);
    this.written = [];
    this.trims = [];
    return lost;
  }

  #neededFrom(last: number): number {
    return Math.max(0, ...this.trims.filter(({ after }) => after <= last).map(({ from }) => from));
  }
}

/** What the groups of a server need of its disk. This outlives the server's process. */
export class NeededRecords {
  readonly #groups = new Map<number, Needed>();

  of(group: number): Needed {
    const needed = this.#groups.get(group) ?? new Needed();
    this.#groups.set(group, needed);
    return needed;
  }

  /** The group is gone from this disk. Undefined: all groups are. */
  forget(group?: number): void {
    if (group === undefined) this.#groups.clear();
    else this.#groups.delete(group);
  }
}

export class WatchedShare extends LogShare {
  readonly #needed: NeededRecords;
  readonly #isIntact: () => boolean;

  /** `isIntact`: false if the simulation has damaged the disk. */
  constructor(options: LogShareOptions, needed: NeededRecords, isIntact: () => boolean) {
    super(options);
    this.#needed = needed;
    this.#isIntact = isIntact;
  }

  override view(group: number): WriteAheadLog {
    const view = super.view(group);
    const needed = this.#needed.of(group);
    return {
      start: (events) => view.start({
        ...events,
        onRecovered: (records) => {
          const lost = needed.recovered(records.map(({ index }) => index));
          if (lost !== undefined && this.#isIntact()) {
            throw new Violation('a server keeps the votes of all its groups', `record ${lost} of group ${group} is gone`);
          }
          events.onRecovered(records);
        },
      }),
      append: (payloadBytes, write) => {
        const index = view.append(payloadBytes, write);
        needed.written.push(index);
        return index;
      },
      flushed: (done) => {
        const last = needed.written.at(-1) ?? 0;
        view.flushed(() => {
          needed.flushed(last);
          done();
        });
      },
      trim: (index) => {
        needed.trimmed(index);
        view.trim(index);
      },
      renew: (begun, done) => view.renew(begun, done),
      get inFlightBytes() {
        return view.inFlightBytes;
      },
      stop: (done) => view.stop(done),
    };
  }

  override drop(group: number, done: () => void): void {
    this.#needed.forget(group);
    super.drop(group, done);
  }
}
