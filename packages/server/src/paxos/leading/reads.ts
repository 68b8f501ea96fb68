/**
 * Reads that are guaranteed to see all earlier commits, without a log entry for each read. When a
 * read arrives, the leader notes the last chosen slot (position in the log). It answers the read
 * when a majority has answered a heartbeat that was sent after the read arrived, because that
 * proves that it was still the leader.
 *
 * An earlier heartbeat is not enough: since its answers, another leader may have committed
 * something. Heartbeats are numbered, so a late answer to an old one cannot be mistaken. Ongaro,
 * "Consensus", 2014, §6.4; etcd #20418 shows what goes wrong otherwise.
 */
import { invariant } from '@oxbow/sdk/internal';
import type { PaxosOutputs } from '../data/outputs.js';

interface Read {
  readonly tag: number;
  readonly slot: number;
  /**
   * The number of the first heartbeat that is sent after the read arrived. The read may be answered
   * when a majority has answered this heartbeat.
   */
  readonly round: number;
}

export class Reads {
  readonly #outputs: Pick<PaxosOutputs, 'readable' | 'unreadable'>;
  #waiting: Read[] = [];
  #head = 0;

  constructor(outputs: Pick<PaxosOutputs, 'readable' | 'unreadable'>) {
    this.#outputs = outputs;
  }

  get size(): number {
    return this.#waiting.length - this.#head;
  }

  /** The number of the heartbeat for which the oldest waiting read waits. */
  get firstRound(): number | undefined {
    return this.#waiting[this.#head]?.round;
  }

  add(tag: number, slot: number, round: number): void {
    invariant((this.#waiting.at(-1)?.round ?? 0) <= round, 'reads wait in the order of rounds');
    this.#waiting.push({ tag, slot, round });
  }

  /**
   * Call this when a majority has answered the heartbeat with the number `round`. Answers all reads
   * that waited for it.
   */
  answer(round: number): void {
    for (;;) {
      const read = this.#waiting[this.#head];
      if (read === undefined || read.round > round) break;
      this.#head += 1;
      this.#outputs.readable(read.tag, read.slot);
    }
    if (this.#head * 2 < this.#waiting.length) return;
    this.#waiting = this.#waiting.slice(this.#head);
    this.#head = 0;
  }

  end(): void {
    const left = this.#waiting.slice(this.#head);
    this.#waiting = [];
    this.#head = 0;
    for (const { tag } of left) this.#outputs.unreadable(tag);
  }
}
