/**
 * Remembers which devices have last written the app's rows in a space. Unlike the commits, this
 * list outlasts trimming, because the coverage of the outcomes stores it (outcomes.ts). So a
 * device that works alone never gets a conflict, however long ago it last heard of the server.
 */
import type { CommitEntry, ReplicaId } from '@oxbow/sdk/internal';
import { addWrite, writerOf, type Commits, type Write } from './writes.js';

/** The list as a row has it. It includes at least the commits up to `through`. */
export interface StoredWriters {
  readonly through: number;
  readonly writers?: readonly Write[] | undefined;
}

const FRESH_MAX = 64;

export class LastWriters {
  readonly #commits: Commits;
  #writes: Write[] = [];
  /** The last commit of each replica since `#writes` was changed, which is slower. */
  readonly #fresh = new Map<ReplicaId, number>();
  /** Set until the list includes the commits from before the space was loaded, which takes time. */
  #stored: StoredWriters | undefined;

  constructor(commits: Commits, stored: StoredWriters = { through: 0 }) {
    this.#commits = commits;
    if (commits.headCsn() > 0) this.#stored = stored;
  }

  /** Call it for each executed commit. */
  note(entry: CommitEntry): void {
    const replica = this.#stored === undefined ? writerOf(entry) : undefined;
    if (replica === undefined) return;
    this.#fresh.set(replica, entry.csn);
    if (this.#fresh.size > FRESH_MAX) this.#addFresh();
  }

  get list(): readonly Write[] {
    if (this.#stored !== undefined) this.#catchUp(this.#stored);
    this.#addFresh();
    return this.#writes;
  }

  #addFresh(): void {
    for (const [replica, csn] of [...this.#fresh].sort(([, a], [, b]) => a - b)) {
      addWrite(this.#writes, { replica, csn });
    }
    this.#fresh.clear();
  }

  #catchUp({ through, writers }: StoredWriters): void {
    this.#stored = undefined;
    const knownCsn = writers === undefined ? 0 : through;
    const entries = this.#commits.after(knownCsn);
    const before = (entries[0]?.csn ?? this.#commits.headCsn() + 1) - 1;
    this.#writes = before > knownCsn ? [{ csn: before }] : [...writers ?? []];
    for (const entry of entries) this.note(entry);
  }
}
