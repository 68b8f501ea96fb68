/**
 * Brings unsent files to the server. An attempt posts the list, and the server answers with the
 * chunks that it lacks. So the device remembers nothing of an upload, and any tab can go on with it
 * after a break. Small files go first, so that photos do not wait behind a video.
 */
import { backoffMs } from '../../../protocol/data/backoff.js';
import { pieceBytes } from '../../../protocol/files/file-id.js';
import type { OxbowError } from '../../../protocol/index.js';
import { damaged, type Copies, type NamedCopy } from './copies.js';
import { CHUNKS_AT_ONCE, jsonOf, unavailable, type FileServer } from './file-server.js';
import type { Bytes, FileOutputs, Progress } from './outputs.js';
import { all, run, type Task } from './task.js';

const FILES_AT_ONCE = 2;
/** An answer with so many missing chunks may have left out the later ones. */
const LONG_ANSWER = 1_024;
/** After this many cuts, even the smallest part of a chunk has failed to cross the link. */
const VAIN_CUTS_MAX = 6;
const PAUSES = { baseMs: 1_000, maxMs: 60_000 };

export interface UploadParts {
  readonly out: FileOutputs;
  readonly copies: Copies;
  readonly server: FileServer;
  readonly chunkBytes: number;
  /** See `Cache.maySend`. */
  maySend(copy: NamedCopy): boolean;
  progress(place: string, progress: Partial<Progress>): void;
  /** `plan` should be called after this time, or else soon. */
  wake(delayMs?: number): void;
}

export class Uploads {
  readonly #parts: UploadParts;
  readonly #running = new Set<string>();
  /** For each place: the attempts since the last progress, and when the next one may begin. */
  readonly #pauses = new Map<string, { readonly vain: number; readonly untilMs: number }>();
  readonly #confirmed = new Set<string>();
  #wanted = new Set<string>();
  /** The files that the last plan has not begun, with the smallest one last. */
  #waiting: NamedCopy[] = [];
  #reported: string | undefined;
  /** The attempts in a row that a lost link has ended before anything had arrived. */
  #vainCuts = 0;

  constructor(parts: UploadParts) {
    this.#parts = parts;
  }

  /** True if the server has answered `stored` to the present upload of this copy. */
  isConfirmed(place: string): boolean {
    return this.#confirmed.has(place);
  }

  /** `unsent`: all files that can be sent now. Other uploads end, and so do their pauses. */
  plan(unsent: NamedCopy[]): void {
    this.#wanted = new Set(unsent.map(({ place }) => place));
    for (const place of this.#pauses.keys()) {
      if (!this.#wanted.has(place)) this.#pauses.delete(place);
    }
    for (const place of this.#confirmed) {
      if (!this.#wanted.has(place)) this.#confirmed.delete(place);
    }
    this.#waiting = unsent.sort((a, b) => a.bytes - b.bytes).reverse();
    this.#beginWaiting();
  }

  #beginWaiting(): void {
    const { out, copies, wake } = this.#parts;
    while (this.#running.size < FILES_AT_ONCE) {
      const copy = this.#waiting.pop();
      if (copy === undefined) return;
      if (copies.all.get(copy.place)?.isUnsent !== true) continue;
      const pauseMs = (this.#pauses.get(copy.place)?.untilMs ?? 0) - out.now();
      if (pauseMs > 0) wake(pauseMs);
      else if (!this.#running.has(copy.place)) this.#begin(copy);
    }
  }

  #begin(copy: NamedCopy): void {
    const { out, server, progress, wake } = this.#parts;
    const { partsMoved } = server;
    const { place } = copy;
    const sent = { bytes: 0, chunks: 0 };
    this.#running.add(place);
    run(this.#upload(copy, sent), (result) => {
      this.#running.delete(place);
      const isCut = !result.ok && result.error.code === 'files-unavailable';
      const hasMoved = sent.chunks > 0 || (isCut && server.partsMoved > partsMoved);
      // After a success the pause gives the file's row time to arrive.
      const vain = hasMoved ? 0 : (this.#pauses.get(place)?.vain ?? 0) + 1;
      const untilMs = out.now() + backoffMs(PAUSES, vain);
      this.#pauses.set(place, { vain, untilMs });
      this.#vainCuts = isCut && !hasMoved ? this.#vainCuts + 1 : 0;
      const isHopeless = this.#vainCuts >= VAIN_CUTS_MAX;
      if (result.ok) this.#reported = undefined;
      else if (this.#wanted.has(place) || isHopeless) {
        const { code, message } = result.error;
        progress(place, { error: { code, message } });
        // A single failure is normal on a mobile link.
        if (vain >= 2 || isHopeless) this.#report(result.error);
      }
      if (!result.ok || this.#waiting.length === 0) return wake(0);
      // A plan looks at all files, so it must not be needed for each of them.
      this.#beginWaiting();
      wake();
    });
  }

  #report(error: OxbowError): void {
    if (error.code === this.#reported) return;
    this.#reported = error.code;
    this.#parts.out.report(error);
  }

  *#upload(copy: NamedCopy, sent: { bytes: number; chunks: number }): Task<void> {
    const { server, chunkBytes, maySend, progress } = this.#parts;
    const { place, space, id } = copy;
    const list = yield* this.#read(copy, 'list');
    let before = '';
    while (this.#wanted.has(place)) {
      // With a ticket from after the deletion of the space, the list would begin the file anew.
      const answer = yield* server.request(
        'POST', { space, id, piece: 'list' }, list, () => maySend(copy));
      const { state, missing } = jsonOf(answer);
      if (!Array.isArray(missing)) throw unavailable('an answer that is not from Oxbow');
      const queue = missing.filter((chunk): chunk is number =>
        Number.isInteger(chunk) && chunk >= 0 && pieceBytes(id, chunk, chunkBytes) > 0);
      const lastTold = queue.length < LONG_ANSWER ? Infinity : Math.max(...queue);
      sent.bytes = Math.min(copy.bytes, (lastTold + 1) * chunkBytes);
      for (const chunk of queue) sent.bytes -= pieceBytes(id, chunk, chunkBytes);
      progress(place, { sentBytes: sent.bytes });
      if (state === 'stored') this.#confirmed.add(place);
      if (state === 'stored' || (queue.length === 0 && before === '')) return;
      if (queue.join() === before) {
        // Whoever has confirmed these chunks, they were no progress.
        sent.chunks = 0;
        throw unavailable('chunks were confirmed, but have not arrived');
      }
      before = queue.join();
      const lane = (): Task<void> => this.#sendFrom(queue, copy, list, sent);
      yield* all(Array.from({ length: CHUNKS_AT_ONCE }, lane));
    }
  }

  /** Sends one chunk after the other. If one fails, the other lanes end, too. */
  *#sendFrom(
    queue: number[], copy: NamedCopy, list: Bytes, sent: { bytes: number; chunks: number },
  ): Task<void> {
    const { server, progress } = this.#parts;
    try {
      while (queue.length > 0 && this.#wanted.has(copy.place)) {
        const bytes = yield* server.inTurn('POST', this.#sendNext(queue, copy, list));
        sent.bytes += bytes;
        sent.chunks += Math.sign(bytes);
        progress(copy.place, { sentBytes: sent.bytes });
      }
    } finally {
      queue.length = 0;
    }
  }

  *#sendNext(queue: number[], copy: NamedCopy, list: Bytes): Task<number> {
    const chunk = queue.shift();
    if (chunk === undefined) return 0;
    const bytes = yield* this.#read(copy, chunk, list);
    yield* this.#parts.server.put({ ...copy, piece: chunk }, bytes);
    return bytes.length;
  }

  *#read(...piece: Parameters<Copies['get']>): Task<Bytes> {
    const bytes = yield* this.#parts.copies.get(...piece);
    if (bytes === undefined) throw damaged(piece[0].space, piece[0].id);
    return bytes;
  }
}
