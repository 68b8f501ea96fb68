/**
 * Fetches pieces of files over one link to a peer. The receiver pulls: it asks for the next slice
 * only when one has arrived. So the link never holds more than two slices, whatever its speed, and
 * an update does not wait behind a file.
 */
import { base64 } from '@scure/base';
import { bytesIn } from '../../../protocol/data/encodings.js';
import { pieceBytes } from '../../../protocol/files/file-id.js';
import type { FileSlice } from '../../../protocol/index.js';
import { fileSliceBytes, fileSlicesMax } from '../../../protocol/data/limits.js';
import type { MemberLinks } from '../../../replica/links/member-links.js';
import type { LinkId } from '../../../replica/primitives/outputs.js';
import type { Bytes, FileOutputs, FilePiece } from './outputs.js';
import { all, call, OK, Slots, type Task } from './task.js';

export interface AskingParts {
  readonly machine: { nextNumber(): number };
  readonly out: FileOutputs;
  readonly members: MemberLinks;
  readonly chunkBytes: number;
}

/** Two slices need 13 s on the slowest supported link. */
const SILENT_MS = 15_000;
const PIECE_BYTES_MAX = 1_048_576;

export class Asking {
  /** The longest wait for a slice. A peer cannot mend that with a few quick answers. */
  slowestMs = 0;
  readonly #parts: AskingParts;
  readonly #link: LinkId;
  /** One piece at a time, because the peer keeps only one in memory for us. */
  readonly #turns = new Slots();
  readonly #waiting = new Map<number, (text?: string) => void>();
  /** An answer is overdue. The peer is asked again when it has sent one. */
  #isSilent = false;
  #isEnded = false;

  constructor(parts: AskingParts, link: LinkId) {
    this.#parts = parts;
    this.#link = link;
  }

  get isUsable(): boolean {
    return !this.#isSilent && !this.#isEnded;
  }

  /** The bytes are not checked. Undefined: the peer has not sent all of them. */
  get(what: FilePiece): Task<Bytes | undefined> {
    return this.#turns.use(this.#piece(what));
  }

  onSlice({ serial, text }: FileSlice): void {
    this.#isSilent = false;
    this.#waiting.get(serial)?.(text);
  }

  end(): void {
    this.#isEnded = true;
    for (const answer of [...this.#waiting.values()]) answer();
  }

  *#piece(what: FilePiece): Task<Bytes | undefined> {
    const { out, chunkBytes } = this.#parts;
    if (!this.isUsable) {
      // Without a pause, each task that waits for its turn would end one call deeper in the stack.
      yield* call<void>((done) => out.after(0, () => done(OK)));
      return undefined;
    }
    const size = pieceBytes(what.id, what.piece, chunkBytes);
    // Anybody can write an id into a row, and no real list is longer.
    if (size > PIECE_BYTES_MAX) return undefined;
    const work = { bytes: new Uint8Array(size), from: 0, isFailed: false };
    yield* all(Array.from({ length: fileSlicesMax }, () => this.#lane(what, work)));
    return work.isFailed ? undefined : work.bytes;
  }

  *#lane(what: FilePiece, work: { bytes: Bytes; from: number; isFailed: boolean }): Task<void> {
    while (work.from < work.bytes.length && !work.isFailed) {
      const { from } = work;
      work.from += fileSliceBytes;
      const text = this.isUsable ? yield* this.#slice(what, from) : undefined;
      const slice = text === undefined ? undefined : bytesIn(base64, text);
      const length = Math.min(fileSliceBytes, work.bytes.length - from);
      if (slice?.length === length) work.bytes.set(slice, from);
      else work.isFailed = true;
    }
  }

  #slice({ space, id, piece }: FilePiece, from: number): Task<string | undefined> {
    const { machine, out, members } = this.#parts;
    return call((done) => {
      const serial = machine.nextNumber();
      const startMs = out.now();
      const answer = (value?: string): void => {
        cancel();
        this.#waiting.delete(serial);
        this.slowestMs = Math.max(this.slowestMs, out.now() - startMs);
        done({ ok: true, value });
      };
      const cancel = out.after(SILENT_MS, () => {
        this.#isSilent = true;
        answer();
      });
      this.#waiting.set(serial, answer);
      members.send(this.#link, { kind: 'file-ask', space, serial, id, piece, from });
    });
  }
}
