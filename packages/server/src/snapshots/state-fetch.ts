/**
 * Replaces all data of this server by a copy from another server. This is needed if this server's
 * data is damaged, or if it lacks log entries that all others have deleted.
 *
 * The copy arrives in chunks, which are written to a separate file. The present data is replaced
 * only when all chunks are there and the checksum of the whole copy is right. If the connection is
 * lost, the copy continues after the last written chunk, as long as the other server still has its
 * snapshot. Otherwise it starts again.
 */
import { OxbowError } from '@oxbow/sdk/internal';
import { crc32 } from '../log/wal/crc32.js';
import type { TransferLimits } from './limits.js';
import { WITH_PAST, type RefusalCode, type StateMessage } from './state-message.js';

export interface FetchOutputs {
  /**
   * Sends the message at once. Messages arrive in order. If the connection is lost, so is the
   * message.
   */
  send(to: string, message: StateMessage): void;
  /** Calls `StateStore.importState`. The host then calls `importing` with this tag. */
  openImport(tag: number, head: { readonly slot: number; readonly base: string }): void;
  /**
   * Writes one chunk. The host then calls `written` with this tag. Only then is the next chunk
   * written.
   */
  writeImport(tag: number, bytes: Uint8Array): void;
  /**
   * Checks the whole copy, and replaces the present data by it. The host then calls `finished` with
   * this tag.
   */
  finishImport(tag: number, digest: string): void;
  /** Deletes the incomplete copy. The host does not report when this is done. */
  abortImport(tag: number): void;
  /**
   * Called when the copy is complete or has failed. `base` says where the log continues after the
   * new data. It is undefined if the data was not replaced; `why` then gives the reason.
   */
  fetched(from: string, base: string | undefined, why: FetchEnd): void;
  log(level: 'info' | 'warn' | 'error', event: string, fields: Readonly<Record<string, unknown>>): void;
}

/** `replaced`, or the reason why the data was not replaced. */
export type FetchEnd =
  | 'replaced' | 'cancelled' | 'no-link' | 'too-often' | 'damaged-chunk' | 'store'
  | Exclude<RefusalCode, 'busy'>;

interface Queued {
  readonly number: number;
  readonly bytes: Uint8Array;
  readonly next: Uint8Array | undefined;
}

interface Import {
  readonly tag: number;
  readonly snapshot: string;
  readonly slot: number;
  readonly base: string;
  isOpen: boolean;
  /**
   * The position after the last written chunk. If the connection is lost, the copy continues there.
   */
  cursor: Uint8Array | undefined;
  isWhole: boolean;
  writing: Queued | undefined;
  bytes: number;
}

interface Fetch {
  readonly from: string;
  readonly atLeast: number;
  number: number;
  retries: number;
  /**
   * `asking`: waits for the other server's first answer. `taking`: receives chunks. `waiting`:
   * waits for the connection, or because the other server is busy. `finishing`: checks the complete
   * copy.
   */
  phase: 'asking' | 'taking' | 'waiting' | 'finishing';
  isLinked: boolean;
  /** When to try again, or when the silence of the other server counts as a lost connection. */
  dueAt: number;
  saidAt: number;
  queue: Queued[];
  /**
   * How many chunks have arrived since the last start or continuation, and how many of them are
   * written.
   */
  arrived: number;
  written: number;
  digest: string | undefined;
}

export interface FetchConfig {
  readonly cluster: string;
  /** True: the copy should also contain the past of the rows. Default: false. */
  readonly wantsPast?: boolean;
  readonly limits: TransferLimits;
}

/**
 * The position after all chunks, used when only the checksum is missing. No key in the data comes
 * after it.
 */
const BEHIND_ALL = Uint8Array.of(255);

export class StateFetch {
  readonly #config: FetchConfig;
  readonly #outputs: FetchOutputs;
  #fetch: Fetch | undefined;
  #import: Import | undefined;
  #lastNumber = 0;
  #now = 0;

  constructor(config: FetchConfig, outputs: FetchOutputs) {
    this.#config = config;
    this.#outputs = outputs;
  }

  /** How much of the running copy has arrived. This is shown to operators. */
  get progress(): { readonly from: string; readonly bytes: number } | undefined {
    if (this.#fetch === undefined) return undefined;
    return { from: this.#fetch.from, bytes: this.#import?.bytes ?? 0 };
  }

  /**
   * Starts to copy the data of server `from`. They must include all log entries up to `atLeast`. At
   * the end, `fetched` is called. The same call again changes nothing. A call with another server
   * or entry cancels the running copy.
   */
  start(from: string, atLeast: number, now: number): void {
    this.#now = now;
    const former = this.#fetch;
    if (former?.from === from && former.atLeast === atLeast) return;
    if (former?.phase === 'finishing') return;
    if (former !== undefined) this.#end('cancelled');
    this.#fetch = {
      from, atLeast, number: 0, retries: 0, phase: 'asking', isLinked: true,
      dueAt: 0, saidAt: now, queue: [], arrived: 0, written: 0, digest: undefined,
    };
    this.#ask(this.#fetch);
  }

  cancel(now: number): void {
    this.#now = now;
    if (this.#fetch !== undefined && this.#fetch.phase !== 'finishing') this.#end('cancelled');
  }

  received(from: string, message: StateMessage, now: number): void {
    this.#now = now;
    const fetch = this.#fetch;
    if (fetch === undefined || fetch.from !== from || fetch.number !== message.fetch) return;
    if (fetch.phase === 'finishing') return this.#onLateMessage(fetch, message);
    if (fetch.phase === 'waiting') return;
    fetch.dueAt = now + this.#config.limits.silentMs;
    switch (message.kind) {
      case 'head': return this.#onHead(fetch, message);
      case 'chunk': return this.#onChunk(fetch, message);
      case 'digest':
        fetch.digest = message.hex;
        return this.#step(fetch);
      case 'refused': return this.#onRefused(fetch, message.code);
      case 'alive':
      case 'fetch':
      case 'written':
      case 'end': return;
    }
  }

  linked(name: string, now: number): void {
    this.#now = now;
    const fetch = this.#fetch;
    if (fetch?.from !== name) return;
    fetch.isLinked = true;
    // The copy may have begun before the connection was up. Then the first request is lost.
    if (fetch.phase === 'waiting' || fetch.phase === 'asking') this.#ask(fetch);
    // Ask for the end of the snapshot. This keeps the snapshot alive at the other server until this
    // server has checked its copy.
    else if (fetch.phase === 'finishing') this.#request(fetch, BEHIND_ALL);
  }

  cut(name: string, now: number): void {
    this.#now = now;
    const fetch = this.#fetch;
    if (fetch?.from !== name) return;
    fetch.isLinked = false;
    if (fetch.phase === 'finishing') return;
    // While nothing has arrived, nothing is lost if another server is asked instead.
    const { resumeMs, retryMs } = this.#config.limits;
    this.#wait(fetch, this.#import === undefined ? retryMs : resumeMs);
  }

  /** Call this with the result of `openImport`. */
  importing(tag: number, error: Error | undefined, now: number): void {
    this.#now = now;
    const [fetch, taking] = [this.#fetch, this.#import];
    if (fetch === undefined || taking?.tag !== tag) {
      if (error === undefined) this.#outputs.abortImport(tag);
      return;
    }
    if (error !== undefined) return this.#endByStore(error);
    taking.isOpen = true;
    this.#step(fetch);
  }

  /** Call this with the result of `writeImport`. */
  written(tag: number, error: Error | undefined, now: number): void {
    this.#now = now;
    const [fetch, taking] = [this.#fetch, this.#import];
    if (fetch === undefined || taking?.tag !== tag || taking.writing === undefined) return;
    const { number, bytes, next } = taking.writing;
    taking.writing = undefined;
    if (error !== undefined) {
      if (!(error instanceof OxbowError && error.code === 'bad-snapshot')) return this.#endByStore(error);
      // Nothing of this chunk was written. Ask for the same data again.
      return this.#again(fetch, 'damaged-chunk');
    }
    taking.bytes += bytes.length;
    taking.cursor = next;
    taking.isWhole = next === undefined;
    // If the connection was lost meanwhile, nobody waits for this acknowledgement.
    if (fetch.phase !== 'taking') return;
    fetch.written = number;
    this.#say(fetch, { kind: 'written', fetch: fetch.number, upTo: number });
    this.#step(fetch);
  }

  /** Call this with the result of `finishImport`. */
  finished(tag: number, error: Error | undefined, now: number): void {
    this.#now = now;
    const taking = this.#import;
    if (taking?.tag !== tag || this.#fetch === undefined) return;
    if (error !== undefined) return this.#endByStore(error);
    this.#import = undefined;
    this.#outputs.log('info', 'state-replaced', { from: this.#fetch.from, slot: taking.slot, bytes: taking.bytes });
    this.#end('replaced', taking.base);
  }

  tick(now: number): void {
    this.#now = now;
    const fetch = this.#fetch;
    if (fetch === undefined) return;
    // Checking a large copy takes minutes. Without a message in this time, the other server would
    // delete the log entries that this server needs next.
    if (fetch.phase === 'finishing') return this.#maybeSayAlive(fetch);
    if (now < fetch.dueAt) {
      if (fetch.phase === 'taking') this.#maybeSayAlive(fetch);
      return;
    }
    if (fetch.phase !== 'waiting') this.#again(fetch, 'too-often');
    else if (fetch.isLinked) this.#ask(fetch);
    else this.#end('no-link');
  }

  #ask(fetch: Fetch): void {
    const taking = this.#import;
    if (taking?.writing !== undefined) return this.#wait(fetch, this.#config.limits.retryMs);
    fetch.phase = 'asking';
    fetch.dueAt = this.#now + this.#config.limits.silentMs;
    this.#request(fetch, taking?.isWhole === true ? BEHIND_ALL : taking?.cursor);
  }

  /** Asks the other server for its data. If `cursor` is set, only for the part after it. */
  #request(fetch: Fetch, cursor: Uint8Array | undefined): void {
    const taking = this.#import;
    const first = this.#config.wantsPast === true
      ? { snapshot: WITH_PAST, cursor: new Uint8Array(0) } : undefined;
    const resume = taking === undefined || cursor === undefined
      ? first : { snapshot: taking.snapshot, cursor };
    fetch.number = ++this.#lastNumber;
    fetch.queue = [];
    fetch.arrived = 0;
    fetch.written = 0;
    fetch.digest = undefined;
    this.#say(fetch, {
      kind: 'fetch', fetch: fetch.number, cluster: this.#config.cluster,
      atLeast: fetch.atLeast, resume,
    });
  }

  #onHead(fetch: Fetch, head: StateMessage & { kind: 'head' }): void {
    if (fetch.phase !== 'asking') return;
    if (head.slot < fetch.atLeast) return this.#end('outdated');
    fetch.phase = 'taking';
    const taking = this.#import;
    if (head.isResumed && taking !== undefined && taking.snapshot === head.snapshot) return;
    if (head.isResumed) return this.#again(fetch, 'too-often');
    this.#abort();
    this.#import = {
      tag: fetch.number, snapshot: head.snapshot, slot: head.slot, base: head.base,
      isOpen: false, cursor: undefined, isWhole: false, writing: undefined, bytes: 0,
    };
    this.#outputs.openImport(fetch.number, { slot: head.slot, base: head.base });
  }

  /**
   * Called for messages that arrive when all chunks are there. If the other server has lost its
   * snapshot and offers a new one, this declines it.
   */
  #onLateMessage(fetch: Fetch, message: StateMessage): void {
    if (message.kind !== 'head' || message.isResumed) return;
    this.#say(fetch, { kind: 'end', fetch: fetch.number });
  }

  #onChunk(fetch: Fetch, chunk: StateMessage & { kind: 'chunk' }): void {
    if (fetch.phase !== 'taking') return;
    const { number, bytes, checksum, next } = chunk;
    const isTooMuch = fetch.queue.length >= this.#config.limits.chunksInFlightMax;
    if (number !== fetch.arrived + 1 || isTooMuch) return this.#again(fetch, 'too-often');
    if (crc32(bytes) !== checksum) {
      this.#outputs.log('warn', 'state-chunk-damaged', { from: fetch.from, number });
      return this.#again(fetch, 'damaged-chunk');
    }
    fetch.arrived = number;
    fetch.queue.push({ number, bytes, next });
    this.#step(fetch);
  }

  #onRefused(fetch: Fetch, code: RefusalCode): void {
    this.#outputs.log('warn', 'state-refused', { from: fetch.from, code });
    if (code !== 'busy') return this.#end(code);
    fetch.retries += 1;
    if (fetch.retries > this.#config.limits.retriesMax) return this.#end('too-often');
    this.#wait(fetch, this.#config.limits.retryMs);
  }

  /** Writes the next chunk that has arrived, or completes the copy if all are written. */
  #step(fetch: Fetch): void {
    const taking = this.#import;
    if (taking === undefined || !taking.isOpen || taking.writing !== undefined) return;
    if (fetch.phase !== 'taking') return;
    const next = fetch.queue.shift();
    if (next !== undefined) {
      taking.writing = next;
      this.#outputs.writeImport(taking.tag, next.bytes);
    } else if (taking.isWhole && fetch.digest !== undefined) {
      fetch.phase = 'finishing';
      this.#outputs.finishImport(taking.tag, fetch.digest);
    }
  }

  /** Tries again after a pause, unless there were too many attempts. */
  #again(fetch: Fetch, why: FetchEnd): void {
    fetch.retries += 1;
    if (fetch.retries > this.#config.limits.retriesMax) return this.#end(why);
    // During the pause, a chunk that is being written can be completed. The next attempt then
    // continues after it.
    this.#wait(fetch, this.#config.limits.retryMs);
  }

  #wait(fetch: Fetch, waitMs: number): void {
    fetch.phase = 'waiting';
    fetch.queue = [];
    fetch.dueAt = this.#now + waitMs;
  }

  #endByStore(error: Error): void {
    this.#outputs.log('error', 'state-not-taken', { error });
    this.#end('store');
  }

  #end(why: FetchEnd, base?: string): void {
    const fetch = this.#fetch;
    if (fetch === undefined) return;
    this.#abort();
    this.#fetch = undefined;
    if (fetch.isLinked) this.#outputs.send(fetch.from, { kind: 'end', fetch: fetch.number });
    this.#outputs.fetched(fetch.from, base, why);
  }

  #abort(): void {
    if (this.#import !== undefined) this.#outputs.abortImport(this.#import.tag);
    this.#import = undefined;
  }

  /**
   * Sends a message if the last one was long ago. Otherwise the other server would think that this
   * one is dead while its disk is slow.
   */
  #maybeSayAlive(fetch: Fetch): void {
    if (this.#now - fetch.saidAt < this.#config.limits.aliveMs) return;
    this.#say(fetch, { kind: 'written', fetch: fetch.number, upTo: fetch.written });
  }

  #say(fetch: Fetch, message: StateMessage): void {
    fetch.saidAt = this.#now;
    if (fetch.isLinked) this.#outputs.send(fetch.from, message);
  }
}
