/**
 * Sends all data of this server to other servers that need a copy. This server takes a snapshot of
 * its data once, and sends it to all servers that ask while it is new enough. It keeps the snapshot
 * for a while after the last message, so that a receiver can continue after a lost connection. It
 * sends only a few chunks before the receiver has written them, so a receiver with a slow disk
 * takes no memory here.
 */
import { OxbowError } from '@oxbow/sdk/internal';
import { crc32 } from '../log/wal/crc32.js';
import type { TransferLimits } from './limits.js';
import { WITH_PAST, type RefusalCode, type StateMessage } from './state-message.js';
import type { StateChunk, StateHead } from './state-transfer.js';

export interface OfferOutputs {
  /**
   * Sends the message at once. Messages arrive in order. If the connection is lost, so is the
   * message.
   */
  send(to: string, message: StateMessage): void;
  /**
   * Calls `StateStore.exportState` to take a snapshot. The host then calls `opened` with this tag.
   */
  openSnapshot(tag: number, withPast: boolean): void;
  /** Reads the next chunk of a snapshot. The host then calls `chunkRead` with the tag in `read`. */
  readSnapshot(snapshot: number, read: SnapshotRead): void;
  /** Calculates the checksum of a snapshot. The host then calls `digested`. */
  digestSnapshot(snapshot: number): void;
  closeSnapshot(snapshot: number): void;
  /** Called if this server's own data cannot be read. The host must replace it. */
  damaged(error: OxbowError): void;
  log(level: 'info' | 'warn' | 'error', event: string, fields: Readonly<Record<string, unknown>>): void;
}

export interface SnapshotRead {
  readonly tag: number;
  readonly cursor: Uint8Array | undefined;
  readonly bytesMax: number;
}

export interface OfferedHead extends StateHead {
  /**
   * Says where the log continues after this copy of the data (a `Base` of paxos/data/record.ts, as
   * text).
   */
  readonly base: string;
}

interface Snapshot {
  readonly tag: number;
  /** True if it also has the past of the rows. */
  readonly withPast: boolean;
  /** Undefined while the snapshot is being taken. */
  head: OfferedHead | undefined;
  digest: string | undefined;
  /** When the snapshot is deleted if no server reads it. */
  holdUntil: number;
}

interface Reader {
  readonly to: string;
  readonly fetch: number;
  readonly atLeast: number;
  readonly snapshot: Snapshot;
  cursor: Uint8Array | undefined;
  // How many chunks were sent to this server, and how many of them it has written.
  sent: number;
  written: number;
  readTag: number | undefined;
  isAtEnd: boolean;
  isDigestSent: boolean;
  heardAt: number;
  /**
   * When this server last made progress, or was last sent something after it had completed
   * everything.
   */
  movedAt: number;
  saidAt: number;
}

export interface OfferConfig {
  readonly cluster: string;
  /**
   * A text that is different after each start of this process. It is part of a snapshot's name, so
   * that a snapshot from before a restart is not mistaken for a new one.
   */
  readonly incarnation: string;
  readonly limits: TransferLimits;
}

export class StateOffer {
  readonly #config: OfferConfig;
  readonly #outputs: OfferOutputs;
  readonly #readers = new Map<string, Reader>();
  #snapshots: Snapshot[] = [];
  #lastTag = 0;
  #now = 0;

  constructor(config: OfferConfig, outputs: OfferOutputs) {
    this.#config = config;
    this.#outputs = outputs;
  }

  /** True while there is a snapshot. */
  get isBusy(): boolean {
    return this.#snapshots.length > 0;
  }

  received(from: string, message: StateMessage, now: number): void {
    this.#now = now;
    if (message.kind === 'fetch') return this.#onFetch(from, message);
    const reader = this.#readers.get(from);
    if (reader === undefined || reader.fetch !== message.fetch) return;
    reader.heardAt = now;
    if (message.kind === 'written') this.#onWritten(reader, message.upTo);
    else if (message.kind === 'end') this.#drop(reader);
  }

  cut(from: string, now: number): void {
    this.#now = now;
    const reader = this.#readers.get(from);
    if (reader !== undefined) this.#drop(reader);
  }

  /**
   * Call this with the result of `openSnapshot`. If `head` is undefined, the snapshot could not be
   * taken because of `error`.
   */
  opened(tag: number, head: OfferedHead | undefined, error: Error | undefined, now: number): void {
    this.#now = now;
    const snapshot = this.#snapshots.find((other) => other.tag === tag);
    if (snapshot === undefined) {
      if (head !== undefined) this.#outputs.closeSnapshot(tag);
      return;
    }
    if (head === undefined) return this.#fail(snapshot, error);
    snapshot.head = head;
    snapshot.holdUntil = now + this.#config.limits.holdMs;
    this.#outputs.digestSnapshot(tag);
    for (const reader of this.#readersOf(snapshot)) this.#begin(reader, head);
  }

  /** Call this with the result of `readSnapshot`. */
  chunkRead(
    tag: number, chunk: StateChunk | undefined, error: Error | undefined, now: number,
  ): void {
    this.#now = now;
    const reader = [...this.#readers.values()].find((other) => other.readTag === tag);
    if (reader === undefined) return;
    reader.readTag = undefined;
    if (chunk === undefined) return this.#fail(reader.snapshot, error);
    if (reader.sent === reader.written) reader.movedAt = now;
    reader.sent += 1;
    reader.cursor = chunk.next;
    reader.isAtEnd = chunk.next === undefined;
    this.#say(reader, {
      kind: 'chunk', fetch: reader.fetch, number: reader.sent,
      bytes: chunk.bytes, checksum: crc32(chunk.bytes), next: chunk.next,
    });
    this.#pump(reader);
  }

  digested(snapshot: number, hex: string | undefined, error: Error | undefined, now: number): void {
    this.#now = now;
    const found = this.#snapshots.find(({ tag }) => tag === snapshot);
    if (found === undefined) return;
    if (hex === undefined) return this.#fail(found, error);
    found.digest = hex;
    for (const reader of this.#readersOf(found)) this.#pump(reader);
  }

  tick(now: number): void {
    this.#now = now;
    const { aliveMs, silentMs } = this.#config.limits;
    for (const reader of [...this.#readers.values()]) {
      if (now - reader.heardAt >= silentMs) {
        this.#outputs.log('warn', 'state-reader-silent', { to: reader.to });
        this.#drop(reader);
      } else if (this.#isStuck(reader)) {
        this.#outputs.log('warn', 'state-reader-stuck', { to: reader.to });
        this.#drop(reader);
      } else if (now - reader.saidAt >= aliveMs) {
        this.#say(reader, { kind: 'alive', fetch: reader.fetch });
      }
    }
    for (const snapshot of [...this.#snapshots]) {
      const isIdle = this.#readersOf(snapshot).length === 0;
      if (isIdle && snapshot.head !== undefined && now >= snapshot.holdUntil) this.#close(snapshot);
    }
  }

  /** Deletes all snapshots. Call this when this server's data is replaced, or when it stops. */
  stop(): void {
    for (const snapshot of [...this.#snapshots]) this.#close(snapshot);
    this.#readers.clear();
  }

  #onFetch(from: string, message: StateMessage & { kind: 'fetch' }): void {
    const former = this.#readers.get(from);
    if (former !== undefined) this.#drop(former);
    const { fetch, cluster, atLeast, resume } = message;
    const refuse = (code: RefusalCode): void =>
      this.#outputs.send(from, { kind: 'refused', fetch, code });
    if (cluster !== this.#config.cluster) return refuse('other-cluster');
    if (this.#readers.size >= this.#config.limits.fetchersMax) return refuse('busy');
    const resumed = this.#snapshots.find((snapshot) =>
      snapshot.head !== undefined && resume?.snapshot === this.#nameOf(snapshot));
    const withPast = resume?.snapshot.endsWith(WITH_PAST) === true;
    const snapshot = resumed ?? this.#snapshotFor(atLeast, withPast);
    if (snapshot === undefined) return refuse('busy');
    const reader: Reader = {
      to: from, fetch, atLeast, snapshot,
      cursor: resumed === undefined ? undefined : resume?.cursor,
      sent: 0, written: 0, readTag: undefined, isAtEnd: false, isDigestSent: false,
      heardAt: this.#now, movedAt: this.#now, saidAt: this.#now,
    };
    this.#readers.set(from, reader);
    if (snapshot.head !== undefined) this.#begin(reader, snapshot.head);
  }

  /**
   * Returns the newest snapshot if it includes all log entries up to `atLeast`. Otherwise takes a
   * new one. Returns undefined if there are too many snapshots already.
   */
  #snapshotFor(atLeast: number, withPast: boolean): Snapshot | undefined {
    const newest = this.#snapshots.filter((snapshot) => snapshot.withPast === withPast).at(-1);
    const slot = newest?.head?.slot ?? Infinity;
    if (newest !== undefined && slot >= atLeast) return newest;
    const unread = this.#snapshots.find((snapshot) => this.#readersOf(snapshot).length === 0);
    if (unread !== undefined) this.#close(unread);
    // As long as a snapshot exists, the database file cannot reuse the space of deleted data.
    if (this.#snapshots.length >= SNAPSHOTS_MAX) return undefined;
    const snapshot: Snapshot = {
      tag: ++this.#lastTag, withPast, head: undefined, digest: undefined, holdUntil: Infinity,
    };
    this.#snapshots.push(snapshot);
    this.#outputs.openSnapshot(snapshot.tag, withPast);
    return snapshot;
  }

  #begin(reader: Reader, head: OfferedHead): void {
    if (head.slot < reader.atLeast) return this.#refuse(reader, 'outdated');
    this.#say(reader, {
      kind: 'head', fetch: reader.fetch, snapshot: this.#nameOf(reader.snapshot),
      slot: head.slot, base: head.base, bytes: head.bytes, isResumed: reader.cursor !== undefined,
    });
    this.#pump(reader);
  }

  #onWritten(reader: Reader, upTo: number): void {
    if (upTo > reader.sent || upTo <= reader.written) return;
    reader.written = upTo;
    reader.movedAt = this.#now;
    this.#pump(reader);
  }

  /**
   * Sends chunks until the limit for unwritten ones is reached, and the checksum after the last
   * chunk.
   */
  #pump(reader: Reader): void {
    const { chunkBytes, chunksInFlightMax } = this.#config.limits;
    const { snapshot, fetch } = reader;
    if (reader.isAtEnd) {
      if (reader.isDigestSent || snapshot.digest === undefined) return;
      reader.isDigestSent = true;
      reader.movedAt = this.#now;
      return this.#say(reader, { kind: 'digest', fetch, hex: snapshot.digest });
    }
    if (reader.readTag !== undefined || reader.sent - reader.written >= chunksInFlightMax) return;
    const tag = ++this.#lastTag;
    reader.readTag = tag;
    this.#outputs.readSnapshot(snapshot.tag, { tag, cursor: reader.cursor, bytesMax: chunkBytes });
  }

  /**
   * Returns true if the receiver still sends messages, but makes no progress. Its snapshot must
   * then be deleted, because it lets the log and the database grow.
   */
  #isStuck({ snapshot, isDigestSent, sent, written, movedAt }: Reader): boolean {
    // In this case, the receiver is waiting for this server.
    if (!isDigestSent && sent === written) return false;
    const { holdMs, checkedBytesPerMsMin } = this.#config.limits;
    const toCheck = isDigestSent ? (snapshot.head?.bytes ?? 0) : 0;
    return this.#now - movedAt >= holdMs + toCheck / checkedBytesPerMsMin;
  }

  #say(reader: Reader, message: StateMessage): void {
    reader.saidAt = this.#now;
    this.#outputs.send(reader.to, message);
  }

  #refuse(reader: Reader, code: RefusalCode): void {
    this.#say(reader, { kind: 'refused', fetch: reader.fetch, code });
    this.#drop(reader);
  }

  #drop(reader: Reader): void {
    this.#readers.delete(reader.to);
    reader.snapshot.holdUntil = this.#now + this.#config.limits.holdMs;
  }

  #fail(snapshot: Snapshot, error: Error | undefined): void {
    const isDamage = error instanceof OxbowError && error.code === 'store-damaged';
    const damage = isDamage ? error : undefined;
    this.#outputs.log('error', 'state-offer-failed', { error });
    for (const reader of this.#readersOf(snapshot)) {
      this.#refuse(reader, damage === undefined ? 'failed' : 'damaged');
    }
    this.#close(snapshot);
    if (damage !== undefined) this.#outputs.damaged(damage);
  }

  #close(snapshot: Snapshot): void {
    this.#snapshots = this.#snapshots.filter((other) => other !== snapshot);
    if (snapshot.head !== undefined) this.#outputs.closeSnapshot(snapshot.tag);
  }

  #readersOf(snapshot: Snapshot): Reader[] {
    return [...this.#readers.values()].filter((reader) => reader.snapshot === snapshot);
  }

  #nameOf({ tag, withPast }: Snapshot): string {
    return `${this.#config.incarnation}/${tag}${withPast ? WITH_PAST : ''}`;
  }
}

const SNAPSHOTS_MAX = 2;
