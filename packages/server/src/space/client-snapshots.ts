/**
 * The snapshots that a space gives to clients which lack too many commits. The rows in memory are
 * ahead of the log, and a client must get only commits that are chosen. So a snapshot may be taken
 * now, and given later.
 */
import { invariant, type ReplicaId } from '@oxbow/sdk/internal';
import { BegunSnapshots, type Reader } from './begun-snapshots.js';
import { GivenSnapshot, hasWrittenSince, type StateSnapshot } from './given-snapshot.js';

export interface SnapshotSource {
  /** Copies the present rows. */
  take(): StateSnapshot;
  chosenCsn(): number;
  /** True if all commits are chosen, and the rows have all results of updates (outcomes.ts). */
  isSettled(): boolean;
}

export class ClientSnapshots {
  readonly begun = new BegunSnapshots();
  readonly #source: SnapshotSource;
  /**
   * A copy of the rows that was made before all its commits were chosen. Clients can get it when
   * the last of them is.
   */
  #held: StateSnapshot | undefined;
  readonly #given = new GivenSnapshot();
  /** A copy of the present rows, which all clients share. */
  #latest: StateSnapshot | undefined;

  constructor(source: SnapshotSource) {
    this.#source = source;
  }

  /**
   * Returns a copy of all rows that contains only chosen commits. Returns undefined if there is
   * none now; ask again after the next call of `chosen`. If possible, the `receiver` gets a copy
   * from before its own last updates. It then receives their commits separately, and learns their
   * results.
   */
  for(receiver?: ReplicaId): StateSnapshot | undefined {
    const given = receiver && this.#given.for(receiver);
    const snapshot = given ?? this.#present();
    if (snapshot === undefined) return undefined;
    invariant(snapshot.head.csn <= this.#source.chosenCsn(), 'clients get only chosen commits');
    this.#given.note(snapshot);
    return snapshot;
  }

  /** Like `for`, but a first download gets an older copy only if it was offered that one before. */
  forNewcomer(reader: Reader): StateSnapshot | undefined {
    const offered = this.begun.of(reader);
    return offered && hasWrittenSince(offered, reader.replica) ? offered : this.for();
  }

  #present(): StateSnapshot | undefined {
    if (this.#source.isSettled()) return this.#take();
    this.#held ??= this.#take();
    return this.#held.head.csn <= this.#source.chosenCsn() ? this.#held : undefined;
  }

  /**
   * Drops a copy that was kept for clients. They have asked for it by now, and it would keep old
   * rows in memory.
   */
  release(): void {
    if ((this.#held?.head.csn ?? 0) <= this.#source.chosenCsn()) this.#held = undefined;
  }

  #take(): StateSnapshot {
    return (this.#latest ??= this.#source.take());
  }

  /** Keeps a copy of the present rows until their commits are chosen. */
  hold(): void {
    this.#held = this.#take();
  }

  get isHeld(): boolean {
    return this.#held !== undefined;
  }

  /** Call this before each commit, with the replica that has made the update. */
  changing(replica: ReplicaId): void {
    this.#held?.ledger.keep(replica);
    this.#given.changing(replica);
    this.begun.changing(replica);
    this.#latest = undefined;
  }

  /** The space has only the commits from `firstCsn` on in memory now. */
  trimmed(firstCsn: number): void {
    this.#given.letGo(firstCsn, this.#source.chosenCsn());
    this.begun.trimmed(firstCsn);
  }
}
