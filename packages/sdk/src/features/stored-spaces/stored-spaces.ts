/**
 * Looks after the spaces that lie in the store, whether or not they are open. Each host has one
 * object of this class. It does the work in the leader tab, and asks for it in the others.
 */
import type { Done } from '../../drivers/storage/storage.js';
import { succeeded } from '../../drivers/storage/store-queue.js';
import type { ReplicaHost } from '../../host/replica-host.js';
import type { AppDefinition } from '../../model/index.js';
import type { SpaceId } from '../../protocol/index.js';
import { checkClosedSpaces } from './closed-check.js';
import { discardHere } from './discard.js';
import { forget } from './forget.js';
import { LeaderTasks } from './leader-tasks.js';
import { Recovery } from './recovery.js';
import { Refresher, type Refresh, type Refreshed } from './refresh.js';
import { rowsAt, type Position } from './stored.js';
import { UnfinishedList } from './unfinished.js';

/** What a tab tells all tabs of its browser, also itself. Unknown words are ignored. */
export type StoreNews =
  /** There is a new leader tab, or its store was lost. So the store may have other contents. */
  | { readonly kind: 'replaced' }
  /** The rows of the space were deleted. */
  | { readonly kind: 'dropped'; readonly space: SpaceId }
  /** The space has left the leader tab's memory, and the store has these rows of it. */
  | { readonly kind: 'closed'; readonly space: SpaceId; readonly rows: Position }
  /** A tab watches the heads of these spaces, and their copies are current. */
  | { readonly kind: 'watched'; readonly spaces: readonly SpaceId[] }
  /** The browser has agreed not to delete the store. */
  | { readonly kind: 'persisted' };

/**
 * `discard` waits until this tab no longer shows the work. It gives up after two seconds, because
 * the user may have written something new.
 */
const UNLISTED_LOOK_MS = 20;
const UNLISTED_LOOKS_MAX = 100;

const ofHost = new WeakMap<object, unknown>();

export class StoredSpaces<A extends AppDefinition> {
  readonly refresher: Refresher<A>;
  readonly discards: LeaderTasks<A, SpaceId, void>;
  readonly refreshes: LeaderTasks<A, Refresh, Refreshed>;
  /** When each space was last refreshed, or said to be watched. */
  readonly watchedMs = new Map<SpaceId, number>();
  readonly #host: ReplicaHost<A>;
  readonly #listeners = new Set<(news: StoreNews) => void>();
  readonly #unfinished: UnfinishedList<A>;
  readonly #post: (news: StoreNews) => void;
  /** Tells the stores apart that this tab has had. Undefined while another tab has the store. */
  #store: readonly unknown[] | undefined;
  #isPersistedTold = false;

  static of<A extends AppDefinition>(host: ReplicaHost<A>): StoredSpaces<A> {
    // reason: only the next line puts values into the map.
    const known = ofHost.get(host) as StoredSpaces<A> | undefined ?? new StoredSpaces(host);
    ofHost.set(host, known);
    return known;
  }

  private constructor(host: ReplicaHost<A>) {
    this.#host = host;
    this.#unfinished = new UnfinishedList(host, new Recovery(host));
    this.discards = new LeaderTasks(host, 'discard', (space, done) => discardHere(host, space, done));
    this.refresher = new Refresher(host);
    this.refreshes = new LeaderTasks(host, 'refresh', (task, done) => {
      this.refresher.add(task, (result) => {
        if (result.ok) this.watchedMs.set(task.space, host.now);
        done(result);
      });
    });
    const rooms = new LeaderTasks<A, null, boolean>(host, 'room', (_, done) =>
      this.refresher.room.make(done));
    host.machine.extend('stored-spaces', {
      onRowsDropped: ({ space }) => { if (host.isLeaderTab) this.tell({ kind: 'dropped', space }); },
      onClosed: (space, { replica }) => {
        const rows = rowsAt(replica.head);
        if (rows && host.isLeaderTab && !host.isClosed) this.tell({ kind: 'closed', space, rows });
      },
      forget: (space, done) => forget(host, space, done),
      makeRoom: (done) => rooms.ask(null, done),
    });
    // reason: only this class uses the channel.
    const tabs = host.channel?.('store', (news) => this.#hear(news as StoreNews));
    this.#post = (news) => tabs?.post(news);
    host.machine.onHealthChange(() => this.#look());
    this.#look();
  }

  stop(): void {
    this.#unfinished.stop();
    this.refresher.stop();
  }

  tell(news: StoreNews): void {
    this.#post(news);
    this.#hear(news);
  }

  /** The returned function ends the subscription. */
  onNews(fn: (news: StoreNews) => void): () => void {
    this.#listeners.add(fn);
    return () => void this.#listeners.delete(fn);
  }

  #look(): void {
    const host = this.#host;
    if (host.isClosed) return;
    const { kind, evicted, condition } = host.storage;
    const store = host.isLeaderTab ? [kind, evicted] : undefined;
    const isNew = store?.some((part, i) => part !== this.#store?.[i]);
    this.#store = store;
    if (isNew) {
      this.#unfinished.recount();
      this.tell({ kind: 'replaced' });
    }
    if (condition.persisted !== true || this.#isPersistedTold) return;
    this.#isPersistedTold = true;
    this.#post({ kind: 'persisted' });
  }

  #hear(news: StoreNews): void {
    const host = this.#host;
    if (host.isClosed) return;
    for (const fn of this.#listeners) fn(news);
    if (news.kind === 'watched') for (const space of news.spaces) this.watchedMs.set(space, host.now);
    // The browser gives the leader tab the same answer, without asking the user again.
    if (news.kind === 'persisted' && host.isLeaderTab && !host.storage.condition.persisted) {
      host.keepStorage((kept) => { if (!kept.ok) host.config.onReport?.(kept.error); });
    }
  }
}

/** Call it once for each host. Returns a function that ends the work. */
export function tendStoredSpaces<A extends AppDefinition>(host: ReplicaHost<A>): () => void {
  const stored = StoredSpaces.of(host);
  const stopChecks =
    checkClosedSpaces(host, stored.refresher, (space) => stored.watchedMs.get(space));
  return () => {
    stopChecks();
    stored.stop();
  };
}

/** See `Replica.discard`. */
export function discard<A extends AppDefinition>(
  host: ReplicaHost<A>, space: SpaceId, done: Done<void>,
): void {
  const whenUnlisted = (looks: number): void => {
    const isShown = host.unfinished?.some((one) => one.space === space) === true
      || (host.machine.space(space)?.awaitedCount ?? 0) > 0;
    if (!isShown || looks === UNLISTED_LOOKS_MAX || host.isClosed) done(succeeded(undefined));
    else host.config.clock.after(UNLISTED_LOOK_MS, () => whenUnlisted(looks + 1));
  };
  StoredSpaces.of(host).discards.ask(space, (result) => {
    if (result.ok) whenUnlisted(0);
    else done(result);
  });
}
