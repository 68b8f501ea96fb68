/**
 * The part of the benchmark that runs inside the web page. Each function measures one number.
 * scenarios.ts says in which browser profile it runs, and whether the browser was started anew.
 */
import {
  dayOf, eventOf, eventsOf, EVENTS_PER_DAY, firstEventOf, variedEventOf, type Event,
} from './document.js';
import type { Cut, Peer, SomePeer } from './peer.js';

/** If something that must happen takes longer than this, the benchmark fails. */
const PATIENCE_MS = 60_000;
const LIVE_ROUNDS = 300;
const LIVE_DAY = 100;
const PENDING = 1_000;
const REMOTE = 1_000;
/**
 * The first event that other users change. The page itself has edited the first 1,000 events, so
 * half of the changes by others meet an edited event.
 */
const REMOTE_FROM = 500;

const monthOf = (time: string): string => time.slice(0, 'yyyy-mm'.length);
const BY_MONTH: Cut = {
  spaceOf: ({ start }) => monthOf(start), spacesOf: ([from]) => [monthOf(from)],
};
const SITES = Array.from({ length: 20 }, (_, i) => `site-${i}`);
/** Each site has events on nearly every day. */
const BY_SITE: Cut = {
  spaceOf: ({ id }) => `site-${parseInt(id.slice(0, 8), 16) % SITES.length}`, spacesOf: () => SITES,
};

export type Figures = Record<string, number>;

export interface Workload {
  applied(count: number): Promise<Figures>;
  durable(count: number): Promise<Figures>;
  pipelined(count: number): Promise<Figures>;
  /** Loads the events into an empty database, and leaves it open. */
  firstLoad(count: number): Promise<Figures>;
  /** Stores the events for later sessions. */
  bulk(count: number, options?: { readonly varied?: boolean }): Promise<Figures>;
  openAll(count: number): Promise<Figures>;
  openDay(): Promise<Figures>;
  /** Adds the events of one year, counted from 0, but none beyond `count` events in all. */
  bulkYear(year: number, count: number): Promise<Figures>;
  openDayOfYears(): Promise<Figures>;
  bulkSites(count: number): Promise<Figures>;
  liveOverSites(): Promise<Figures>;
  heap(): Promise<Figures>;
  live(): Promise<Figures>;
  rebase(): Promise<Figures>;
  close(): Promise<void>;
}

declare global {
  var workload: Workload | undefined;
}

const NAME = 'bench';
const now = (): number => performance.now();
const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

export function install(peer: Peer): void {
  globalThis.workload = {
    async applied(count) {
      const elapsedMs = await writeEach(peer, count, (event) => peer.put(event));
      return { applied_per_s: (count / elapsedMs) * 1000 };
    },
    async durable(count) {
      const { putDurable } = peer;
      if (putDurable === undefined) return {};
      const elapsedMs = await writeEach(peer, count, (event) => putDurable.call(peer, event));
      return { durable_per_s: (count / elapsedMs) * 1000 };
    },
    async pipelined(count) {
      if (peer.putPipelined === undefined) return {};
      await peer.open(NAME);
      const events = eventsOf(count);
      const started = now();
      await peer.putPipelined(events);
      const elapsedMs = now() - started;
      await mustHold(peer, count);
      await peer.close();
      return { durable_pipelined_per_s: (count / elapsedMs) * 1000 };
    },
    firstLoad: async (count) => ({ bulk_ms: await load(peer, eventsOf(count)) }),
    async bulk(count, { varied = false } = {}) {
      const events = varied ? Array.from({ length: count }, (_, i) => variedEventOf(i)) : eventsOf(count);
      await load(peer, events);
      // Some libraries build an index at the first query. Let them complete this before the next
      // measurement.
      await peer.day(dayOf(1));
      await peer.settle?.();
      await peer.close();
      return {};
    },
    async openAll(count) {
      const started = now();
      await peer.open(NAME);
      const events = await peer.all();
      const elapsedMs = now() - started;
      if (events.length !== count) throw new Error(`${events.length} events instead of ${count}`);
      return { all_ms: elapsedMs };
    },
    openDay: () => openDay(peer),
    async bulkYear(year, count) {
      const [first, end] = [firstEventOf(year), Math.min(firstEventOf(year + 1), count)];
      await fill(peer.inSpaces?.(BY_MONTH) ?? peer, eventsOf(end - first, first));
      return {};
    },
    openDayOfYears: () => openDay(peer.inSpaces?.(BY_MONTH) ?? peer),
    async bulkSites(count) {
      await fill(peer.inSpaces?.(BY_SITE) ?? peer, eventsOf(count));
      return {};
    },
    async liveOverSites() {
      const sites = peer.inSpaces?.(BY_SITE) ?? peer;
      await openDay(sites);
      return live(sites);
    },
    heap,
    live: () => live(peer),
    rebase: () => rebase(peer),
    async close() {
      await peer.settle?.();
      await peer.close();
    },
  };
}

/**
 * Writes one event after the other, and waits for each. Returns how long this took, without the
 * time for opening and checking.
 */
async function writeEach(
  peer: Peer, count: number, write: (event: Event) => Promise<void>,
): Promise<number> {
  await peer.open(NAME);
  const events = eventsOf(count);
  const started = now();
  for (const event of events) await write(event);
  const elapsedMs = now() - started;
  await peer.durable?.();
  await mustHold(peer, count);
  await peer.close();
  return elapsedMs;
}

async function load(peer: Peer, events: readonly Event[]): Promise<number> {
  await peer.open(NAME);
  await peer.prepareBulk?.(events);
  const started = now();
  await peer.bulk(events);
  await peer.durable?.();
  const elapsedMs = now() - started;
  await mustHold(peer, events.length);
  return elapsedMs;
}

async function fill(peer: SomePeer, events: readonly Event[]): Promise<void> {
  await peer.open(NAME);
  await peer.bulk(events);
  await peer.close();
}

async function openDay(peer: SomePeer): Promise<Figures> {
  const started = now();
  await peer.open(NAME);
  const events = await peer.day(dayOf(3));
  const elapsedMs = now() - started;
  if (events.length !== EVENTS_PER_DAY) throw new Error(`a day has ${events.length} events`);
  return { day_ms: elapsedMs };
}

async function mustHold(peer: Peer, count: number): Promise<void> {
  const { length } = await peer.all();
  if (length !== count) throw new Error(`${length} events instead of ${count}`);
}

async function heap(): Promise<Figures> {
  for (let i = 0; i < 3; i++) {
    globalThis.gc?.();
    await pause(50);
  }
  const { bytes } = await within(performance.measureUserAgentSpecificMemory(), 'the heap is measured');
  return { heap_mib: bytes / 2 ** 20 };
}

/**
 * Measures how long it takes from the call that changes an event until a live query shows the
 * change.
 */
async function live(peer: SomePeer): Promise<Figures> {
  if (peer.subscribe === undefined) return {};
  let waits: ((events: readonly Event[]) => void) | undefined;
  const stop = peer.subscribe(dayOf(LIVE_DAY), (events) => waits?.(events));
  await pause(300);
  const tookMs: number[] = [];
  for (let round = 0; round < LIVE_ROUNDS; round++) {
    const { id } = eventOf(LIVE_DAY * EVENTS_PER_DAY + (round % EVENTS_PER_DAY));
    const title = `moved ${round}`;
    const started = now();
    const seen = new Promise<number>((resolve) => {
      waits = (events) => {
        if (events.some((event) => event.id === id && event.title === title)) resolve(now() - started);
      };
    });
    await peer.retitle(id, title);
    tookMs.push(await within(seen, 'the live query calls back'));
  }
  stop();
  return { live_p50_ms: tookMs.sort((a, b) => a - b)[Math.floor(LIVE_ROUNDS / 2)] ?? Number.NaN };
}

/**
 * Makes 1,000 edits that stay unconfirmed, then receives 1,000 changes by others. Half of them
 * change an event that was edited.
 */
async function rebase(peer: Peer): Promise<Figures> {
  if (peer.receive === undefined || peer.subscribe === undefined) return {};
  const changed = eventsOf(REMOTE, REMOTE_FROM)
    .map((event) => ({ ...event, title: `server says ${event.id}` }));
  await peer.prepareRemote?.(changed);
  for (let i = 0; i < PENDING; i++) await peer.retitle(eventOf(i).id, `mine ${i}`);
  const probe = changed[REMOTE * 0.8];
  if (probe === undefined) throw new Error('there is a change to look for');
  const day = dayOf(Math.floor((REMOTE_FROM + REMOTE * 0.8) / EVENTS_PER_DAY));
  let isSeen = (): void => undefined;
  const seen = new Promise<void>((resolve) => {
    isSeen = resolve;
  });
  const stop = peer.subscribe(day, (events) => {
    if (events.some(({ id, title }) => id === probe.id && title === probe.title)) isSeen();
  });
  await pause(300);
  const started = now();
  await peer.receive(changed);
  const elapsedMs = now() - started;
  await within(seen, 'the live query sees a change of others');
  stop();
  return { rebase_ms: elapsedMs };
}

function within<T>(promise: Promise<T>, what: string): Promise<T> {
  return Promise.race([promise, pause(PATIENCE_MS).then((): never => {
    throw new Error(`not within ${PATIENCE_MS} ms: ${what}`);
  })]);
}
