/**
 * Copies all data of a server to another one. The decisions are made in two state machines, one for
 * the sender and one for the receiver (snapshots/). This file connects them with the database
 * and the connections of one server, and passes each answer back to them.
 */
import type { OxbowError } from '@oxbow/sdk/internal';
import type { Logger } from '../../../drivers/process/log.js';
import type { StateStore } from '../../../space/store/state-store.js';
import { transferLimits, type TransferLimits } from '../../../snapshots/limits.js';
import { StateFetch, type FetchEnd } from '../../../snapshots/state-fetch.js';
import {
  decodeStateMessage, encodeStateMessage, isBadMessage, type StateMessage,
} from '../../../snapshots/state-message.js';
import { StateOffer } from '../../../snapshots/state-offer.js';
import type { StateExport, StateImport } from '../../../snapshots/state-transfer.js';

export interface SnapshotTransferParts {
  readonly store: StateStore;
  readonly cluster: string;
  /** A text that is different after each start of the server. */
  readonly incarnation: string;
  /** A clock in milliseconds that never goes back. */
  readonly now: () => number;
  readonly logger: Logger;
  readonly limits?: TransferLimits;
  /**
   * Returns from where the log must be read after a copy of the data that includes all entries up
   * to `slot` (a `Base` of paxos/data/record.ts, as text). Undefined if the log no longer knows
   * this.
   */
  baseAt(slot: number): string | undefined;
  /**
   * Called repeatedly while a copy is being sent that includes all log entries up to `slot`. The
   * log must keep the later entries, because the receiver will need them.
   */
  hold(slot: number): void;
  /**
   * Sends a message to another server, on the connection for large data. Returns false if there is
   * no such connection.
   */
  send(to: string, frame: Uint8Array): boolean;
}

export interface SnapshotTransferEvents {
  /**
   * Called when the copy is complete or has failed. `base` says where the log continues after the
   * new data. It is undefined if the old data is still in place; `why` is then the reason.
   * `cancelled` means that another copy was started instead.
   */
  fetched(from: string, base: string | undefined, why: FetchEnd): void;
  /**
   * Called if this server's own data cannot be read. The server must then copy those of another
   * one.
   */
  damaged(error: OxbowError): void;
}

export class SnapshotTransfer {
  readonly #parts: SnapshotTransferParts;
  readonly #events: SnapshotTransferEvents;
  readonly #offer: StateOffer;
  readonly #fetch: StateFetch;
  readonly #snapshots = new Map<number, StateExport>();
  readonly #imports = new Map<number, StateImport>();
  #isStopped = false;

  constructor(parts: SnapshotTransferParts, events: SnapshotTransferEvents) {
    this.#parts = parts;
    this.#events = events;
    const { store, cluster, incarnation, limits = transferLimits } = parts;
    this.#offer = new StateOffer({ cluster, incarnation, limits }, this.#offerEffects());
    const wantsPast = store.keepsPast === true;
    this.#fetch = new StateFetch({ cluster, limits, wantsPast }, this.#fetchEffects());
  }

  get progress(): StateFetch['progress'] {
    return this.#fetch.progress;
  }

  /**
   * Copies the data of another server. They must include all log entries up to `atLeast`. At the
   * end, `fetched` is called.
   */
  fetch(from: string, atLeast: number): void {
    this.#fetch.start(from, atLeast, this.#parts.now());
  }

  cancel(): void {
    this.#fetch.cancel(this.#parts.now());
  }

  /** Handles a message of another server. */
  frame(from: string, bytes: Uint8Array): void {
    const message = this.#decode(from, bytes);
    if (message === undefined) return;
    switch (message.kind) {
      case 'fetch':
      case 'written':
      case 'end': return this.#offer.received(from, message, this.#parts.now());
      case 'head':
      case 'chunk':
      case 'digest':
      case 'alive':
      case 'refused': return this.#fetch.received(from, message, this.#parts.now());
    }
  }

  linked(name: string): void {
    this.#fetch.linked(name, this.#parts.now());
  }

  cut(name: string): void {
    this.#offer.cut(name, this.#parts.now());
    this.#fetch.cut(name, this.#parts.now());
  }

  /** Call this at least once a second. */
  tick(): void {
    this.#offer.tick(this.#parts.now());
    for (const snapshot of this.#snapshots.values()) this.#hold(snapshot);
    this.#fetch.tick(this.#parts.now());
  }

  /** Call this before the database is closed. */
  stop(): void {
    this.#fetch.cancel(this.#parts.now());
    this.#offer.stop();
    this.#isStopped = true;
  }

  #decode(from: string, bytes: Uint8Array): StateMessage | undefined {
    try {
      return decodeStateMessage(bytes);
    } catch (error) {
      if (!isBadMessage(error)) throw error;
      this.#parts.logger.log('warn', 'state-frame-unreadable', { from, error });
      return undefined;
    }
  }

  #offerEffects(): ConstructorParameters<typeof StateOffer>[1] {
    const { store, logger, now } = this.#parts;
    return {
      send: (to, message) => void this.#send(to, message),
      openSnapshot: (tag, withPast) =>
        store.exportState((snapshot, error) => this.#opened(tag, snapshot, error), withPast),
      readSnapshot: (snapshot, { tag, cursor, bytesMax }) =>
        this.#snapshots.get(snapshot)?.read(cursor, bytesMax, (chunk, error) => {
          if (!this.#isStopped) this.#offer.chunkRead(tag, chunk, error, now());
        }),
      digestSnapshot: (snapshot) =>
        this.#snapshots.get(snapshot)?.digest((hex, error) => {
          if (!this.#isStopped) this.#offer.digested(snapshot, hex, error, now());
        }),
      closeSnapshot: (snapshot) => {
        this.#snapshots.get(snapshot)?.close();
        this.#snapshots.delete(snapshot);
      },
      damaged: (error) => this.#events.damaged(error),
      log: (level, event, fields) => logger.log(level, event, fields),
    };
  }

  #opened(tag: number, snapshot: StateExport | undefined, error: Error | undefined): void {
    if (this.#isStopped) {
      snapshot?.close();
      return;
    }
    const base = snapshot === undefined ? undefined : this.#parts.baseAt(snapshot.head.slot);
    if (snapshot === undefined || base === undefined) {
      snapshot?.close();
      this.#offer.opened(tag, undefined, error, this.#parts.now());
      return;
    }
    this.#snapshots.set(tag, snapshot);
    this.#hold(snapshot);
    this.#offer.opened(tag, { ...snapshot.head, base }, undefined, this.#parts.now());
  }

  /** Keeps the log entries that the receiver of this copy will need next. */
  #hold({ head: { slot } }: StateExport): void {
    this.#parts.hold(slot);
  }

  #fetchEffects(): ConstructorParameters<typeof StateFetch>[1] {
    const { store, logger, now, cluster } = this.#parts;
    return {
      send: (to, message) => {
        const isSent = this.#send(to, message);
        // The server may be down. Do not wait for its answer, since others may have the data, too.
        if (!isSent && message.kind === 'fetch') this.#fetch.cut(to, now());
      },
      openImport: (tag, { slot, base }) =>
        store.importState({ slot, base, cluster }, (taking, error) => {
          if (taking !== undefined) this.#imports.set(tag, taking);
          if (this.#isStopped) this.#abort(tag);
          else this.#fetch.importing(tag, error, now());
        }),
      writeImport: (tag, bytes) =>
        this.#imports.get(tag)?.write(bytes, (error) => this.#fetch.written(tag, error, now())),
      finishImport: (tag, digest) =>
        this.#imports.get(tag)?.finish(digest, (error) => {
          this.#imports.delete(tag);
          this.#fetch.finished(tag, error, now());
        }),
      abortImport: (tag) => this.#abort(tag),
      fetched: (from, base, why) => this.#events.fetched(from, base, why),
      log: (level, event, fields) => logger.log(level, event, fields),
    };
  }

  #abort(tag: number): void {
    const taking = this.#imports.get(tag);
    this.#imports.delete(tag);
    taking?.abort(() => undefined);
  }

  #send(to: string, message: StateMessage): boolean {
    return this.#parts.send(to, encodeStateMessage(message));
  }
}
