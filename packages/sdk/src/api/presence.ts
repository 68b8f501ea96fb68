/** `space.presence`. The code is in features/presence/, which only apps with `presence` load. */
import type { Closing } from '../host/closing.js';
import type { ExtendedHost } from '../host/host-config.js';
import type { AppDefinition, PresenceIn, PresenceOf } from '../model/index.js';
import type { OxbowError, SpaceId } from '../protocol/index.js';

/** Another tab or program that is present in a space. */
export interface PresenceEntry<V> {
  /**
   * Identifies the tab, so two tabs of one user have different IDs. It is the same whether the
   * entry arrives through the server or from a peer.
   */
  readonly id: string;
  /** The user as the server verified them, or null if nobody is signed in there. */
  readonly user: string | null;
  /** The value that the tab passed to `presence.set`. */
  readonly value: V;
}

/**
 * Tells you who else has a space open and what each of them is sharing, such as a cursor position.
 * Presence values are never stored. See docs/features/presence.md.
 *
 * @example
 * ```ts
 * team.presence.set({ cell: 'b7' });
 * team.presence.subscribe(() => drawCursors(team.presence.others));
 * ```
 */
export interface Presence<A> {
  /**
   * Shares this value with the others until you set another one or close the space. You can call it
   * as often as you like, because only the latest value is sent. Pass undefined to remove this tab
   * from the list, which never throws.
   *
   * Errors: `presence-invalid`, `presence-too-large`, `bad-value`, `space-not-open`,
   * `replica-closed`.
   */
  set(value: PresenceIn<A> | undefined): void;
  /**
   * The other tabs that have set a value, up to 256, ordered by `id`. The array and its entries
   * keep their identity until they change.
   */
  readonly others: readonly PresenceEntry<PresenceOf<A>>[];
  /** How many others are present. This exceeds `others.length` only if that list is full. */
  readonly total: number;
  /** Calls `fn` when `others` or `total` changes. Returns a function that unsubscribes. */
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
