/**
 * A client owns the replica of the signed-in user. Calling `openReplica` at the top of a module is
 * not enough in a framework, where that module also runs on the web server, runs again after each
 * save, and outlives a login.
 */
import { mustBeOptions } from './api/arguments.js';
import { INSIDES } from './api/insides.js';
import type { Replica } from './api/replica.js';
import { reportOnConsole } from './drivers/console-report.js';
import { isReactNative } from './drivers/react-native.js';
import { indexedDb } from './drivers/storage/storage-indexeddb.js';
import type { Storage } from './drivers/storage/storage.js';
import { StoreWitness } from './drivers/storage/store-witness.js';
import { fetchToken } from './drivers/transport/token-route.js';
import { forgetPagesOf } from './features/pages/page-owner.js';
import {
  isNothing, unsentWorkError, untilCounted, untilSent, workOn,
} from './features/stored-spaces/unsent-work.js';
import { destroyStorage } from './features/tabs/destroy-storage.js';
import { canShare, tabs } from './features/tabs/tabs.js';
import { hasUnsavedTab } from './features/tabs/unsaved-mark.js';
import { replicaClosed } from './host/closing.js';
import { caught } from './host/stored-profile.js';
import { noteSignOut } from './host/withdrawal.js';
import { mustBeApp, sameValue, type AppDefinition } from './model/index.js';
import { openReplica, type OpenOptions } from './open-replica.js';
import { OxbowError, type UnsentWork } from './protocol/index.js';
import { mustKnowOptions } from './protocol/data/known-options.js';
import { newListeners } from './replica/primitives/listeners.js';
import { server } from './server-transport.js';

/** The options of {@link defineClient}. Those that it shares with `openReplica` are passed on. */
export interface ClientOptions<A extends AppDefinition>
  extends Omit<OpenOptions<A>, 'user' | 'storage' | 'sync' | 'signal' | 'virtual'> {
  /** The URL of the sync server, or the URLs of a cluster's nodes, as for {@link server}. */
  readonly url?: string | readonly string[] | undefined;
  /** If true, the client never falls back to HTTP on networks that block WebSockets. */
  readonly websocketOnly?: boolean;
  /**
   * A route of your web server that answers a POST request with the user's token as text. It is
   * called for each connection, and again when the token has expired.
   */
  readonly tokenUrl?: string;
  /** Returns the user's token. Pass this instead of `tokenUrl` to get the token yourself. */
  readonly token?: (user: string) => string | Promise<string>;
  /**
   * Returns the user's store, or a promise of it. It may be called again for the same user, for
   * example at their next login. The default is the IndexedDB store `NAME-USER`.
   */
  readonly storage?: (user: string) => Storage | Promise<Storage>;
  /** Returns more ways to sync, such as `[peers()]`, in addition to the server and `tabs()`. */
  readonly sync?: (user: string) => NonNullable<OpenOptions<A>['sync']>;
  /** Tells several clients of one app apart. Default: the name of the app. */
  readonly name?: string;
}

interface Login<A extends AppDefinition> {
  readonly user: string;
  readonly storage: Storage | Promise<Storage>;
  readonly opening: Promise<Replica<A>>;
  replica?: Replica<A>;
}

/** A mounted component that wants the replica of a user. */
interface Follower {
  readonly user: string;
  readonly failed: (error: unknown) => void;
}

/**
 * How long an app gets to end its session after a sign-out. A component that mounts on the old
 * page in that time would otherwise download the user's data again.
 */
const SESSION_END_MS = 5_000;

/** For a replica that the app never got, or has closed itself. Its store is left as it is. */
const QUIETLY = { discard: true };

/** The Back button takes a page from the browser's HTTP cache, without asking the server. */
const isFromHistory = (): boolean =>
  Object(performance.getEntriesByType?.('navigation')[0]).type === 'back_forward';

const isComing = (storage: Storage | Promise<Storage>): storage is Promise<Storage> =>
  'then' in Object(storage);

const clients = new Map<string, unknown>();

/**
 * Defines the client of an app, which keeps one replica open for whoever is signed in. It opens
 * nothing yet, so you can import it anywhere, even on a server that renders your pages. See
 * docs/build/sign-in.md.
 *
 * If a hot reload defines the client again, you get the same object with the new options. Its
 * replica is replaced if `app` or `url` has changed.
 *
 * Errors: `bad-argument`, `bad-app`.
 *
 * @example
 * ```ts
 * export const client = defineClient({ app, url: '/sync', tokenUrl: '/token' });
 * ```
 */
export function defineClient<A extends AppDefinition>(options: ClientOptions<A>): Client<A> {
  mustBeOptions(options, 'defineClient({ app, url, tokenUrl })');
  mustKnowOptions('defineClient', options, {
    app: true, url: true, websocketOnly: true, tokenUrl: true, token: true, storage: true,
    sync: true, name: true, dev: true, offline: true, fallbackToMemory: true, onReport: true,
  });
  mustBeApp(options.app);
  for (const option of ['token', 'storage', 'sync'] as const) {
    if (options[option] === undefined || typeof options[option] === 'function') continue;
    throw new OxbowError('bad-argument', `A client serves many users, so write ${option}: (user) => ….`);
  }
  const { name = options.app.name } = options;
  // reason: from here on, the client of this name has this app.
  const client = clients.get(name) as Client<A> | undefined ?? new Client(options);
  clients.set(name, client);
  client.redefine(options);
  return client;
}

/** Opens and closes the replica of the signed-in user. {@link defineClient} returns it. */
export class Client<A extends AppDefinition> {
  #options: ClientOptions<A>;
  #login: Login<A> | undefined;
  /** The last step of opening, closing or deleting. They must not overlap on one store. */
  #lastStep: Promise<unknown> = Promise.resolve();
  /** The user who has signed out, while components that showed their data are still mounted. */
  #signedOut: string | undefined;
  #hasUsedStorage = false;
  /** A library may fail if it is asked for a database that it is still opening. */
  readonly #comingStorages = new Map<string, Promise<Storage>>();
  readonly #followers = new Set<Follower>();
  readonly #listeners = newListeners();

  constructor(options: ClientOptions<A>) {
    this.#options = options;
  }

  /**
   * Opens the user's replica, or returns the same promise as before if it is open or opening. The
   * replica of any other user is closed first, and keeps its unsent work on the device.
   *
   * Errors: those of `openReplica`, `bad-server-url`, `platform-unsupported` on a server, and
   * `replica-closed` if another user was opened in the meantime.
   */
  open(user: string): Promise<Replica<A>> {
    const known = this.#login;
    const isClosed = known?.replica?.[INSIDES].closing.isOpen === false;
    if (known !== undefined && known.user === user && !isClosed) return known.opening;
    let storage: Login<A>['storage'];
    try {
      storage = this.#storageOf(user);
    } catch (error) {
      return Promise.reject(error);
    }
    this.#leave();
    this.#signedOut = undefined;
    const login: Login<A> = { user, storage, opening: this.#inTurn(() => this.#start(login)) };
    this.#login = login;
    this.#listeners.call(this.#report);
    return login.opening;
  }

  /**
   * Closes the user's replica in all tabs, and deletes their data from this device. It works
   * offline, and doesn't end the session in your login system, so do that afterwards.
   *
   * If work would be lost, it closes and deletes nothing, and rejects with `unsent-work`, whose
   * `work` says how much. A replica that is online first gets up to three seconds to send that
   * work. Pass `discard` to give it up.
   *
   * Other errors: those of `destroyStorage`. The replica is closed by then, and you can try again.
   *
   * @example
   * ```ts
   * try {
   *   await client.signOut(user);
   * } catch (error) {
   *   // Only `unsent-work` has `work`, and testing for it also narrows its type.
   *   if (!(error instanceof OxbowError && error.work)) throw error;
   *   if (confirm(`Log out and lose your unsent work (${error.work.updates} updates)?`)) {
   *     await client.signOut(user, { discard: true });
   *   }
   * }
   * ```
   */
  signOut(user: string, options: { readonly discard?: boolean } = {}): Promise<void> {
    return this.#inTurn(async () => {
      mustKnowOptions('client.signOut', options, { discard: true });
      const login = this.#login?.user === user ? this.#login : undefined;
      const storage = await (login?.storage ?? this.#storageOf(user));
      let replica = login?.replica;
      if (options.discard !== true) {
        replica = await this.#counted(user, storage);
        if (replica !== undefined) await untilSent(replica);
        // Nothing may be awaited between this count and closing, or a write could slip in.
        const work = workOn(replica, await hasUnsavedTab(storage));
        if (!isNothing(work)) {
          if (replica !== login?.replica) await replica?.close(QUIETLY);
          throw unsentWorkError(work);
        }
      }
      // The user has given up whatever could not be saved or sent, so closing must not wait for it.
      replica?.[INSIDES].closing.begin();
      this.#end(user);
      await Promise.allSettled([replica?.close()]);
      await destroyStorage(storage);
    });
  }

  /** Counts the work that signing out would lose, for example before you delete an account. */
  unsentWork(user: string): Promise<UnsentWork> {
    return this.#inTurn(async () => {
      const own = this.replicaOf(user);
      const login = this.#login?.user === user ? this.#login : undefined;
      const storage = await (login?.storage ?? this.#storageOf(user));
      const replica = await this.#counted(user, storage);
      const work = workOn(replica, await hasUnsavedTab(storage));
      if (replica !== own) await replica?.close(QUIETLY);
      return work;
    });
  }

  /** Returns the user's replica if the client has it open, and never opens one. */
  replicaOf(user: string | null | undefined): Replica<A> | undefined {
    return this.#login?.user === user ? this.#login?.replica : undefined;
  }

  /**
   * Calls `fn` when the result of `replicaOf` may have changed, which includes a sign-out in
   * another tab. Returns a function that unsubscribes.
   */
  subscribe(fn: () => void): () => void {
    return this.#listeners.add(fn);
  }

  /** Opens the replica for a component, which calls the result when it unmounts. @internal */
  follow(user: string, failed: (error: unknown) => void): () => void {
    // The user may have logged in again, after their token was refused.
    const replica = this.#isFollowed(user) ? undefined : this.replicaOf(user);
    if (replica?.health.online === false) replica.wake();
    const follower = { user, failed };
    this.#followers.add(follower);
    const open = (): void => this.#openFor(user, (error) => {
      if (this.#followers.has(follower)) failed(error);
    });
    let timer: ReturnType<typeof setTimeout> | undefined;
    const openLater = (): void => {
      if (!this.#followers.has(follower)) return;
      timer ??= setTimeout(() => this.#signedOut === user && open(), SESSION_END_MS);
    };
    this.#catchUpWithSignOut(user, () => {
      this.#end(user);
      openLater();
    });
    if (this.#signedOut !== user) open();
    else openLater();
    return () => {
      clearTimeout(timer);
      this.#followers.delete(follower);
      if (this.#signedOut === user && !this.#isFollowed(user)) this.#signedOut = undefined;
    };
  }

  /** @internal */
  redefine(options: ClientOptions<A>): void {
    const { app, url } = this.#options;
    this.#options = options;
    const user = this.#login?.user;
    if (user === undefined || (app === options.app && sameValue(url, options.url))) return;
    this.#leave();
    this.#openFor(user, (error) => {
      this.#report(error);
      for (const follower of this.#followers) if (follower.user === user) follower.failed(error);
    });
  }

  /**
   * The page's HTML has the user's rows, and may be older than their last sign-out. If that came
   * while the page was loading, `onMissed` is called before the store is opened.
   */
  #catchUpWithSignOut(user: string, onMissed: () => void): void {
    if (this.#hasUsedStorage || !('document' in globalThis)) return;
    const look = (storage: Storage | undefined): void => {
      if (storage?.sharedName === undefined) return;
      const deletedAt = Number(new StoreWitness(storage.sharedName).deletion);
      if (deletedAt > performance.timeOrigin && deletedAt <= Date.now()) onMissed();
      // Such a page's age is unknown. If the user has logged in again, the replica has the rows.
      else if (deletedAt > 0 && isFromHistory()) noteSignOut(this.#report);
    };
    // If there is no such store, `open` says why.
    const storage = caught(() => this.#storageOf(user));
    if (!storage.ok) return;
    if (isComing(storage.value)) storage.value.then(look, () => undefined);
    else look(storage.value);
  }

  /** It is no failure if another user is opened in the meantime, or another tab signs out. */
  #openFor(user: string, failed: (error: OxbowError) => void): void {
    this.open(user).catch((error: OxbowError) => {
      if (error.code !== 'replica-closed' && error.code !== 'store-deleted') failed(error);
    });
  }

  async #start(login: Login<A>): Promise<Replica<A>> {
    const { user } = login;
    if (this.#login !== login) throw replicaClosed();
    const replica = await Promise.resolve(login.storage).then((storage) => {
      if (this.#login !== login) throw replicaClosed();
      return this.#openReplica(user, storage);
    }).catch((error: OxbowError) => {
      if (this.#login !== login) throw replicaClosed();
      if (error.code === 'store-deleted') this.#end(user);
      else this.#login = undefined;
      throw error;
    });
    if (this.#login !== login) {
      await replica.close(QUIETLY);
      throw replicaClosed();
    }
    login.replica = replica;
    // Another tab has signed out.
    replica[INSIDES].closing.withdrawal.subscribe(() => this.#login === login && this.#end(user));
    this.#listeners.call(this.#report);
    return replica;
  }

  /** If the user's replica is not open, this opens one, which the caller must close. */
  async #counted(user: string, storage: Storage): Promise<Replica<A> | undefined> {
    let replica = this.replicaOf(user);
    if (replica?.[INSIDES].closing.isOpen !== true) {
      // The app may have closed the replica itself, and its last writes must be on disk first.
      replica = await Promise.resolve(replica?.close(QUIETLY))
        .then(() => this.#openReplica(user, storage))
        .catch(this.#report);
    }
    if (replica !== undefined) await untilCounted(replica);
    return replica;
  }

  /** A replica that knows its user sends nothing on a link whose token names somebody else. */
  async #openReplica(user: string, storage: Storage): Promise<Replica<A>> {
    const {
      url, websocketOnly, name: _name, token: _token, tokenUrl: _tokenUrl, ...options
    } = this.#options;
    const sync = [...options.sync?.(user) ?? []];
    // An environment variable that is not set must not turn syncing off.
    if ('url' in this.#options) {
      sync.push(server(url ?? 'undefined', { ...this.#tokenOf(user), websocketOnly }));
    }
    if (storage && canShare(storage)) sync.push(tabs());
    const login = this.#login;
    const onReport = (error: OxbowError): void => {
      if (error.code === 'store-other-user' && login?.user === user) this.#giveWay(login, error);
      else this.#report(error);
    };
    return openReplica({ ...options, user, storage, sync, onReport });
  }

  /**
   * The token is another user's, who must neither see nor change this user's data. The app hears of
   * it last, so that a reload loses no write and doesn't bring the same cached page back.
   */
  #giveWay(login: Login<A>, error: OxbowError): void {
    void this.#inTurn(async () => {
      if (this.#login !== login) return;
      this.#end(login.user);
      // `#leave` reports a failure to close, and a browser that refuses its caches serves no page.
      await Promise.allSettled([login.replica?.close(), forgetPagesOf(login.user)]);
      this.#report(error);
    });
  }

  #tokenOf(user: string): { readonly token?: () => string | Promise<string> } {
    const { token, tokenUrl } = this.#options;
    if (token !== undefined) return { token: () => (this.#options.token ?? token)(user) };
    if (tokenUrl === undefined) return {};
    if (isReactNative() && !globalThis.location && !/^https?:/i.test(tokenUrl)) {
      throw new OxbowError('bad-argument', 'A native app needs a whole tokenUrl, with https://.');
    }
    return { token: () => fetchToken(this.#options.tokenUrl ?? tokenUrl) };
  }

  #storageOf(user: string): Storage | Promise<Storage> {
    if (typeof user !== 'string' || user === '') {
      throw new OxbowError('bad-argument', "Pass the user's ID as a string, as it is in their token.");
    }
    this.#hasUsedStorage = true;
    const { app, name = app.name, storage } = this.#options;
    if (storage !== undefined) {
      const given = this.#comingStorages.get(user) ?? storage(user);
      if (isComing(given)) {
        this.#comingStorages.set(user, given);
        const forget = (): unknown => this.#comingStorages.delete(user);
        given.then(forget, forget);
      }
      return given;
    }
    if ('indexedDB' in globalThis || 'document' in globalThis) return indexedDb(`${name}-${user}`);
    throw new OxbowError(
      'platform-unsupported',
      'This is not a browser. Use httpQuery to render on a server, or give the client a storage.',
    );
  }

  #end(user: string): void {
    if (this.#isFollowed(user)) this.#signedOut = user;
    // If somebody else has signed in since, the rows on the page are theirs.
    if (this.#login !== undefined && this.#login.user !== user) return;
    noteSignOut(this.#report);
    this.#leave();
    this.#listeners.call(this.#report);
  }

  #leave(): void {
    const replica = this.#login?.replica;
    this.#login = undefined;
    if (replica === undefined) return;
    const closed = replica.close().catch(this.#report);
    void this.#inTurn(() => closed);
    replica[INSIDES].closing.withdrawal.begin(this.#report);
  }

  #isFollowed(user: string): boolean {
    for (const follower of this.#followers) if (follower.user === user) return true;
    return false;
  }

  #inTurn<T>(step: () => Promise<T>): Promise<T> {
    const result = this.#lastStep.then(step);
    this.#lastStep = Promise.allSettled([result]);
    return result;
  }

  readonly #report = (error: OxbowError): undefined => {
    (this.#options.onReport ?? reportOnConsole)(error);
  };
}
