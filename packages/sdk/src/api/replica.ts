/** The replica of one browser profile or process, with all its spaces, as the app uses it. */
import type { AppDefinition, ReadTx, Rejection, SpacesTx, Tx } from '../model/index.js';
import type { Clock } from '../drivers/clock.js';
import { isSpaceId, OxbowError, type ReplicaId, type SpaceId } from '../protocol/index.js';
import * as limits from '../protocol/data/limits.js';
import type { SpaceFacts, UnfinishedSpace } from '../replica/health.js';
import type { SpaceReplica } from '../replica/space/space.js';
import { Closing, type PastOptions, type Waiting } from '../host/closing.js';
import { Across, type AcrossFeature, type LiveNames } from './across.js';
import type { ConnectedPeers } from './connected-peers.js';
import type {
  CallParts, Features, Imported, ImportOptions, SpacesOptions, SpacesPage, Transacted,
  TransactOptions,
} from './features.js';
import { seenIn, Session } from './guarantees.js';
import { badSpace, spaceClosed } from '../host/host-errors.js';
import type { Use } from '../host/replica-host.js';
import type { Seen } from './session-wait.js';
import { ReplicaHealth, SpaceHealth, type HealthSource } from './health.js';
import { INSIDES } from './insides.js';
import { INSPECTION, type Inspection } from './inspection.js';
import { promised } from '../host/promised.js';
import type { Page } from '../host/page.js';
import { refusalWatch } from './refusal-watch.js';
import { Space, type WriteListener } from './space.js';

export interface ReplicaParts<A extends AppDefinition> {
  readonly app: A;
  readonly page: Page<A>;
  readonly features: Features & AcrossFeature;
  readonly clock: Clock;
  /** Undefined: the app does not use `peers()`. */
  readonly peers?: { readonly connected: ConnectedPeers } | undefined;
  readonly onClose: () => void;
  readonly onReport: (error: OxbowError) => void;
}

/** A space that the app has open. */
interface Held<A extends AppDefinition> {
  readonly space: Space<A>;
  /** How many calls of `open` were not undone yet. */
  opens: number;
  readonly release: () => void;
}

/** The health of a space that has left the memory. */
const CLOSED: SpaceFacts = {
  links: [], csn: 0, isLoaded: false, behind: undefined, arriving: undefined, pending: 0,
  unsynced: 0, unsaved: 0, oldestPendingAt: undefined, stalled: undefined, damage: undefined,
};

/** The copy of the data on this device, as `openReplica` returns it. */
export class Replica<A extends AppDefinition> {
  readonly #parts: ReplicaParts<A>;
  readonly #closing = new Closing();
  readonly #spaces = new Map<SpaceId, Held<A>>();
  /**
   * The spaces that session tokens describe, the least recently opened first. For those that have
   * left the memory, what they held then.
   */
  readonly #used = new Map<SpaceId, Seen | undefined>();
  readonly #source: HealthSource;
  readonly #writeListeners = new Set<WriteListener<A>>();
  #closed: Promise<void> | undefined;
  /** The state of the disk and the connections. */
  readonly health: ReplicaHealth;

  constructor(parts: ReplicaParts<A>) {
    this.#parts = parts;
    this.#source = this.#healthSource();
    this.health = new ReplicaHealth(this.#source);
    parts.page.onEnd = () => {
      this.#closing.begin();
      this.#closing.end();
    };
    parts.page.onDropped = ({ space, replica }) => {
      if (this.#used.has(space)) this.#used.set(space, seenIn(replica));
    };
  }

  /** Only for other entries of this package. It may change at any time. @hidden */
  get [INSIDES](): CallParts<A> & { readonly writeListeners: Set<WriteListener<A>> } {
    return { ...this.#callParts(), writeListeners: this.#writeListeners };
  }

  /** Only for `@oxbow/sdk/inspector`. It may change at any time. */
  get [INSPECTION](): unknown {
    const { app, page, clock } = this.#parts;
    const parts: Inspection = {
      get host() {
        return page.present;
      },
      health: this.health, peers: () => this.peers, wallNow: () => clock.now(),
      presence: (space) => app.presence && this.#spaces.get(space)?.space.presence,
    };
    return parts;
  }

  /**
   * The replica id under which new spaces write. It changes only if this store turns out to be a
   * copy of another one.
   */
  get id(): ReplicaId {
    return this.#parts.page.present.machine.replica;
  }

  /**
   * The user's name as a server last verified it, or else as the app gave it. Null if nobody is
   * signed in.
   */
  get user(): string | null {
    return this.#parts.page.present.machine.user;
  }

  /**
   * Other replicas that sync with this one directly. Errors: `peers-missing`, `peers-need-https`,
   * `peers-unsupported`, `keys-unavailable`.
   */
  get peers(): ConnectedPeers {
    const { peers } = this.#parts;
    if (peers !== undefined) return peers.connected;
    throw new OxbowError('peers-missing', '`sync` has no peers(). Add it from @oxbow/sdk/peers.');
  }

  /** True after `goOffline()`. For the actual state of the connection see `health`. */
  get offline(): boolean {
    return !this.#parts.page.present.machine.isOnline;
  }

  /**
   * Opens a space: loads its stored data and keeps it in sync until `space.close()` was called as
   * often as `open`. Offline it opens with the stored data. While the space is open, the same name
   * gives the same object. Errors: `bad-space`, `too-many-spaces`, `store-newer`, `replica-closed`,
   * and the reason of the signal.
   */
  async open(name: string, waiting?: Waiting): Promise<Space<A>> {
    this.#closing.check();
    if (!isSpaceId(name)) throw badSpace(name);
    const release = await this.#hold(name, 'app', waiting);
    const known = this.#spaces.get(name);
    const held = known ?? { space: this.#spaceOf(name, 'app'), opens: 0, release };
    if (known !== undefined) release();
    held.opens += 1;
    this.#spaces.set(name, held);
    return held.space;
  }

  /**
   * Live queries over many spaces. Opens the spaces of the list in its order, and closes those that
   * leave it. The list may be a live query. A space that cannot be opened is reported and stays
   * `missing`, and the others work. Errors: `bad-argument`, `replica-closed`.
   *
   * @example
   * const names = home.live((tx) => tx.mySite.all().map(({ id }) => `{${id}}/2026-12`));
   * const due = replica.across(names).live((tx) => tx.inspection.index('byDue').limit(50).all());
   */
  across(names: readonly string[] | LiveNames): Across<A> {
    this.#closing.check();
    const { app, page, features, onReport: report } = this.#parts;
    return new Across(names, {
      app, report, dev: page.present.machine.dev,
      load: () => features.across().then(({ listedSpaces }) => (parts) =>
        listedSpaces(this.#callParts(), (name, waiting) => this.open(name, waiting), parts)),
    });
  }

  /**
   * The names of the spaces of which this device has rows, waiting updates or conflicts, in order.
   * Errors: `store-failed`, `store-unavailable`, `part-unavailable`, `replica-closed`.
   */
  async stored(): Promise<string[]> {
    const { stored } = await this.#parts.features.storedSpaces();
    this.#closing.check();
    return promised((done) => stored(this.#parts.page.present, done));
  }

  /**
   * Deletes a closed space from this device. The server keeps it, and `open` fetches it again.
   * Errors: `space-open` while any tab has it open, `space-unsynced` while updates, conflicts
   * or files wait in it, `store-failed`, `part-unavailable`, and those of `open`.
   */
  forget(name: string): Promise<void> {
    return this.#delete('forget', name);
  }

  /**
   * The spaces that have conflicts or stalled work, open or not, ordered by name. The list is the
   * same in every tab, and `health.subscribe` tells you when it changes. It is undefined for a
   * moment after the start, while the store is read.
   */
  get unfinished(): readonly UnfinishedSpace[] | undefined {
    return this.#parts.page.present.unfinished;
  }

  /**
   * Gives up the user's work in a space that the server refuses for lack of a right: deletes its
   * waiting updates, unsent files and conflicts, in all tabs. The space may be open or closed.
   * Errors: `space-not-lost` if updates or files wait that the server has not refused,
   * `leader-tab-silent`, `store-failed`, `part-unavailable`, and those of `open`.
   */
  discard(name: string): Promise<void> {
    return this.#delete('discard', name);
  }

  async #delete(how: 'forget' | 'discard', name: string): Promise<void> {
    if (!isSpaceId(name)) throw badSpace(name);
    const feature = await this.#parts.features.storedSpaces();
    this.#closing.check();
    return promised((done) => feature[how](this.#parts.page.present, name, done));
  }

  /**
   * Reads several spaces as they were at one moment. It is a linearizable read, like `space.read`,
   * of the committed rows of all these spaces. Opens the spaces, at most 256, and closes them
   * again. It takes two round trips to the server, and more while the spaces change. Rejects with
   * `read-unavailable` or `forbidden` after `timeoutMs` (default 5,000), and with the errors of
   * `open`, of `space.read` and of `fn`.
   *
   * With `at`, the rows are those of a moment in the past. The server must keep them. Then it also
   * rejects with `history-off`, `history-missing`, `date-wrong` and `bad-moment`.
   *
   * @example
   * const sum = await replica.read(['home/ann', 'home/bob'], (tx) =>
   *   balance(tx.in('home/ann')) + balance(tx.in('home/bob')));
   */
  async read<R>(
    names: readonly string[], fn: (tx: SpacesTx<ReadTx<A>>) => R, options?: PastOptions,
  ): Promise<R> {
    const { read } = await this.#parts.features.acrossSpaces();
    return read(this.#callParts(), names, fn, options);
  }

  /**
   * For backends: reads and writes rows of several spaces, in all of them or in none, without a
   * mutation and without the app's rules. The token needs the right `all` to each space. Works only
   * online.
   *
   * `fn` may run several times, because it begins again if somebody changes what it has read. So it
   * must not do anything but read and write by `tx`. The work of an `id` is done once: a second
   * call with the same spaces returns `repeated`, for at least seven days.
   *
   * Rejects with `transact-unavailable` after `timeoutMs` (default 10,000). Then call it again with
   * the same id. Other errors: `bad-transact-id`, `forbidden`, `app-outdated`, and those of `open`
   * and of `fn`.
   *
   * @example
   * await replica.transact(['home/ann', 'home/bob'], { id: 'swap-4711' }, (tx) => {
   *   const [ann, bob] = [tx.in('home/ann'), tx.in('home/bob')];
   *   const was = balance(ann);
   *   ann.account.put({ id: 'money', euros: balance(bob) });
   *   bob.account.put({ id: 'money', euros: was });
   * });
   */
  async transact<R>(
    names: readonly string[], options: TransactOptions, fn: (tx: SpacesTx<Tx<A>>) => R,
  ): Promise<Transacted<Exclude<R, Rejection>>> {
    const { transact } = await this.#parts.features.acrossSpaces();
    return transact(this.#callParts(), names, options, fn);
  }

  /**
   * Asks the server for the spaces that have data and that the user may read, ordered by name.
   * `pattern` is as in a token: a name, or its start and `*`. Errors: `list-unavailable` after
   * `timeoutMs` (default 5,000) without an answer, `server-outdated`, `bad-argument`,
   * `part-unavailable`, `replica-closed`, and the reason of the signal.
   *
   * @example
   * const { names, next } = await replica.spaces('{site-7}/*', { limit: 50 });
   */
  async spaces(pattern: string, options?: SpacesOptions): Promise<SpacesPage> {
    const { listSpaces } = await this.#parts.features.listing();
    return listSpaces(this.#callParts(), pattern, options);
  }

  /**
   * Disconnects until `goOnline()` is called. After a restart the replica connects again. Reads and
   * writes work as before.
   */
  goOffline(): void {
    this.#closing.check();
    this.#parts.page.present.goOffline();
  }

  /** Connects at once. */
  goOnline(): void {
    this.#closing.check();
    this.#parts.page.present.goOnline();
  }

  /**
   * Call this when a native app comes to the front, or the network is back. A replica that waits
   * for its next attempt connects at once, and one that is connected tests its link. It does not
   * undo `goOffline()`, and does nothing after `close()`. Web pages do this by themselves.
   *
   * @example
   * AppState.addEventListener('change', (state) => state === 'active' && replica.wake());
   */
  wake(): void {
    this.#parts.page.present.hurry();
  }

  /**
   * Asks the browser not to delete this store when disk space runs short, and returns true if it
   * agrees. Firefox then asks the user. So if you pass `persist: false`, call this from a button.
   * The answer stays in `health.storage.persisted`.
   */
  keepStorage(): Promise<boolean> {
    this.#closing.check();
    return promised<boolean>((done) => this.#parts.page.present.keepStorage(done));
  }

  /**
   * Returns a file with all updates that are not committed yet, in all spaces, open or not. It is
   * the last resort when a disk fails or the user gives up a browser. A space that cannot be read
   * is reported and left out. With `peers()`, the file also has the updates of others in the open
   * spaces. Errors: `part-unavailable`, and if nothing else is unsynced, the reason why a space
   * could not be read: `bundle-too-large`, and those of `open`.
   *
   * It lacks the bytes of files. If some are unsynced, `files-left-out` is reported.
   *
   * @example
   * const file = new Blob([await replica.exportUnsynced()]);
   */
  async exportUnsynced(): Promise<Uint8Array<ArrayBuffer>> {
    this.#closing.check();
    this.#closing.writeDrafts();
    const spaces = await new Promise<readonly SpaceId[]>((resolve) => {
      this.#parts.page.present.spacesWithUpdates(resolve);
    });
    const { exportUnsynced } = await this.#parts.features.unsyncedFiles();
    return exportUnsynced(this.#callParts(), spaces);
  }

  /**
   * Imports a file that `exportUnsynced` has written for the same user. Each update happens only
   * once, even if the file is imported twice or the replica that wrote it comes back. Waits until
   * the server has sent the data that the updates build on, for 30,000 ms unless `timeoutMs` says
   * otherwise.
   *
   * With `peers()` and `signedOnly`, the file may be from another user. This replica then brings
   * the signed updates in it to the server, each in the name of its author.
   *
   * Returns a receipt for each update of this user, by space. Keep the file until all of them are
   * `committed`. After a restart, importing it again returns receipts for the same updates.
   *
   * If a space fails, the others are still imported, and `onFailed(space, error)` is called.
   * Without `onFailed` the first such error is thrown. Errors: `bad-bundle`, `bundle-gap`,
   * `bundle-other-user`, `bundle-other-app`, `part-unavailable`, `replica-closed`, the reason of
   * the signal, and those of `open`; `access-ended` or `forbidden` if the data has not come because
   * the user may not read the space.
   */
  async importUnsynced(bytes: Uint8Array, options: ImportOptions = {}): Promise<Imported> {
    this.#closing.check();
    const { importUnsynced } = await this.#parts.features.unsyncedFiles();
    return importUnsynced(this.#callParts(), bytes, options);
  }

  /**
   * Describes what was written and seen here, so that another replica can wait until it has the
   * same.
   */
  session(): Session {
    return new Session({
      ...this.#callParts(),
      seen: () => [...this.#used].flatMap(([space, last]) => {
        const replica = this.#parts.page.present.machine.space(space);
        const seen = replica === undefined ? last : seenIn(replica);
        return seen === undefined ? [] : [[space, seen] as const];
      }),
    }, this.#parts.features);
  }

  /**
   * Disconnects, saves unsaved changes and closes the store. Later calls that write or wait fail
   * with `replica-closed`. A second call returns the same promise. Rejects with `close-unsaved` if
   * the last changes could not be saved in time.
   */
  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  #close(): Promise<void> {
    this.#closing.writeDrafts();
    this.#closing.begin();
    this.#parts.onClose();
    return promised<void>((done) => this.#parts.page.close((closed) => {
      this.#closing.end();
      done(closed);
    }));
  }

  #callParts(): CallParts<A> {
    const { app, page, clock, onReport: report } = this.#parts;
    const open: CallParts<A>['open'] = async (id, waiting) => {
      const close = await this.#hold(id, 'call', waiting);
      return { space: this.#spaceOf(id, 'call'), replica: this.#mustReplica(id), close };
    };
    return { app, page, user: this.user, clock, closing: this.#closing, open, report };
  }

  /** Keeps the space open until the returned function is called. */
  async #hold(space: SpaceId, use: Use, waiting: Waiting | undefined): Promise<() => void> {
    this.#closing.check();
    let release = (): void => undefined;
    await this.#closing.race<void>((resolve, reject) => {
      release = this.#parts.page.hold(space, use, (opened) => {
        if (opened.ok) resolve();
        else reject(opened.error);
      });
      return () => undefined;
    }, waiting).catch((error: unknown) => {
      release();
      throw error;
    });
    this.#noteUse(space);
    return release;
  }

  #noteUse(space: SpaceId): void {
    this.#used.delete(space);
    this.#used.set(space, undefined);
    for (const oldest of this.#used.keys()) {
      if (this.#used.size <= limits.spacesOpenMax) return;
      if (!this.#spaces.has(oldest)) this.#used.delete(oldest);
    }
  }

  /** Returns true if that was the last `open` of the space. */
  #closeSpace(space: Space<A>): boolean {
    const held = this.#spaces.get(space.id);
    // An object that was closed must not undo the `open` of a later one.
    if (held?.space !== space || --held.opens > 0) return false;
    this.#parts.page.present.machine.space(space.id)?.lives.closeAll();
    this.#spaces.delete(space.id);
    held.release();
    return true;
  }

  #mustReplica(space: SpaceId): SpaceReplica<A> {
    const replica = this.#parts.page.present.machine.space(space);
    if (replica === undefined) throw spaceClosed(space);
    return replica;
  }

  #spaceOf(id: SpaceId, use: Use): Space<A> {
    const { app, page, clock, features, onReport: report } = this.#parts;
    // Receipts outlive their `Space`, and work again whenever the app has a space of this name.
    const mustReplica = (): SpaceReplica<A> => {
      if (use === 'app' && !this.#spaces.has(id)) throw spaceClosed(id);
      return this.#mustReplica(id);
    };
    const health = new SpaceHealth({
      ...this.#source, now: () => clock.now(), facts: () => page.present.facts(id) ?? CLOSED,
      files: () => page.present.files?.health(id),
      conflicts: () => page.present.machine.space(id)?.conflicts().length,
    });
    const whenCurrent = (ready: () => void): (() => void) => {
      mustReplica();
      return page.ask((host) => host.machine.read(id, ready));
    };
    const onRefused = refusalWatch({
      refusal: () => page.present.machine.spaceRefusal(id),
      onChange: (fn) => this.#source.onChange(fn),
    });
    const space: Space<A> = new Space({
      id, app, features, health, closing: this.#closing, clock, whenCurrent, onRefused, report,
      page, writeListeners: this.#writeListeners,
      isOpen: () => this.#spaces.get(id)?.space === space,
      close: () => this.#closeSpace(space),
      get replica() {
        return mustReplica();
      },
    });
    return space;
  }

  #healthSource(): HealthSource {
    const { page } = this.#parts;
    return {
      storage: () => page.present.storage,
      unshared: () => page.present.unshared,
      conflicts: () => this.unfinished?.reduce((sum, { conflicts }) => sum + conflicts, 0),
      files: () => page.present.files?.health(),
      links: () => page.present.machine.links,
      onChange: (fn) => page.ask(({ machine }) => machine.onHealthChange(fn)),
    };
  }
}
