/**
 * Ann, Ben and Cleo invite each other with the calendar's ordinary `book` mutation. Their user
 * names are chosen so that a different node leads each person's calendar, which makes every meeting
 * a two-phase commit. Each person's rooms are on the same shard as their calendar.
 */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Receipt, Space } from '@oxbow/sdk';
import type { calendar } from '../../app.js';
import { calendarOf } from '../../calendar-of.js';
import type { Who } from '../../sample/people.js';
import { STARTER_ROOMS } from '../../starter.js';
import { HOUR_MS } from '../../time/clock.js';
import type { ClusterView, Reading, Transaction } from '../snapshot.js';
import { PATIENCE_MS, type Client, type Cluster } from './cluster.js';

/** A server recomputes its metrics at most once a second. */
const METRICS_AGE_MS = 1_100;

interface Person {
  readonly who: Who;
  readonly user: string;
  readonly partition: number;
  readonly leader: string;
  readonly client: Client;
  readonly team: Space<typeof calendar>;
}

/** An invitation to Ben. */
export interface Invitation {
  readonly title: string;
  readonly by: Who;
  readonly hour: number;
  readonly otherHours?: readonly number[];
}

const decided = (receipt: Receipt) =>
  receipt.until('decided', { signal: AbortSignal.timeout(PATIENCE_MS) });

function nameWhere(prefix: string, fits: (name: string) => boolean): string {
  for (;;) {
    const name = `${prefix}-${randomUUID().slice(0, 8)}`;
    if (fits(name)) return name;
  }
}

export class Meetings {
  readonly #cluster: Cluster;
  readonly #people: Person[] = [];
  readonly #midnight = new Date().setUTCHours(24, 0, 0, 0);

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  async start({ ring, members }: ClusterView): Promise<void> {
    const partitionOf = (space: string) => this.#cluster.servers.partitionOf(space, ring.length);
    for (const [index, who] of (['ann', 'ben', 'cleo'] as const).entries()) {
      const leader = members[index];
      if (leader === undefined) throw new Error('This act needs three nodes with partitions.');
      const user = nameWhere(who, (name) => ring[partitionOf(calendarOf(name))]?.leader === leader);
      const partition = partitionOf(calendarOf(user));
      const client = await this.#cluster.connect(user, [leader]);
      const team = await client.open(nameWhere('demo', (name) => partitionOf(name) === partition));
      this.#people.push({ who, user, partition, leader, client, team });
      await Promise.all(STARTER_ROOMS.map((room) => decided(team.mutate.addRoom(room))));
    }
  }

  person(who: Who): Person {
    const person = this.#people.find((each) => each.who === who);
    if (person === undefined) throw new Error(`The client of ${who} has not started.`);
    return person;
  }

  /** Sends all invitations at the same moment, and returns them in the order of their commits. */
  async invite(...invitations: readonly Invitation[]): Promise<Transaction[]> {
    const repeatsOf = ({ by }: Invitation) => this.#cluster.repeatsOn(this.person(by).leader);
    const before = await Promise.all(invitations.map(repeatsOf));
    const transactions = await Promise.all(invitations.map(async (invitation, index) => {
      const { title, by, hour, otherHours = [] } = invitation;
      const { user, team } = this.person(by);
      const receipt = team.mutate.book({
        id: title, title, by: user, people: [user, this.person('ben').user], notes: '',
        room: 'room-harbour', ...this.#timeAt(hour),
        orElse: otherHours.map((other) => this.#timeAt(other)),
      });
      const { kind: outcome } = await decided(receipt);
      const { timestamp } = receipt;
      if (timestamp === undefined) throw new Error(`“${title}” has no timestamp.`);
      await sleep(METRICS_AGE_MS);
      const attempts = 1 + await repeatsOf(invitation) - (before[index] ?? 0);
      return { title, by, outcome, timestamp, attempts };
    }));
    return transactions.sort((a, b) => a.timestamp - b.timestamp);
  }

  async cancel({ title, by }: Invitation): Promise<void> {
    const { user, team } = this.person(by);
    await decided(team.mutate.cancel({ id: title, people: [user, this.person('ben').user] }));
    await sleep(METRICS_AGE_MS);
  }

  /** Downloads all three calendars from the servers, as they were at one timestamp. */
  read(at: number | 'now'): Promise<Reading> {
    const spaces = this.#people.map(({ user }) => calendarOf(user));
    return this.person('ben').client.read(spaces, (tx) => {
      if (tx.timestamp === undefined) throw new Error('The read has no timestamp.');
      const calendars = this.#people.map(({ who, user, partition }) => {
        const space = calendarOf(user);
        const meetings = tx.in(space).engagement.all().map(({ title, start }) =>
          ({ title, hour: (start - this.#midnight) / HOUR_MS }));
        return { who, space, partition, meetings };
      });
      return { timestamp: tx.timestamp, calendars };
    }, { at, timeoutMs: PATIENCE_MS });
  }

  async close(): Promise<void> {
    await Promise.all(this.#people.map(({ client }) => client.close({ discard: true })));
  }

  #timeAt(hour: number) {
    const start = this.#midnight + hour * HOUR_MS;
    return { start, end: start + HOUR_MS };
  }
}
