/**
 * Several groups may share one log, which deletes its oldest files first (log-share.ts). This class
 * writes everything again that one group still needs of its old records, so that the log can delete
 * them. Normally a checkpoint is enough, because the state includes all slots. If the group has no
 * majority, its members also have accepted values that are not chosen yet. Nobody may forget these.
 */
import type { Repeated } from '../paxos/member.js';
import type { MemberDisk } from './member-disk.js';
import type { WriteAheadLog } from './wal/write-ahead-log.js';

export interface MemberRewriteOptions {
  readonly wal: WriteAheadLog;
  readonly disk: MemberDisk;
  /** See `PaxosMember.repeat`. */
  readonly next: (slot: number, bytesMax: number) => Repeated | undefined;
}

/** How much is written at once. The next part waits until this one is on disk. */
const PART_BYTES = 256 * 1024;

export class MemberRewrite {
  readonly #options: MemberRewriteOptions;
  #isDue = false;
  #isWriting = false;

  constructor(options: MemberRewriteOptions) {
    this.#options = options;
  }

  /** True if a rewrite was asked for and has not begun. */
  get isDue(): boolean {
    return this.#isDue;
  }

  ask(): void {
    // The log may have begun a new file since the present rewrite began. So that rewrite does not
    // answer this request, and another one must follow.
    this.#isDue = true;
    this.maybeBegin();
  }

  /**
   * Call this now and then. A rewrite must wait while this member keeps old slots for members that
   * are behind.
   */
  maybeBegin(): void {
    if (!this.#isDue || this.#isWriting) return;
    const first = this.#options.next(0, PART_BYTES);
    if (first === undefined) return;
    this.#isDue = false;
    this.#isWriting = true;
    this.#write(first, this.#options.disk.beginRewrite());
  }

  #write({ records, next }: Repeated, begun: number): void {
    const { wal, disk } = this.#options;
    for (const record of records) disk.persist(record);
    if (next !== undefined) return wal.flushed(() => this.#goOn(next, begun));
    disk.rewritten(begun);
    this.#isWriting = false;
    this.maybeBegin();
  }

  #goOn(slot: number, begun: number): void {
    const part = this.#options.next(slot, PART_BYTES);
    if (part !== undefined) return this.#write(part, begun);
    this.#isWriting = false;
    this.#isDue = true;
  }
}
