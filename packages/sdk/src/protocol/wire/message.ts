/**
 * All messages on a link, in either direction, between any pair: client and server, two replicas,
 * two tabs. To get the data of a space, a side sends `open`: "this is my summary; send me what I
 * lack, and whatever comes later". A stream of `commits` and `updates` follows. If the sender no
 * longer keeps all the missing commits, it first sends all rows (a full transfer). If both sides
 * send `open`, they synchronize in both directions. Petersen et al., SOSP'97 §3-4.
 */
import type { ReplicaId, SpaceId, Summary, VersionVector } from '../data/ids.js';
import type { CommitEntry, KeyText, Mark, Row, Update } from '../data/update.js';

/** A feature of `Hello`: large frames may come as binary ones, compressed with deflate. */
export const DEFLATE = 'deflate';
/**
 * A feature of `Hello`, together with `DEFLATE`: the small frames of a busy space may be compressed
 * against the frames before them. docs/internals/link.md has the format.
 */
export const DEFLATE_PAST = 'deflate-past';
/**
 * A feature of `Hello`, which the welcome repeats if the server agrees. The link loses no single
 * frames, so both sides send fewer acks, confirmations and pings (docs/internals/link.md).
 */
export const QUIET = 'quiet';
/**
 * A feature of `Hello`, which the welcome repeats if the server agrees. Long frames may travel in
 * slices (../exchange/slices.ts).
 */
export const SLICES = 'slices';
/**
 * A feature of `Hello`: a first load needs the rows, and not the commits that have made them. A
 * reader of the feed does not announce it.
 */
export const ROWS_FIRST = 'rows-first';
/**
 * A feature of `Hello`: a proxy has refused a message as too large, so both sides put at most
 * `limits.smallMessageChars` of updates, commits or rows into one message.
 */
export const SMALL_MESSAGES = 'small-messages';

/** The close code of a WebSocket whose proxy refuses a message as too large (RFC 6455). */
export const CLOSE_TOO_LARGE = 1009;
/**
 * The close code after a compressed frame that cannot be read. The standard code would be 1003, but
 * browsers let a page use only 1000 and 3000 to 4999.
 */
export const CLOSE_UNREADABLE = 4003;

/** The first message, from the side that opened the link. */
export interface Hello {
  readonly kind: 'hello';
  /** The oldest and the newest protocol version that the sender speaks. */
  readonly versions: readonly [oldest: number, newest: number];
  /** The sender's `SDK_VERSION`. It is missing up to 0.11, and from programs without the SDK. */
  readonly sdkVersion?: string;
  readonly app: string;
  readonly appVersion: number;
  readonly replica: ReplicaId;
  readonly token?: string;
  /**
   * The address of the leader, if the client was redirected there in vain. A leader that no client
   * can reach hands over to another node.
   */
  readonly unreachable?: string;
  /** What the sender can read beside plain frames, such as `DEFLATE`. */
  readonly features?: readonly string[];
  /** In a repeated hello: this is the answer to `Welcome.renewal`, with a fresh token. */
  readonly renewal?: number;
}
/**
 * The answer to `hello`: the protocol version for this link, and the user whom the sender has
 * recognized.
 */
export interface Welcome {
  readonly kind: 'welcome';
  readonly version: number;
  readonly replica: ReplicaId;
  readonly user: string | null;
  /** The version of the app that the sender runs. An older page can offer to reload. */
  readonly appVersion?: number;
  /**
   * The public keys of the server, if it certifies replicas so that they can sync with each other
   * (signed.ts).
   */
  readonly keys?: readonly string[];
  /** Only sent, because clients of 0.11 ask for the names of spaces only if it is true. */
  readonly lists?: boolean;
  /**
   * The names of optional features whose frames the sender understands, such as `presence`. An
   * unknown frame ends the link, so a frame is sent only if its feature is named. A welcome without
   * this list is refused, because its sender is too old to keep the order across spaces.
   */
  readonly features?: readonly string[];
  /**
   * In a repeated welcome: "your rights may have changed, so repeat your hello with a fresh token
   * and this number".
   */
  readonly renewal?: number;
  /** In a repeated welcome: "I forward most of your updates to the node with this address". */
  readonly leader?: string;
}
/**
 * "This is what I hold of the space. Send me the rest, and whatever comes later." Sending it again
 * starts again from the new summary.
 */
export interface Open {
  readonly kind: 'open';
  readonly space: SpaceId;
  /**
   * Grows with each of the sender's opens of this space on this link, also after a `leave`. The
   * answer repeats it.
   */
  readonly round: number;
  /** What the sender asks for. A server makes the commits itself, so it asks only for `updates`. */
  readonly wants: 'all' | 'updates';
  readonly summary: Summary;
  /**
   * The number of the receiver's last update that has a final outcome, as far as the sender knows;
   * 0 if it knows none.
   */
  readonly settledSeq: number;
  /**
   * The newest of the receiver's own updates that the sender knows, with or without an outcome. It
   * shows the receiver whether a copy of it exists.
   */
  readonly newest?: Mark;
  /** Only sent, because without it a client of 0.11 waits for each commit in another space. */
  readonly keepsOrder?: boolean | undefined;
  /**
   * From a server: the receiver's present right to the space. When the right changes, the server
   * sends `open` again.
   */
  readonly right?: 'r' | 'rw';
  /** Set by a server during the waiting period of a recovery. It asks again when that ends. */
  readonly recovery?: RecoveryInfo;
  /**
   * The `csn` of a full transfer of which the sender has a part. A server goes on with those rows
   * if it still has them.
   */
  readonly begunCsn?: number;
  /** From a client that has commits. */
  readonly last?: LastCommits;
}
/** Tells a client's commits from others with the same numbers, which a server on old data makes. */
export interface LastCommits {
  /** The time of the commit that the summary names. */
  readonly at: number;
  /** For a few replicas, the number of their last committed update. */
  readonly seqs: VersionVector;
}
/**
 * The answer to `open`: what the sender holds, and how far the receiver's own updates are settled
 * there. It is sent again, without a question, after everything that its summary names has been
 * sent. A receiver that still lacks something then knows that frames were lost, and asks again. A
 * receiver that has everything answers `held`.
 */
export interface Opened {
  readonly kind: 'opened';
  readonly space: SpaceId;
  readonly round: number;
  readonly summary: Summary;
  readonly settledSeq: number;
  /** The newest of the receiver's own updates that the sender knows, as in `Open`. */
  readonly newest?: Mark;
  /**
   * 0: this is the answer to `open`, and more follows. Otherwise it counts how often everything was
   * sent.
   */
  readonly completion: number;
}
/**
 * The answer to an `opened` whose `completion` is above 0: the sender of this message lacks
 * nothing.
 */
export interface Held {
  readonly kind: 'held';
  readonly space: SpaceId;
  readonly completion: number;
}
export interface Updates {
  readonly kind: 'updates';
  readonly space: SpaceId;
  /**
   * The updates of each replica come in the order of their numbers, and each update comes after
   * everything that its author had seen.
   */
  readonly updates: readonly Update[];
}
export interface Commits {
  readonly kind: 'commits';
  readonly space: SpaceId;
  readonly history: string;
  /** In csn order without gaps. */
  readonly entries: readonly CommitEntry[];
}
/**
 * Starts a full transfer of all committed rows as they are at `csn` (the base). The receiver
 * answers with `have`. The ledger is sent first, as pages of the table `LEDGER_TABLE`.
 */
export interface Transfer {
  readonly kind: 'transfer';
  readonly space: SpaceId;
  readonly history: string;
  readonly csn: number;
  /** The time and the Lamport counter of the last commit. */
  readonly at: number;
  readonly lamport: number;
  /**
   * The transfer contains the outcome of each update that was committed after this csn, unless the
   * author has seen it already (model/rows/outcome-row.ts). If absent, the transfer contains no
   * outcomes.
   */
  readonly outcomesSince?: number;
  /** The commit with which an operator has last erased the earlier ones. */
  readonly erasedCsn?: number;
  /** See `BaseSnapshot.returningCsn`. */
  readonly returningCsn?: number;
  /** See `BaseSnapshot.timestampUs`. */
  readonly timestampUs?: number;
  /**
   * The csn at which the space was last deleted. A replica with fewer commits must drop its rows.
   * Absent: the space was never deleted.
   */
  readonly deletedCsn?: number | undefined;
}
/**
 * Hashes of the pages that the receiver has already, from its own committed rows or from an
 * interrupted transfer.
 */
export interface Have {
  readonly kind: 'have';
  readonly space: SpaceId;
  readonly csn: number;
  readonly hashes: readonly string[];
  /**
   * Pages that arrived only in part. A receiver that sends this field, even empty, accepts pages in
   * parts.
   */
  readonly begun?: readonly BegunPage[];
}
export interface BegunPage {
  readonly hash: string;
  /** How many rows have arrived, counted from the start of the page. */
  readonly rows: number;
}
/**
 * The name of the table in which the ledger is sent: for each replica, its last update with a final
 * outcome. The key is the replica id, and the row is `{ seq, user, lamport, madeAt }`. Tables of
 * apps cannot have an empty name.
 */
export const LEDGER_TABLE = '';
export type PageRow = readonly [key: KeyText, row: Row];
/**
 * One page or a part of it. `rows` is left out if the receiver said that it has the page with this
 * hash.
 */
export interface Page {
  readonly kind: 'page';
  readonly space: SpaceId;
  readonly csn: number;
  /** Counts the pages of a transfer from 0 without gaps. */
  readonly index: number;
  readonly table: string;
  readonly hash: string;
  readonly rows?: readonly PageRow[];
  /** Only in a part: how many rows of the page come before these, and whether more rows follow. */
  readonly from?: number;
  readonly more?: boolean;
}
export interface Transferred {
  readonly kind: 'transferred';
  readonly space: SpaceId;
  readonly csn: number;
  readonly pages: number;
  /**
   * A checksum of the pages' hashes, in their order. Two transfers of one commit may list other
   * replicas, so a late page of the first can pass for one of the second. 0.11 leaves it out.
   */
  readonly hash?: string;
}
/**
 * Flow control: how many chars of frames were received on this link so far, of the kinds that are
 * counted (`isCounted`).
 */
export interface Ack {
  readonly kind: 'ack';
  readonly received: number;
}
export interface Leave {
  readonly kind: 'leave';
  readonly space: SpaceId;
}
/** The sender refuses something. Without `space` it refuses the whole link, which then closes. */
export interface Fail {
  readonly kind: 'fail';
  readonly code: string;
  readonly message: string;
  readonly space?: SpaceId;
  /** Only the data that the receiver of this message sends is refused. It still gets all data. */
  readonly sendingOnly?: true;
  /** After how many ms another attempt makes sense. If absent, something must be changed first. */
  readonly retryMs?: number;
  /**
   * If the whole link is refused: the URL of a server that accepts it. Connect there instead of
   * waiting.
   */
  readonly redirect?: string;
  /**
   * With `access-ended`: the history of the server. A receiver with another history learns that a
   * restore may have taken back its commits, too.
   */
  readonly history?: string;
  /** With `access-ended` and `keepOwnUpdatesDays`: when the space with the rights was deleted. */
  readonly deletedAt?: number | undefined;
}
/**
 * "Up to which csn must I read, to see everything that was acknowledged to anybody before I asked?"
 * The server first makes sure that it is still the leader. It answers after it has sent the commits
 * up to that csn, as far as flow control allows.
 */
export interface Barrier {
  readonly kind: 'barrier';
  readonly space: SpaceId;
  /** Chosen by the side that asks. The answer repeats it. */
  readonly id: number;
  /**
   * Instead, a `PastQuestion`, a `ReportTask` or the question for a ticket of files. The feature
   * that reads it checks its form. Add no further use: a new question gets a frame of its own
   * (frames.ts).
   */
  readonly past?: unknown;
  /**
   * True: "let the updates of others wait for a moment, because my `transact` keeps failing". False
   * ends that. It needs the right `all`. The server may ignore it.
   */
  readonly reserves?: boolean | undefined;
}
export interface BarrierAt {
  readonly kind: 'barrier-at';
  readonly space: SpaceId;
  readonly id: number;
  /**
   * The csn up to which the asking side must read. It belongs to the history that `opened` named on
   * this link.
   */
  readonly csn: number;
  /**
   * True if the timestamps of the space's latest commits may be in the wrong order with those of
   * other partitions, because the servers do not know the time.
   */
  readonly isUnbound?: boolean | undefined;
  /** The rows that the question asked for (`PastPage`). Then `csn` is 0 and says nothing. */
  readonly past?: unknown;
}
/**
 * The server cannot answer now. Ask again with a new `id`, but not after `history-off` and
 * `history-missing`.
 */
export interface BarrierFailed {
  readonly kind: 'barrier-failed';
  readonly space: SpaceId;
  readonly id: number;
  readonly code: string;
  /** With `history-missing`: since when the past is known, in microseconds since 1970. */
  readonly past?: unknown;
}
export interface Ping {
  readonly kind: 'ping';
}
export interface Pong {
  readonly kind: 'pong';
}

/** Messages of one space, which its `Exchange` sends and receives. */
export type SpaceMessage =
  | Open | Opened | Held | Updates | Commits | Transfer | Have | Page | Transferred | Leave
  | (Fail & { readonly space: SpaceId });

/** For linearizable reads. They belong to a space, but not to its exchange. */
export type BarrierMessage = Barrier | BarrierAt | BarrierFailed;

export type Message =
  | Hello | Welcome | Open | Opened | Held | Updates | Commits
  | Transfer | Have | Page | Transferred
  | Ack | Leave | Fail | Ping | Pong | BarrierMessage;

/** `FrameRule.isCounted` for these kinds, so that a page need not load that table. */
export const isCounted = (kind: Message['kind']): boolean =>
  kind === 'updates' || kind === 'commits' || kind === 'page';

/** A recovery that is under way, as `health.recovery` shows it. See docs/operate/recovery.md. */
export interface RecoveryInfo {
  /** When the server stops waiting for lost work at the latest, in milliseconds since 1970. */
  readonly endsAt: number;
  /** True if new updates stay pending until the recovery has ended. */
  readonly holdsNewWork: boolean;
}
