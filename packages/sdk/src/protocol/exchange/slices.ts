/**
 * Carries long frames in slices. No WebSocket API reports a part of a message, so a frame that
 * takes longer than the time between two cuts would never arrive. The receiver keeps its slices
 * when the link ends. On the next link, the sender makes its frame anew as usual, and sends only
 * the hashes of the slices that the receiver has. So nothing above this layer knows of slices.
 *
 * | frame | field | meaning |
 * | --- | --- | --- |
 * | `slices` | `hashes` | "I have these. Slice what you send me." A server answers with its own |
 * | `slice` | `space`, `index` | the space of the long frame, and the place in it from 0 |
 * | | `text` or `hash` | the slice, or which one it is |
 * | | `isLast` | the frame is complete |
 * | `sliced` | | the answer to a slice, which shows the sender that the link works |
 */
import { BadField, fieldsOf, integer, list, spaceId, text } from '../data/check.js';
import type { SpaceId } from '../data/ids.js';
import * as limits from '../data/limits.js';
import { pageHash } from '../wire/page.js';
import { parsed } from '../wire/record-codec.js';
import { explain } from '../data/explain.js';

export const SLICED = '{"kind":"sliced"}';
/** A slice that no frame has used for this long is dropped. */
export const SLICE_KEPT_MS = 600_000;

const SLICE_CHARS_MIN = 8 * 1_024;
export const SLICE_CHARS_MAX = 24 * 1_024;
/** The usual part of a page is shorter. It can be resumed as it is, and compresses better whole. */
const PAGE_CHARS_MIN = limits.partCharsTarget + SLICE_CHARS_MIN;
/** Until the other side asks for slices, only what exceeds every batch is sliced. */
const UNASKED_CHARS_MIN = 2 * limits.messageCharsTarget;
/** There is room for the longest frame, and for as much from earlier links. */
const HELD_CHARS_MAX = 2 * limits.frameCharsMax;
const HASHES_MAX = HELD_CHARS_MAX / SLICE_CHARS_MIN;
/** The kinds that flow control counts. They are repeated here so that pages need no `FRAMES`. */
const HEAD = /^\{"kind":"(?:signed-)?(updates|commits|page|answer)","space":("(?:[^"\\]|\\.)*")/;

/** The sending side of one link. */
export class SliceSender {
  /** The slices that the receiver has. Undefined until it asks for slices. */
  #theirs: Set<string> | undefined;

  /** Takes a frame `slices`. Errors: `bad-message`, `message-too-large`. */
  onAsked(frame: string): void {
    this.#theirs = parsed(frame, 'frame', limits.envelopeChars, (value) => new Set(
      list(fieldsOf(value, 'frame')['hashes'], 'hashes', HASHES_MAX, readHash)));
  }

  /** The frames that replace this one. Undefined: send it whole. */
  slice(frame: string): { readonly space: SpaceId; readonly frames: string[] } | undefined {
    if (frame.length < (this.#theirs ? 2 * SLICE_CHARS_MIN : UNASKED_CHARS_MIN)) return undefined;
    const [, kind, named] = HEAD.exec(frame) ?? [];
    if (named === undefined) return undefined;
    if (kind === 'page' && frame.length < PAGE_CHARS_MIN) return undefined;
    const space: SpaceId = JSON.parse(named);
    const frames: string[] = [];
    const used: string[] = [];
    for (let from = 0; from < frame.length;) {
      const part = frame.slice(from, sliceEnd(frame, from));
      const hash = pageHash(space, part);
      from += part.length;
      frames.push(JSON.stringify({
        kind: 'slice', space, index: frames.length, isLast: from === frame.length || undefined,
        ...(this.#theirs?.has(hash) ? { hash } : { text: part }),
      }));
      used.push(hash);
    }
    // The receiver may drop them once the frame is complete.
    for (const hash of used) this.#theirs?.delete(hash);
    return { space, frames };
  }
}

/**
 * Content-defined chunking: a hash of the last 32 chars chooses the end. So a frame with another
 * head, or a result with one more row, still has mostly the same slices.
 */
function sliceEnd(frame: string, from: number): number {
  const last = Math.min(frame.length, from + SLICE_CHARS_MAX);
  let hash = 0;
  for (let at = from + SLICE_CHARS_MIN - 32; at < last; at++) {
    hash = (hash << 1) + Math.imul(frame.charCodeAt(at), 0x9e3779b1) | 0;
    if (hash >>> 20 === 0 && at >= from + SLICE_CHARS_MIN) return at;
  }
  return last;
}

interface Slice {
  readonly space: SpaceId;
  readonly hash: string;
  readonly text: string;
  usedMs: number;
  /** True while the sender may count on it. */
  isPromised: boolean;
}

export type SliceReception =
  /** `chars`: how much of the frame is here. */
  | { readonly kind: 'begun'; readonly space: SpaceId; readonly chars: number }
  | { readonly kind: 'whole'; readonly frame: string }
  /** A slice is missing. End the link, and the next one begins with what is really here. */
  | { readonly kind: 'gap' };

/** The receiving side. It outlives its links. */
export class SliceReceiver {
  /** By their hashes. The one that was used longest ago comes first. */
  readonly #held = new Map<string, Slice>();
  #chars = 0;
  /** The slices of the frame that is arriving. */
  #begun: Slice[] = [];

  /** The memory that it takes. Equal slices of one frame share their text. */
  get chars(): number {
    return this.#chars;
  }

  /** Returns the frame `slices` for a new link. */
  ask(): string {
    this.#begun = [];
    this.#drop(() => this.#chars > limits.frameCharsMax);
    for (const slice of this.#held.values()) slice.isPromised = true;
    return JSON.stringify({ kind: 'slices', hashes: [...this.#held.keys()] });
  }

  /** Takes a frame `slice`. Errors: `bad-message`, `message-too-large`. */
  take(frame: string, nowMs: number): SliceReception {
    // JSON needs up to six chars for one.
    return parsed(frame, 'frame', 7 * SLICE_CHARS_MAX, (value): SliceReception => {
      const fields = fieldsOf(value, 'frame');
      const space = spaceId(fields['space'], 'space');
      const index = integer(fields['index'], 'index');
      const known = 'hash' in fields ? this.#held.get(readHash(fields['hash'])) : undefined;
      if (index === 0) this.#begun = [];
      const isLost = 'hash' in fields && known?.space !== space;
      if (isLost || index !== this.#begun.length) return { kind: 'gap' };
      const part = known?.text ?? text(fields['text'], 'text', SLICE_CHARS_MAX);
      const isLast = fields['isLast'] === true;
      if (!isLast && part.length < SLICE_CHARS_MIN) throw new BadField('text', explain('is too short'));
      const chars = this.#begun.reduce((sum, slice) => sum + slice.text.length, part.length);
      if (chars > limits.frameCharsMax) throw new BadField('text', explain('makes the frame too long'));
      const hash = known?.hash ?? pageHash(space, part);
      const same = this.#held.get(hash)?.text;
      const shared = same === part ? same : part;
      this.#add({ space, hash, text: shared, usedMs: nowMs, isPromised: true });
      return isLast ? { kind: 'whole', frame: this.#complete() } : { kind: 'begun', space, chars };
    });
  }

  #add(slice: Slice): void {
    this.#begun.push(slice);
    for (const earlier of this.#begun) earlier.usedMs = slice.usedMs;
    if (slice.text.length < SLICE_CHARS_MIN) return;
    this.#delete(slice.hash);
    this.#held.set(slice.hash, slice);
    this.#chars += slice.text.length;
    if (this.#chars <= HELD_CHARS_MAX) return;
    this.#drop(({ isPromised }) => !isPromised && this.#chars > HELD_CHARS_MAX);
    this.#drop(() => this.#chars > HELD_CHARS_MAX);
  }

  #complete(): string {
    const slices = this.#begun.splice(0);
    const frame = slices.map((slice) => slice.text).join('');
    const kind = HEAD.exec(frame)?.[1];
    if (kind === undefined) throw new BadField('text', explain('is not a frame that can be sliced'));
    for (const slice of slices) {
      // Each link gets the results of all live queries again, and could carry little else.
      if (kind === 'answer') slice.isPromised = false;
      else this.#delete(slice.hash);
    }
    return frame;
  }

  /** Drops what has come from this space. */
  forget(space: SpaceId): void {
    if (this.#begun[0]?.space === space) this.#begun = [];
    this.#drop((slice) => slice.space === space);
  }

  expire(nowMs: number): void {
    const isOld = ({ usedMs }: Slice): boolean => nowMs >= usedMs + SLICE_KEPT_MS;
    if (this.#begun.some(isOld)) this.#begun = [];
    this.#drop(isOld);
  }

  #drop(isMeant: (slice: Slice) => boolean): void {
    for (const slice of this.#held.values()) if (isMeant(slice)) this.#delete(slice.hash);
  }

  #delete(hash: string): void {
    this.#chars -= this.#held.get(hash)?.text.length ?? 0;
    this.#held.delete(hash);
  }
}

const readHash = (value: unknown): string => text(value, 'hash', limits.hashCharsMax);
