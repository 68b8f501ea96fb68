/**
 * Runs the Paxos state machine of this node (`PaxosMember`). The machine gets one input at a time,
 * and calls its outputs: write this record, send this message, report this to the server. This
 * class carries them out, in order.
 *
 * Some messages may leave only when the records before them are on disk. All such messages of one
 * input wait for the same sync. Reports to the server wait until the machine has finished, so that
 * the server may answer at once with a new input.
 */
import { encodeMessage } from '../paxos/codec/message-codec.js';
import type { MemberId } from '../paxos/data/ballot.js';
import type { PaxosMessage } from '../paxos/data/message.js';
import type { PaxosOutputs } from '../paxos/data/outputs.js';
import type { PaxosMember } from '../paxos/member.js';
import type { MemberDisk } from './member-disk.js';
import type { MemberPort } from './member-port.js';
import type { WriteAheadLog } from './wal/write-ahead-log.js';

/**
 * The outputs of the state machine that go to the server. Its other outputs go to the disk and the
 * links.
 */
export type MemberOutlet = Pick<
  PaxosOutputs,
  'chosen' | 'leadership' | 'configured' | 'readable' | 'unreadable' | 'fetchState' | 'removed' | 'log'
>;

export interface MemberRunOptions {
  readonly self: MemberId;
  readonly group: number;
  readonly wal: WriteAheadLog;
  readonly disk: MemberDisk;
  readonly members: MemberPort | undefined;
  readonly monotonicMs: () => number;
  readonly outlet: MemberOutlet;
  /** Called if the machine threw an unexpected error. The machine can no longer be trusted then. */
  readonly onBroken: (cause: unknown) => void;
}

/** A message that must not be sent before the records on disk are synced. */
interface Held {
  readonly to: MemberId;
  readonly message: PaxosMessage;
}

export class MemberRun {
  readonly #options: MemberRunOptions;
  readonly #member: PaxosMember;
  #isInside = false;
  #isTelling = false;
  #isOver = false;
  /** Messages of the present input that wait until its records are on disk. */
  #held: Held[] = [];
  /** Messages of earlier inputs that wait for the disk, one batch for each sync. */
  readonly #batches: Held[][] = [];
  /** Reports to the server that wait until the machine has finished its input, in order. */
  #said: (() => void)[] = [];
  #lastMessage: PaxosMessage | undefined;
  #lastFrame: Uint8Array = new Uint8Array(0);
  readonly #onFlushed = (): void => this.#flushed();

  constructor(options: MemberRunOptions, make: (outputs: PaxosOutputs) => PaxosMember) {
    this.#options = options;
    this.#member = make(this.#outputs());
  }

  get member(): PaxosMember {
    return this.#member;
  }

  /**
   * Passes an event to the machine. If the machine throws, that is a bug, and `onBroken` is called.
   */
  input(happen: (member: PaxosMember, now: number) => void): void {
    if (this.#isOver) return;
    try {
      this.#step(happen);
    } catch (error) {
      this.#options.onBroken(error);
    }
    this.#tell();
  }

  /**
   * Passes a request of the server to the machine. If the machine refuses the request, the caller
   * gets the error.
   */
  request(ask: (member: PaxosMember, now: number) => void): void {
    this.#step(ask);
    this.#tell();
  }

  /** After this call, nothing is reported or sent any more. */
  end(): void {
    this.#isOver = true;
    this.#said = [];
    this.#held = [];
  }

  #step(task: (member: PaxosMember, now: number) => void): void {
    this.#isInside = true;
    try {
      task(this.#member, this.#options.monotonicMs());
    } finally {
      this.#isInside = false;
    }
    if (this.#held.length === 0) return;
    // Start the sync first, so that the disk works while the server handles the reports.
    this.#batches.push(this.#held);
    this.#held = [];
    this.#options.wal.flushed(this.#onFlushed);
  }

  #tell(): void {
    if (this.#isTelling || this.#isInside) return;
    this.#isTelling = true;
    try {
      for (let at = 0; at < this.#said.length; at++) this.#said[at]?.();
    } finally {
      this.#said = [];
      this.#isTelling = false;
    }
  }

  #flushed(): void {
    const batch = this.#batches.shift();
    if (batch === undefined || this.#isOver) return;
    const { self } = this.#options;
    for (const { to, message } of batch) {
      if (to !== self) this.#send(to, message);
    }
    this.input((member, now) => {
      for (const { to, message } of batch) {
        if (to === self) member.receive(self, message, now);
      }
    });
  }

  /** Encodes a message only once, even if it goes to several members. */
  #send(to: MemberId, message: PaxosMessage): void {
    const { members, group } = this.#options;
    if (members === undefined) return;
    if (message !== this.#lastMessage) {
      this.#lastFrame = encodeMessage(group, message);
      this.#lastMessage = message;
    }
    members.send(to, this.#lastFrame);
  }

  #outputs(): PaxosOutputs {
    const { disk, outlet } = this.#options;
    const say = (words: () => void): void => void this.#said.push(words);
    return {
      send: (to, message) => this.#send(to, message),
      persist: (record) => disk.persist(record),
      afterPersist: (to, message) => this.#held.push({ to, message }),
      trimmed: (base) => disk.trimmed(base),
      chosen: (slot, chosen) => say(() => outlet.chosen(slot, chosen)),
      leadership: (leadership) => say(() => outlet.leadership(leadership)),
      configured: (configuration) => say(() => outlet.configured(configuration)),
      readable: (tag, slot) => say(() => outlet.readable(tag, slot)),
      unreadable: (tag) => say(() => outlet.unreadable(tag)),
      fetchState: (from) => say(() => outlet.fetchState(from)),
      removed: () => say(() => outlet.removed()),
      log: (level, event, fields) => outlet.log(level, event, fields),
    };
  }
}
