/**
 * Puts the host to sleep when the page enters the back/forward cache, and replaces it when the page
 * returns (page-return.ts).
 */
import { onPageCache } from './page-cache.js';
import type { Done } from '../../drivers/storage/storage.js';
import type { AppDefinition } from '../../model/index.js';
import type { OxbowError, SpaceId } from '../../protocol/index.js';
import { newListeners } from '../../replica/primitives/listeners.js';
import { Chores } from '../../host/chores.js';
import type { Page } from '../../host/page.js';
import type { HostConfig } from '../../host/host-config.js';
import type { ReplicaHost, Use } from '../../host/replica-host.js';
import type * as pageReturn from './page-return.js';

/** Errors: `part-unavailable`. */
type LoadReturn = () => Promise<Pick<typeof pageReturn, 'comeBack'>>;

export class PageHost<A extends AppDefinition> implements Page<A> {
  readonly #config: HostConfig<A>;
  readonly #newHost: (config: HostConfig<A>) => ReplicaHost<A>;
  readonly #loadReturn: LoadReturn;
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

  readonly chores: Chores;
  onEnd: (() => void) | undefined;
  onDropped: HostConfig<A>['onDropped'];

  constructor(
    config: HostConfig<A>, newHost: (config: HostConfig<A>) => ReplicaHost<A>,
    loadReturn: LoadReturn,
  ) {
    this.chores = new Chores(config.clock);
    this.#config = {
      ...config, chores: this.chores,
      onEnd: () => this.onEnd?.(), onDropped: (open) => this.onDropped?.(open),
    };
    this.#newHost = newHost;
    this.#loadReturn = loadReturn;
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
      if (started.ok) this.chores.beginAfterApp();
      done(started);
    });
  }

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

  hold(space: SpaceId, use: Use, done: Done<unknown>): () => void {
    const holds = this.#holds[use];
    holds.set(space, (holds.get(space) ?? 0) + 1);
    this.chores.spaceAsked();
    const stop = this.ask((host) => {
      host.open(space, (opened) => {
        this.chores.spaceAnswered();
        done(opened);
      }, use);
      return () => undefined;
    });
    return () => {
      stop();
      this.chores.spaceAnswered();
      const left = (holds.get(space) ?? 0) - 1;
      if (left > 0) return void holds.set(space, left);
      holds.delete(space);
      for (const host of [this.#present, this.#next]) host?.closeSpace(space, use);
    };
  }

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
    this.#loadReturn().then(({ comeBack }) => {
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
