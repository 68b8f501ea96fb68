/**
 * Replicas and a server in one process, for tests of updates over several spaces. Nothing happens
 * by itself: the test decides when a frame is delivered, when a write reaches the disk, and when a
 * link is cut.
 */
import { joinSpaces } from '../../../packages/sdk/src/features/multi-space/machine/joint-spaces.js';
import type { AppDefinition } from '../../../packages/sdk/src/model/index.js';
import { ReplicaMachine } from '../../../packages/sdk/src/replica/machine.js';
import { assertReplicaAfterTurns } from '../../../packages/sdk/src/replica/testing/invariants.js';
import type { ReplicaOutputs } from '../../../packages/sdk/src/replica/primitives/outputs.js';
import { encodeMessage, type Message, type OxbowError } from '../../../packages/sdk/src/protocol/index.js';
import { balanceOf, testApp } from '../../../packages/server/src/group/testing/test-app.js';
import { spaceOfKey } from '../../../packages/sdk/src/replica/disk/store-keys.js';
import { spaceOf, type TestServer } from '../../../packages/server/src/group/testing/test-server.js';

const EMPTY = { meta: [], updates: [], entries: [], pages: [] };
type View = 'tentative' | 'committed';

/** One replica and its connection to the server. Frames wait here until the test delivers them. */
export class Device {
  readonly machine: ReplicaMachine<typeof testApp>;
  readonly reports: OxbowError[] = [];
  /** What the replica has written to the collection `meta`. */
  readonly meta = new Map<string, string>();
  readonly #server: TestServer;
  readonly #user: string;
  #toServer: string[] = [];
  /**
   * The present connection. `here` is its number at the replica, `there` its number at the server,
   * and `read` is how many frames the replica has received.
   */
  #link: { readonly here: number; readonly there: number; read: number } | undefined;
  #writes: number[] = [];
  /** True while the server cannot be reached. */
  isAway = false;
  readonly #closed = new Set<string>();
  #isTurnAsked = false;
  #wakeAtMs = Infinity;

  /** `newId`: makes a replica id. Default: the user's name and a number. */
  constructor(server: TestServer, user: string, seed: number, newId?: () => string, app: AppDefinition = testApp) {
    this.#server = server;
    this.#user = user;
    server.tokens.set(user, { user, spaces: { '*': 'rw' } });
    let ids = 0;
    this.machine = new ReplicaMachine({
      // reason: a test with another app calls its mutations by name, and makes no typed queries.
      app: app as typeof testApp,
      dev: true, joinSpaces, seed, newId: newId ?? (() => `${user}-${++ids}`), user,
      profile: undefined, isAsked: (space) => !this.#closed.has(space),
      transports: [{ name: 'wire', hasToken: true }], out: this.#outputs(),
    });
    assertReplicaAfterTurns(this.machine);
  }

  close(space: string): void {
    this.#closed.add(space);
    this.machine.endTurnSoon();
  }

  /** Opens a closed space without commits. Of the disk it has only the records in `meta`. */
  reopen(space: string): void {
    this.#closed.delete(space);
    const meta = [...this.meta].filter(([key]) => spaceOfKey(key) === space);
    this.machine.openSpace(spaceOf(space), { ...EMPTY, meta }, this.#server.now);
  }

  open(space: string) {
    return this.machine.openSpace(spaceOf(space), EMPTY, this.#server.now);
  }

  money(space: string, view: View = 'tentative'): number {
    const replica = this.machine.space(spaceOf(space));
    if (replica === undefined) throw new Error(`${space} is not open`);
    // reason: `balanceOf` knows the tables of the app only by their names.
    return replica.query((tx) => balanceOf(tx), { view });
  }

  /** The ids of all bookings in the tentative view. */
  bookings(space: string): readonly string[] {
    return this.open(space).query((tx) => tx.booking.all().map(({ id }) => id));
  }

  online(): void {
    this.machine.goOnline(this.#server.now);
  }

  offline(): void {
    this.machine.goOffline();
    this.cut();
  }

  cut(): void {
    if (this.#link === undefined) return;
    const { here } = this.#link;
    this.#hangUp();
    this.machine.linkClosed(here, 'cut', this.#server.now);
  }

  #hangUp(): void {
    if (this.#link === undefined) return;
    const { there } = this.#link;
    this.#link = undefined;
    this.#toServer = [];
    if (this.#server.closed.get(there) !== undefined) return;
    this.#server.machine.linkClosed(there, this.#server.now);
    this.#server.closed.set(there, 'cut');
  }

  /** Does the next waiting thing of this kind. Returns false if none is waiting. */
  step(kind: 'turn' | 'disk' | 'send' | 'receive'): boolean {
    const { now } = this.#server;
    switch (kind) {
      case 'turn': {
        if (this.#wakeAtMs <= now) {
          this.#wakeAtMs = Infinity;
          this.machine.tick(now);
        }
        if (!this.#isTurnAsked) return false;
        this.#isTurnAsked = false;
        this.machine.endTurn(now);
        return true;
      }
      case 'disk': {
        const token = this.#writes.shift();
        if (token !== undefined) this.machine.persisted(token, now);
        return token !== undefined;
      }
      case 'send': {
        const frame = this.#toServer.shift();
        if (frame === undefined || this.#link === undefined) return false;
        this.#server.machine.frame(this.#link.there, frame, now);
        return true;
      }
      case 'receive':
        return this.#receive(now);
    }
  }

  /** Delivers a message that the server has not sent. */
  hear(message: Message): void {
    if (this.#link === undefined) throw new Error('the device is offline');
    this.machine.frame(this.#link.here, encodeMessage(message), this.#server.now);
  }

  /** Ends the exchange of the space on both sides, as a router does that has lost its leader. */
  loseLeader(name: string, retryMs: number): void {
    const space = spaceOf(name);
    this.#toServer.push(encodeMessage({ kind: 'leave', space }));
    this.hear({ kind: 'fail', space, code: 'not-leader', message: 'No leader.', retryMs });
  }

  #receive(now: number): boolean {
    if (this.#link === undefined) return false;
    const frame = this.#server.frames.get(this.#link.there)?.[this.#link.read];
    if (frame !== undefined) {
      this.#link.read += 1;
      this.machine.frame(this.#link.here, frame, now);
      return true;
    }
    if (this.#server.closed.get(this.#link.there) === undefined) return false;
    this.cut();
    return true;
  }

  #outputs(): ReplicaOutputs {
    return {
      askToken: (_transport, ask) => this.machine.tokenFor(ask, this.#user, this.#server.now),
      connect: (_transport, here) => {
        // A replica that takes a new id connects under it before it ends the old connection.
        this.#hangUp();
        if (this.isAway) return this.machine.linkClosed(here, 'unreachable', this.#server.now);
        this.#link = { here, there: this.#server.connect(), read: 0 };
        this.machine.linkOpened(here, this.#server.now);
      },
      send: (link, frame) => {
        if (link === this.#link?.here) this.#toServer.push(frame);
      },
      cut: (link) => {
        if (link === this.#link?.here) this.cut();
      },
      persist: (ops, token) => {
        for (const op of ops.filter(({ collection }) => collection === 'meta')) {
          if (op.kind === 'put') this.meta.set(op.key, op.value);
          else this.meta.delete(op.key);
        }
        this.#writes.push(token);
      },
      wakeAt: (atMs) => { this.#wakeAtMs = atMs; },
      endTurnSoon: () => { this.#isTurnAsked = true; },
      unsettled: () => undefined,
      conflicted: () => undefined,
      saved: () => undefined,
      report: (error) => this.reports.push(error),
    };
  }
}

export const STEPS = ['turn', 'disk', 'send', 'receive'] as const;

/** Delivers all frames and completes all writes, until nothing is waiting any more. */
export function settle(server: TestServer, devices: readonly Device[]): void {
  for (let round = 0; ; round++) {
    if (round > 20_000) throw new Error('the world never comes to rest');
    let hasMoved = server.endTurn();
    server.settle();
    for (const device of devices) {
      for (const kind of STEPS) hasMoved = device.step(kind) || hasMoved;
    }
    if (!hasMoved) return;
  }
}

/** Lets this many seconds pass, and does everything that becomes due meanwhile. */
export function pass(server: TestServer, devices: readonly Device[], seconds: number): void {
  for (let half = 0; half < 2 * seconds; half++) {
    settle(server, devices);
    server.pass(500);
  }
  settle(server, devices);
}
