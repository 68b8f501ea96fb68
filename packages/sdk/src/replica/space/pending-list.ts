/**
 * Makes the list for `space.pending()`. A page may read it after every batch of commits, so if each
 * list had new items, draining a long queue would take quadratic time. A new list therefore takes
 * over the items of unchanged updates. It finds them by walking along the former list, which is
 * in the same order, because that is several times faster than a lookup for each.
 */
import type { LogEntry } from '../log/log.js';
import type { Stage } from '../log/receipt.js';

interface Listed<Item> {
  readonly entry: LogEntry;
  readonly execution: LogEntry['execution'];
  /** An item doesn't have the stage, but components that show it only render for a new item. */
  readonly stage: Stage;
  readonly item: Item;
}

export class PendingList<Item> {
  #listed: readonly Listed<Item>[] = [];
  #items: readonly Item[] | undefined;

  /** Returns the same array until `changed` is called. */
  of(entries: readonly LogEntry[], itemOf: (entry: LogEntry) => Item): readonly Item[] {
    if (this.#items) return this.#items;
    const former = this.#listed;
    let next = 0;
    this.#listed = entries.map((entry) => {
      while (former[next]?.entry.removed) next += 1;
      const old = former[next]?.entry === entry ? former[next++] : undefined;
      const { execution, stage } = entry;
      if (old?.execution === execution && old.stage === stage) return old;
      return { entry, execution, stage, item: itemOf(entry) };
    });
    return (this.#items = this.#listed.map(({ item }) => item));
  }

  /** `size` is the number of updates that are pending now. */
  changed(size: number): void {
    this.#items = undefined;
    // Nobody may ask for the list again, and it must not keep a long queue in memory then.
    if (size * 2 < this.#listed.length) this.#listed = [];
  }
}
