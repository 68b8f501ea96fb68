/**
 * Runs the benchmark with Replicache, mutators and an index. Its server is replaced by functions
 * inside the page, so that the network is not measured. Sending edits to this server always fails,
 * so they stay unconfirmed.
 */
import { Replicache, type PatchOperation, type ReadTransaction, type WriteTransaction } from 'replicache';
import type { Day, Event } from '../document.js';
import type { Peer } from '../peer.js';

const PREFIX = 'event/';
/**
 * Replicache writes to its store when it is idle, and does not report when it has finished. So wait
 * this long, and longer after a first load.
 */
const IDLE_MS = 4_000;
const IDLE_MS_PER_LOADED_EVENT = 0.4;

const mutators = {
  put: (tx: WriteTransaction, event: Event): Promise<void> => tx.set(PREFIX + event.id, event),
  retitle: async (
    tx: WriteTransaction, { id, title }: { readonly id: string; readonly title: string },
  ): Promise<void> => {
    const event = await tx.get<Event>(PREFIX + id);
    if (event !== undefined) await tx.set(PREFIX + id, { ...event, title });
  },
};

class ReplicachePeer implements Peer {
  #replica: Replicache<typeof mutators> | undefined;
  /** The changes that the server sends when Replicache asks for the next time. */
  #news: PatchOperation[] | undefined;
  #idleMs = IDLE_MS;

  async open(name: string): Promise<void> {
    this.#replica = new Replicache({
      name, mutators, logLevel: 'error', pullInterval: null, pushDelay: 60_000,
      indexes: { byStart: { prefix: PREFIX, jsonPointer: '/start' } },
      puller: async ({ cookie }) => ({ response: this.#answer(cookie), httpRequestInfo: FINE }),
      pusher: () => Promise.reject(new Error('offline')),
    });
    await this.#replica.query((tx) => tx.has('ready'));
  }

  async put(event: Event): Promise<void> {
    await this.#open.mutate.put(event);
  }

  async retitle(id: string, title: string): Promise<void> {
    await this.#open.mutate.retitle({ id, title });
  }

  /** Loads the events as in a first sync: the server sends all of them at once. */
  bulk(events: readonly Event[]): Promise<void> {
    this.#idleMs += events.length * IDLE_MS_PER_LOADED_EVENT;
    return this.receive(events);
  }

  settle(): Promise<void> {
    return new Promise((resolve) => setTimeout(resolve, this.#idleMs));
  }

  all(): Promise<Event[]> {
    return this.#open.query((tx) => tx.scan<Event>({ prefix: PREFIX }).values().toArray());
  }

  day(day: Day): Promise<Event[]> {
    return this.#open.query((tx) => eventsOfDay(tx, day));
  }

  subscribe(day: Day, changed: (events: readonly Event[]) => void): () => void {
    return this.#open.subscribe((tx) => eventsOfDay(tx, day), changed);
  }

  async receive(changed: readonly Event[]): Promise<void> {
    this.#news = changed.map((event) => ({ op: 'put', key: PREFIX + event.id, value: event }));
    // A request that had already started does not bring the new changes. So ask again until one has
    // brought them.
    while (this.#news !== undefined) await this.#open.pull({ now: true });
  }

  async close(): Promise<void> {
    await this.#replica?.close();
  }

  get #open(): Replicache<typeof mutators> {
    if (this.#replica === undefined) throw new Error('not open');
    return this.#replica;
  }

  #answer(cookie: unknown): { cookie: number; lastMutationIDChanges: object; patch: PatchOperation[] } {
    const before = typeof cookie === 'number' ? cookie : 0;
    const patch = this.#news ?? [];
    this.#news = undefined;
    return { cookie: patch.length > 0 ? before + 1 : before, lastMutationIDChanges: {}, patch };
  }
}

const FINE = { httpStatusCode: 200, errorMessage: '' };

async function eventsOfDay(tx: ReadTransaction, [from, to]: Day): Promise<Event[]> {
  const events: Event[] = [];
  const found = tx.scan<Event>({ indexName: 'byStart', start: { key: [from] } }).entries();
  for await (const [[start], event] of found) {
    if (start >= to) break;
    events.push(event);
  }
  return events;
}

export const peer: Peer = new ReplicachePeer();
