/**
 * For tests: a replica together with a simple model of it (oracle.ts). Each action is done to both,
 * and then everything that an app can see is compared.
 */
import { isDeepStrictEqual } from 'node:util';
import { expect } from 'vitest';
import { runQuery, sameValue } from '../../model/index.js';
import type { AppDefinition, Reader } from '../../model/index.js';
import { updateKey } from '../../protocol/index.js';
import type {
  CommitEntry, OxbowError, ReceivedBase, ReplicaId, SpaceId, Update,
} from '../../protocol/index.js';
import type { SpaceOwner } from '../disk/changes.js';
import type { LiveQuery, View } from '../space/live.js';
import { SpaceReplica } from '../space/space.js';
import { assertReplica } from './invariants.js';
import { Oracle } from './oracle.js';
import { userOf } from './primary.js';
import type { shelfApp } from './shelf-app.js';
import { StoredSpace } from './stored-space.js';

type App = typeof shelfApp;
type Query = Parameters<SpaceReplica<App>['query']>[0];

/** Every index of every table, in both directions. */
const SCANS: readonly Query[] = [
  (tx) => tx.item.scan().all(),
  (tx) => tx.item.scan().reverse().all(),
  (tx) => tx.item.index('byShelf').all(),
  (tx) => tx.item.index('byShelf').reverse().all(),
  (tx) => tx.item.index('byRank').all(),
  (tx) => tx.item.index('byRank').reverse().all(),
  (tx) => tx.item.index('byWord').from(['2']).reverse().all(),
  (tx) => tx.counter.scan().all(),
];

/** One query of each kind that an app may show. */
const QUERIES: readonly Query[] = [
  (tx) => tx.item.all(),
  (tx) => tx.item.index('byShelf').get('a').all(),
  (tx) => tx.item.index('byRank').reverse().limit(2).all(),
  (tx) => tx.item.index('byWord').search('B r').limit(2).all(),
  (tx) => tx.counter.get('a')?.value,
  (tx) => tx.item.index('byShelf').between(['a', 1], ['b', 3]).count(),
  (tx) => {
    if (tx.item.get('1')?.shelf === 'b') throw new Error('not there');
    return tx.item.has('2');
  },
];

interface Watched {
  readonly query: Query;
  readonly view: View;
  readonly live: LiveQuery<unknown>;
  told: number;
  shown: unknown;
}

const failure = (error: unknown): unknown => ({ thrown: String(error) });

export class ComparedSpace {
  readonly app: App;
  readonly stored = new StoredSpace();
  readonly errors: OxbowError[] = [];
  readonly oracle: Oracle;
  space: SpaceReplica<App>;
  #lost = false;
  #isTurnAsked = false;
  #watched: Watched[] = [];

  constructor(app: AppDefinition, replica: ReplicaId) {
    // reason: an older version of the same app has the same tables.
    this.app = app as App;
    this.oracle = new Oracle(app, replica, userOf(replica));
    this.space = this.#open(replica);
  }

  mutate(name: string, args: unknown, now: number): void {
    const { id } = this.space.mutate(name, args, now);
    const update = this.#own().find((one) => updateKey(one.id) === updateKey(id));
    if (update !== undefined) this.oracle.add(update);
  }

  /** Writes everything to the simulated disk. */
  write(): void {
    this.stored.write();
    this.oracle.write();
    const last = this.#own().at(-1);
    if (last !== undefined) this.space.stages.saved([last.id]);
  }

  restart(): void {
    this.oracle.restart();
    this.space = this.#open(this.oracle.self);
  }

  receiveUpdates(updates: readonly Update[], fresh: () => ReplicaId): void {
    this.space.receiveUpdates(updates);
    this.oracle.receiveUpdates(updates);
    this.#reissueIfLost(fresh);
  }

  receiveCommits(history: string, entries: readonly CommitEntry[], fresh: () => ReplicaId): void {
    this.space.receiveCommits(history, entries);
    this.oracle.receiveCommits(history, entries);
    this.#reissueIfLost(fresh);
  }

  receiveBase(base: ReceivedBase, fresh: () => ReplicaId): void {
    this.space.receiveBase(base);
    this.oracle.receiveBase(base);
    this.#reissueIfLost(fresh);
  }

  reissue(replica: ReplicaId): void {
    this.space.reissue(replica);
    this.oracle.reissued(replica, this.#own());
    this.#lost = false;
  }

  /** All updates that may be sent. Each comes after those that its author had seen. */
  sendable(): readonly Update[] {
    return this.space.tentativeAfter(0, 1000).updates;
  }

  compare(): void {
    assertReplica(this.space);
    const believed = this.oracle.replay();
    const pending = this.space.pending();
    expect(pending.map(({ id, outcome }) => ({ id: updateKey(id), outcome }))).toEqual(believed.pending);
    this.#compareView('committed', believed.committed);
    this.#compareView('tentative', believed.tentative);
    this.#compareLive();
    // Two errors are expected. One reports updates that a restored server has lost and that cannot
    // be listed, because the replica got all rows at once. And `fuss` throws on purpose.
    const unforeseen = this.errors.filter(({ code, message }) =>
      code !== 'updates-rolled-back' && !message.startsWith("Mutation 'fuss' threw"));
    expect(unforeseen).toEqual([]);
  }

  #compareView(view: View, truth: Reader): void {
    for (const scan of SCANS) {
      const shown = this.space.query(scan, { view });
      const { result } = runQuery(this.app, truth, scan);
      if (!sameValue(shown, result)) expect(shown, `${view} ${String(scan)}`).toEqual(result);
    }
  }

  /**
   * Live results must equal fresh ones. Listeners must be called if and only if the result changed.
   */
  #compareLive(): void {
    if (this.#isTurnAsked) {
      this.#isTurnAsked = false;
      this.space.notify();
    }
    for (const watched of this.#watched) {
      const { query, view, live, shown } = watched;
      const fresh = outcomeOf(() => this.space.query(query, { view }));
      const now = outcomeOf(() => live.get());
      // `expect` is too slow for a million comparisons, so it only describes the differences.
      if (!isDeepStrictEqual(now, fresh)) expect(now).toEqual(fresh);
      const hasChanged = !sameValue(fresh, shown);
      if (hasChanged && watched.told !== 1) expect(watched.told).toBe(1);
      // An error is a new object each time.
      if (!hasChanged && !isFailure(fresh) && (watched.told !== 0 || now !== shown)) {
        expect(watched.told).toBe(0);
        expect(now).toBe(shown);
      }
      watched.told = 0;
      watched.shown = now;
    }
  }

  #own(): Update[] {
    return this.stored.updatesOf(this.space.replica);
  }

  #reissueIfLost(fresh: () => ReplicaId): void {
    if (this.#lost) this.reissue(fresh());
  }

  #open(replica: ReplicaId): SpaceReplica<App> {
    const owner: SpaceOwner = {
      changes: this.stored,
      endTurnSoon: () => { this.#isTurnAsked = true; },
      identityLost: () => { this.#lost = true; },
      report: (error) => this.errors.push(error),
    };
    const space = new SpaceReplica<App>({
      // reason: test data may use any text as an id.
      app: this.app, space: 'shelves' as SpaceId, replica, user: userOf(replica), dev: true, owner,
      stored: this.stored.read(),
    });
    this.#watched = QUERIES.flatMap((query) => (['tentative', 'committed'] as const).map((view) => {
      const live = space.live(query, { view });
      const watched: Watched = { query, view, live, told: 0, shown: undefined };
      live.subscribe(() => { watched.told += 1; });
      watched.shown = outcomeOf(() => live.get());
      return watched;
    }));
    return space;
  }
}

function outcomeOf(read: () => unknown): unknown {
  try {
    return read();
  } catch (error) {
    return failure(error);
  }
}

const isFailure = (shown: unknown): boolean =>
  typeof shown === 'object' && shown !== null && 'thrown' in shown;
