/**
 * Decodes the commits that a store keeps of a space. One that cannot be decoded must not make the
 * space unreadable, because the rows do not depend on it.
 */
import { OxbowError, storedEntry, type CommitEntry } from '@oxbow/sdk/protocol';
import type { StoredSpace } from './state-store.js';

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
  #entries: CommitEntry[] = [];
  #chars = 0;
  #unreadableCsn: number | undefined;

  /** Call this for each commit, the oldest one first. */
  add(csn: number, text: string): void {
    const entry = ifReadable(() => storedEntry(text));
    if (entry?.csn === csn) {
      this.#entries.push(entry);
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
