/** `space.presence`. The code is in features/presence/, which only apps with `presence` load. */
import type { Closing } from '../host/closing.js';
import type { ExtendedHost } from '../host/host-config.js';
import type { AppDefinition, PresenceIn, PresenceOf } from '../model/index.js';
import type { OxbowError, SpaceId } from '../protocol/index.js';

/** Another tab or program that is present in a space. */
export interface PresenceEntry<V> {
  /** Tells the tabs apart, also those of one user. It is the same by server and by peer. */
  readonly id: string;
  /** As the server has verified the user. Null if nobody is signed in there. */
  readonly user: string | null;
  readonly value: V;
}

/**
 * Who else has a space open, and what each of them shows, such as a cursor. Values are never saved.
 *
 * @example
 * team.presence.set({ cell: 'b7' });
 * team.presence.subscribe(() => drawCursors(team.presence.others));
 */
export interface Presence<A> {
  /**
   * Shows this value to the others, until the next call or until the space is closed. With
   * undefined, this tab is no longer listed. Call it as often as you like: only the newest value is
   * sent. Errors: `presence-invalid`, `presence-too-large`, `bad-value`, `space-not-open`,
   * `replica-closed`. With undefined it never throws.
   */
  set(value: PresenceIn<A> | undefined): void;
  /**
   * The other tabs that have set a value, at most 256, ordered by `id`. The array and each entry
   * stay the same objects until they change.
   */
  readonly others: readonly PresenceEntry<PresenceOf<A>>[];
  /** How many others there are. It is more than `others.length` only if that list is full. */
  readonly total: number;
  /** Calls `fn` after `others` or `total` has changed. The returned function ends that. */
  subscribe(fn: () => void): () => void;
}

/** What a space gives to the feature. */
export interface PresenceParts<A extends AppDefinition> {
  readonly id: SpaceId;
  readonly app: A;
  /** See `Page.ask`. */
  readonly page: { ask(ask: (host: Pick<ExtendedHost, 'machine'>) => () => void): () => void };
  readonly closing: Closing;
  readonly report: (error: OxbowError) => void;
  /** Calls `end` when the app closes the space. */
  readonly onClose: (end: () => void) => void;
}

export type NewPresence = <A extends AppDefinition>(parts: PresenceParts<A>) => Presence<A>;
