/**
 * Checks that deleted data is gone from the servers' disks. A deleted row is no longer in the
 * tables, but its text may still be in unused parts of a file, in an old file of the log, or in a
 * copy that another group had before.
 */
import { encodeEntry, type CommitEntry } from '@oxbow/sdk/internal';
import { Violation, type Truth } from './checkers.js';

/** Every value of presence contains this text. No file may ever have it. */
export const PRESENCE_MARK = 'fleeting';
/** Every commit begins with this text. */
const BEGINNING = '{"csn":';
/**
 * Commits are looked up by their first characters, with their number, time and author. One author
 * can make two commits with the same ones in two spaces, so the rest is compared, too.
 */
const HEAD_CHARS = 100;

export class ErasedData {
  /** The texts of the deleted commits, by their first characters. */
  readonly #texts = new Map<string, string[]>();

  /**
   * `truths`: all spaces. The server can write the same commit of its own in two spaces at once. If
   * only one space has deleted it, the files may still contain its text.
   */
  constructor(truths: readonly Pick<Truth, 'entries' | 'erasedEntries'>[]) {
    const kept = new Set(truths.flatMap(({ entries, erasedEntries }) =>
      entries.slice(erasedEntries.length).map(textOf)));
    for (const text of truths.flatMap(({ erasedEntries }) => erasedEntries.map(textOf))) {
      if (kept.has(text)) continue;
      const head = text.slice(0, HEAD_CHARS);
      this.#texts.set(head, [...this.#texts.get(head) ?? [], text]);
    }
  }

  /** `bytes`: all that the file has, whether it is in use or not. */
  mustNotBeIn(place: string, bytes: Uint8Array): void {
    const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    if (buffer.includes(PRESENCE_MARK)) throw new Violation('no presence value reaches a disk', place);
    if (this.#texts.size === 0) return;
    const file = buffer.toString('latin1');
    for (let at = file.indexOf(BEGINNING); at >= 0; at = file.indexOf(BEGINNING, at + 1)) {
      const texts = this.#texts.get(file.slice(at, at + HEAD_CHARS)) ?? [];
      const found = texts.find((text) => file.startsWith(text, at));
      if (found !== undefined) throw new Violation('no file keeps deleted data', `${place} has ${found}`);
    }
  }
}

const textOf = (entry: CommitEntry): string => Buffer.from(encodeEntry(entry)).toString('latin1');
