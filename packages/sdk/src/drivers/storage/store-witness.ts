/**
 * Remembers outside of a store that the store exists, and which spaces had unsettled updates in it
 * (own updates without a final outcome) or conflicts. Without this, the next start after the
 * browser has evicted the database, or the user has deleted it, would look like the first one. For
 * these spaces it also remembers the last saved updates, which a repaired database may lack.
 *
 * All tabs of a profile write here, and any of them may end or be frozen at any moment. So nothing
 * is kept in memory. The note that a store is gone stays until a tab that has read it calls `note`.
 */
import { byReplica, checksum, profileOf, type VersionVector } from '../../protocol/index.js';
import { CONFLICTS_MARK } from './storage.js';
import { besideTheStore, type WitnessPlace } from './witness-place.js';

/** This text in the list of spaces says that the store is gone. No space has an empty name. */
const GONE = '';

export class StoreWitness {
  readonly #key: string;
  readonly #place: () => WitnessPlace;

  constructor(name: string, place: () => WitnessPlace = () => besideTheStore) {
    this.#key = name;
    this.#place = place;
  }

  /**
   * Reads which spaces had unsettled updates. Undefined if there is no note of a store. Call this
   * once while the store opens: a browser's first access to `localStorage` takes a while.
   */
  recall(): Set<string> | undefined {
    const text = this.#with((place) => place.getItem(this.#key));
    if (!text) return undefined;
    try {
      // reason: only this class writes here. If other code does, its text names none of our spaces.
      return new Set(JSON.parse(text) as string[]);
    } catch {
      // The text still shows that there was a store.
      return new Set();
    }
  }

  /**
   * Notes that there is a store now. `isFresh`: the store did not exist before. If an earlier store
   * is gone, returns the spaces that had own updates without a final outcome in it; otherwise
   * undefined.
   */
  meet(isFresh: boolean): readonly string[] | undefined {
    const spaces = this.recall();
    if (isFresh && spaces) this.#forgetSaved();
    if (isFresh) spaces?.add(GONE);
    this.#become(spaces ?? []);
    return spaces?.delete(GONE) === true ? [...spaces] : undefined;
  }

  note(space: string, isSo: boolean): void {
    const spaces = this.recall() ?? new Set([GONE]);
    if (spaces.has(GONE)) spaces.clear();
    // Each space that opens says this, and writing a cookie takes time.
    else if (!isSo && !spaces.has(space)) return;
    spaces[isSo ? 'add' : 'delete'](space);
    this.#become(spaces);
  }

  /** See `Store.lastSaved`. If the whole store is gone, `meet` has told that already. */
  lastSaved(): Map<string, VersionVector> {
    const spaces = this.#unsettled;
    if (spaces.length === 0) return new Map();
    const noted = this.#with((place): unknown => JSON.parse(place.getItem(this.#savedKey) ?? '{}'));
    const byChecksum = new Map(Object.entries(noted ?? {}));
    return new Map(spaces.flatMap((space) => {
      // reason: only `noteSaved` writes under this checksum.
      const vector = byChecksum.get(checksum(unmarked(space))) as VersionVector | undefined;
      return vector ? [[space, vector] as const] : [];
    }));
  }

  /** Writes nothing unless one of the spaces is still listed, which is rare online. */
  noteSaved(saved: ReadonlyMap<string, VersionVector>): void {
    const spaces = this.#unsettled;
    if (!spaces.some((name) => saved.has(unmarked(name)))) return;
    const before = this.lastSaved();
    const noted = spaces.map((name) => {
      const space = unmarked(name);
      return [checksum(space), withNewer(before.get(name), saved.get(space))] as const;
    });
    this.#with((place) => place.setItem(this.#savedKey, JSON.stringify(Object.fromEntries(noted))));
  }

  get #unsettled(): string[] {
    const spaces = this.recall();
    return spaces === undefined || spaces.has(GONE) ? [] : [...spaces];
  }

  #forgetSaved(): void {
    this.#with((place) => place.removeItem(this.#savedKey));
  }

  /**
   * An older release leaves this note behind at logout, so it names neither store nor spaces. It
   * may also be missing or out of date.
   */
  get #savedKey(): string {
    return `oxbow saved ${checksum(this.#key)}`;
  }

  /**
   * Call this when the store is deleted on purpose. It also notes the deletion, so that a page that
   * still has the data in memory does not write it again.
   */
  forget(): void {
    this.#forgetSaved();
    this.#with((place) => place.removeItem(this.#key));
    this.#with((place) => place.setItem(this.#deletionKey, String(Date.now())));
  }

  /** When the store was last deleted on purpose, in ms since 1970. Empty if it never was. */
  get deletion(): string {
    return this.#with((place) => place.getItem(this.#deletionKey)) ?? '';
  }

  /** The key does not contain the store's name, which may tell whose store it was. */
  get #deletionKey(): string {
    return `oxbow deleted ${checksum(this.#key)}`;
  }

  #become(spaces: Iterable<string>): void {
    this.#with((place) => place.setItem(this.#key, JSON.stringify([...spaces])));
  }

  #with<T>(use: (place: WitnessPlace) => T): T | undefined {
    try {
      return use(this.#place());
    } catch {
      // There is no `localStorage`, or it is blocked or full. An eviction then goes unnoticed.
      return undefined;
    }
  }
}

const unmarked = (name: string): string => name.replace(CONFLICTS_MARK, '');

/** Keeps the numbers of the other tabs, unless the replica has taken a new id since. */
function withNewer(
  old: VersionVector | undefined, newer: VersionVector | undefined,
): VersionVector | undefined {
  if (old === undefined || newer === undefined) return newer ?? old;
  const profiles = byReplica(newer).map(([replica]) => profileOf(replica));
  const kept = byReplica(old).filter(([replica]) => profiles.includes(profileOf(replica)));
  return { ...Object.fromEntries(kept), ...newer };
}
