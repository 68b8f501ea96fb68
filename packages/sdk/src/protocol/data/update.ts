/**
 * The two things that replicas exchange: updates and commits. An update is the call of a mutation.
 * A commit (`CommitEntry`) is its final place in the order, its outcome, and the rows that it
 * wrote. Petersen et al., SOSP'97 §3. These rows are sent with the commit, so that committed data
 * never depends on the receiver's code.
 */
import type { ReplicaId, SpaceId, UpdateId, VersionVector } from './ids.js';

/**
 * A value that Oxbow can store and send: JSON data, `Date`, `Map`, `Set` or `BigInt`. Plain JSON
 * values are the fastest.
 */
export type Value = unknown;
/** A row of any table. For the rows of a particular table, use {@link RowOf}. */
export type Row = Readonly<Record<string, Value>>;

/**
 * A key as text. JavaScript's `<` sorts these texts in the documented order of keys
 * (model/values/key.ts).
 */
export type KeyText = string;

/** What the author had seen: everything up to `csn`, and the tentative updates in `vector`. */
export interface Context {
  readonly csn: number;
  /**
   * The tentative updates of other replicas that the author had. Its own earlier updates always
   * belong to the context.
   */
  readonly vector: VersionVector;
  /**
   * How far the update's `at` is ahead of its author's clock, so that it draws other random numbers
   * than the updates with the same id in other spaces. An update must draw the same numbers with
   * and without this field, because commits leave it out and stored updates may lack it.
   */
  readonly aheadMs?: number | undefined;
  /**
   * For the other spaces that the update names: the last commit that the author had of each, if
   * any. It shows whether the author knew that such a space was deleted. A reissued update keeps
   * these numbers, and adds the first `csn` of its own space. Commits leave it out.
   */
  readonly spaces?: Readonly<Record<SpaceId, number>> | undefined;
  /**
   * The dates of those commits. A restored server uses the same numbers again, so only the date
   * shows whether a commit of the former history is older than a deletion. The date for the
   * update's own space is added when the history may change. Commits leave it out.
   */
  readonly dates?: Readonly<Record<SpaceId, number>> | undefined;
  /**
   * The histories of those commits, which are added like `dates`. Unlike a date, a history is right
   * even if the clock of a restored server is behind. The retry of a lost commit says `lost`.
   * If a stored update lacks it, only the dates count. Commits leave it out.
   */
  readonly histories?: Readonly<Record<SpaceId, string>> | undefined;
  /**
   * The pending updates of other devices that the author had seen, by their first ids. It is set if
   * `vector` cannot name them, and in a reissued update. The server waits for them only for a
   * while, because their authors may be gone. Commits leave it out.
   */
  readonly awaited?: VersionVector | undefined;
  /**
   * The pending updates that the author had seen, from a peer or a file: the first id and the time
   * of the last one in each run of consecutive ids. A number alone is not enough, because a copy
   * may use it too. Only the first update that follows a signed one names it. Each needed update of
   * another device is also listed under its present id, with the first one in `formerly` if it was
   * reissued. A reissue adds the needed updates whose outcomes are unknown. If a stored update
   * lacks it, any update with a seen number counts as the one that was seen. Commits leave it out.
   */
  readonly seen?: readonly (UpdateId & Pick<Update, 'at' | 'formerly'>)[] | undefined;
  /**
   * The commits that the author had seen and that a server has lost without a recovery. A retry
   * leaves out those in its own conflicts. Few of them come again, so nobody waits for them. It is
   * empty in a retry that has only `seen` from the lost history. Commits leave it out.
   */
  readonly lost?: VersionVector | undefined;
  /** In the retry of a lost commit, the `FormerPlace.rows` of that one. Commits leave it out. */
  readonly lostResult?: Parts | undefined;
  /**
   * True if the sender cannot know whether `formerly` has a commit. In an update without
   * `formerly`, it says that about the update in `needs.retries`. Commits leave it out.
   */
  readonly isUnsure?: boolean | undefined;
  /**
   * True if a server whose app is too old for the update should reject it instead of letting it
   * wait. Commits leave it out.
   */
  readonly isExpendable?: boolean | undefined;
  /**
   * True if the update's first run met a row whose step had failed. Once the step is corrected, the
   * update may commit, unless it changes a field that a step has converted. Commits leave it out.
   */
  readonly sawFailedRow?: boolean | undefined;
  /** Set if the update goes to a server that recovers lost work. Commits leave it out. */
  readonly was?: FormerPlace | undefined;
  /**
   * The rows that the update's first run has replaced with `put`, without having read them. It is
   * empty if the author had no commits, although `csn` was renewed. If a stored update lacks it,
   * only the server's commits show whether a `put` erases an unseen write. Commits leave it out.
   */
  readonly replaced?: readonly ReplacedRow[] | undefined;
  /**
   * True if the update retries a `changed-meanwhile`. It may then replace rows in spaces that its
   * author doesn't have, and so could never see. Commits leave it out.
   */
  readonly overwrites?: boolean | undefined;
  /**
   * Only in the commits that a device keeps: the hashes of the rows that the update has inserted.
   * If a restore loses the commit, they show which pending updates edit those rows. Without them,
   * no edit is tied to the lost insert.
   */
  readonly inserted?: readonly number[] | undefined;
}

/**
 * A row's `rowHash`, and the hash of its content (wire/replaced-rows.ts). Its author has seen what
 * the commits up to `csn` wrote there, and the pending updates of other devices in `seen`.
 *
 * If pending updates had written the row, the server may give it other values. `shown` then has the
 * `hashOfField` of each field as the author saw it, and the `hashOfRemoval` of each that the put
 * drops. `earlier` has some values that the author saw before.
 */
export type ReplacedRow = readonly [
  name: number, hash: number, csn: number,
  seen?: readonly number[], shown?: readonly number[], earlier?: readonly number[],
];

/** Names a lost commit by its update, for the cases in which its number is not enough. */
export interface PriorCommit {
  readonly id: UpdateId;
  readonly formerly?: UpdateId | undefined;
  /** Its author, so that an operator can see whose work is awaited. */
  readonly user?: string | null | undefined;
  /** Of the commits between this csn and that one, only those of the same replica may return. */
  readonly after: number;
}

/** Where an update stood in a history whose end the server has lost. */
export interface FormerPlace {
  readonly history: string;
  /** `at` and `timestampUs` of its commit. If it was pending, those of the last one before it. */
  readonly at: number;
  readonly us: number;
  /** In each space that matters to it, the last commit before it that a device may bring back. */
  readonly after: Parts;
  /**
   * In each space to which it wrote, its commit, or the last of the following ones that nobody
   * brings back. Undefined if the update was still pending.
   */
  readonly csns?: Parts | undefined;
  /** Set if another replica made the commit that `after` names in the update's own space. */
  readonly prior?: PriorCommit | undefined;
  /** The outcome of its last commit. Updates that were reissued before 0.7 lack it. */
  readonly outcome?: Outcome | undefined;
  /** For each space that the device had open, the `hashOfRows` of what that commit wrote there. */
  readonly rows?: Parts | undefined;
  /** Where it stood after earlier recoveries, whose histories may be lost as well. */
  readonly later?: readonly Pick<FormerPlace, 'history' | 'after' | 'csns'>[] | undefined;
  /** How many more such updates its device has for the space. */
  readonly left?: number | undefined;
  /** For the spaces to which those write, `us` of the first one that does. */
  readonly next?: Parts | undefined;
  /** Only in a device's store: the commit is lost, and its update is not pending again yet. */
  readonly isLost?: boolean | undefined;
}

/**
 * The tentative updates that this update was built on. If one of them is rejected, this update is
 * rejected, too. The server decides by this field alone, not by its own version of the mutation.
 */
export interface Needs {
  /**
   * What happens if one of the needed updates is rejected. This update is rejected in both cases,
   * with different codes. With `review` the author is asked what to do.
   */
  readonly policy: 'reject' | 'review';
  /**
   * The needed updates: their numbers by replica, in ascending order. The author had each of them,
   * and each comes before this update in the tentative order.
   */
  readonly seqs: Readonly<Record<ReplicaId, readonly number[]>>;
  /** The update that this one undoes. It is also in `seqs` if it was still pending. */
  readonly undoes?: UpdateId | undefined;
  /**
   * The first ID and the time of that update. Two devices may know it under different IDs, and
   * copies may use one ID for different updates, so the server recognizes a second undo by these.
   */
  readonly undone?: (UpdateId & { readonly at: number }) | undefined;
  /**
   * The outcome that this pending update had when its inverse was made. With any other outcome the
   * undo is rejected, because it may hit the rows of somebody else. Default: `applied`.
   */
  readonly undoneAs?: Outcome | undefined;
  /**
   * The ID and the time of the conflict that this update retries. Two tabs can do that without
   * knowing of each other, so the server lets only one retry take effect. A stored retry without
   * this field is always applied.
   */
  readonly retries?: (UpdateId & {
    readonly at: number;
    /** Set if that update had taken effect, so that the retry adds to it and doesn't replace it. */
    readonly hasRun?: boolean;
    /** Set if the user has changed the arguments. It is 0 in a commit that withholds them. */
    readonly argsHash?: number;
  }) | undefined;
}

/**
 * An earlier update that this one must follow, although it was made in another space. `replica` and
 * `seq` are its id there.
 */
export interface Predecessor extends UpdateId {
  readonly space: SpaceId;
  /** Its time (`Update.at`). After a crash, another update may have the same id. */
  readonly at: number;
  /** True if the update is rejected with its predecessor, as for `Needs`. */
  readonly isNeeded?: boolean | undefined;
  /**
   * Set if another device has made it. `used`: the update may have read or written its rows, so
   * the update's author gets a conflict if the server runs the update first.
   */
  readonly ofPeer?: 'seen' | 'used' | undefined;
  /** Set by the sender if the server must not wait for a needed or used update, and why. */
  readonly standing?: 'refused' | 'unknown' | undefined;
}

/** The place of an update among those of other spaces that its author had. */
export interface Order {
  readonly follows: readonly Predecessor[];
  /** True if it has used the rows of more peers than it can name. Its author gets a conflict. */
  readonly isIncomplete?: boolean | undefined;
  /** True if later updates have gone before this one. Then the server must reject it. */
  readonly isOvertaken?: boolean | undefined;
}

/** A row that an update edits, with the first ID of the pending update that has inserted it. */
export interface EditedRow extends UpdateId {
  /** The home of that insert, which need not be the space of the row. */
  readonly space: SpaceId;
  /** The time of that insert, because a copy of its device may give the ID to another update. */
  readonly at: number;
  /** The `rowHash` of the row. */
  readonly row: number;
  /**
   * True if only a correction can show that the insert has made this row, for example because the
   * row has got its key in a rebase.
   */
  readonly needsProof: boolean;
  /** Set if the update only refers to the row, so it is enough that the insert has found it. */
  readonly isReference?: true | undefined;
  /**
   * Set by the sender once the insert has left its log. `unsure` means that it has left without a
   * commit that the sender knows to exist. `committed` is only said of an insert of another home.
   */
  readonly settled?: 'committed' | 'unsure' | undefined;
}

export interface Update {
  readonly id: UpdateId;
  readonly lamport: number;
  readonly context: Context;
  readonly name: string;
  /** The version of the mutation in the author's app. */
  readonly version: number;
  /** The arguments as the author gave them. Each replica parses them with its own schema. */
  readonly args: Value;
  /**
   * The author's clock when the mutation was called, in ms since 1970, plus `context.aheadMs`.
   * No order depends on it.
   */
  readonly at: number;
  /**
   * The first id of an update that its author has sent again under a new id. A replica that has the
   * update under its first id, such as a copy of the author, sees by this field that the update was
   * replaced. Random numbers are also derived from the first id, because later updates may refer to
   * rows by the ids that were drawn.
   */
  readonly formerly?: UpdateId | undefined;
  readonly needs?: Needs | undefined;
  /** The version of the author's app, if it is not 1. */
  readonly app?: number | undefined;
  /**
   * True if the update comes from a file that was exported because its author will not sync again
   * (`exportUnsynced`). Then any replica that has it may send it to the server. All other updates
   * must come from their authors, because a server knows only the user of the link.
   */
  readonly rescued?: boolean | undefined;
  /**
   * Set if the mutation can write to several spaces, or if the update has predecessors. Commits
   * leave it out.
   */
  readonly order?: Order | undefined;
  /**
   * The hashes of the rows that the first run has inserted (model/run/inserted-rows.ts). Commits
   * leave it out.
   */
  readonly inserts?: readonly number[] | undefined;
  /** The rows of pending inserts that the update edits. Commits leave it out. */
  readonly edits?: readonly EditedRow[] | undefined;
}

/**
 * What happened to an update.
 *
 * - `applied`: it was applied with the original arguments.
 * - `alternative`: it was applied with the alternative at `index`.
 * - `merged`: no arguments passed the check, so the mutation's `merge` ran.
 * - `rejected`: it changed nothing, for the reason in `code` and `detail`.
 */
export type Outcome =
  | { readonly kind: 'applied' }
  /** `index` counts from 0 in the list that `alternatives` returned. */
  | { readonly kind: 'alternative'; readonly index: number }
  | { readonly kind: 'merged' }
  | { readonly kind: 'rejected'; readonly code: string; readonly detail?: Value };

/** A row that an update wrote or deleted. */
export interface Effect {
  /** The name of the table. */
  readonly table: string;
  /** The row's primary key, encoded as a string. */
  readonly key: KeyText;
  /** The row after the update, or null if it was deleted. */
  readonly row: Row | null;
}

/** One entry in a space's history: an update that the server committed, and the rows it changed. */
export interface CommitEntry {
  /** The commit's sequence number, which is its position in the space's history. */
  readonly csn: number;
  /** When it was committed, in milliseconds since 1970. This never decreases within a space. */
  readonly at: number;
  /**
   * The moment from which reads of the past include this commit, in microseconds since 1970. All
   * commits of one update share it. Undefined if the commit was stored without one.
   */
  readonly timestampUs?: number | undefined;
  /** The ID of the update. */
  readonly id: UpdateId;
  /** The update's Lamport timestamp. */
  readonly lamport: number;
  /** The update's author, as the server verified them. */
  readonly user: string | null;
  /** What the app's rules decided. */
  readonly outcome: Outcome;
  /** The rows that the update wrote. */
  readonly effects: readonly Effect[];
  /**
   * The update itself, without its ID. It is left out if the receiver already has it. Other users
   * than its author get null for its `args`, and then 0 for its `version`.
   */
  readonly body?: UpdateBody;
  /**
   * When the update was made (its `at`), if the body was left out. This distinguishes it from
   * another update with the same ID.
   */
  readonly madeAt?: number;
  /** If the update also wrote to other spaces, the `csn` of its commit in each of them. */
  readonly parts?: Parts | undefined;
  /**
   * If the update was made in another space, its position there. This commit then contains only
   * what the update wrote to this space.
   */
  readonly of?: PlaceOfUpdate | undefined;
}

export type Parts = Readonly<Record<SpaceId, number>>;
export interface PlaceOfUpdate {
  readonly space: SpaceId;
  readonly csn: number;
  readonly id: UpdateId;
}

export type UpdateBody = Pick<
  Update,
  'context' | 'name' | 'version' | 'args' | 'at' | 'formerly' | 'needs' | 'app' | 'rescued'
>;

/**
 * The last update of a replica that has a final outcome, and who owns the replica. It is part of
 * the committed data. ledger-line.ts explains the counter and the time.
 */
export interface LedgerLine extends Partial<Mark> {
  readonly replica: ReplicaId;
  readonly seq: number;
  readonly user: string | null;
}

/**
 * Identifies an update by more than its number: also by its Lamport counter and the author's clock
 * when it was made. After a store was copied, two updates may have the same number, but their
 * counters or clocks differ.
 */
export interface Mark {
  readonly seq: number;
  readonly lamport: number;
  readonly madeAt: number;
}
