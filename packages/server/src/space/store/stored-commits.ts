/**
 * Collects the commits that a store keeps of a space. One that cannot be decoded must not make the
 * space unreadable, because the rows do not depend on it.
 *
 * Most commits are ordinary: a device's update was applied under its first id, and undid nothing.
 * Opening a space needs to know no more about them, so they stay text until a client asks.
 */
import { OxbowError, storedEntry, type CommitEntry, type ReplicaId } from '@oxbow/sdk/internal';
import type { KeptCommit, StoredSpace } from './state-store.js';

/** The fields of a commit's text have a fixed order. */
const APPLIED = new RegExp(
  String.raw`^\{"csn":(\d+),"at":\d+,"id":\{"replica":"([^"\\]+)","seq":\d+\},"lamport":\d+,` +
  String.raw`"user":(?:null|"[^"\\]*"),"outcome":\{(?:"us":\d+,)?"kind":"applied"\}`);
/** A row or an argument may match too, which only costs the time to decode its commit. */
const NOT_ORDINARY = /"(?:formerly":|undoes":|retries":|rescued":|of":|name":"\.)/;

const isOrdinary = (csn: number, text: string): boolean =>
  Number(APPLIED.exec(text)?.[1]) === csn && text.endsWith('}}') && !NOT_ORDINARY.test(text);

// reason: the text of a commit has the id of a replica in this place.
export const authorOfOrdinary = (text: string): ReplicaId => APPLIED.exec(text)?.[2] as ReplicaId;

export const isDecoded = (kept: KeptCommit | undefined): kept is CommitEntry =>
  typeof kept === 'object';

/** Errors, here or when the rows of a long commit are read: `bad-message`. */
export const decodeKept = (kept: KeptCommit): CommitEntry =>
  (isDecoded(kept) ? kept : storedEntry(kept));

/** Returns undefined if `decode` finds a text that it cannot read. */
export function ifReadable<T>(decode: () => T): T | undefined {
  try {
    return decode();
  } catch (error) {
    if (isUnreadable(error)) return undefined;
    throw error;
  }
}

const isUnreadable = (error: unknown): boolean => error instanceof SyntaxError ||
  (error instanceof OxbowError && ['bad-message', 'message-too-large'].includes(error.code));

/** Collects the commits after the last one that cannot be decoded. */
export class StoredCommits {
  readonly #newestCsn: number;
  #entries: KeptCommit[] = [];
  #chars = 0;
  #unreadableCsn: number | undefined;

  constructor(newestCsn: number) {
    this.#newestCsn = newestCsn;
  }

  /** Call this for each commit, the oldest one first. */
  add(csn: number, text: string): void {
    const staysText = csn < this.#newestCsn && isOrdinary(csn, text);
    const kept = staysText ? text : ifReadable(() => storedEntry(text));
    if (typeof kept === 'string' || kept?.csn === csn) {
      this.#entries.push(kept);
      this.#chars += text.length;
    } else {
      this.#entries = [];
      this.#chars = 0;
      this.#unreadableCsn = csn;
    }
  }

  /** Errors: `bad-message` if the newest commit cannot be decoded. */
  finish(): Pick<StoredSpace, 'entries' | 'unreadableCsn'> & { readonly entriesChars: number } {
    const csn = this.#unreadableCsn;
    if (csn === undefined) return { entries: this.#entries, entriesChars: this.#chars };
    if (this.#entries.length > 0) {
      return { entries: this.#entries, entriesChars: this.#chars, unreadableCsn: csn };
    }
    throw new OxbowError('bad-message', `The newest commit (${csn}) cannot be decoded. Restore a backup.`);
  }
}
