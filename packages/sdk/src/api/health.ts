/**
 * The state of the disk, the connections and the sync, for the app to show. These objects always
 * return current values.
 */
import type { StoreCondition } from '../drivers/storage/storage.js';
import type { FilesHealth, SpaceFacts } from '../replica/health.js';
import type { Stall } from '../replica/primitives/stall.js';
import type { LinkHealth } from '../replica/links/session.js';
import type { RecoveryInfo } from '../protocol/wire/message.js';
import type { SpaceRight } from '../replica/space/known-right.js';

/** The state of the store on this device, as `health.storage` shows it. */
export interface StorageHealth {
  /** The storage driver in use, such as `indexeddb`, `memory` or `file`. */
  readonly kind: string;
  /**
   * With `ok`, everything that is `saved` survives a restart. With `failing`, writes are failing
   * and being retried; nothing is lost while the program runs, but new updates are not sent. With
   * `memory`, the store that you asked for could not be used, so updates stay `local` until another
   * replica has them.
   */
  readonly status: 'ok' | 'failing' | 'memory';
  /** The error code if the status is not `ok`. */
  readonly code?: string;
  /** False if the browser may delete the store when disk space runs low. Absent if unknown. */
  readonly persisted?: boolean;
  /** How much storage the whole site uses, as the browser last reported. Absent if unknown. */
  readonly usageBytes?: number;
  /** How much storage the browser allows the site. Absent if unknown. */
  readonly quotaBytes?: number;
  /**
   * Set if the store used to have data but was found empty, or was deleted while it was open. It
   * lists the spaces whose unsynced updates, files or conflicts were lost. This is also reported as
   * `store-evicted`.
   */
  readonly evicted?: { readonly unsynced: readonly string[] };
}

interface Unshared {
  readonly unsynced: number;
  readonly unsaved: number;
}

/** Where the health objects get their values: the host and the replica's state machine. */
export interface HealthSource {
  storage(): {
    readonly kind: string;
    readonly condition: StoreCondition;
    readonly failing: { readonly code: string } | undefined;
    readonly loss: { readonly code: string } | undefined;
    readonly evicted: StorageHealth['evicted'];
  };
  /** Counts the own updates that only this replica has, and those that are not even on its disk. */
  unshared(): Unshared;
  conflicts?(): number | undefined;
  files?(): FilesHealth | undefined;
  links(): readonly LinkHealth[];
  onChange(fn: () => void): () => void;
}

/**
 * The state of a replica's storage and connections. The values are always current and cheap to
 * read.
 */
export class ReplicaHealth {
  readonly #source: HealthSource;

  constructor(source: HealthSource) {
    this.#source = source;
  }

  /** Whether the store works, and how full it is. */
  get storage(): StorageHealth {
    const { kind, condition, failing, loss, evicted } = this.#source.storage();
    const cause = failing ?? loss;
    return {
      kind,
      status: failing ? 'failing' : loss ? 'memory' : 'ok',
      ...(cause && { code: cause.code }),
      ...condition,
      ...(evicted && { evicted }),
    };
  }

  /**
   * How many of your updates would be lost if the browser deleted the store, because no one else is
   * known to have them. This covers all spaces, and all tabs if you use `tabs()`. A space that has
   * not been opened since startup counts as one update until it has been read.
   */
  get unsynced(): number {
    return this.#source.unshared().unsynced;
  }

  /**
   * How many of your updates would be lost if the page closed now, because they are not on disk
   * yet.
   */
  get unsaved(): number {
    return this.atRisk(this.#source.unshared());
  }

  /**
   * True if some updates are `unsaved` because the storage doesn't work, and not just for the
   * moment that a write takes. Tell the user to keep the page open, and don't offer a reload.
   */
  get cannotSave(): boolean {
    return this.storage.status !== 'ok' && this.unsaved > 0;
  }

  /** @hidden */
  protected atRisk({ unsynced, unsaved }: Unshared): number {
    // Updates that are saved only in memory are lost with the page.
    return this.#source.storage().kind === 'memory' ? unsynced : unsaved;
  }

  /**
   * How many conflicts the user has not dealt with yet. On a replica, this includes closed spaces
   * and all tabs, and is undefined for a moment after startup.
   */
  get conflicts(): number | undefined {
    return this.#source.conflicts?.();
  }

  /**
   * The state of the files on this device, across all tabs. It is undefined if the app doesn't
   * declare `files`, and for a moment after startup.
   */
  get files(): FilesHealth | undefined {
    return this.#source.files?.();
  }

  /** The state of the connection over each transport. */
  get links(): readonly LinkHealth[] {
    return this.#source.links();
  }

  /**
   * True if the server is answering and can commit, which means that the data on screen is up to
   * date. If it is false, other people's changes may be missing even though you have no pending
   * updates. With `tabs()`, every tab has the same value. If a service has several addresses, a
   * connection to one of them is enough.
   *
   * In a partitioned cluster, some spaces can be online while others are not. The replica counts as
   * online only if all its open spaces are.
   *
   * The value stays true for 2 seconds while a lost connection is being replaced. A connection that
   * dies silently is noticed within 30 seconds (45 if nothing is pending), or within 5 seconds if
   * the browser reports a network change.
   */
  get online(): boolean {
    return this.links.some(({ state, leaderless }) =>
      (state === 'live' || state === 'resuming') && !leaderless);
  }

  /**
   * True if the user must log in again before anything can sync, because your token route has
   * answered with the status 401. Their changes wait on the device. All tabs have the same value.
   */
  get loginRequired(): boolean {
    return this.links.some(({ code }) => code === 'login-required');
  }

  /** Calls `fn` when any of these values may have changed. Returns a function that unsubscribes. */
  subscribe(fn: () => void): () => void {
    return this.#source.onChange(fn);
  }
}

export interface SpaceHealthSource extends HealthSource {
  facts(): SpaceFacts;
  /** The present time in ms since 1970. */
  now(): number;
}

/**
 * The health of one space: everything in {@link ReplicaHealth}, plus how far the space has synced.
 */
export class SpaceHealth extends ReplicaHealth {
  readonly #source: SpaceHealthSource;

  constructor(source: SpaceHealthSource) {
    super(source);
    this.#source = source;
  }

  override get links(): readonly LinkHealth[] {
    return this.#source.facts().links;
  }

  /** The sequence number of the last commit that this replica has applied. */
  get csn(): number {
    return this.#source.facts().csn;
  }

  /**
   * True once this device has received the committed data, or has learned that there is none. Until
   * then, an empty list doesn't mean that the space is empty, so show a loading state or `stalled`.
   * If a space has no commits at all, the server has to confirm that again after each startup.
   */
  get loaded(): boolean {
    return this.#source.facts().isLoaded;
  }

  /**
   * True while the first download is under way, which is what `replica.open` waits for. It is
   * false if the device is offline, an attempt to connect has failed, the server refuses the space,
   * or nothing has arrived for 30 seconds.
   */
  get loading(): boolean {
    const { isLoaded, isDownloadStuck, links } = this.#source.facts();
    if (isLoaded) return false;
    if (this.online) return !isDownloadStuck;
    // A link has a `reason` once an attempt has failed, and its further attempts don't count.
    return links.some(({ state, reason }) => state === 'connecting' && reason === undefined);
  }

  /**
   * How many commits this replica is missing. It is undefined until the server or another replica
   * has reported how many exist.
   */
  get behind(): number | undefined {
    return this.#source.facts().behind;
  }

  /**
   * How many rows have arrived so far during a full download, such as on a new device, and
   * otherwise undefined. The total is not known in advance, and no rows are shown until all of them
   * have arrived.
   */
  get arriving(): number | undefined {
    return this.#source.facts().arriving;
  }

  /**
   * How many of your updates are not committed yet. This can be fewer than `space.pending()` lists,
   * because that also has other people's.
   */
  get pending(): number {
    return this.#source.facts().pending;
  }

  override get unsynced(): number {
    return this.#source.facts().unsynced;
  }

  override get unsaved(): number {
    return this.atRisk(this.#source.facts());
  }

  /**
   * The age of the oldest pending update in milliseconds, or undefined if there is none. It keeps
   * growing while nothing can be sent, so it is worth showing to the user.
   */
  get oldestPendingMs(): number | undefined {
    const at = this.#source.facts().oldestPendingAt;
    return at === undefined ? undefined : Math.max(0, this.#source.now() - at);
  }

  /**
   * Set if part of the space could not be read from disk when it was opened. The code is
   * `store-damaged`, and the message says what was lost.
   */
  get damage(): Stall | undefined {
    return this.#source.facts().damage;
  }

  /**
   * Set while a restored server waits for devices to bring lost work back, so that rows may still
   * be missing. Without a connection, it is what the server last said to this page.
   */
  get recovery(): RecoveryInfo | undefined {
    return this.#source.facts().recovery;
  }

  /**
   * True if this page is older than the app's `minVersion` and has received migrated rows, from any
   * space or named query, so that `mutate` throws `app-outdated`. Ask the user to reload. Their
   * earlier changes still sync.
   */
  get reloadRequired(): boolean {
    return this.#source.facts().isOutdated === true;
  }

  /** The user's right to the space, as in `Space.right`. */
  get right(): SpaceRight | undefined {
    return this.#source.facts().right;
  }

  /**
   * Why updates cannot be sent or received, or undefined if all is well. Look here first if nothing
   * syncs.
   */
  get stalled(): Stall | undefined {
    return this.#source.facts().stalled;
  }
}
