/**
 * Keeps one user from filling the store of files. The quota of a space cannot do that, because a
 * user may make up names of spaces. A user may have uploaded as much lately as is left for all
 * others, so one user alone gets half. The counts exist only in the memory of each node.
 */

/** An upload counts for a third after this time. */
const FADING_MS = 7 * 86_400_000;
/** A user who has uploaded less is refused only if the store is full. */
const FEW_BYTES = 64 * 1_048_576;
/** What a small piece takes on a disk. */
const PIECE_BYTES_MIN = 4_096;
const USERS_MAX = 100_000;

export class UploadShares {
  readonly #bytesMax: number;
  /** The user who has not uploaded for the longest time comes first. */
  readonly #recent = new Map<string | null, { readonly bytes: number; readonly atMs: number }>();

  /** `bytesMax`: the operator's own bound for one user. */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** `freeBytes`: see `ChunkStore`. */
  hasRoom(user: string | null, freeBytes: number | undefined, now: number): boolean {
    const left = Math.max(FEW_BYTES, freeBytes ?? Infinity);
    return this.#bytesOf(user, now) < Math.min(left, this.#bytesMax);
  }

  add(user: string | null, more: number, now: number): void {
    const bytes = this.#bytesOf(user, now) + Math.max(PIECE_BYTES_MIN, more);
    this.#recent.delete(user);
    this.#recent.set(user, { bytes, atMs: now });
    const [oldest = user] = this.#recent.keys();
    if (this.#recent.size > USERS_MAX) this.#recent.delete(oldest);
  }

  #bytesOf(user: string | null, now: number): number {
    const { bytes = 0, atMs = now } = this.#recent.get(user) ?? {};
    return bytes * Math.exp(-Math.max(0, now - atMs) / FADING_MS);
  }
}
