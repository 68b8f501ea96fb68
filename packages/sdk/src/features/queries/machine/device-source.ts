/** A named query on the rows of one open space, with the updates that still wait. */
import { type Observed, type TxCore } from '../../../model/index.js';
import { queryOnDevice, type QueryCall } from '../../../model/run/named-query.js';
import { OxbowError, type Value } from '../../../protocol/index.js';
import { LiveQueries, type LiveQuery } from '../../../replica/space/live.js';
import type { SpaceReplica } from '../../../replica/space/space.js';

export type DeviceResult = { readonly value: Value } | OxbowError;

export class DeviceSource {
  readonly replica: SpaceReplica;
  readonly user: string | null;
  /** The space closes its own live queries when the app closes it, but this one must go on. */
  readonly #lives: LiveQueries;
  readonly #live: LiveQuery<Value>;

  constructor(replica: SpaceReplica, call: QueryCall) {
    const { runner } = replica.insides.state;
    this.replica = replica;
    this.user = call.user;
    this.#lives = new LiveQueries(() => runner);
    // reason: the `tx` of each app is a `TxCore`.
    const run = (tx: unknown): Value => queryOnDevice(runner.app, tx as TxCore, call);
    this.#live = this.#lives.open(
      (): Observed<Value> => runner.observe(replica.rows('tentative'), run, true), 'tentative');
    replica.lives.followers.add(this.#lives);
  }

  /** Runs the query only if rows have changed that it has read. */
  read(): DeviceResult {
    try {
      return { value: this.#live.get() };
    } catch (error) {
      if (error instanceof OxbowError && error.code !== 'query-in-query') return error;
      throw error;
    }
  }

  end(): void {
    this.replica.lives.followers.delete(this.#lives);
  }
}
