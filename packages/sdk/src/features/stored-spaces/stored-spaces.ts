/**
 * Looks after the spaces that lie in the store, whether or not they are open. Each host has one
 * object of this class. It does the work in the leader tab, and asks for it in the others.
 */
import type { Done } from '../../drivers/storage/storage.js';
import type { ReplicaHost } from '../../host/replica-host.js';
import type { AppDefinition } from '../../model/index.js';
import type { SpaceId } from '../../protocol/index.js';
import { checkClosedSpaces } from './closed-check.js';
import { discardHere } from './discard.js';
import { forget } from './forget.js';
import { LeaderTasks } from './leader-tasks.js';
import { UnfinishedList } from './unfinished.js';

/** What a tab tells all tabs of its browser, also itself. Unknown words are ignored. */
export type StoreNews =
  /** The browser has agreed not to delete the store. */
  | { readonly kind: 'persisted' };

const ofHost = new WeakMap<object, unknown>();

export class StoredSpaces<A extends AppDefinition> {
  readonly discards: LeaderTasks<A, SpaceId, void>;
  readonly #host: ReplicaHost<A>;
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
    this.#unfinished = new UnfinishedList(host);
    this.discards = new LeaderTasks(host, 'discard', (space, done) => discardHere(host, space, done));
    host.forgetForOther = (space, done) => forget(host, space, done);
    // reason: only this class uses the channel.
    const tabs = host.channel?.('store', (news) => this.#hear(news as StoreNews));
    this.#post = (news) => tabs?.post(news);
    host.machine.onHealthChange(() => this.#look());
    this.#look();
  }

  stop(): void {
    this.#unfinished.stop();
  }

  #look(): void {
    const host = this.#host;
    if (host.isClosed) return;
    const { kind, evicted, condition } = host.storage;
    const store = host.isLeaderTab ? [kind, evicted] : undefined;
    const isNew = store?.some((part, i) => part !== this.#store?.[i]);
    this.#store = store;
    if (isNew) this.#unfinished.recount();
    if (condition.persisted !== true || this.#isPersistedTold) return;
    this.#isPersistedTold = true;
    this.#post({ kind: 'persisted' });
  }

  #hear(news: StoreNews): void {
    const host = this.#host;
    if (host.isClosed) return;
    // The browser gives the leader tab the same answer, without asking the user again.
    if (news.kind === 'persisted' && host.isLeaderTab && !host.storage.condition.persisted) {
      host.keepStorage((kept) => { if (!kept.ok) host.config.onReport?.(kept.error); });
    }
  }
}

/** Call it once for each host. Returns a function that ends the work. */
export function tendStoredSpaces<A extends AppDefinition>(host: ReplicaHost<A>): () => void {
  const stored = StoredSpaces.of(host);
  const stopChecks = checkClosedSpaces(host);
  return () => {
    stopChecks();
    stored.stop();
  };
}

/** See `Replica.discard`. */
export function discard<A extends AppDefinition>(
  host: ReplicaHost<A>, space: SpaceId, done: Done<void>,
): void {
  StoredSpaces.of(host).discards.ask(space, done);
}
