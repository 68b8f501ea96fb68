/** What the machine for files asks of its host. Each call answers in a later turn. */
import type { FileId, OxbowError, Piece, SpaceId } from '../../../protocol/index.js';
import type { RecordCheck } from '../../../protocol/data/record-check.js';
import type { SpaceReplica } from '../../../replica/space/space.js';
import type { Done } from './task.js';

export type Bytes = Uint8Array<ArrayBuffer>;

/** Names one piece of a file. */
export interface FilePiece {
  readonly space: SpaceId;
  readonly id: FileId;
  readonly piece: Piece;
}

/** A file that must follow its row to another space (moves.ts). */
export interface Move {
  readonly id: FileId;
  readonly from: SpaceId;
  /** True once the app was told that the copy fails. `Copy.usedAt` then says when. */
  readonly isReported?: boolean;
}

/** What this device has of one file. The store keeps it as a note beside the pieces. */
export interface Copy {
  /**
   * Where the pieces lie. It is random, so dropping an old copy cannot hit the same content that
   * another tab is adding.
   */
  readonly place: string;
  readonly space: SpaceId;
  /** Absent while the file is being added. */
  readonly id?: FileId;
  /** Set instead of `id` if the note has no pieces, and stands for a copy that is still due. */
  readonly move?: Move;
  /** The number of the tab that has begun the copy. */
  readonly seat: number;
  /** How many bytes are here, from the start of the file. */
  readonly bytes: number;
  /**
   * True if the leader tab has decided to send the file. It is saved for the time in which the
   * space is closed. While the space is open, `Cache.isUnsent` knows sooner.
   */
  readonly isUnsent?: boolean;
  /** True from `add` until an update or a row names the file. */
  readonly isFresh?: boolean;
  /** True if the server lacks the file, and the last search has found no reason to send it. */
  readonly isUnnamed?: boolean;
  /** True after `cancel`. Then only a row of the tentative view is a reason to send the file. */
  readonly isCancelled?: boolean;
  /** True if `keep` named the file when the app last used it in this space. */
  readonly isKept?: boolean;
  /** True if a row named the file when `keepOffline` last looked at this space. */
  readonly isPinned?: boolean;
  /** In ms since 1970. For an unsent file also when something was last found to name it. */
  readonly usedAt: number;
  /** The last commit of the space when the file became unsent. */
  readonly csn: number;
}

/** How far an upload is. */
export interface Progress {
  readonly sentBytes: number;
  /** Why the last attempt has failed. */
  readonly error?: { readonly code: string; readonly message: string } | undefined;
}

/** What a tab tells all tabs of its browser, also itself. `seat` is its tab number. */
export type FileMessage =
  | { readonly kind: 'made' | 'changed'; readonly copy: Copy }
  | { readonly kind: 'gone'; readonly place: string }
  | { readonly kind: 'progress'; readonly place: string; readonly progress: Partial<Progress> }
  /** The tab has started, and asks the others to repeat their wishes. */
  | { readonly kind: 'hello'; readonly seat: number }
  | {
      readonly kind: 'keep'; readonly seat: number; readonly space: SpaceId;
      readonly ids: readonly FileId[];
    }
  | { readonly kind: 'budget'; readonly bytes: number }
  /** The disk is full. */
  | { readonly kind: 'full' }
  /** From the leader tab: the spaces in which it can ask peers (peer-files.ts). */
  | { readonly kind: 'near'; readonly seat: number; readonly spaces: readonly SpaceId[] }
  /** Asks the leader tab for a piece that only peers may have. */
  | { readonly kind: 'fetch'; readonly ask: string; readonly what: FilePiece }
  /** `text`: the bytes as base64, because a channel need only carry JSON. */
  | { readonly kind: 'fetched'; readonly ask: string; readonly text?: string | undefined };

export interface FileHttpRequest {
  readonly method: 'GET' | 'POST';
  readonly url: string;
  readonly body?: Bytes | undefined;
}

export interface FileHttpAnswer {
  readonly status: number;
  readonly bytes: Bytes;
}

export interface FileOutputs {
  /** See `ChunkStore`. */
  readonly store: {
    notes(done: Done<readonly string[]>): void;
    note(place: string, text: string, done: Done<void>): void;
    get(place: string, piece: Piece, done: Done<Bytes | undefined>): void;
    /** What the store's own checksum says about a result of `get`. */
    checkOf?(bytes: Bytes): RecordCheck | undefined;
    put(place: string, piece: Piece, bytes: Bytes, done: Done<void>): void;
    remove(place: string, done: Done<void>): void;
    close?(): void;
  };
  /** The returned function abandons the request. A later answer is ignored. */
  http(request: FileHttpRequest, done: Done<FileHttpAnswer>): () => void;
  sha256(bytes: Bytes, done: Done<Uint8Array>): void;
  /** HMAC-SHA-256 of texts in UTF-8. */
  hmac(key: string, text: string, done: Done<Uint8Array>): void;
  /** The number of this tab. */
  readonly tabNumber: number;
  /** Sends to the other tabs. */
  post(message: FileMessage): void;
  /** True if this tab has the replica's disk and network. */
  isLeaderTab(): boolean;
  /** True if the store ends with the page. */
  isVolatile(): boolean;
  /** Brings a space into memory, without keeping it there. */
  want(space: SpaceId, done: Done<SpaceReplica>): void;
  /** Notes outside of the store whether the space has unsent files, for `store-evicted`. */
  unsent(space: SpaceId, isSo: boolean): void;
  newId(): string;
  /** In ms since 1970. */
  wallNow(): number;
  /** In ms, and never decreasing. */
  now(): number;
  after(delayMs: number, task: () => void): () => void;
  report(error: OxbowError): void;
}
