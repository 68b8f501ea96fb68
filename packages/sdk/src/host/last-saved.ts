/**
 * Tells the store which own updates it has saved, so that a later start notices if the newest ones
 * are missing. The store notes that synchronously, so it is told once a second and not after each
 * write. A note that is out of date only misses a loss, and never reports one that didn't happen.
 */
import type { Clock } from '../drivers/clock.js';
import type { Store } from '../drivers/storage/storage.js';
import type { UpdateId } from '../protocol/index.js';

export const NOTE_MS = 1_000;

export class LastSaved {
  readonly #clock: Pick<Clock, 'after'>;
  #store: Store | undefined;
  readonly #unnoted = new Map<string, Record<string, number>>();
  #cancel: (() => void) | undefined;

  constructor(clock: Pick<Clock, 'after'>) {
    this.#clock = clock;
  }

  add(store: Store | undefined, space: string, newest: readonly UpdateId[]): void {
    if (store?.noteSaved === undefined) return;
    this.#store = store;
    const vector = this.#unnoted.get(space) ?? {};
    for (const { replica, seq } of newest) vector[replica] = seq;
    this.#unnoted.set(space, vector);
    this.#cancel ??= this.#clock.after(NOTE_MS, () => this.noteNow());
  }

  noteNow(): void {
    if (this.#cancel === undefined) return;
    this.#cancel();
    this.#cancel = undefined;
    this.#store?.noteSaved?.(this.#unnoted);
    this.#unnoted.clear();
  }
}
