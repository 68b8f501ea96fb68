/**
 * Holds the host of a page, which is the object that runs the page's replica (`ReplicaHost`). When
 * the page returns from the back/forward cache, it gets a new host (rescue/page-return.ts). The
 * app's objects always use the present one.
 */
import { onPageCache } from './page-cache.js';
import type { Done } from '../../drivers/storage/storage.js';
import type { AppDefinition } from '../../model/index.js';
import type { OxbowError, SpaceId } from '../../protocol/index.js';
import { newListeners } from '../../replica/primitives/listeners.js';
import { loadRescue } from '../../host/on-demand.js';
import type { HostConfig } from '../../host/host-config.js';
import type { ReplicaHost, Use } from '../../host/replica-host.js';

export class PageHost<A extends AppDefinition> {
  readonly #config: HostConfig<A>;
  readonly #newHost: (config: HostConfig<A>) => ReplicaHost<A>;
  #present: ReplicaHost<A>;
  /** The host that will replace the present one as soon as it has everything that the app uses. */
  #next: ReplicaHost<A> | undefined;
  /**
   * Counts how often the user has left the page. Work that began before the latest departure is
   * outdated, and its results are ignored.
   */
  #departures = 0;
  #awaitsStart: Done<void> | undefined;
  readonly #moved = newListeners();
  /** How often each space is held open. */
  readonly #holds: Record<Use, Map<SpaceId, number>> = { app: new Map(), call: new Map() };
  readonly #stopWatching: () => void;

  /** Called when the store was deleted on purpose. The replica sets this. */
  onEnd: (() => void) | undefined;
  /** Called with each space that leaves the memory. The replica sets this. */
  onDropped: HostConfig<A>['onDropped'];

  constructor(config: HostConfig<A>, newHost: (config: HostConfig<A>) => ReplicaHost<A>) {
    this.#config = {
      ...config, onEnd: () => this.onEnd?.(), onDropped: (open) => this.onDropped?.(open),
    };
    this.#newHost = newHost;
    this.#present = newHost(this.#config);
    this.#stopWatching = onPageCache((isOver) => this.#leave(isOver), () => this.#comeBack());
  }

  get present(): ReplicaHost<A> {
    return this.#present;
  }

  start(done: Done<void>): void {
    const departure = this.#departures;
    this.#awaitsStart = done;
    this.#present.start((started) => {
      if (departure !== this.#departures) return;
      this.#awaitsStart = undefined;
      done(started);
    });
  }

  /**
   * Calls `ask` with the present host, and again with each host that replaces it, until the
   * returned function is called. `ask` itself returns a function that undoes what it did, such as a
   * subscription.
   */
  ask(ask: (host: ReplicaHost<A>) => () => void): () => void {
    let stop = ask(this.#present);
    const forget = this.#moved.add(() => {
      stop();
      stop = ask(this.#present);
    });
    return () => {
      forget();
      stop();
    };
  }

  /**
   * Like `ReplicaHost.open`, but calls are counted: the space stays open, also on later hosts,
   * until the returned function is called once for each of them.
   */
  hold(space: SpaceId, use: Use, done: Done<unknown>): () => void {
    const holds = this.#holds[use];
    holds.set(space, (holds.get(space) ?? 0) + 1);
    const stop = this.ask((host) => {
      host.open(space, done, use);
      return () => undefined;
    });
    return () => {
      stop();
      const left = (holds.get(space) ?? 0) - 1;
      if (left > 0) return void holds.set(space, left);
      holds.delete(space);
      for (const host of [this.#present, this.#next]) host?.closeSpace(space, use);
    };
  }

  /**
   * Like `ReplicaHost.close`. If the page is in the cache, this waits until the page is back and
   * has its store.
   */
  close(done: Done<void>): void {
    let stop = (): void => undefined;
    stop = this.ask((host) => {
      host.close((closed) => {
        stop();
        this.#stopWatching();
        done(closed);
      });
      return () => undefined;
    });
  }

  #leave(isOver: boolean): void {
    this.#departures += 1;
    this.#present.sleep(isOver);
    this.#next?.sleep(isOver);
    this.#next = undefined;
  }

  #comeBack(): void {
    if (this.#awaitsStart !== undefined) {
      this.#present = this.#newHost(this.#config);
      return this.start(this.#awaitsStart);
    }
    const departure = this.#departures;
    const former = this.#present;
    if (former.isClosed) return;
    loadRescue().then(({ comeBack }) => {
      if (departure !== this.#departures) return;
      comeBack({
        former, config: this.#config, newHost: this.#newHost,
        spaces: () => this.#holds.app.keys(),
        isCurrent: () => departure === this.#departures,
        starting: (next) => { this.#next = next; },
        done: (next) => {
          this.#present = next;
          this.#next = undefined;
          this.#askAgain();
          next.machine.onHealth();
        },
        failed: (error) => {
          if (error.code === 'store-deleted') former.end(error);
          else this.#giveUp(error);
        },
      });
    }, (error: OxbowError) => this.#giveUp(error));
  }

  #giveUp(error: OxbowError): void {
    this.#present.stayAsleep(error);
    this.#askAgain();
  }

  #askAgain(): void {
    this.#moved.call((error) => this.#config.onReport?.(error));
  }
}
