/**
 * The signatures of the tentative updates in one open space, and which updates of others this
 * replica can bring to the server.
 *
 * Signatures are stored with the space, because the replica may carry an update for weeks. An own
 * signed text is on disk before it leaves: another build might write the same update in another
 * way, and that would look like the update of a copy.
 */
import {
  byReplica, checksum, updateKey,
  type Digest, type ReplicaId, type SignedUpdate, type Update, type UpdateId,
} from '../../../../protocol/index.js';
import * as limits from '../../../../protocol/data/limits.js';
import {
  numberOfSignedKey, signedKey, signedPrefix, type Records,
} from '../../../../replica/disk/store-keys.js';
import type { LogEntry } from '../../../../replica/log/log.js';
import type { OpenSpace } from '../../../../replica/space/open-space.js';
import { deleteRecord, putRecord, recordsOf, saveLater } from './records.js';
import { sha256 } from '../../../../protocol/data/sha256.js';

/** So many settled updates may stay in memory before they are dropped together. */
export const SETTLED_KEPT = 1_024;
/** Sums of checksums stay below this number, so that they are exact. */
const SUM_MAX = 2 ** 48;

export interface SignedOne {
  readonly id: UpdateId;
  readonly signed: SignedUpdate;
}

/** Signatures that came together are stored together. */
interface SignedRecord {
  readonly key: string;
  isSaved: boolean;
  /** How many of its updates are still known. */
  count: number;
}

interface Known extends SignedOne {
  /** The signature belongs to this entry. Another update may get the same id later. */
  readonly entry: LogEntry;
  readonly record: SignedRecord;
  /** For the update of another replica: when we bring it to the server. Machine time, ms. */
  readonly carryAtMs: number;
  /** False if the server has refused the update, or would wait for one that we cannot bring. */
  isBringable: boolean;
  /** Running totals over the updates of one replica. With them, no range needs a loop. */
  readonly sumUpTo: number;
  readonly charsUpTo: number;
  /**
   * Nodes of a Merkle tree over the updates of one replica, made when they are needed. The node at
   * index `n` covers the 2^n updates that end with this one.
   */
  nodes?: (string | undefined)[];
}

export class SignedUpdates {
  readonly #open: OpenSpace;
  readonly #known = new Map<string, Known>();
  /** The number of the next record with signatures. */
  #nextRecord = 0;
  /** Signatures of updates that the present server cannot settle. */
  readonly #refused = new Set<string>();
  #hasRefused = false;
  /** Some updates are not bringable. Commits may change that. */
  #hasStuck = false;
  /**
   * When we bring the latest updates of others to the server. Updates that arrive before that time
   * are sent with them. The time may be in the past.
   */
  carryAtMs = 0;
  /** The counter of our newest own update, and the state of the log for which that holds. */
  #newestOwn = { lamport: 0, revision: -1 };

  /** `meta`: the stored records of the space. */
  constructor(open: OpenSpace, meta: Records) {
    this.#open = open;
    const useless: string[] = [];
    for (const [key, all] of recordsOf<SignedOne[]>(meta, signedPrefix(open.space))) {
      this.#nextRecord = Math.max(this.#nextRecord, numberOfSignedKey(key) + 1);
      const record = { key, isSaved: true, count: 0 };
      for (const one of all) this.#add(one, record);
      if (record.count === 0) useless.push(key);
    }
    saveLater(open, useless.map(deleteRecord));
  }

  /** Undefined: the update is not in the log, or has no signature. */
  of(id: UpdateId): SignedUpdate | undefined {
    return this.#get(id)?.signed;
  }

  isSaved(id: UpdateId): boolean {
    return this.#get(id)?.record.isSaved === true;
  }

  #get(id: UpdateId): Known | undefined {
    const known = this.#known.get(updateKey(id));
    return known?.entry.removed === false ? known : undefined;
  }

  /** Keeps the signatures of updates in the log. They were checked, or made here. */
  note(all: readonly SignedOne[]): void {
    let chars = 0;
    let from = 0;
    all.forEach(({ signed: { text } }, i) => {
      chars += text.length;
      if (chars < limits.entryPackCharsMax && i + 1 < all.length) return;
      this.#noteTogether(all.slice(from, i + 1));
      chars = 0;
      from = i + 1;
    });
  }

  /** Stores the signatures in one record. */
  #noteTogether(all: readonly SignedOne[]): void {
    const isOurs = all.some(({ id }) => this.#state.ids.isOurs(id.replica));
    const key = signedKey(this.#open.space, this.#nextRecord++);
    const record = { key, isSaved: !isOurs, count: 0 };
    for (const one of all) this.#add(one, record);
    if (record.count === 0) return;
    this.#open.save({
      ops: [putRecord(key, all)], saved: isOurs ? () => { record.isSaved = true; } : undefined,
    });
  }

  #add({ id, signed }: SignedOne, record: SignedRecord): void {
    const entry = this.#state.held(id);
    if (entry === undefined) return;
    const before = this.#get({ replica: id.replica, seq: id.seq - 1 });
    const known = {
      id, signed, entry, record, carryAtMs: this.carryAtMs, isBringable: false,
      sumUpTo: ((before?.sumUpTo ?? 0) + numberOf(signed)) % SUM_MAX,
      charsUpTo: (before?.charsUpTo ?? 0) + signed.text.length,
    };
    record.count += 1;
    this.#forget(updateKey(id));
    this.#known.set(updateKey(id), known);
    this.#decide(known);
  }

  #forget(key: string): void {
    const { record } = this.#known.get(key) ?? {};
    this.#known.delete(key);
    if (record === undefined || --record.count > 0) return;
    saveLater(this.#open, [deleteRecord(record.key)]);
  }

  /** Each comes after those that its author had seen. */
  get all(): readonly SignedOne[] {
    return this.#inLog.map(({ id, signed }) => ({ id, signed }));
  }

  get #inLog(): readonly Known[] {
    const { log } = this.#state.layers;
    return log.inCausalOrder.flatMap(({ update: { id } }) => this.#get(id) ?? []);
  }

  /** Removes the signatures of updates that have left the log, and returns them. */
  takeGone(): readonly SignedOne[] {
    const gone = [...this.#known.values()].filter(({ entry }) => entry.removed);
    for (const { id } of gone) this.#forget(updateKey(id));
    return gone.filter(({ entry }) => !entry.isAwaited).map(({ id, signed }) => ({ id, signed }));
  }

  /** Call it when the log has changed. */
  tidy(): void {
    const { log } = this.#state.layers;
    if (this.#known.size >= 2 * log.size + SETTLED_KEPT || log.size === 0) this.takeGone();
  }

  // ---- ranges

  /** Undefined: one of the two ends is not here with its signature. */
  digestOf(replica: ReplicaId, from: number, to: number): Digest | undefined {
    const [first, last] = [from, to].map((seq) => this.#get({ replica, seq }));
    if (first === undefined || last === undefined) return undefined;
    const sum = (last.sumUpTo - first.sumUpTo + numberOf(first.signed) + SUM_MAX) % SUM_MAX;
    return { replica, from, to, sum, hash: this.#hashOf(replica, from, to) };
  }

  /**
   * A liar can find updates with equal sums, even if each term is a strong hash. So the range is
   * covered by the largest nodes that fit. Undefined: a signature in the range is missing.
   */
  #hashOf(replica: ReplicaId, from: number, to: number): string | undefined {
    let nodes = '';
    for (let seq = to; seq >= from;) {
      let level = 0;
      while (seq % 2 ** (level + 1) === 0 && seq - 2 ** (level + 1) >= from - 1) level += 1;
      const node = this.#nodeOf({ replica, seq }, level);
      if (node === undefined) return undefined;
      nodes += node;
      seq -= 2 ** level;
    }
    return sha256(nodes);
  }

  #nodeOf(id: UpdateId, level: number): string | undefined {
    const last = this.#get(id);
    if (last === undefined) return undefined;
    const nodes = last.nodes ??= [sha256(last.signed.text)];
    if (nodes[level] !== undefined) return nodes[level];
    const left = this.#nodeOf({ ...id, seq: id.seq - 2 ** (level - 1) }, level - 1);
    const right = left && this.#nodeOf(id, level - 1);
    nodes[level] = right && sha256(`${left}${right}`);
    return nodes[level];
  }

  /** The length of that replica's signed updates in the log. */
  charsOf(replica: ReplicaId): number {
    const { log } = this.#state.layers;
    const to = log.lastSeq(replica) ?? 0;
    const first = this.#get({ replica, seq: to - log.countOf(replica) + 1 });
    const before = first === undefined ? 0 : first.charsUpTo - first.signed.text.length;
    return (this.#get({ replica, seq: to })?.charsUpTo ?? before) - before;
  }

  // ---- the way to the server

  /** Whether the server has the update, or can get it from us. */
  isBringable(id: UpdateId): boolean {
    return id.seq <= this.#state.settledSeq(id.replica)
      || this.#state.held(id)?.isAwaited === true || this.#get(id)?.isBringable === true;
  }

  /** True if every update in the context is bringable. */
  isContextBringable({ context }: Update): boolean {
    return byReplica(context.vector).every(([replica, seq]) => this.isBringable({ replica, seq }));
  }

  /** Own updates name only bringable ones as seen. Otherwise they might wait for ever. */
  #decide(known: Known): void {
    const { id, signed: { signature }, entry: { own, update } } = known;
    if (own) return;
    const isRefused = this.#refused.has(signature);
    this.#hasRefused ||= isRefused;
    known.isBringable = !isRefused && this.isContextBringable(update)
      && this.isBringable({ replica: id.replica, seq: id.seq - 1 });
    if (known.isBringable) this.#state.layers.log.noteSigned(id);
    else this.#hasStuck = true;
  }

  /** Call it after commits. They may have settled what other updates were waiting for. */
  decideAgain(): void {
    if (!this.#hasStuck) return;
    this.#hasStuck = false;
    const stuck = this.#inLog.filter(({ isBringable, entry }) => !isBringable && !entry.own);
    for (const known of stuck) this.#decide(known);
    // Links to servers have passed these updates over.
    if (stuck.some(({ isBringable }) => isBringable)) this.#state.layers.log.rearrive();
  }

  /** Decides anew for all updates, and returns those that we cannot bring. */
  findStuck(): readonly UpdateId[] {
    const others = this.#inLog.filter(({ entry }) => !entry.isAwaited);
    for (const known of others) this.#decide(known);
    return others.filter(({ isBringable }) => !isBringable).map(({ id }) => id);
  }

  /** The server cannot settle the updates with these signatures. */
  refuse(signatures: readonly string[]): void {
    for (const signature of signatures) this.#refused.add(signature);
    this.#hasRefused = true;
  }

  /** The refused updates that have been in the log since the last call. */
  takeRefused(): readonly UpdateId[] {
    if (!this.#hasRefused) return [];
    this.#hasRefused = false;
    return this.#inLog
      .filter(({ signed, entry }) => !entry.isAwaited && this.#refused.has(signed.signature))
      .map(({ id }) => id);
  }

  /** Another connection may lead to a server that can settle more. */
  forgetRefusals(): void {
    this.#refused.clear();
    this.decideAgain();
  }

  /** Call it before signatures of other replicas are noted. */
  startCarrying(now: number, pauseMs: number): void {
    if (this.carryAtMs <= now) this.carryAtMs = now + pauseMs;
  }

  /**
   * Whether an update of another replica has to wait before we bring it to the server. Its author
   * goes first, unless an own update may build on it. The counters tell that, because the contexts
   * of other tabs do not name the updates of peers.
   */
  mustWait({ id, lamport }: Update, now: number): boolean {
    const known = this.#get(id);
    if (known === undefined || known.carryAtMs <= now || known.entry.isAwaited) return false;
    const { entries, revision, ownCount } = this.#state.layers.log;
    if (ownCount === 0) return true;
    if (revision !== this.#newestOwn.revision) {
      const newest = entries.findLast(({ own }) => own);
      this.#newestOwn = { revision, lamport: newest?.update.lamport ?? 0 };
    }
    return lamport >= this.#newestOwn.lamport;
  }

  get #state(): OpenSpace['replica']['insides']['state'] {
    return this.#open.replica.insides.state;
  }
}

/** The text counts, not the signature: one text can have several valid signatures. */
const numberOf = ({ text }: SignedUpdate): number =>
  Number.parseInt(checksum(text).slice(0, 12), 16);
