/**
 * Some methods of `Replica` and `Space` are carried out by features that few pages need. This file
 * says what the API expects of them, and what it gives them. `openReplica` supplies the code, which
 * is loaded on demand.
 */
import type { Clock } from '../drivers/clock.js';
import type { Done } from '../drivers/storage/storage.js';
import type { Closing, PastOptions, ReadOptions, Waiting } from '../host/closing.js';
import type { Page } from '../host/page.js';
import type { ReplicaHost } from '../host/replica-host.js';
import type { AppDefinition, ReadTx, Rejection, SpacesTx, Tx } from '../model/index.js';
import type {
  BundleHeader, OxbowError, SpaceId, Summary, UpdateId, Value,
} from '../protocol/index.js';
import type { PendingUpdate, SpaceReplica } from '../replica/space/space.js';
import type { SpaceHealth } from './health.js';
import type { LendingParts } from './lending.js';
import type { NewPresence } from './presence.js';
import type { Receipt } from './receipt.js';
import type { UnreadRejections } from './rejections.js';
import type { waitForSeen } from './session-wait.js';
import type { readWhenCurrent } from './space-read.js';

/** Each function loads a feature. Errors: `part-unavailable`. */
export interface Features {
  acrossSpaces(): Promise<AcrossSpaces>;
  unsyncedFiles(): Promise<UnsyncedFiles>;
  bundles(): Promise<Bundles>;
  storedSpaces(): Promise<StoredSpaces>;
  listing(): Promise<Listing>;
  sessionWait(): Promise<{ readonly waitForSeen: typeof waitForSeen }>;
  readonly reads: () => Promise<{ readonly readWhenCurrent: typeof readWhenCurrent }>;
  /** It is loaded with the replica. Undefined: the app declares no `presence`. */
  readonly newPresence?: NewPresence | undefined;
}

export interface Listing {
  listSpaces<A extends AppDefinition>(
    parts: CallParts<A>, pattern: string, options?: SpacesOptions,
  ): Promise<SpacesPage>;
}

/** Options of `replica.spaces`. */
export interface SpacesOptions extends ReadOptions {
  /**
   * Where to continue: the previous page's `next`, or the name of a space. By default, the list
   * starts with the first name.
   */
  readonly after?: string | undefined;
  /** The maximum number of names on a page, from 1 to 500. Default: 100. */
  readonly limit?: number;
}

/** One page of the space names that `replica.spaces` returns. */
export interface SpacesPage {
  /** The names on this page. A page can be short or empty even if more pages follow. */
  readonly names: readonly string[];
  /** Pass this as `after` to get the next page. It is undefined on the last page. */
  readonly next: string | undefined;
}

export interface StoredSpaces {
  stored<A extends AppDefinition>(host: ReplicaHost<A>, done: Done<SpaceId[]>): void;
  forget<A extends AppDefinition>(host: ReplicaHost<A>, space: SpaceId, done: Done<void>): void;
  discard<A extends AppDefinition>(host: ReplicaHost<A>, space: SpaceId, done: Done<void>): void;
  syncNow<A extends AppDefinition>(
    parts: CallParts<A>, goal: SyncGoal, options: SyncOptions,
  ): Promise<void>;
  /** Resolves to undefined if all pending work has reached the server. */
  deliver<A extends AppDefinition>(parts: CallParts<A>, timeoutMs: number): Promise<unknown>;
  /** Resolves to the error `close-unsaved` if work is left. */
  deliverBeforeClose<A extends AppDefinition>(parts: CallParts<A>): Promise<OxbowError | undefined>;
}

/** What was pending and open when `replica.sync` was called, before its code had loaded. */
export interface SyncGoal {
  readonly pending: readonly (readonly [SpaceId, readonly PendingUpdate[]])[];
  readonly open: readonly SpaceId[];
}

/** The options of `replica.sync`. */
export interface SyncOptions extends Waiting {
  /**
   * Keeps trying for this many milliseconds, even if the server is down. Without it, the call gives
   * up as soon as the server refuses or can't be reached, or after 30 seconds without progress.
   */
  readonly timeoutMs?: number | undefined;
}

/** A space that is open for the time of one call. */
export interface LentSpace<A extends AppDefinition> {
  readonly replica: SpaceReplica<A>;
  readonly space: {
    readonly health: Pick<SpaceHealth, 'stalled' | 'storage' | 'subscribe'>;
    receipt(id: UpdateId): Receipt | undefined;
  };
}

/** What a method of `Replica` gives to the feature that carries it out. */
export interface CallParts<A extends AppDefinition> extends LendingParts<LentSpace<A>> {
  readonly app: A;
  readonly user: string | null;
  readonly page: Pick<Page<A>, 'present' | 'ask'>;
  readonly clock: Clock;
  readonly unread: UnreadRejections;
  readonly report: (error: OxbowError) => void;
}

export interface AcrossSpaces {
  read<A extends AppDefinition, R>(
    parts: CallParts<A>, names: readonly string[], fn: (tx: SpacesTx<ReadTx<A>>) => R,
    options?: PastOptions,
  ): Promise<R>;
  transact<A extends AppDefinition, R>(
    parts: CallParts<A>, names: readonly string[], options: TransactOptions,
    fn: (tx: SpacesTx<Tx<A>>) => R,
  ): Promise<Transacted<Exclude<R, Rejection>>>;
}

/** The options of `replica.transact`. */
export interface TransactOptions extends Waiting {
  /**
   * An idempotency key of 1 to 100 characters, such as an order number. The work is done once for
   * each ID, no matter how often or by how many backends it is requested.
   */
  readonly id: string;
  /** How long to keep trying, in milliseconds. Default: 10,000. */
  readonly timeoutMs?: number;
}

/**
 * The result of `replica.transact`.
 *
 * - `applied`: this call did the work.
 * - `repeated`: an earlier call with the same ID already did it.
 * - `rejected`: your function returned `reject(…)`, so nothing was written.
 */
export type Transacted<R> =
  /** `timestamp`: see `Receipt.timestamp`. It is not enumerable. */
  | { readonly kind: 'applied'; readonly result: R; readonly timestamp?: number | undefined }
  | { readonly kind: 'repeated' }
  | { readonly kind: 'rejected'; readonly code: string; readonly detail?: Value };

export interface UnsyncedFiles {
  exportUnsynced<A extends AppDefinition>(
    parts: CallParts<A>, spaces: readonly SpaceId[],
  ): Promise<Uint8Array<ArrayBuffer>>;
  importUnsynced<A extends AppDefinition>(
    parts: CallParts<A>, bytes: Uint8Array, options: ImportOptions,
  ): Promise<Imported>;
}

/** The options of `replica.importUnsynced`. */
export interface ImportOptions extends Waiting {
  /** How long to wait for the data that the updates build on. Default: 30,000. */
  readonly timeoutMs?: number;
  /**
   * Called for each space that could not be imported, while the result contains the rest. If you
   * leave this out, the first such error is thrown after the other spaces have been imported.
   */
  readonly onFailed?: (space: string, error: unknown) => void;
  /**
   * Pass true if the file comes from someone else. Only signed updates are then imported, each on
   * behalf of its author, which requires `peers()`. Pass false for the user's own file, all of
   * whose updates are then made in their name.
   */
  readonly signedOnly: boolean;
}

/**
 * The result of `replica.importUnsynced`: a receipt for each imported update, grouped by space.
 *
 * Because another replica wrote these updates, their receipts go straight from `local` to
 * `committed`, they never appear in `conflicts`, and only that replica can undo them. If you import
 * the same file again, even after a restart, you get receipts for the same updates.
 */
export type Imported = Readonly<Record<string, readonly Receipt[]>>;

/** What a method of `Space` gives to the feature that carries it out. */
export interface BundledSpace<A extends AppDefinition> {
  readonly id: SpaceId;
  readonly replica: SpaceReplica<A>;
  readonly clock: Pick<Clock, 'now' | 'after'>;
  readonly closing: Closing;
}

export interface Bundles {
  exportBundle<A extends AppDefinition>(
    space: BundledSpace<A>, base: Summary | undefined,
  ): Promise<Uint8Array<ArrayBuffer>>;
  importBundle<A extends AppDefinition>(space: BundledSpace<A>, bytes: Uint8Array): BundleHeader;
}
