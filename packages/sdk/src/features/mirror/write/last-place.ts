/**
 * Remembers the newest commit that the database has got, in the row `place` of `state`. If the
 * server goes back to an old disk, the feed's cursors go back with it. Then only this row can tell
 * a new backend that the tables have rows which the server has lost.
 */
import type { Place } from '../../backend/feed/space-reader.js';
import { rowsOf } from '../base/database.js';
import type { Run } from '../base/run.js';

/** Changes that follow each other more closely than this wait for the next call of `store`. */
const STORE_EVERY_MS = 250;

export class LastPlace {
  readonly #run: Run;
  #newest: Place | undefined;
  #stored: Place | undefined;
  #storedAt = -Infinity;

  constructor(run: Run) {
    this.#run = run;
  }

  async load(): Promise<Place | undefined> {
    const { database } = this.#run;
    const [found] = await rowsOf<{ basis: string }>(
      database, `select basis from ${database.schema}.state where direction = 'place'`);
    // reason: only `store` writes this row.
    return this.#newest = this.#stored = found && JSON.parse(found.basis) as Place;
  }

  note(place: Place): void {
    const { history, last } = this.#newest ?? {};
    if (history !== place.history || (place.last?.at ?? 0) >= (last?.at ?? 0)) this.#newest = place;
  }

  get isDue(): boolean {
    return Math.abs(this.#run.home.clock.now() - this.#storedAt) >= STORE_EVERY_MS;
  }

  async store(): Promise<void> {
    const [{ database, home }, place] = [this.#run, this.#newest];
    if (place === this.#stored) return;
    this.#storedAt = home.clock.now();
    await database.query(`
      insert into ${database.schema}.state (direction, basis) values ('place', $1)
      on conflict (direction) do update set basis = excluded.basis`, [JSON.stringify(place)]);
    this.#stored = place;
  }
}
