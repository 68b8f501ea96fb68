/**
 * A list of a log's entries that mostly loses its first ones. Copying the rest for each batch of
 * commits would take quadratic time, so the copy waits until somebody needs the whole list, or
 * until an eighth of it has gone.
 */
export class EntryList<E extends { readonly removed: boolean }> {
  array: E[];
  /** The entries before this index have gone. */
  start = 0;

  constructor(array: E[] = []) {
    this.array = array;
  }

  /** Copies the list if entries have gone since the last call. */
  get all(): E[] {
    if (this.start > 0) this.#cut();
    return this.array;
  }

  find(isWanted: (entry: E) => boolean): E | undefined {
    for (let i = this.start; i < this.array.length; i++) {
      const entry = this.array[i];
      if (entry !== undefined && isWanted(entry)) return entry;
    }
    return undefined;
  }

  /** Drops the removed entries, of which there are at most `count`. */
  compact(count: number): void {
    // Commits usually remove the oldest entries, and then the others need not be looked at.
    if (this.array.slice(this.start, this.start + count).some(isLeft)) {
      this.array = this.all.filter(isLeft);
      return;
    }
    this.start += count;
    if (this.start * 8 >= this.array.length) this.#cut();
  }

  #cut(): void {
    this.array = this.array.slice(this.start);
    this.start = 0;
  }
}

export const isLeft = (entry: { readonly removed: boolean }): boolean => !entry.removed;
