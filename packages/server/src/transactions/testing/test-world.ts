/**
 * Several groups that send each other messages, in virtual time. Space `s0` belongs to group 0,
 * `s1` to group 1, and so on from the beginning.
 */
import type { ReplicaId, SpaceId } from '@oxbow/sdk/internal';
import { seeded } from '../../paxos/testing/random-cluster.js';
import type { TransactionLimits } from '../limits.js';
import { decodeTransactionMessage, encodeTransactionMessage, isOfOrder } from '../message.js';
import type { CommitMessage } from '../message.js';
import type { Submitted } from './history.js';
import type { Work } from './seen-app.js';
import { TestGroup, type SharedDatabase } from './test-group.js';

export interface Network {
  /** The probabilities that a message gets lost, arrives twice, and arrives much later. */
  readonly loss: number;
  readonly doubled: number;
  readonly late: number;
}
export const GOOD_NETWORK: Network = { loss: 0, doubled: 0, late: 0 };

interface Flight {
  readonly to: SpaceId;
  readonly text: string;
  readonly dueMs: number;
}

export class TestWorld {
  readonly random: () => number;
  readonly spaces: readonly SpaceId[];
  readonly groups: readonly TestGroup[];
  /** All messages that were sent, such as `s0 > s1 prepare`. */
  readonly sent: string[] = [];
  readonly shared: SharedDatabase | undefined;
  network = GOOD_NETWORK;
  now = 0;
  #flights: Flight[] = [];
  #updates = 0;

  constructor(
    seed: number, limits: TransactionLimits, size: { groups: number; spaces: number },
    lends = false,
  ) {
    this.random = seeded(seed);
    // reason: any printable text can be the id of a space.
    this.spaces = Array.from({ length: size.spaces }, (_, i) => `s${i}` as SpaceId);
    const counts = { takenBack: 0, fenced: 0 };
    this.shared = lends
      ? { counts, fences: new Map(), rowsOf: (space) => this.groupOf(space).chosen } : undefined;
    this.groups = Array.from({ length: size.groups }, (_, group) => new TestGroup({
      limits, random: this.random, now: () => this.now, shared: this.shared,
      send: (to, message) => this.#send(to, message),
    }, this.spaces.filter((_space, i) => i % size.groups === group)));
  }

  get isQuiet(): boolean {
    return this.#flights.length === 0 && this.groups.every(({ isSettled }) => isSettled);
  }

  groupOf(space: string): TestGroup {
    // reason: tests name only spaces that exist.
    const group = this.groups[this.spaces.indexOf(space as SpaceId) % this.groups.length];
    if (group === undefined) throw new Error(`no group has ${space}`);
    return group;
  }

  /** An update that a client makes now. */
  newUpdate(home: SpaceId, work: Omit<Work, 'id'>): Submitted {
    this.#updates += 1;
    const seq = this.#updates;
    return {
      home, sinceMs: this.now, toldMs: undefined,
      update: {
        // reason: any text can be a replica id.
        id: { replica: 'client' as ReplicaId, seq }, lamport: seq, name: 'work', version: 1,
        args: { id: `u${seq}`, ...work }, context: { csn: 0, vector: {} }, at: this.now,
      },
    };
  }

  /**
   * The author sends its update to the leader of its home, or hears that it was committed. Call
   * this again and again.
   */
  ask(submitted: Submitted): void {
    const { home, update: { id } } = submitted;
    const group = this.groupOf(home);
    const entry = group.chosen.space(home).commits.find((one) =>
      one.of === undefined && one.id.seq === id.seq);
    if (entry === undefined) group.anyLeader.submit(submitted, this.now);
    // A leader tells nobody of a commit before its timestamp has surely passed.
    else if (group.earliest > entry.at) submitted.toldMs ??= this.now;
  }

  /** Lets one millisecond pass. */
  step(): void {
    this.now += 1;
    const due = this.#flights.filter(({ dueMs }) => dueMs <= this.now);
    this.#flights = this.#flights.filter(({ dueMs }) => dueMs > this.now);
    for (const { to, text } of due) {
      const message = decodeTransactionMessage(text);
      if (message === undefined || isOfOrder(message)) throw new Error(`cannot read ${text}`);
      this.groupOf(to).anyLeader.transactions.receive(message, this.now);
    }
    for (const group of this.groups) {
      if (this.random() < 0.5) group.choose();
      if (this.random() < 0.3) group.answerBarriers();
      group.tick();
    }
  }

  #send(to: SpaceId, message: CommitMessage): void {
    const { space, transaction: { home } } = message;
    this.sent.push(`${to === home ? space : home} > ${to} ${message.kind}`);
    const { loss, doubled, late } = this.network;
    if (this.random() < loss) return;
    const text = encodeTransactionMessage(message);
    const times = this.random() < doubled ? 2 : 1;
    for (let i = 0; i < times; i++) {
      const delayMs = this.random() * (this.random() < late ? 60 : 5);
      this.#flights.push({ to, text, dueMs: this.now + delayMs });
    }
  }
}
