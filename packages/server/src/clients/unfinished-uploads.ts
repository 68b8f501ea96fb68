/**
 * What clients have sent of long frames or of chunks, until the rest follows on a later connection.
 * It is only in memory, because losing it merely makes the client start over. If there is too much,
 * the user with the most gives some up, so nobody can push out the uploads of others.
 */
import { SLICE_KEPT_MS } from '@oxbow/sdk/internal';

export const UNFINISHED_SIZE_MAX = 64 * 1_048_576;
/** A smaller upload counts as this much, which bounds their number. */
const SIZE_MIN = 32 * 1_024;

type User = string | null;

interface Entry<T> {
  readonly user: User;
  readonly upload: T;
  readonly size: number;
  readonly atMs: number;
}

export class UnfinishedUploads<T> {
  /** The one that has grown longest ago comes first. */
  readonly #entries = new Map<string, Entry<T>>();
  #size = 0;

  get isEmpty(): boolean {
    return this.#entries.size === 0;
  }

  get(user: User, name: string): T | undefined {
    return this.#entries.get(keyOf(user, name))?.upload;
  }

  /** `size` is in chars or bytes. An upload of size 0 is deleted. */
  set(name: string, entry: Entry<T>): void {
    const key = keyOf(entry.user, name);
    this.#delete(key);
    if (entry.size === 0) return;
    const size = Math.max(SIZE_MIN, entry.size);
    this.#entries.set(key, { ...entry, size });
    this.#size += size;
    while (this.#size > UNFINISHED_SIZE_MAX) this.#delete(this.#oldestOfLargestUser());
  }

  expire(nowMs: number): void {
    for (const [key, { atMs }] of this.#entries) {
      if (Math.abs(nowMs - atMs) < SLICE_KEPT_MS) return;
      this.#delete(key);
    }
  }

  #oldestOfLargestUser(): string {
    const shares = new Map<User, { readonly oldest: string; size: number }>();
    for (const [key, { user, size }] of this.#entries) {
      const share = shares.get(user) ?? { oldest: key, size: 0 };
      share.size += size;
      shares.set(user, share);
    }
    return [...shares.values()].reduce((a, b) => (b.size > a.size ? b : a)).oldest;
  }

  #delete(key: string): void {
    this.#size -= this.#entries.get(key)?.size ?? 0;
    this.#entries.delete(key);
  }
}

const keyOf = (user: User, name: string): string => JSON.stringify([user, name]);
