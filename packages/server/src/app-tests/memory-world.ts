/**
 * A server and its devices without disk, network, real time or real randomness. The server is the
 * one that a group's primary runs in its page. It decides updates with the same code as any other.
 */
import { hash } from 'node:crypto';
import { memory, memoryTransport, openReplica, type OxbowError, type Replica } from '@oxbow/sdk';
import type { AppDefinition } from '@oxbow/sdk/internal';
import { v4 as uuid } from 'uuid';
import { createVerifier } from '../drivers/tokens/auth.js';
import { servePage, type PageServer } from '../in-page/engine/page-server.js';
import { PageStore, type Done } from '../in-page/engine/page-store.js';
import {
  authorized, BACKEND, closeAtOnce, tokenOf, type DeviceOptions, type Devices, type Users,
} from './users.js';
import { VirtualClock } from './virtual-clock.js';

const DAY_MS = 86_400_000;

const promised = <T>(call: (done: Done<T>) => void): Promise<T> =>
  new Promise((resolve, reject) =>
    call((end) => (end.ok ? resolve(end.value) : reject(end.error))));

export class MemoryWorld<A extends AppDefinition> implements Devices<A> {
  readonly clock = new VirtualClock();
  /** What the devices have reported. */
  readonly reports: OxbowError[] = [];
  /** Why the server has stopped. */
  failure: OxbowError | undefined;
  readonly #app: A;
  readonly #replicas: Replica<A>[] = [];
  #opened = 0;
  #server: PageServer | undefined;

  constructor(app: A) {
    this.#app = app;
  }

  async start(users: Users): Promise<void> {
    const { clock } = this;
    const store = await promised<PageStore>((done) => PageStore.open(memory(), done));
    await promised<void>((done) => store.begin({ history: 'fuzz' }, done));
    const verifier = createVerifier({
      authorize: (token) => {
        const user = authorized(users, token);
        return user && { ...user, expiresAtMs: clock.now() + DAY_MS };
      },
    });
    await clock.during(new Promise<void>((ready, reject) => {
      const failed = (error: OxbowError | undefined): void => reject(this.failure ??= error);
      this.#server = servePage(
        { app: this.#app, store, clock, verifier, certifier: undefined },
        { ready, failed, troubled: failed },
      );
    }));
  }

  // `setup` may take these two out of the object.
  readonly device: Devices<A>['device'] = (user, given) => this.#open(user, tokenOf(user), given);
  readonly backend: Devices<A>['backend'] = () => this.#open(BACKEND, BACKEND);

  async #open(user: string, token: string, options?: DeviceOptions<A>): Promise<Replica<A>> {
    const { clock } = this;
    const transport = memoryTransport({
      clock, token,
      accept: (link) => {
        const events = this.#server?.accept(link);
        return events && { ...events, opened: () => undefined };
      },
    });
    const replica = await openReplica({
      app: this.#app, storage: memory(), dev: true, onReport: (error) => this.reports.push(error),
      ...options, user, sync: [transport], virtual: { clock, entropy: entropyOf(this.#opened++) },
    });
    this.#replicas.push(replica);
    return replica;
  }

  /** The server needs no end: it holds only memory, and its timers are virtual. */
  async close(): Promise<void> {
    await this.clock.during(Promise.all(this.#replicas.map(closeAtOnce)));
  }
}

/** Gives the device with this number the same ids in each run, and so the same `tx.id()`. */
function entropyOf(device: number): { id(): string; seed(): number } {
  const drawn = { id: 0, seed: 0 };
  const bytes = (kind: keyof typeof drawn): Buffer =>
    hash('sha256', `${device} ${kind} ${drawn[kind]++}`, 'buffer');
  return { id: () => uuid({ random: bytes('id') }), seed: () => bytes('seed').readUInt32LE() };
}
