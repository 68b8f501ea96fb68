/**
 * What the PostgreSQL engine asks of its database, with one method for each statement. The real one
 * is in `sql/`, and the simulation has one in memory. The rules for both are in
 * `laws/`.
 *
 * Each run of a node is a *term*, with a random id and one *fence*: a row that every batch counts
 * up. A batch fails as a whole if the row is gone or has another number. So this one row is fencing
 * token, heartbeat, guard against repeats and detector of lost commits. Safety needs no clock.
 *
 * Any statement may still take effect long after it was reported as failed.
 */
import type { KeyText, OxbowError, ReplicaId, SpaceId } from '@oxbow/sdk/internal';
import type { Deletion, Erased } from '../../space/store/erasure.js';
import type { NamesAsk, NamesFound } from '../../space/store/state-store.js';

export type Answer<T> = { readonly kind: 'done'; readonly value: T } | Failure;

export interface Failure {
  /**
   * `passing`: the database is away, full, busy or a standby, or has not answered for 10 s. Try
   * again. `fatal`: another try would not help.
   */
  readonly kind: 'passing' | 'fatal';
  /** Names cause and cure, and never the password. */
  readonly error: OxbowError;
}

/** Called once, and never before the method has returned. */
export type Done<T = void> = (answer: Answer<T>) => void;

/** The id of a term, which is also that of its own fence. */
export type TermId = string;

/** What all nodes must agree on. */
export interface Settings {
  /** The name of the app. */
  readonly app: string;
  /** The patterns of `--together`. */
  readonly together: readonly string[];
  /** How long the past is kept. 0: not at all. */
  readonly historyMs: number;
}

export interface Meta {
  /** Counts the calls of `endTerms`. */
  readonly epoch: number;
  readonly history: string;
  /** The lineage in which the history is known to be whole. */
  readonly lineage: Lineage;
  /** Undefined: no node has served this schema yet. */
  readonly settings: Settings | undefined;
}

/** It changes with a promotion, a recovery to a point in time, and a restored dump. */
export interface Lineage {
  /** Differs in a copy that was made from a dump. */
  readonly origin: string;
  /** Undefined: this database does not tell. */
  readonly timeline: string | undefined;
}

/** A term that has begun. */
export interface Member {
  readonly term: TermId;
  /** The name of the node, as its links prove it. */
  readonly node: string;
  /** Where other nodes reach it. */
  readonly address: string;
  /** For operators. */
  readonly clientUrl: string;
  readonly version: string;
}

export interface Look {
  /** `batch`: how many batches the term has written. */
  readonly members: readonly (Member & { readonly batch: number })[];
  /** The owner of each partition. Its fence may be gone. Undefined: the partition is free. */
  readonly owners: readonly (TermId | undefined)[];
}

/** The right to a partition. */
export interface Tenure {
  readonly partition: number;
  /** Counts the calls of `take`, so that a late `release` cannot end a later tenure. */
  readonly turn: number;
}

export interface CommitRecord {
  readonly space: SpaceId;
  readonly csn: number;
  readonly timestampUs: number;
  readonly replica: ReplicaId;
  /** The author's line of the ledger after this commit, as JSON. */
  readonly line: string;
  /** See `encodeEntry`. */
  readonly entry: string;
}

export interface RowRecord {
  readonly space: SpaceId;
  readonly table: string;
  readonly key: KeyText;
  /** See `encodeRow`. Null: the row is deleted. Its key stays until `sweep`. */
  readonly value: string | null;
}

/** The value that a row had until a commit of the batch. */
export interface FormerRecord extends Omit<RowRecord, 'value'> {
  readonly untilUs: number;
  /** Undefined: the value that the database had before the batch. */
  readonly value: string | null | undefined;
}

/** What a batch is written under. */
export interface Fencing {
  readonly term: TermId;
  /** How many batches the term has written before this one. */
  readonly batch: number;
  /** The fences of the borrowed spaces, each once. They must exist. Their numbers do not matter. */
  readonly loans: readonly string[];
  /** The timeline must still be this one. Undefined: it is not checked. */
  readonly timeline: string | undefined;
  /** No timestamp that the node has given is higher. All fences of the batch keep the highest. */
  readonly highestUs: number;
}

/** The commits of any number of spaces. An empty batch is heartbeat and barrier. */
export interface Batch {
  readonly commits: readonly CommitRecord[];
  /** Each row at most once. */
  readonly rows: readonly RowRecord[];
  /** Empty unless the past is kept. Each row at most once for each `untilUs`. */
  readonly former: readonly FormerRecord[];
  /** If this is set, `commits` has only the commit of `erasureEntry`. */
  readonly erasure?: ErasureRecord | undefined;
}

/**
 * In the transaction of the batch: all earlier commits of the space are trimmed, and its past and
 * the keys of its deleted rows go. Its past is known from the timestamp of the new commit on. If
 * `what` is `space`, its rows go, too, except those of `FORM_TABLE`, and the lines of its ledger
 * lose their users (`withoutUser`).
 */
export interface ErasureRecord {
  readonly space: SpaceId;
  readonly what: Erased;
  /** Undefined: keep what the space has. */
  readonly deleted: Deletion | undefined;
}

export type Written =
  /** `clockUs`: what the clock of the database showed while the statement ran. */
  | { readonly kind: 'written'; readonly clockUs: number }
  /** A condition of the `Fencing` does not hold, and this call has written nothing. */
  | { readonly kind: 'fenced' }
  /** Another program has locked rows of these spaces, and this call has written nothing. */
  | { readonly kind: 'locked'; readonly spaces: readonly SpaceId[] };

export interface RowPage {
  readonly rows: readonly { readonly table: string; readonly value: string | null }[];
  /** Where the next page begins. Undefined: this was the last one. */
  readonly next: string | undefined;
}

export interface Kept {
  readonly entries: number;
  readonly chars: number;
}

export interface TrimBounds extends Kept {
  /** True if even commits are deleted whose outcomes are not in the rows yet. Default: false. */
  readonly isExact?: boolean;
}

export interface Database {
  // Terms.

  /** `present`: the lineage as it is now. */
  meta(done: Done<{ readonly meta: Meta; readonly present: Lineage }>): void;
  /**
   * Stores `next`, counts the epoch up, deletes all fences and frees all partitions, which keep the
   * highest timestamp of any fence. Does nothing unless the epoch is still `next.epoch`. If the
   * past is switched on, it is known from that timestamp or the clock on, whichever is later. If it
   * is switched off, it is not known any more.
   */
  endTerms(next: Meta, done: Done): void;
  /**
   * Makes the term's fence, with the number 0. False: the epoch is another one. Never repeat this
   * for the same term: a late attempt would bring a closed fence back.
   */
  join(member: Member, epoch: number, done: Done<boolean>): void;

  // Batches.

  /** Calls have their own connection, so they never wait for reads. Never cancel one. */
  write(fencing: Fencing, batch: Batch, done: Done<Written>): void;
  /** Which spaces would a batch with these rows still find locked? */
  locked(rows: readonly RowRecord[], done: Done<readonly SpaceId[]>): void;
  /** The number of the term's fence. Undefined: the fence is gone. */
  settle(term: TermId, done: Done<number | undefined>): void;

  // Partitions. A take-over is `closeOwn`, `closeLent`, `free`, `take`. Any node may repeat them.

  look(done: Done<Look>): void;
  /**
   * Deletes the term's fence if it still has this number, after a batch that is under way. The
   * term's partitions keep the fence's timestamp.
   */
  closeOwn(term: TermId, batch: number, done: Done): void;
  /** The same for the fences that the term has lent. Does nothing while its own fence exists. */
  closeLent(term: TermId, done: Done): void;
  /** Frees the term's partitions. Does nothing while any of its fences exists. */
  free(term: TermId, done: Done): void;
  /**
   * Takes those of the partitions that are free or the term's own. `highestUs`: no earlier owner of
   * the partition has written a higher timestamp.
   */
  take(
    term: TermId, partitions: readonly number[],
    done: Done<readonly (Tenure & { readonly highestUs: number })[]>,
  ): void;
  release(term: TermId, tenures: readonly Tenure[], highestUs: number, done: Done): void;

  // Loans.

  /**
   * Makes a fence under which another node may write spaces of this term. It goes through the
   * term's own fence, so a take-over either sees it or prevents it. False: the own fence is gone.
   * Never repeat this for the same fence.
   */
  lend(fence: string, term: TermId, done: Done<boolean>): void;
  /**
   * Deletes such a fence, after the borrower's batch if one is under way. The term's own fence
   * keeps its timestamp, and that of the own fence is returned. 0: the own fence is gone.
   */
  takeBack(fence: string, term: TermId, done: Done<number>): void;

  // Reading.

  /** Undefined: nobody has written to the space. */
  loadSpace(
    space: SpaceId, done: Done<{ readonly deleted: Deletion | undefined } | undefined>,
  ): void;
  /** In order. Read them before the ledger, or `trim` could move a line past the reader. */
  loadCommits(space: SpaceId, done: Done<readonly Omit<CommitRecord, 'space'>[]>): void;
  /** The lines of commits that were trimmed. */
  loadLedger(space: SpaceId, done: Done<readonly Pick<CommitRecord, 'replica' | 'line'>[]>): void;
  /** By table and key, with deleted rows. A page has a bounded size, and at least one row. */
  loadRows(space: SpaceId, after: string | undefined, done: Done<RowPage>): void;
  /**
   * The rows as they were at a moment. Null: the row did not exist. `sinceUs`: the page is right
   * only if the moment is not before this time. Infinity: the past is not kept.
   */
  readPast(
    space: SpaceId, atUs: number, after: string | undefined,
    done: Done<RowPage & { readonly sinceUs: number }>,
  ): void;
  readNames(ask: NamesAsk, done: Done<NamesFound>): void;

  // Tidying up. None of it needs a fence.

  /**
   * Deletes the oldest commits until the rest is within `max`, but never the last one or the one at
   * `firstUncoveredCsn`. Their lines move to the ledger. Returns what is left.
   */
  trim(space: SpaceId, max: TrimBounds, done: Done<Kept>): void;
  /** Deletes the keys of deleted rows. */
  sweep(spaces: readonly SpaceId[], done: Done): void;
  /**
   * Makes the past of all spaces begin at `untilUs` at the earliest, and deletes a bounded number
   * of former values that no later moment needs; all of them if the past is not kept. True: there
   * may be more.
   */
  trimPast(untilUs: number, done: Done<boolean>): void;

  /** Closes the connections. No `done` of another call follows. */
  close(done: () => void): void;
}
