/**
 * The functions of a local database that the benchmark measures. Each library that we compare (a
 * "peer") has a small file that implements them as its own documentation recommends. If a library
 * does not offer something, the function is missing there.
 */
import type { Day, Event } from './document.js';

export interface Peer {
  /** Opens the database with that name. Resolves when it can be used. */
  open(name: string): Promise<void>;
  /** Writes one event. Resolves when reads see it. */
  put(event: Event): Promise<void>;
  /**
   * Writes one event. Resolves when it is safely stored. Missing if the library does not say when
   * that is the case.
   */
  putDurable?(event: Event): Promise<void>;
  /** Writes all events without waiting in between. Resolves when all are safely stored. */
  putPipelined?(events: readonly Event[]): Promise<void>;
  /** Changes the title of one event. Resolves when reads see it. */
  retitle(id: string, title: string): Promise<void>;
  /** Prepares the data that the server sends in the first sync. This is not measured. */
  prepareBulk?(events: readonly Event[]): Promise<void>;
  /**
   * Loads many events for the first time, as fast as the library can. Resolves when reads see them.
   */
  bulk(events: readonly Event[]): Promise<void>;
  /**
   * Called after `bulk`. Resolves when the events are safely stored. Missing if the library does
   * not say when that is the case.
   */
  durable?(): Promise<void>;
  /**
   * Waits until the library has completed work that it does in the background. Called before the
   * page closes. This is not measured.
   */
  settle?(): Promise<void>;
  all(): Promise<readonly Event[]>;
  day(day: Day): Promise<readonly Event[]>;
  /**
   * Calls `changed` with all events of that day whenever one of them changes. Returns a function
   * that ends this.
   */
  subscribe?(day: Day, changed: (events: readonly Event[]) => void): () => void;
  /** Prepares the changes that the server sends in `receive`. This is not measured. */
  prepareRemote?(changed: readonly Event[]): Promise<void>;
  /**
   * Receives changes by others while edits of the page are still unconfirmed. Resolves when reads
   * see the result.
   */
  receive?(changed: readonly Event[]): Promise<void>;
  close(): Promise<void>;
  /** The same library with the events cut into spaces. Missing if it has no such thing. */
  inSpaces?(cut: Cut): SomePeer;
}

/** What the measurements with many spaces need. */
export type SomePeer =
  Pick<Peer, 'open' | 'bulk' | 'day' | 'retitle' | 'subscribe' | 'close' | 'inSpaces'>;

/** Says which space has which events. */
export interface Cut {
  spaceOf(event: Event): string;
  /** The spaces that can have events of this day. */
  spacesOf(day: Day): readonly string[];
}
