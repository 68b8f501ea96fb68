/**
 * The interface between a replica and a disk: four ordered collections of text, and atomic batches.
 * Drivers do not decide how data is laid out (replica/disk/layout.ts does). They answer through
 * callbacks in a later turn, so that one loop, real or simulated, decides the order. Each driver
 * passes the tests in `laws/storage-laws.ts`.
 */
import type { OxbowError, Piece } from '../../protocol/index.js';

export const COLLECTIONS = ['meta', 'updates', 'entries', 'pages'] as const;
export type Collection = (typeof COLLECTIONS)[number];

/**
 * Keys can contain any code units, at most `limits.storeKeyUnitsMax`. Values are well-formed text
 * (no lone surrogates), like JSON text.
 */
export type StoreOp =
  | {
      readonly kind: 'put';
      readonly collection: Collection;
      readonly key: string;
      readonly value: string;
    }
  | { readonly kind: 'delete'; readonly collection: Collection; readonly key: string };

/** A range of keys, compared by code units. It includes `from` and excludes `to`. */
export interface KeyRange {
  readonly from: string;
  readonly to: string;
}

export type Done<T> = (
  result:
    | { readonly ok: true; readonly value: T }
    | { readonly ok: false; readonly error: OxbowError },
) => void;

/** Whether the browser may evict the store, and how full it is. Missing fields are not known. */
export interface StoreCondition {
  /**
   * False: if disk space runs short, or after a week without use in Safari, the browser may delete
   * everything.
   */
  readonly persisted?: boolean;
  readonly usageBytes?: number;
  readonly quotaBytes?: number;
}

export interface Store {
  /** `indexeddb`, `memory`, `file`, `sqlite`: shown in `health.storage`. */
  readonly kind: string;
  /**
   * True if the database did not exist and this call has created it. If the store had data before,
   * the browser has deleted that data.
   */
  readonly fresh: boolean;
  /** Whether the store detects damaged records of `pages`. It returns them with an empty value. */
  readonly checksPages?: boolean | undefined;
  /**
   * Returns pairs in key order. It sees every write that was asked for before it. A record that
   * cannot be read has an empty value; the caller decides what that means. Errors: `store-closed`,
   * `store-lost`, `store-failed`, `store-newer`, `store-busy`.
   */
  read(
    collection: Collection,
    range: KeyRange,
    done: Done<readonly (readonly [key: string, value: string])[]>,
  ): void;
  /**
   * Writes all operations, in their order, or none. `done` reports success only after the
   * transaction has completed: `saved` means exactly this. `unless`: if `meta` has this key,
   * nothing is written (`store-key-taken`). Only stores that can be shared check it. Errors: those
   * of `read`, `store-full`, `store-key-too-long`.
   */
  write(ops: readonly StoreOp[], done: Done<void>, unless?: string): void;
  /** Completes everything that was asked for before, then refuses all calls with `store-closed`. */
  close(done: Done<void>): void;
  /**
   * Releases the store at once, because the page is about to be frozen and another page may open
   * the store in the meantime. The platform completes or drops writes that have begun, and nothing
   * is written after them. Absent if only the end of the program releases the store.
   */
  leave?(): void;
  /**
   * Set by the owner. Called once, with the reason, when the store can no longer be used unless it
   * is renewed.
   */
  onLost?: ((error: OxbowError) => void) | undefined;
  condition?(done: Done<StoreCondition>): void;
  /** Asks the browser not to evict the store. Then returns the new condition of the store. */
  readonly keep?: ((done: Done<StoreCondition>) => void) | undefined;
  /**
   * Whether `keep` should be called without a request by the app, as soon as there is something to
   * lose.
   */
  readonly asksToBeKept?: boolean;
  /**
   * After `store-lost`: creates an empty store in the same place. Errors: those of `Storage.open`.
   */
  readonly renew?: ((done: Done<void>) => void) | undefined;
  /**
   * Set if an earlier store with this name is gone, because it was evicted or deleted. Lists the
   * spaces whose own updates had no final outcome yet, so they may be lost. Only the browser driver
   * sets this, from a note outside of the store (store-witness.ts). It does so each time the store
   * is opened or created again, until a tab that has seen the loss calls `noteUnsettled`.
   */
  readonly vanished?: readonly string[] | undefined;
  /**
   * A text that changes each time the store is deleted on purpose. The field has the text from when
   * the store was opened. If it has changed since, the store must not be created again.
   */
  readonly deletion?: string | undefined;
  /**
   * Notes whether the store holds own updates of this space that have no final outcome yet. If the
   * store is lost, `vanished` lists these spaces. Updates that the server has received also count
   * until they have an outcome.
   */
  noteUnsettled?(space: string, hasUnsettled: boolean): void;
}

/**
 * Where the files of a replica lie. Each copy of a file has a place, with a note and the pieces of
 * the file. Writes to one place take effect in the order of the calls. Errors: those of
 * `Store.write`.
 */
export interface ChunkStore {
  /** The notes of all places. */
  notes(done: Done<readonly string[]>): void;
  /** The first write to a place is its note. */
  note(place: string, text: string, done: Done<void>): void;
  /** Undefined if the piece is missing or cannot be read any more. */
  get(place: string, piece: Piece, done: Done<Uint8Array<ArrayBuffer> | undefined>): void;
  put(place: string, piece: Piece, bytes: Uint8Array<ArrayBuffer>, done: Done<void>): void;
  /** Deletes the note and the pieces, if there are any. */
  remove(place: string, done: Done<void>): void;
  close?(): void;
  /** Set by the owner. Called when the store was deleted. It is empty afterwards. */
  onLost?: (() => void) | undefined;
}

export interface Storage {
  /** Errors: `store-in-use`, `store-newer`, `store-unavailable`. */
  open(done: Done<Store>): void;
  /**
   * The name under which the tabs of a browser profile share this store. Absent if it cannot be
   * shared.
   */
  readonly sharedName?: string;
  /**
   * Like `open`, but other tabs may share the store. They must agree on who writes
   * (fenced-store.ts). Errors: `store-in-use` if another tab has opened the store alone.
   */
  share?(done: Done<Store>): void;
  /**
   * Deletes everything for good. Errors: `store-in-use`, `store-unavailable`. Apps call
   * `destroyStorage`, which also takes care of other tabs.
   */
  destroy?(done: Done<void>): void;
  /**
   * The store for files, or the name of an IndexedDB database for them. `destroy` deletes it, too.
   * If this is absent, files lie in the replica's own store, as text.
   */
  readonly chunks?: ChunkStore | string;
}
