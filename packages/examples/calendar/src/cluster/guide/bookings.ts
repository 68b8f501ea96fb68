/**
 * Ann books one hour after another in a new team calendar, and notes how long each commit takes.
 * She never waits for the previous booking, so an outage shows up as a queue of pending ones.
 */
import { randomUUID } from 'node:crypto';
import type { Space } from '@oxbow/sdk';
import type { calendar } from '../../app.js';
import { STARTER_ROOMS } from '../../starter.js';
import { HOUR_MS } from '../../time/clock.js';
import type { BookingsView } from '../snapshot.js';
import { PATIENCE_MS, until, type Client, type Cluster } from './cluster.js';

const INTERVAL_MS = 250;
const SHOWN = 80;
/** Ann slows down this many bookings after the last click, so a forgotten demo fills no disk. */
const BRISK_BOOKINGS = 1_000;
const SLOW_INTERVAL_MS = 10_000;

interface Timing {
  readonly madeMs: number;
  tookMs?: number;
}

export class Bookings {
  readonly space = `demo-${randomUUID().slice(0, 8)}`;
  readonly partition: number;
  readonly #cluster: Cluster;
  readonly #timings: Timing[] = [];
  readonly #events: BookingsView['events'][number][] = [];
  readonly #firstHour = Math.ceil(Date.now() / HOUR_MS);
  #client: Client | undefined;
  #timer: NodeJS.Timeout | undefined;
  #committed = 0;
  #markedAt = 0;

  constructor(cluster: Cluster, partitions: number) {
    this.#cluster = cluster;
    this.partition = cluster.servers.partitionOf(this.space, partitions);
  }

  async start(): Promise<void> {
    this.#client = await this.#cluster.connect('Ann');
    const team = await this.#client.open(this.space);
    for (const room of STARTER_ROOMS) team.mutate.addRoom(room);
    await team.read(() => undefined, { timeoutMs: PATIENCE_MS });
    this.#timer = setInterval(() => this.#book(team), INTERVAL_MS);
    await this.flowing();
  }

  /** Notes an event for the chart, and begins the period that `longestMs` covers. */
  mark(event: string): void {
    this.#events.push({ event, after: this.#timings.length });
    this.#markedAt = this.#committed;
  }

  get longestMs(): number {
    return Math.max(0, ...this.#timings.slice(this.#markedAt).map(({ tookMs = 0 }) => tookMs));
  }

  /** Resolves when a few bookings that are made after this call have been committed. */
  async flowing(): Promise<void> {
    const wanted = this.#timings.length + 3;
    await until('Ann’s bookings to commit', () => this.#committed >= wanted);
  }

  /** Stops booking, and lets a new client count what the cluster has stored. */
  async finish(): Promise<{ readonly made: number; readonly stored: number }> {
    clearInterval(this.#timer);
    const made = this.#timings.length;
    await until('Ann’s last booking to commit', () => this.#committed === made);
    const reader = await this.#cluster.connect('Ben');
    try {
      const team = await reader.open(this.space);
      const stored = await team.read((tx) => tx.booking.all().length, { timeoutMs: PATIENCE_MS });
      return { made, stored };
    } finally {
      await reader.close();
    }
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#client?.close({ discard: true });
  }

  view(): BookingsView {
    const { space, partition } = this;
    const latest = this.#timings.slice(-SHOWN).map(({ madeMs, tookMs }) =>
      ({ ms: tookMs ?? performance.now() - madeMs, isPending: tookMs === undefined }));
    const made = this.#timings.length;
    return { space, partition, latest, made, committed: this.#committed, events: this.#events };
  }

  #book(team: Space<typeof calendar>): void {
    const timing: Timing = { madeMs: performance.now() };
    const isForgotten = this.#timings.length - this.#markedAt > BRISK_BOOKINGS;
    const pauseMs = timing.madeMs - (this.#timings.at(-1)?.madeMs ?? 0);
    if (isForgotten && pauseMs < SLOW_INTERVAL_MS) return;
    const number = this.#timings.push(timing);
    const start = (this.#firstHour + number) * HOUR_MS;
    const receipt = team.mutate.book({
      id: `booking-${number}`, title: `Booking ${number}`, by: 'Ann', notes: '',
      room: 'room-harbour', start, end: start + HOUR_MS, orElse: [],
    });
    const unsubscribe = receipt.subscribe(() => {
      if (receipt.stage !== 'committed') return;
      unsubscribe();
      timing.tookMs = performance.now() - timing.madeMs;
      this.#committed += 1;
    });
  }
}
