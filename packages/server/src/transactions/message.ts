/**
 * The messages with which the leaders of several groups commit one update. `transactions.ts` shows
 * them in order. Any message may get lost, or arrive twice, late, or at a leader that has been
 * replaced.
 *
 * A message is a line of JSON. If it contains rows or a commit, they follow on a second line.
 */
import {
  decodeEffects, decodeEntry, encodeEffects, encodeEntry, exactJson, type BlindPut,
  type CommitEntry, type Effect, type NamedRows, type ReplacedRow, type ReplicaId, type SpaceId,
  type Standing, type UpdateId,
} from '@oxbow/sdk/internal';
import type { FoundRange, Want } from './fetched-rows.js';

/** Whether an update has run. `forgotten`: one with its id may have, but nothing says which. */
export type Proof = 'proved' | 'absent' | 'forgotten';

/** One attempt to commit an update over spaces of several groups. */
export interface TransactionId {
  /** The space in which the update was made. The leader of its group decides. */
  readonly home: SpaceId;
  readonly update: UpdateId;
  /**
   * The name of the attempt. No two attempts have the same name, even if leaders of different
   * groups have made them.
   */
  readonly attempt: string;
}

/** The attempt as text, for use as a map key. */
export const keyOf = ({ home, attempt }: TransactionId): string => `${home} ${attempt}`;

/** The leadership that has made the attempt. See `Home.#newAttempt`. */
export const leadershipOf = ({ attempt }: TransactionId): string =>
  attempt.slice(0, attempt.lastIndexOf('/'));

/** The rows that a mutation has read in a space, and their hash. */
export interface SeenRows extends NamedRows {
  readonly digest: string;
}

/** What shows when an update was made, for a space that it uses besides its home. */
export interface Made {
  /** The last commit that the author had of that space. Undefined if that is not known. */
  readonly csn?: number | undefined;
  /** When the update was made, in milliseconds since 1970. Usually the author's clock says so. */
  readonly at: number;
  /**
   * If this date is before the deletion, the author did not know of it, whatever `csn` says. After
   * a restore, the author's commits may have higher numbers than the deletion.
   */
  readonly knownAt?: number | undefined;
  /** The history in which the author knew that space. Undefined if that is not known. */
  readonly knownIn?: string | undefined;
  /** The update was made after this time, as a server's clock has measured it. Default: 0. */
  readonly afterAt?: number | undefined;
  /** In a recovery: the commit that the update had in that space, and its date. */
  readonly lost?: {
    readonly history: string; readonly csn: number; readonly at: number;
    /** For these three, see `FormerPlace`. */
    readonly us?: number;
    readonly after?: number;
    readonly later?: readonly { history: string; after: number; csn: number }[];
  } | undefined;
}

/** What the author of an update had seen of the rows that its blind puts replace in one space. */
export interface Sight {
  readonly puts: readonly Omit<BlindPut, 'row'>[];
  readonly replica: ReplicaId;
  /** The replica of a reissued update's first id, if all its commits are the author's own. */
  readonly formerReplica?: ReplicaId | undefined;
  /** The history of the numbers below, if the update names one. */
  readonly history?: string | undefined;
  /** The author had the commits up to this one, for the rows that `replaced` lacks. */
  readonly csn: number;
  /** See `Context.replaced`. */
  readonly replaced?: readonly ReplacedRow[] | undefined;
}

/** The committed rows that an update edits in one space, and what its author had of that space. */
export interface EditedRows {
  readonly rows: readonly Pick<Effect, 'table' | 'key'>[];
  readonly history: string;
  /** The number and the date of the author's last commit. */
  readonly csn: number;
  readonly at: number;
  readonly replica: ReplicaId;
  /** See `Update.at`. */
  readonly madeAt: number;
  /** Set if the update is a retry of this one. */
  readonly retries?: LostCommit | undefined;
}

/** The home and the date of a commit that a restore has lost. */
export interface LostCommit {
  readonly home: SpaceId;
  readonly at: number;
}

/** What a space must know of an update that uses it and has another home. */
export interface Visit {
  /** Shows whether the space was deleted after the update was made. */
  readonly made?: Made | undefined;
  /** Set for the work of `transact`: the id under which the space remembers it. */
  readonly workId?: string | undefined;
  /** In a recovery: the earlier history in which the update was made. Undefined for new work. */
  readonly madeIn?: string | undefined;
  /** True if the space should answer `replaces-new-work` where that applies. */
  readonly asksForNewWork?: boolean | undefined;
  /** Only for a lost commit: the rows that it writes after reading them. */
  readonly buildsOn?: NamedRows['keys'] | undefined;
  /** Set if the update has blind puts there, which must erase no unseen write. */
  readonly sight?: Sight | undefined;
  readonly editedRows?: EditedRows | undefined;
}

interface About {
  readonly transaction: TransactionId;
  /** The other space. */
  readonly space: SpaceId;
}

export type ToParticipant = About & (
  | {
    readonly kind: 'read';
    /** The version of the app at the home. */
    readonly app: number;
    readonly wants: readonly Want[];
    /** True: execute nothing in the space until `prepare` comes, but only for a short time. */
    readonly isFirm: boolean;
  }
  | {
    readonly kind: 'prepare';
    readonly app: number;
    /** The number that the commit will get in the home. */
    readonly homeCsn: number;
    readonly seen: SeenRows;
    /** The rows to write. */
    readonly effects: readonly Effect[];
  } & Visit
  | {
    readonly kind: 'outcome';
    /** The number of the commit in this space. Undefined: there is nothing to commit here. */
    readonly csn: number | undefined;
    /** The timestamp of the transaction, or a later one. Later commits must be above it. */
    readonly timestamp: number;
    /** For a loan that was written: the fence of the vote that has counted. */
    readonly fence?: string | undefined;
  }
  /** Only for loans: the answer to a vote if the home cannot tell the outcome. */
  | { readonly kind: 'forgotten' }
);

export type Refusal =
  /** Another transaction holds the space. */
  | 'held'
  /** The rows that the mutation has read are different now. */
  | 'changed'
  /** The two servers run different versions of the app. */
  | 'app-differs'
  | Rejection['why'];

/** Another try would not help, so the update is rejected. */
export interface Rejection {
  readonly space: SpaceId;
  /**
   * `full` and `full-of-ids`: the space has no room for the rows. `too-large`: no message has room
   * for everything that the mutation has read and written in the space. `deleted`: the space was
   * deleted after the update was made. `repeated`: the space has the id of this work of `transact`.
   * `too-late`: a recovered update would blindly overwrite rows of updates that had followed it.
   * `changed-meanwhile`: a `put` would erase a write that its author never saw.
   * `row-not-inserted`: a restore may have lost an edited row, and another one has its key.
   *
   * `replaces-new-work` is the exception: the home runs the update again, and tells its author.
   */
  readonly why: (typeof FINAL)[number];
}

const FINAL = [
  'full', 'full-of-ids', 'too-large', 'deleted', 'repeated', 'too-late', 'changed-meanwhile',
  'row-not-inserted', 'replaces-new-work',
] as const;

export const isFinal = (why: Refusal): why is Rejection['why'] => FINAL.some((one) => one === why);

export type ToHome = About & (
  | {
    readonly kind: 'rows';
    /** Rows by their keys. `row` is null if there is no row. */
    readonly rows: readonly Effect[];
    readonly ranges: readonly FoundRange[];
  }
  | { readonly kind: 'refused'; readonly why: Refusal }
  /** Sent again and again until the outcome is known. */
  | {
    readonly kind: 'vote';
    readonly csn: number;
    readonly timestamp: number;
    /** Set for a loan (lender.ts): the home must write under this fence. */
    readonly fence?: string | undefined;
    /** The commit in a lent space, except for its timestamp. Undefined: it was only read. */
    readonly entry?: CommitEntry | undefined;
  }
  /** The commit is in the log of the space's group. */
  | { readonly kind: 'delivered' }
);

/** An update in `home` must follow the update `id` of `space` (group/predecessors.ts). */
export type OrderMessage = {
  readonly space: SpaceId;
  readonly id: UpdateId;
  /**
   * Answer only if the app's `access` lets these users read the space. The answer repeats them.
   */
  readonly readers?: readonly string[] | undefined;
  /**
   * Set if `id` has inserted a row that the update edits. Then the answer has a `proof`, and comes
   * even if `id` has not run. It repeats this text, because it holds only for that update.
   */
  readonly edit?: string | undefined;
} & (
  /** `at`: see `Predecessor.at`. */
  | { readonly kind: 'awaits'; readonly home: SpaceId; readonly at?: number | undefined }
  /** `provedAt`: the `at` of the question if `SpaceActor.provesRunUpTo` holds, or else null. */
  | {
    readonly kind: 'settled'; readonly standing: Standing; readonly provedAt?: number | null;
    readonly proof?: Proof;
  }
);

/** May the lost update `id` of `home` return, as far as `space` goes (recovery/replay-order.ts)? */
export interface TurnQuestion {
  readonly kind: 'turn';
  readonly space: SpaceId;
  readonly home: SpaceId;
  readonly id: UpdateId;
  readonly mutation: string;
  /** See `FormerPlace`. */
  readonly history: string;
  readonly us: number;
  readonly after: number;
  readonly writes: boolean;
  /** The right that the token gives, and the users about whom it asks the app's `access`. */
  readonly given: 'none' | 'r' | 'w' | 'rw';
  readonly users: readonly string[];
  /** True while a missing right may still return. */
  readonly awaitsRight: boolean;
  /** True if the device could not see whether the commit `after` is one that may return. */
  readonly isGuess?: boolean;
  /** True if this only keeps a place for a later update of the device, and needs no answer. */
  readonly isAhead?: boolean;
}

export type TurnMessage = TurnQuestion | (Pick<TurnQuestion, 'space' | 'home' | 'id'> & {
  readonly kind: 'turn-told'; readonly isTurn: boolean;
  /** The result of `encodeEffects` for `Replay.earlierRows`. */
  readonly earlierRows?: string;
});

/** A step of the two-phase commit. */
export type CommitMessage = ToParticipant | ToHome;
export type TransactionMessage = CommitMessage | OrderMessage | TurnMessage;

export const isOfOrder = (message: TransactionMessage): message is OrderMessage | TurnMessage =>
  message.kind === 'awaits' || message.kind === 'settled' || isOfTurn(message);

export const isOfTurn = (message: TransactionMessage): message is TurnMessage =>
  message.kind === 'turn' || message.kind === 'turn-told';

export type Said<Kind extends TransactionMessage['kind']> =
  TransactionMessage & { readonly kind: Kind };

export function encodeTransactionMessage(message: TransactionMessage): string {
  if (message.kind === 'rows') {
    const { rows, ...head } = message;
    return `${JSON.stringify(head)}\n${encodeEffects(rows)}`;
  }
  if (message.kind === 'prepare') {
    const { effects, ...head } = message;
    return `${JSON.stringify(head)}\n${encodeEffects(effects)}`;
  }
  if (message.kind === 'vote' && message.entry !== undefined) {
    const { entry, ...head } = message;
    return `${JSON.stringify(head)}\n${encodeEntry(entry)}`;
  }
  return JSON.stringify(message);
}

/** Undefined: the other node runs a newer version, which has other messages. */
export function decodeTransactionMessage(text: string): TransactionMessage | undefined {
  const [head = '', rest] = text.split('\n');
  // reason: the sender has proven that it is a node of this cluster.
  const message = exactJson(head) as TransactionMessage;
  switch (message.kind) {
    case 'rows': return { ...message, rows: decodeEffects(rest ?? '[]') };
    case 'prepare': return { ...message, effects: decodeEffects(rest ?? '[]') };
    case 'vote': return rest === undefined ? message : { ...message, entry: decodeEntry(rest) };
    case 'awaits':
    case 'settled':
    case 'turn':
    case 'turn-told':
    case 'read':
    case 'outcome':
    case 'refused':
    case 'forgotten':
    case 'delivered': return message;
    default: return undefined;
  }
}
