/** The replica of one browser profile or process, with all its spaces, as the app uses it. */
import type { AppDefinition, ReadTx, Rejection, SpacesTx, Tx } from '../model/index.js';
import type { Clock } from '../drivers/clock.js';
import { isSpaceId, OxbowError, type ReplicaId, type SpaceId } from '../protocol/index.js';
import { explain } from '../protocol/data/explain.js';
import * as limits from '../protocol/data/limits.js';
import { mustKnowOptions } from '../protocol/data/known-options.js';
import type { SpaceFacts, UnfinishedSpace } from '../replica/health.js';
import type { SpaceReplica } from '../replica/space/space.js';
import { Closing, closeUnsaved, type PastOptions, type Waiting } from '../host/closing.js';
import { Across, type AcrossFeature, type LiveNames } from './across.js';
import { mustBeOptions } from './arguments.js';
import type { ConnectedPeers } from './connected-peers.js';
import type {
  CallParts, Features, Imported, ImportOptions, SpacesOptions, SpacesPage, SyncOptions,
  Transacted, TransactOptions,
} from './features.js';
import { seenIn, Session } from './guarantees.js';
import { badSpace, spaceClosed } from '../host/host-errors.js';
import type { Use } from '../host/replica-host.js';
import type { Seen } from './session-wait.js';
import { ReplicaHealth, SpaceHealth, type HealthSource } from './health.js';
import { INSIDES } from './insides.js';
import { INSPECTION, type Inspection } from './inspection.js';
import { loadGuard } from './load-guard.js';
import { promised } from '../host/promised.js';
import type { Page } from '../host/page.js';
import { refusalWatch } from './refusal-watch.js';
import { errorOfRejected, UnreadRejections } from './rejections.js';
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

/** The options of `replica.open`. */
export interface OpenSpaceOptions extends Waiting {
  /**
   * Pass false to get the space before its first download has ended, so that a page can show the
   * progress. Until it is `loaded`, a query finds none of the server's rows. Default: true.
   */
  readonly wait?: boolean;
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
  isDownloadStuck: false,
};

/**
 * The copy of your data on this device. {@link openReplica} returns it, and you call its `open`
 * method to get a {@link Space} that you can read and write. See docs/build/replica.md.
 */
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
  readonly #unread = new UnreadRejections();
  /** Resolves when the replica is closed, to an error if something was lost with its memory. */
  #loss: Promise<OxbowError | undefined> | undefined;
  #closed: Promise<void> | undefined;
  /** The state of the replica's storage and connections. */
  readonly health: ReplicaHealth;

  constructor(parts: ReplicaParts<A>) {
    this.#parts = parts;
    this.#source = this.#healthSource();
    this.health = new ReplicaHealth(this.#source);
    parts.page.onEnd = () => {
      this.#closing.begin();
      this.#closing.end();
      this.#closing.withdrawal.begin(parts.onReport);
    };
    parts.page.onDropped = ({ space, replica }) => {
      if (this.#used.has(space)) this.#used.set(space, seenIn(replica));
      this.#unread.noteDropped({ space, replica }, parts.page.present.storage.kind !== 'memory');
    };
  }

  /** Only for other entries of this package. It may change at any time. @hidden */
  get [INSIDES](): CallParts<A> & {
    readonly writeListeners: Set<WriteListener<A>>;
    readonly features: Features;
  } {
    const { features } = this.#parts;
    return { ...this.#callParts(), writeListeners: this.#writeListeners, features };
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
   * The replica ID that newly opened spaces write under. It changes only if this store turns out to
   * be a copy of another one.
   */
  get id(): ReplicaId {
    return this.#parts.page.present.machine.replica;
  }

  /**
   * The user's ID as a server last verified it, or until then as you passed it to `openReplica`. It
   * is null if nobody is signed in.
   */
  get user(): string | null {
    return this.#parts.page.present.machine.user;
  }

  /**
   * The other replicas that sync directly with this one.
   *
   * Errors: `peers-missing`, `peers-need-https`, `peers-unsupported`, `keys-unavailable`.
   */
  get peers(): ConnectedPeers {
    const { peers } = this.#parts;
    if (peers !== undefined) return peers.connected;
    throw new OxbowError('peers-missing', explain('`sync` has no peers(). Add it from @oxbow/sdk/peers.'));
  }

  /**
   * True if you have called `goOffline()`. For the actual state of the connection, use `health`.
   */
  get offline(): boolean {
    return !this.#parts.page.present.machine.isOnline;
  }

  /**
   * Opens a space: loads its stored data, even offline, and keeps it in sync. The space stays open
   * until you have called `space.close()` once for each call to `open`, and until then the same
   * name returns the same object.
   *
   * If this device doesn't have the space yet, the call waits for the first download while
   * `health.loading` is true. Without a server it still resolves, with `health.loaded` false.
   * In the handler of a job or feed, it waits until the space is up to date, as `space.read` does.
   *
   * Errors: `bad-space`, `too-many-spaces`, `store-newer`, `replica-closed`, or the signal's
   * reason. In such a handler, also `space-not-loaded` and the errors of `space.read`.
   */
  async open(name: string, options?: OpenSpaceOptions): Promise<Space<A>> {
    this.#closing.check();
    if (!isSpaceId(name)) throw badSpace(name);
    mustKnowOptions('replica.open', options, { wait: true, signal: true });
    const release = await this.#hold(name, 'app', options);
    const known = this.#spaces.get(name);
    const held = known ?? { space: this.#spaceOf(name, 'app'), opens: 0, release };
    if (known !== undefined) release();
    held.opens += 1;
    this.#spaces.set(name, held);
    const { space } = held;
    if (options?.wait === false) return space;
    try {
      if (space.health.loading) await this.#whileLoading(space.health, options);
      loadGuard.check?.(() => (space.health.loaded ? undefined : name));
      if (loadGuard.catchUp) await loadGuard.catchUp(space, options?.signal);
    } catch (error) {
      space.close();
      throw error;
    }
    return space;
  }

  async #whileLoading(health: SpaceHealth, waiting: Waiting | undefined): Promise<void> {
    await this.#closing.race<void>((resolve) => health.subscribe(() => {
      // A page in the back/forward cache goes on with the download when it returns.
      if (!health.loading && !this.#parts.page.present.awaitsReturn) resolve();
    }), waiting);
    // Closing ends the connections, and with them the download.
    this.#closing.check();
  }

  /**
   * Lets you query many spaces as if they were one. The spaces are opened in the order of the list,
   * which may itself be a live query, and are closed when they leave it. If a space cannot be
   * opened, the error is reported and the space stays in `missing`, while the others keep working.
   *
   * Errors: `bad-argument`, `replica-closed`.
   *
   * @example
   * ```ts
   * const names = home.live((tx) =>
   *   tx.mySite.all().map((site) => `{${site.id}}/2026-12`),
   * );
   * const due = replica
   *   .across(names)
   *   .live((tx) => tx.inspection.index('byDue').limit(50).all());
   * ```
   */
  across(names: readonly string[] | LiveNames): Across<A> {
    this.#closing.check();
    const { app, page, features, onReport: report } = this.#parts;
    return new Across(names, {
      app, report, dev: page.present.machine.dev, withdrawal: this.#closing.withdrawal,
      load: () => features.across().then(({ listedSpaces }) => (parts) => listedSpaces(
        this.#callParts(), (name, { signal }) => this.open(name, { signal, wait: false }), parts)),
    });
  }

  /**
   * Returns the sorted names of the spaces for which this device has rows, pending updates or
   * conflicts.
   *
   * Errors: `store-failed`, `store-unavailable`, `part-unavailable`, `replica-closed`.
   */
  async stored(): Promise<string[]> {
    const { stored } = await this.#parts.features.storedSpaces();
    this.#closing.check();
    return promised((done) => stored(this.#parts.page.present, done));
  }

  /**
   * Deletes a closed space from this device. The server keeps the space, so `open` downloads it
   * again.
   *
   * Errors: `space-open` if any tab has it open, `space-unsynced` if it has pending updates,
   * conflicts or unsent files, `store-failed`, `part-unavailable`, and the errors of `open`.
   */
  forget(name: string): Promise<void> {
    return this.#delete('forget', name);
  }

  /**
   * Lists the spaces, open or closed, that have conflicts or stalled work, ordered by name. The
   * list is the same in every tab, and `health.subscribe` tells you when it changes. It is
   * undefined for a moment after startup, while the store is being read.
   */
  get unfinished(): readonly UnfinishedSpace[] | undefined {
    return this.#parts.page.present.unfinished;
  }

  /**
   * Throws away the user's unsent work in a space that they no longer have the right to write. This
   * deletes the space's pending updates, unsent files and conflicts in all tabs, whether the space
   * is open or closed.
   *
   * If the space is stalled with `update-newer`, this gives up only the updates that need a newer
   * version of the app. They become conflicts, and the rest of the work commits.
   *
   * Errors: `space-not-lost` if there are pending updates or files that the server has not refused,
   * `leader-tab-silent`, `store-failed`, `part-unavailable`, and the errors of `open`.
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
   * Reads the committed rows of up to 256 spaces as they all were at one moment. Like `space.read`,
   * this is a linearizable read. It opens the spaces, closes them afterwards, and takes two round
   * trips to the server, or more if the spaces are changing. Pass `at` to read a moment in the
   * past, which works only if the server keeps history.
   *
   * Errors: `read-unavailable` or `forbidden` after `timeoutMs` (default 5,000), and the errors of
   * `open`, `space.read` and `fn`. With `at`, it can also reject with `history-off`,
   * `history-missing`, `date-wrong` or `bad-moment`.
   *
   * @example
   * ```ts
   * const total = await replica.read(['home/ann', 'home/bob'], (tx) => {
   *   return balance(tx.in('home/ann')) + balance(tx.in('home/bob'));
   * });
   * ```
   */
  async read<R>(
    names: readonly string[], fn: (tx: SpacesTx<ReadTx<A>>) => R, options?: PastOptions,
  ): Promise<R> {
    const { read } = await this.#parts.features.acrossSpaces();
    return read(this.#callParts(), names, fn, options);
  }

  /**
   * Lets a backend read and write several spaces in one atomic transaction, without a mutation and
   * without the app's rules. It works only online, and the token needs the right `all` to each
   * space.
   *
   * `fn` starts again if somebody changes what it has read, so it must do nothing except read and
   * write through `tx`. Each `id` takes effect only once: for at least seven days, another call
   * with the same `id` and spaces returns `repeated`.
   *
   * If the call rejects with `transact-unavailable` after `timeoutMs` (default 10,000), call it
   * again with the same `id`. Other errors: `bad-transact-id`, `forbidden`, `app-outdated`, and the
   * errors of `open` and `fn`.
   *
   * @example
   * ```ts
   * const spaces = ['home/ann', 'home/bob'];
   * await replica.transact(spaces, { id: 'swap-4711' }, (tx) => {
   *   const ann = tx.in('home/ann');
   *   const bob = tx.in('home/bob');
   *   const annsBalance = balance(ann);
   *   ann.account.put({ id: 'money', euros: balance(bob) });
   *   bob.account.put({ id: 'money', euros: annsBalance });
   * });
   * ```
   */
  async transact<R>(
    names: readonly string[], options: TransactOptions, fn: (tx: SpacesTx<Tx<A>>) => R,
  ): Promise<Transacted<Exclude<R, Rejection>>> {
    const { transact } = await this.#parts.features.acrossSpaces();
    return transact(this.#callParts(), names, options, fn);
  }

  /**
   * Asks the server which spaces have data that the user may read, and returns one page of names in
   * order. As in a token, `pattern` is either a name or a prefix followed by `*`.
   *
   * Errors: `list-unavailable` if there is no answer within `timeoutMs` (default 5,000),
   * `bad-argument`, `part-unavailable`, `replica-closed`, or the signal's
   * reason.
   *
   * @example
   * ```ts
   * const { names, next } = await replica.spaces('{site-7}/*', { limit: 50 });
   * ```
   */
  async spaces(pattern: string, options?: SpacesOptions): Promise<SpacesPage> {
    const { listSpaces } = await this.#parts.features.listing();
    return listSpaces(this.#callParts(), pattern, options);
  }

  /**
   * Syncs now, and resolves when the server has committed every update that is pending, all files
   * are uploaded, and the open spaces have caught up. This includes the work of earlier runs and
   * other tabs, even in closed spaces. See docs/backend/node.md.
   *
   * If the server rejects some of these updates, the call still finishes the rest. It then rejects
   * with `update-rejected`, whose `rejected` lists them.
   *
   * If it can't finish, it rejects with `sync-incomplete`, whose `cause` has the code of the
   * reason. The work stays pending, and the replica keeps trying to send it. Other errors:
   * `bad-argument`, `part-unavailable`, `replica-closed`, or the signal's reason.
   *
   * @example
   * ```ts
   * await replica.sync({ timeoutMs: 10_000 });
   * ```
   */
  async sync(options: SyncOptions = {}): Promise<void> {
    mustBeOptions(options, explain('replica.sync({ timeoutMs })'));
    mustKnowOptions('replica.sync', options, { timeoutMs: true, signal: true });
    this.#closing.check();
    this.#closing.writeDrafts();
    // An update may be decided while the code loads, and its rejection must still be thrown.
    const pending = [...this.#parts.page.present.machine.spaces]
      .map(([space, { replica }]) => [space, replica.pending()] as const);
    const open = [...this.#spaces.keys()];
    const { syncNow } = await this.#parts.features.storedSpaces();
    return syncNow(this.#callParts(), { pending, open }, options);
  }

  /** Disconnects until you call `goOnline()` or the app restarts. Reads and writes keep working. */
  goOffline(): void {
    this.#closing.check();
    this.#parts.page.present.goOffline();
  }

  /** Connects immediately. */
  goOnline(): void {
    this.#closing.check();
    this.#parts.page.present.goOnline();
  }

  /**
   * Call this when a native app returns to the foreground or regains its network. If the replica is
   * waiting to reconnect, it tries immediately, and if it is connected, it tests the connection.
   * This doesn't undo `goOffline()`, and does nothing after `close()`. In a web page, Oxbow does
   * this for you.
   *
   * @example
   * ```ts
   * AppState.addEventListener('change', (state) => {
   *   if (state === 'active') replica.wake();
   *   else replica.flush();
   * });
   * ```
   */
  wake(): void {
    this.#parts.page.present.hurry();
  }

  /**
   * Starts to save whatever is waiting for a timer, such as the last keystrokes in a shared text.
   * It returns before anything is on the disk or the server. To wait for that, use
   * `receipt.until('saved')` or `replica.sync()`.
   *
   * Call this when a native app leaves the foreground, where its timers may stop. It does nothing
   * after `close()`. In a web page, Oxbow does this for you.
   */
  flush(): void {
    if (!this.#closing.isOpen) return;
    this.#closing.writeDrafts();
    this.#parts.page.present.saveNow();
  }

  /**
   * Asks the browser not to delete this store when disk space runs low, and resolves to true if it
   * agrees. The answer is also in `health.storage.persisted`. Because Firefox shows the user a
   * prompt, you may want to pass `persist: false` to `indexedDb` and call this from a button.
   */
  keepStorage(): Promise<boolean> {
    this.#closing.check();
    return promised<boolean>((done) => this.#parts.page.present.keepStorage(done));
  }

  /**
   * Exports the pending updates of all spaces, open or closed, as the bytes of a file. Use it as a
   * last resort when a disk is failing or the user is abandoning a browser. With `peers()`, the
   * export also contains other people's pending updates in the open spaces.
   *
   * A space that cannot be read is reported and left out. Attached files are never included, and
   * `files-left-out` is reported if any of them are unsynced.
   *
   * Errors: `part-unavailable`. If a space cannot be read and nothing else is unsynced, the call
   * rejects with the reason: `bundle-too-large`, or one of the errors of `open`.
   *
   * @example
   * ```ts
   * const file = new Blob([await replica.exportUnsynced()]);
   * ```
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
   * Imports a file that `exportUnsynced` wrote for the same user. Each update takes effect only
   * once, even if you import the file twice or the original replica comes back. The call waits up
   * to `timeoutMs` (default 30,000) for the server to send the data that the updates build on.
   *
   * It returns a receipt for each of this user's updates, grouped by space. Keep the file until
   * they are all `committed`. After a restart, you can import it again to get receipts for the same
   * updates.
   *
   * Pass `signedOnly: false` for such a file. With `peers()` and `signedOnly: true`, the file may
   * come from another user. This replica then delivers its signed updates on their authors' behalf.
   *
   * If one space fails, the others are still imported, and `onFailed(space, error)` is called.
   * Without `onFailed`, the first such error is thrown. A space whose updates must take effect
   * after those of the failed one fails with it, unless the cause is a missing right.
   *
   * Errors: `bad-bundle`, `bundle-gap`, `bundle-other-user`, `bundle-other-app`,
   * `bad-argument`, `leader-tab-silent`, `part-unavailable`, `replica-closed`, the signal's reason,
   * and the errors of `open`. If the data never arrives because the user may not read the space,
   * the error is `access-ended` or `forbidden`.
   */
  async importUnsynced(bytes: Uint8Array, options: ImportOptions): Promise<Imported> {
    this.#closing.check();
    const { importUnsynced } = await this.#parts.features.unsyncedFiles();
    return importUnsynced(this.#callParts(), bytes, options);
  }

  /**
   * Returns a {@link Session}, which lets another replica wait until it has everything that was
   * written and seen on this one.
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
   * Disconnects, saves any unsaved changes and closes the store. After that, calls that write or
   * wait fail with `replica-closed`. The replica is closed even if the call rejects, and calling
   * `close` again returns the same promise.
   *
   * A replica in memory first delivers its pending work to its server, for as long as that makes
   * progress, unless you have called `goOffline()`. It rejects with `close-unsaved` if work is
   * left, and otherwise with `update-rejected` if your program has not seen a rejection through a
   * receipt, `conflicts` or `sync`. Pass `discard` to accept both losses.
   *
   * With any storage, it rejects with `close-unsaved` if the last changes could not be saved.
   */
  close(options: { readonly discard?: boolean } = {}): Promise<void> {
    mustKnowOptions('replica.close', options, { discard: true });
    const isDiscarding = options.discard === true;
    const loss = this.#loss ??= this.#close(isDiscarding);
    if (!isDiscarding) {
      return this.#closed ??= loss.then((error) => {
        if (error !== undefined) throw error;
      });
    }
    const closed = loss.then(() => undefined);
    this.#closed ??= closed;
    return closed;
  }

  /** Calls `close` at the end of a block that has declared this with `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(isDiscarding: boolean): Promise<OxbowError | undefined> {
    const { page, features } = this.#parts;
    // The store may have been deleted, and then nothing can be written.
    const { isOpen } = this.#closing;
    if (isOpen) this.#closing.writeDrafts();
    this.#closing.begin();
    const isInMemory = isOpen && page.present.isLeaderTab && page.present.storage.kind === 'memory';
    let unsent: OxbowError | undefined;
    if (isInMemory && this.#hasUnsentWork() && !(isDiscarding && this.offline)) {
      unsent = await features.storedSpaces()
        .then(({ deliverBeforeClose }) => deliverBeforeClose(this.#callParts()))
        .catch(closeUnsaved);
    }
    await this.#closeHost();
    if (!isInMemory) return undefined;
    const rejected = this.#unread.list(page.present.machine.spaces.values());
    return unsent ? Object.assign(unsent, { rejected }) : errorOfRejected(rejected);
  }

  /** If the app has asked for neither a disk nor anybody to sync with, its work is meant to end. */
  #hasUnsentWork(): boolean {
    const { storage, machine, unshared, files } = this.#parts.page.present;
    const hasOnlyCopy = unshared.unsynced + (files?.health()?.unsynced ?? 0) > 0;
    if (!machine.links[0]) return hasOnlyCopy && (storage.loss ?? this.#parts.peers) !== undefined;
    return hasOnlyCopy || [...machine.spaces.values()].some(({ hasWork }) => hasWork);
  }

  #closeHost(): Promise<void> {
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
    return {
      app, page, user: this.user, clock, closing: this.#closing, unread: this.#unread, open, report,
    };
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
      // A listener follows the pending updates of a closed space, and ends when the space has gone.
      onChange: (fn) => {
        const stop = this.#source.onChange(() => {
          if (!this.#spaces.has(id) && !page.present.machine.space(id)) stop();
          fn();
        });
        return stop;
      },
    });
    const onRefused = refusalWatch({
      refusal: () => page.present.machine.spaceRefusal(id),
      onChange: (fn) => this.#source.onChange(fn),
    });
    const space: Space<A> = new Space({
      id, app, features, health, closing: this.#closing, clock, onRefused, report,
      page, writeListeners: this.#writeListeners, unread: this.#unread,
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
