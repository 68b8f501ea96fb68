/**
 * A computer on which several people use one store. The app names one user, while the session in
 * the browser is sometimes missing or belongs to somebody else. The server lets visitors read, so
 * it accepts each of these tokens, and only the replica can keep one user's work from another.
 */
import { ReplicaHost } from '../../../../packages/sdk/src/host/replica-host.js';
import { ManualStorage } from '../../../../packages/sdk/src/host/testing/manual-storage.js';
import { Violation } from '../checks/checkers.js';
import { spaceId } from '../clients/open-space.js';
import { awaited } from '../train/cast.js';
import { Line } from '../train/line.js';
import type { Random } from '../world/random.js';
import { Process } from '../world/world.js';
import { app, Device, VISITOR, type Server } from './cast.js';

const OWN_NAME = 'no update is committed in the name of another user than its author';
const USERS = ['cem', 'dana'];
const TOKENS = [...USERS, VISITOR];
const SPACE = spaceId('library');
const STORES = 4;
const VISITS = 4;
const REST_MS = 15_000;

export class SharedComputer {
  readonly #line: Line;
  readonly #process: Process;
  /** Each note begins with the name of its author. */
  readonly #notes: string[] = [];
  #token = VISITOR;

  constructor(readonly server: Server, readonly random: Random, readonly count: (deed: string) => void) {
    this.#line = new Line(server.world, server);
    this.#process = new Process(server.world, 'shared computer', 0);
    this.#process.start();
  }

  play(): void {
    const { random } = this;
    for (let store = 0; store < STORES; store++) {
      const storage = new ManualStorage(this.#process.clock);
      const owner = random.pick(USERS);
      this.#visit(storage, owner, (host) => this.#work(host, owner));
      for (let visit = 1; visit < VISITS; visit++) {
        const user = random.pick([owner, ...USERS, null]);
        this.#visit(storage, user, (host) => this.#work(host, user));
      }
      this.#visit(storage, owner, (host) => this.#connect(host, owner, REST_MS));
    }
    this.#check();
  }

  /** Opens the app offline for this user, unless the store refuses them. */
  #visit(storage: ManualStorage, user: string | null, work: (host: ReplicaHost<typeof app>) => void): void {
    const { random, server: { world } } = this;
    world.trace(`the shared computer is opened for ${user}`);
    const host = new ReplicaHost({
      app, storage, user, clock: this.#process.clock, dev: false, offline: true,
      transports: [{ ...this.#line.transport(VISITOR, ['ws://a']), token: (done) => world.soon(() => done(this.#token)) }],
      entropy: { id: () => random.uuid(), seed: () => random.uint32() },
      onReport: (error) => {
        if (error.code === 'invariant') throw error;
        world.trace(`the shared computer reports ${error.code}`);
      },
    });
    const isRefused = awaited<boolean>(world, (done) => host.start((started) =>
      done(started.ok || started.error.code === 'store-other-user' ? { ok: true, value: !started.ok } : started)));
    if (isRefused) return this.count('stores refused to another user');
    awaited(world, (done) => host.open(SPACE, done));
    work(host);
    awaited(world, (done) => host.close(done));
  }

  /** A visitor writes nothing, because a guest's work is meant to pass to the user who signs in. */
  #work(host: ReplicaHost<typeof app>, user: string | null): void {
    const { random } = this;
    for (let step = random.int(1, 5); step > 0; step--) {
      if (user !== null && random.chance(0.7)) {
        const note = `${user} ${this.#notes.length}`;
        this.#notes.push(note);
        host.machine.space(SPACE)?.mutate('sign', note, this.#process.clock.now());
      }
      const token = random.pick(TOKENS);
      if (token !== (user ?? VISITOR)) this.count(token === VISITOR ? 'missing tokens' : 'tokens of another user');
      this.#connect(host, token, random.pick([5, 200, 3_000]));
    }
  }

  #connect(host: ReplicaHost<typeof app>, token: string, forMs: number): void {
    const { world } = this.server;
    world.trace(`the shared computer connects with the token '${token}'`);
    this.#token = token;
    host.goOnline();
    world.run(world.now + forMs);
    host.goOffline();
  }

  #check(): void {
    const { server, random } = this;
    const witness = new Device('witness', server, random.fork('witness'), [SPACE]);
    server.world.run(server.world.now + 1_000);
    const signed = witness.space(SPACE).query((tx) => tx.signed.all(), { view: 'committed' });
    const wrong = signed.find(({ id, by }) => id.split(' ')[0] !== by);
    if (wrong) throw new Violation(OWN_NAME, `'${wrong.id}' is committed in the name of ${wrong.by}`);
    const missing = this.#notes.filter((note) => !signed.some(({ id }) => id === note));
    if (missing.length > 0) throw new Violation("a user's work is committed once they are signed in again", missing.join());
  }
}
