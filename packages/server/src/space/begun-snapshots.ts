/**
 * The snapshots that clients have begun to download. A client whose link breaks goes on with the
 * same one, because in a busy space the pages of each newer snapshot may change faster than a slow
 * link can fetch them. The commits since then follow as usual.
 *
 * An erasure closes the space, so no snapshot outlives one.
 */
import type { ReplicaId } from '@oxbow/sdk/internal';
import type { StateSnapshot } from './given-snapshot.js';

/** Each commit visits all snapshots. Clients that begin between the same two commits share one. */
const BEGUN_MAX = 64;
const READERS_MAX = 4_096;

export interface Reader {
  readonly replica: ReplicaId;
  readonly user: string | null;
}

interface Begun {
  readonly snapshot: StateSnapshot;
  /** Only these may go on with it. Others may have had no right to the space at that time. */
  readonly readers: Set<string>;
  /** The value of `#replacedChars` when the first download began. */
  readonly sinceChars: number;
}

export class BegunSnapshots {
  /** By the number of their last commit. The one that was asked for longest ago comes first. */
  readonly #byCsn = new Map<number, Begun>();
  #replacedChars = 0;

  /** An estimate of the former rows that only these snapshots keep in memory. */
  get chars(): number {
    let most = 0;
    for (const { sinceChars } of this.#byCsn.values()) {
      most = Math.max(most, this.#replacedChars - sinceChars);
    }
    return most;
  }

  find(reader: Reader, csn: number): StateSnapshot | undefined {
    const begun = this.#byCsn.get(csn);
    return begun?.readers.has(keyOf(reader)) === true ? begun.snapshot : undefined;
  }

  /** The snapshot that the reader was last offered, unless it has got all of it. */
  of(reader: Reader): StateSnapshot | undefined {
    const key = keyOf(reader);
    for (const { readers, snapshot } of this.#byCsn.values()) if (readers.has(key)) return snapshot;
    return undefined;
  }

  /** The reader gets this snapshot now, instead of any other. */
  note(reader: Reader, snapshot: StateSnapshot): void {
    const { csn } = snapshot.head;
    const begun = this.#byCsn.get(csn)
      ?? { snapshot, readers: new Set<string>(), sinceChars: this.#replacedChars };
    this.end(reader);
    if (begun.readers.size < READERS_MAX) begun.readers.add(keyOf(reader));
    this.#byCsn.delete(csn);
    const [oldest = csn] = this.#byCsn.set(csn, begun).keys();
    if (this.#byCsn.size > BEGUN_MAX) this.#byCsn.delete(oldest);
  }

  /** The reader needs its snapshot no longer. */
  end(reader: Reader): void {
    if (this.#byCsn.size === 0) return;
    const key = keyOf(reader);
    for (const [csn, { readers }] of this.#byCsn) {
      if (readers.delete(key) && readers.size === 0) this.#byCsn.delete(csn);
    }
  }

  /** Call this before an update of that replica is executed. */
  changing(replica: ReplicaId): void {
    for (const { snapshot } of this.#byCsn.values()) snapshot.ledger.keep(replica);
  }

  /** A commit has overwritten or deleted rows of at most this size. */
  replaced(chars: number): void {
    this.#replacedChars += chars;
  }

  /** Only the commits from `firstCsn` on can be sent, so an older snapshot leads nowhere. */
  trimmed(firstCsn: number): void {
    for (const csn of this.#byCsn.keys()) if (csn + 1 < firstCsn) this.#byCsn.delete(csn);
  }
}

const keyOf = ({ replica, user }: Reader): string => JSON.stringify([replica, user]);
