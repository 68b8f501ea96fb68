/**
 * Stores updates (calls of mutations) that the server has not committed yet. Updates that are
 * written together share a few records. To write a thousand records takes a browser twenty times as
 * long as to write the same text in a few, and the page is blocked meanwhile. When some updates of
 * a record are gone, the rest is written again, which is cheap because records are small.
 */
import {
  isTabOf, updateKey, type ReplicaId, type Update, type UpdateId,
} from '../../protocol/index.js';
import { packCharsMax } from '../../protocol/data/limits.js';
import { updateText } from '../../protocol/wire/record-codec.js';
import { sealed, updateRecordKey } from './store-keys.js';

/** One record with several updates. Its key contains the id of the first one. */
interface Pack {
  readonly key: string;
  readonly updates: Map<string, Update>;
}

export class UpdatePacks {
  readonly #space: string;
  readonly #packOf = new Map<string, Pack>();
  /**
   * Updates that the next write will store. They are put into records only then, because that would
   * take a good part of the time of each mutation.
   */
  #added: Update[] = [];
  /** For updates that were removed since the last write: how long `#added` was then. */
  readonly #removed = new Map<string, number>();
  /** Records from which some updates were removed. The next write stores the rest again. */
  #torn = new Set<Pack>();

  constructor(space: string) {
    this.#space = space;
  }

  get hasChanges(): boolean {
    return this.#added.length + this.#torn.size > 0;
  }

  /** Must be called at the start for each record on disk. */
  found(key: string, updates: readonly Update[]): void {
    const pack: Pack = { key, updates: new Map() };
    for (const update of updates) {
      // A crash can leave an update in two records. One of them is enough.
      this.#tear(updateKey(update.id));
      pack.updates.set(updateKey(update.id), update);
      this.#packOf.set(updateKey(update.id), pack);
    }
  }

  add(update: Update): void {
    this.#added.push(update);
  }

  remove(id: UpdateId): void {
    const key = updateKey(id);
    if (this.#added.length > 0) this.#removed.set(key, this.#added.length);
    this.#tear(key);
  }

  /** Removes the update from its record. */
  #tear(key: string): void {
    const pack = this.#packOf.get(key);
    if (pack === undefined) return;
    this.#packOf.delete(key);
    pack.updates.delete(key);
    this.#torn.add(pack);
  }

  /** The records that the next write must store, by key. Undefined: delete the record. */
  take(profile: ReplicaId): ReadonlyMap<string, string | undefined> {
    const records = new Map<string, string | undefined>();
    if (this.#removed.size > 0) {
      const isLeft = ({ id }: Update, i: number): boolean =>
        i >= (this.#removed.get(updateKey(id)) ?? 0);
      this.#added = this.#added.filter(isLeft);
      this.#removed.clear();
    }
    const added = this.#added.map((update) => [updateKey(update.id), update] as const);
    // If another tab wrote to this store before, it may have stored some of these updates already.
    for (const [key] of added) this.#tear(key);
    const updates = new Map<string, Update>();
    for (const torn of this.#torn) {
      records.set(torn.key, undefined);
      for (const [key, update] of torn.updates) updates.set(key, update);
    }
    for (const [key, update] of added) updates.set(key, update);
    let open: { readonly pack: Pack; readonly replica: ReplicaId; text: string } | undefined;
    const close = (): void => {
      if (open === undefined) return;
      records.set(open.pack.key, sealed(`{"own":${isTabOf(profile, open.replica)}}${open.text}`));
    };
    for (const [key, update] of updates) {
      const { id } = update;
      const next = `\n${updateText(update)}`;
      if (open?.replica !== id.replica || open.text.length + next.length > packCharsMax) {
        close();
        const pack = { key: updateRecordKey(this.#space, id), updates: new Map() };
        open = { pack, replica: id.replica, text: '' };
      }
      open.text += next;
      open.pack.updates.set(key, update);
      this.#packOf.set(key, open.pack);
    }
    close();
    this.#added = [];
    this.#torn = new Set();
    return records;
  }
}
