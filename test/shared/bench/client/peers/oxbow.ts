/**
 * Runs the benchmark with Oxbow, only through its public API. The first load is a first sync, as
 * for Replicache. The changes by others arrive as commits of a server.
 */
import {
  defineApp, indexedDb, mutation, openReplica, table, unchecked,
  type Across, type Replica, type Space,
} from '@oxbow/sdk';
import type { Day, Event } from '../document.js';
import { Origin } from '../origin.js';
import type { Cut, Peer, SomePeer } from '../peer.js';

const app = defineApp({
  name: 'bench',
  version: 1,
  tables: { event: table<Event>()({ key: 'id', indexes: { byStart: ['start'] } }) },
  mutations: {
    put: mutation({ args: unchecked<Event>(), apply: (tx, event) => tx.event.put(event, { overwrite: true }) }),
    retitle: mutation({
      args: unchecked<{ readonly id: string; readonly title: string }>(),
      apply: (tx, { id, title }) => tx.event.update(id, { title }),
    }),
    /**
     * Changes nothing. Updates are stored in order. So when this one is stored, all earlier ones
     * are, too.
     */
    mark: mutation({ args: unchecked<null>(), apply: () => undefined }),
  },
});

const SPACE = 'team';

class OxbowPeer implements Peer {
  #origin = new Origin(SPACE);
  #replica: Replica<typeof app> | undefined;
  #space: Space<typeof app> | undefined;
  #commits: readonly string[] = [];

  async open(name: string): Promise<void> {
    this.#origin = new Origin(SPACE);
    this.#replica = await openReplica({
      app, storage: indexedDb(name), sync: [this.#origin.transport], offline: true,
    });
    this.#space = await this.#replica.open(SPACE);
  }

  async put(event: Event): Promise<void> {
    this.#open.mutate.put(event);
  }

  async putDurable(event: Event): Promise<void> {
    await this.#open.mutate.put(event).until('saved');
  }

  async putPipelined(events: readonly Event[]): Promise<void> {
    const { mutate } = this.#open;
    await Promise.all(events.map((event) => mutate.put(event).until('saved')));
  }

  async retitle(id: string, title: string): Promise<void> {
    this.#open.mutate.retitle({ id, title });
  }

  async prepareBulk(events: readonly Event[]): Promise<void> {
    this.#origin.prepareBase(events);
  }

  async bulk(): Promise<void> {
    const arrived = this.#reached(1);
    this.#replica?.goOnline();
    await arrived;
  }

  async durable(): Promise<void> {
    await this.#open.mutate.mark(null).until('saved');
  }

  async all(): Promise<readonly Event[]> {
    return this.#open.query((tx) => tx.event.all());
  }

  async day([from, to]: Day): Promise<readonly Event[]> {
    return this.#open.query((tx) => tx.event.index('byStart').between([from], [to]).all());
  }

  subscribe([from, to]: Day, changed: (events: readonly Event[]) => void): () => void {
    const live = this.#open.live((tx) => tx.event.index('byStart').between([from], [to]).all());
    live.subscribe(() => changed(live.get()));
    return () => live.close();
  }

  async prepareRemote(changed: readonly Event[]): Promise<void> {
    const held = this.#origin.whenHeld();
    this.#replica?.goOffline();
    this.#replica?.goOnline();
    await held;
    this.#commits = this.#origin.prepareCommits(changed, this.#open.summary().csn);
  }

  async receive(changed: readonly Event[]): Promise<void> {
    const settled = this.#reached(this.#open.summary().csn + changed.length);
    this.#origin.say(this.#commits);
    await settled;
  }

  async close(): Promise<void> {
    await this.#replica?.close({ discard: true });
  }

  inSpaces(cut: Cut): SomePeer {
    return new ManySpaces(cut);
  }

  get #open(): Space<typeof app> {
    if (this.#space === undefined) throw new Error('not open');
    return this.#space;
  }

  /** Resolves when the commits up to this number are visible. */
  #reached(csn: number): Promise<void> {
    const space = this.#open;
    return new Promise((resolve) => {
      const stop = space.subscribe(() => {
        if (space.summary().csn < csn) return;
        stop();
        resolve();
      });
    });
  }
}

class ManySpaces implements SomePeer {
  readonly #cut: Cut;
  readonly #origin = new Origin(SPACE);
  #replica: Replica<typeof app> | undefined;
  /** The spaces of the day that was read last. */
  #across: Across<typeof app> | undefined;

  constructor(cut: Cut) {
    this.#cut = cut;
  }

  async open(name: string): Promise<void> {
    this.#replica = await openReplica({
      app, storage: indexedDb(name), sync: [this.#origin.transport], offline: true,
    });
  }

  async bulk(events: readonly Event[]): Promise<void> {
    const spaces = new Map<string, Event[]>();
    for (const event of events) {
      const name = this.#cut.spaceOf(event);
      const ofSpace = spaces.get(name) ?? [];
      spaces.set(name, ofSpace);
      ofSpace.push(event);
    }
    for (const [name, ofSpace] of spaces) this.#origin.prepareBase(ofSpace, name);
    this.#replica?.goOnline();
    (await this.#loaded([...spaces.keys()])).close();
  }

  async day(day: Day): Promise<readonly Event[]> {
    const [from, to] = day;
    this.#across = await this.#loaded(this.#cut.spacesOf(day));
    return this.#across.query((tx) => tx.event.index('byStart').between([from], [to]).all());
  }

  subscribe([from, to]: Day, changed: (events: readonly Event[]) => void): () => void {
    const live = this.#across?.live((tx) => tx.event.index('byStart').between([from], [to]).all());
    live?.subscribe(() => changed(live.get()));
    return () => live?.close();
  }

  async retitle(id: string, title: string): Promise<void> {
    this.#across?.spaceOf('event', id).mutate.retitle({ id, title });
  }

  async close(): Promise<void> {
    await this.#replica?.close({ discard: true });
  }

  #loaded(names: readonly string[]): Promise<Across<typeof app>> {
    const across = this.#replica?.across(names);
    if (across === undefined) throw new Error('not open');
    return new Promise((resolve) => {
      const stop = across.subscribe(() => {
        if (across.missing.length > 0) return;
        stop();
        resolve(across);
      });
    });
  }
}

export const peer: Peer = new OxbowPeer();
