/**
 * Answers the questions of one peer for slices of files. It gives only what this device has in
 * that space, and fetches nothing: otherwise questions could run in circles.
 */
import { base64 } from '@scure/base';
import type { FileAsk } from '../../../protocol/index.js';
import { fileSliceBytes, fileSlicesMax } from '../../../protocol/data/limits.js';
import type { MemberLinks } from '../../../replica/links/member-links.js';
import type { LinkId } from '../../../replica/primitives/outputs.js';
import { fileName } from './copies.js';
import type { Downloads } from './downloads.js';
import type { Bytes, FileOutputs, FilePiece } from './outputs.js';
import { run } from './task.js';

export interface ServingParts {
  readonly machine: { endTurnSoon(): void };
  readonly out: FileOutputs;
  readonly members: MemberLinks;
  readonly downloads: Downloads;
}

type Ask = FileAsk & FilePiece;

export class Serving {
  readonly #parts: ServingParts;
  readonly #link: LinkId;
  readonly #asks: Ask[] = [];
  /** A piece can only be checked as a whole, so it is read once for all its slices. */
  #held: { readonly name: string; readonly bytes: Bytes | undefined } | undefined;
  #isReading = false;

  constructor(parts: ServingParts, link: LinkId) {
    this.#parts = parts;
    this.#link = link;
  }

  onAsk(ask: Ask): void {
    if (this.#asks.length < fileSlicesMax) this.#asks.push(ask);
    else this.#answer(ask);
  }

  /** Call it when the updates of this turn have been sent. */
  endTurn(): void {
    const { members } = this.#parts;
    for (let [ask] = this.#asks; ask !== undefined && !this.#isReading; [ask] = this.#asks) {
      // The right is checked now, because it may end while the disk is read.
      const mayRead = members.linksIn(ask.space, 'files').has(this.#link);
      if (mayRead && this.#held?.name !== nameOf(ask)) return this.#read(ask);
      const bytes = mayRead ? this.#held?.bytes : undefined;
      const to = ask.from + fileSliceBytes;
      if (to >= (bytes?.length ?? 0)) this.#held = undefined;
      this.#asks.shift();
      this.#answer(ask, bytes?.subarray(ask.from, to));
    }
  }

  /** The peer waits for an answer to each question. */
  end(): void {
    for (const ask of this.#asks.splice(0)) this.#answer(ask);
  }

  #read(ask: Ask): void {
    const { machine, out, downloads } = this.#parts;
    this.#isReading = true;
    run(downloads.readHere(ask), (read) => {
      if (!read.ok) out.report(read.error);
      this.#isReading = false;
      this.#held = { name: nameOf(ask), bytes: read.ok ? read.value : undefined };
      machine.endTurnSoon();
    });
  }

  #answer({ serial }: Ask, slice?: Bytes): void {
    const { members } = this.#parts;
    const text = slice?.length ? base64.encode(slice) : undefined;
    members.send(this.#link, { kind: 'file-slice', serial, text });
  }
}

const nameOf = ({ space, id, piece }: Ask): string => `${fileName(space, id)} ${piece}`;
