/**
 * The state of the disk, the connections and the sync, for the app to show. These objects always
 * return current values.
 */
import type { StoreCondition } from '../drivers/storage/storage.js';
import type { FilesHealth, SpaceFacts } from '../replica/health.js';
import type { Stall } from '../replica/primitives/stall.js';
import type { LinkHealth } from '../replica/links/session.js';

export interface StorageHealth {
  /** The driver in use: `indexeddb`, `memory`, `file`. */
  readonly kind: string;
  /**
   * - `ok`: everything that is `saved` survives the end of the program.
   * - `failing`: writes fail at the moment and are repeated. Nothing is lost while the program
   *   runs, but new updates are not sent.
   * - `memory`: the requested store could not be used. Updates stay `local` until another replica
   *   has them.
   */
  readonly status: 'ok' | 'failing' | 'memory';
  /** The error code if the status is not `ok`. */
  readonly code?: string;
  /**
   * False: the browser may delete the store when disk space runs short. Absent if this is not
   * known.
   */
  readonly persisted?: boolean;
  /**
   * The storage that the whole site uses, as the browser last reported it. Absent if this is not
   * known.
   */
  readonly usageBytes?: number;
  readonly quotaBytes?: number;
  /**
   * Set if the store was empty although there had been data, or if it was deleted while it was
   * open. Names the spaces whose unsynced updates or files were lost. Reported as `store-evicted`.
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

/** The health of a replica. Reading it is cheap, and the values are always current. */
export class ReplicaHealth {
  readonly #source: HealthSource;

  constructor(source: HealthSource) {
    this.#source = source;
  }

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
   * How many own updates would be lost if the browser deleted the store, because nobody else is
   * known to have them. Includes all spaces, even those that were not opened since the start; such
   * a space counts as one update until it has been read. With `tabs()`, it counts the updates of
   * all tabs.
   */
  get unsynced(): number {
    return this.#source.unshared().unsynced;
  }

  /**
   * How many own updates would be lost if the page were closed now, because they are not on disk
   * yet.
   */
  get unsaved(): number {
    return this.atRisk(this.#source.unshared());
  }

  protected atRisk({ unsynced, unsaved }: Unshared): number {
    // Updates that are saved only in memory are lost with the page.
    return this.#source.storage().kind === 'memory' ? unsynced : unsaved;
  }

  /**
   * How many conflicts the user has not acknowledged yet. For a replica, this includes closed
   * spaces and all tabs, and is undefined for a moment after the start.
   */
  get conflicts(): number | undefined {
    return this.#source.conflicts?.();
  }

  /**
   * The files on this device, in all tabs. Undefined if the app has no `files`, and for a moment
   * after the start.
   */
  get files(): FilesHealth | undefined {
    return this.#source.files?.();
  }

  /** The state of the connection over each transport. */
  get links(): readonly LinkHealth[] {
    return this.#source.links();
  }

  /**
   * True if the server answers and can commit, so that the shown data is up to date. False means
   * that changes of others may be missing, even if no own update is waiting. With `tabs()` the
   * value is the same in every tab. If a service has several addresses, one connection is enough.
   *
   * With partitions, some spaces may be online while others are not. The replica is online only if
   * all its open spaces are.
   *
   * A connection that was lost and is being replaced still counts for 2 s. A connection that died
   * silently is noticed after 30 s at most, and within 5 s after the browser has reported a change
   * of the network.
   */
  get online(): boolean {
    return this.links.some(({ state, leaderless }) =>
      (state === 'live' || state === 'resuming') && !leaderless);
  }

  /** Calls `fn` when a value here may have changed. The returned function ends the subscription. */
  subscribe(fn: () => void): () => void {
    return this.#source.onChange(fn);
  }
}

export interface SpaceHealthSource extends HealthSource {
  facts(): SpaceFacts;
  /** The present time in ms since 1970. */
  now(): number;
}

/** The health of one space: that of its replica, and the progress of the space. */
export class SpaceHealth extends ReplicaHealth {
  readonly #source: SpaceHealthSource;

  constructor(source: SpaceHealthSource) {
    super(source);
    this.#source = source;
  }

  override get links(): readonly LinkHealth[] {
    return this.#source.facts().links;
  }

  /** The number of the last commit in the committed view. */
  get csn(): number {
    return this.#source.facts().csn;
  }

  /**
   * False until this device has received committed data, or has learned that there is none. Until
   * then an empty list says nothing, so show that the data is loading, or show `stalled`. For a
   * space without any commit, this is known only after the server has answered, again after each
   * start.
   */
  get loaded(): boolean {
    return this.#source.facts().isLoaded;
  }

  /**
   * True while the first rows may still arrive. Offline on a new device they cannot, and an app
   * that waited for them would not work.
   */
  get loading(): boolean {
    const { isLoaded, stalled, links } = this.#source.facts();
    if (isLoaded) return false;
    return this.online ? stalled === undefined : links.some(({ state }) => state === 'connecting');
  }

  /**
   * How many commits exist that this replica does not have yet. Undefined until another replica or
   * the server has reported a number.
   */
  get behind(): number | undefined {
    return this.#source.facts().behind;
  }

  /**
   * While all committed data is being transferred, as to a new device: how many rows have arrived
   * so far. Otherwise undefined. No row is shown before all of them are here. The total number is
   * not known in advance.
   */
  get arriving(): number | undefined {
    return this.#source.facts().arriving;
  }

  /** How many own updates are not committed yet. */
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
   * The age of the oldest pending update in ms. Undefined if there is none. Show it to the user,
   * because it grows while nothing can be sent.
   */
  get oldestPendingMs(): number | undefined {
    const at = this.#source.facts().oldestPendingAt;
    return at === undefined ? undefined : Math.max(0, this.#source.now() - at);
  }

  /**
   * Set if a part of the space could not be read from disk when it was opened: `store-damaged`, and
   * what was lost.
   */
  get damage(): Stall | undefined {
    return this.#source.facts().damage;
  }

  /** See `Space.right`. */
  get right(): SpaceFacts['right'] {
    return this.#source.facts().right;
  }

  /** The reason if updates cannot be sent or received. Undefined while all is well. */
  get stalled(): Stall | undefined {
    return this.#source.facts().stalled;
  }
}
