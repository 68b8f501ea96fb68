/**
 * The space of the map in one group, with all chosen commits, also those that are not on this
 * node's disk yet. In group 0 it has the map. In every group it has the group's last seal. A new
 * leader must know both before it executes anything.
 */
import type { CommitEntry } from '@oxbow/sdk/internal';
import { MapRows } from '../cluster/placement/map-app.js';
import { MAP_SPACE } from '../cluster/placement/map-space.js';
import type { HostClock } from '../drivers/process/host-clock.js';
import type { GroupStore, SpaceEntries } from '../space/store/state-store.js';

const RETRY_MS = 500;

export class ChosenMap {
  /** Undefined while they are read from the state. */
  rows: MapRows | undefined;
  readonly #store: Pick<GroupStore, 'load'>;
  readonly #clock: Pick<HostClock, 'after'>;
  readonly #changed: () => void;
  /** Commits that came before the state was read. */
  #early: CommitEntry[] = [];
  /** The number of the last commit in `rows`. */
  #csn = 0;
  /** Counted up to ignore the answer to an earlier `load`. */
  #loads = 0;

  constructor(
    store: Pick<GroupStore, 'load'>, clock: Pick<HostClock, 'after'>, changed: () => void,
  ) {
    this.#store = store;
    this.#clock = clock;
    this.#changed = changed;
  }

  /** Call this at the start, and when a snapshot has replaced the state. */
  load(): void {
    const number = ++this.#loads;
    this.rows = undefined;
    this.#store.load(MAP_SPACE, (stored, error) => {
      if (number !== this.#loads) return;
      if (error !== undefined) {
        return void this.#clock.after(RETRY_MS, () => number === this.#loads && this.load());
      }
      this.rows = new MapRows();
      this.rows.take(stored?.rows ?? []);
      this.#csn = stored?.head.csn ?? 0;
      this.#take(this.#early.splice(0));
    });
  }

  /** Call this with all commits of the group as soon as they are chosen. */
  chosen(batches: readonly SpaceEntries[]): void {
    for (const { space, entries } of batches) {
      if (space !== MAP_SPACE) continue;
      if (this.rows === undefined) this.#early.push(...entries);
      else this.#take(entries);
    }
  }

  stop(): void {
    this.#loads += 1;
  }

  #take(entries: readonly CommitEntry[]): void {
    for (const { csn, effects } of entries) {
      if (csn <= this.#csn) continue;
      this.rows?.take(effects);
      this.#csn = csn;
    }
    this.#changed();
  }
}
