/**
 * The ids in messages. An update is identified for ever by its space, its replica and its number
 * (`seq`). Terry et al., SOSP'95 §4.
 */

declare const brand: unique symbol;
/** The ID under which a replica writes its updates. */
export type ReplicaId = string & { readonly [brand]: 'ReplicaId' };
/** The name of a space, after it has been validated. */
export type SpaceId = string & { readonly [brand]: 'SpaceId' };

/** Identifies an update within its space. */
export interface UpdateId {
  /** The replica that made the update. */
  readonly replica: ReplicaId;
  /** Counts that replica's updates in the space, starting at 1 and without gaps. */
  readonly seq: number;
}

/** The id as one string, for use as a map key. It is never parsed. */
export const updateKey = (id: UpdateId): string => `${id.replica}/${id.seq}`;

/**
 * For each replica, the number up to which somebody has all its updates. It lists only replicas
 * with updates that are newer than the commits up to the csn.
 */
export type VersionVector = Readonly<Record<ReplicaId, number>>;

/** The entries of a record whose keys are replica ids. */
export const byReplica = <V>(record: Readonly<Record<ReplicaId, V>>): [ReplicaId, V][] =>
  // reason: Object.entries returns keys as plain strings.
  Object.entries(record) as [ReplicaId, V][];

/** Makes a version vector from pairs. If a replica has several pairs, the highest number counts. */
export const highest = (reached: Iterable<readonly [ReplicaId, number]>): VersionVector =>
  Object.fromEntries([...reached].sort(([, a], [, b]) => a - b));

/** Describes how much of a space a replica has, so that two replicas can be compared. */
export interface Summary {
  /**
   * Identifies the sequence of commits that `csn` counts in. A server that is restored from a
   * backup starts a new history. If nothing has been received yet, this is empty and `csn` is 0.
   */
  readonly history: string;
  /** The sequence number of the last commit. */
  readonly csn: number;
  /** Which pending updates the replica has in addition to those commits. */
  readonly vector: VersionVector;
}

/** Whether both sides have commits, but from different histories. */
export const isForeign = (ours: string, theirs: string): boolean =>
  ours !== '' && theirs !== '' && ours !== theirs;

const DROPPED = 'gone-';

/**
 * The history of a replica that has dropped the rows of a space, and kept its place in it: the csn
 * and the numbers of its own updates. That history is foreign to everybody else. So peers send no
 * commits, a server sends all rows, and other tabs take over the empty space.
 */
export const droppedHistory = (history: string): string => DROPPED + realHistory(history);

export const isDroppedHistory = (history: string): boolean => history.startsWith(DROPPED);

/** The history without the mark of a space whose rows were dropped. */
export const realHistory = (history: string): string =>
  (isDroppedHistory(history) ? history.slice(DROPPED.length) : history);

const RECOVERING = '-recover';

/**
 * Marks a new history as the result of an accident, so that devices send their lost updates again.
 * The mark is part of the id, because then every store and message already has a place for it.
 */
export const recoveringHistory = (id: string): string => id + RECOVERING;

export const isRecoveringHistory = (history: string): boolean => history.endsWith(RECOVERING);
