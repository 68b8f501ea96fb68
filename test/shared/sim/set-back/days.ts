/**
 * A server goes back to an old disk or an empty one (`--world set-back`). The other worlds know a
 * commit by its history and its number, and here two commits share both. So this one compares rows.
 *
 * Each day begins with ordinary faults, which must stall nobody. Then the disaster comes, the
 * devices return in any order and work on, and at last the operator accepts the data. After the
 * last day, several people share a computer (shared-computer.ts).
 */
import { keyText } from '@oxbow/sdk/internal';
import { askPast } from '../../../../packages/sdk/src/features/multi-space/machine/past-questions.js';
import { momentOf, PastRead } from '../../../../packages/sdk/src/features/multi-space/past.js';
import { Violation } from '../checks/checkers.js';
import { OFFICE } from '../train/line.js';
import type { Random } from '../world/random.js';
import type { World } from '../world/world.js';
import { Device, GUEST, Server, SPACES } from './cast.js';
import { Keeper } from './keeper.js';
import { SharedComputer } from './shared-computer.js';

const DAYS = 2;
const REST_MS = 15_000;
const AHEAD = 'history-ahead';
const READER = 'reader';

export class Days {
  readonly deeds: Record<string, number> = {};
  readonly #server: Server;
  readonly #devices: readonly [Device, ...Device[]];
  readonly #keeper: Keeper;
  #notes = 0;

  constructor(readonly world: World, readonly random: Random) {
    this.#server = new Server(world, random.fork('server'), random.pick([4, 1_000]));
    this.#devices = [this.#device('ann'), ...['bob', READER, GUEST].map((user) => this.#device(user))];
    this.#keeper = new Keeper(this.#server, random.fork('keeper'));
  }

  play(): void {
    const { world, random } = this;
    const server = this.#server;
    for (let day = 0; day < DAYS; day++) {
      server.alarms = 0;
      this.#work(random.int(0, 20));
      this.#restart(() => server.database.promote({ lagMs: 0, skewMs: 0, downMs: 0 }));
      this.#work(random.int(0, 10));
      this.#rest();
      const copiedMs = world.now;
      this.#work(random.int(1, 25));
      if (server.alarms > 0) throw new Violation('a server that has lost nothing stalls nobody', `on day ${day}`);

      this.#keeper.mayLeave();
      const isEmpty = random.chance(0.25);
      this.#restart(() => {
        if (isEmpty) server.database = server.emptyDatabase();
        else server.database.promote({ lagMs: world.now - copiedMs, skewMs: 0, downMs: 0 });
      });
      this.#count(isEmpty ? 'empty disks' : 'old disks');
      const held = this.#devices.flatMap((device) => SPACES.map((space) => ({
        device, space, own: device.committedNotes(space).filter((id) => id.startsWith(device.user)),
      })));
      this.#workAsNewcomer(random.pick([0, 3, 15]));
      this.#work(random.int(0, 20));
      this.#rest();
      this.#mustHaveServersRows([AHEAD, 'access-ended']);
      for (const { device, space, own } of held) {
        const gone = own.filter((id) => !device.committedNotes(space).includes(id));
        if (gone.length > 0) throw new Violation('a device keeps its work until an operator decides', `${gone.join()} in ${space}`);
      }

      this.#keeper.changeList();
      this.#restart(() => server.database.newHistory(random.uuid()));
      for (const space of SPACES) this.#call(this.#devices[0], space, 'invite', GUEST);
      this.#rest();
      this.#mustHaveServersRows([]);
      for (const { device, space, own } of held) this.#mustKnowOfLosses(device, space, own);
    }
    this.#readThePastAcrossALoss();
    for (const { host } of [...this.#devices, this.#keeper]) host.goOffline();
    new SharedComputer(server, random.fork('shared computer'), (deed) => this.#count(deed)).play();
  }

  #work(steps: number): void {
    const { world, random } = this;
    for (let step = 0; step < steps; step++) {
      const [device, space] = [random.pick(this.#devices), random.pick(SPACES)];
      if (random.chance(0.2)) {
        if (device.host.machine.isOnline) device.host.goOffline();
        else device.host.goOnline();
      } else if (device.stallIn(space) === 'access-ended') this.#call(this.#devices[0], space, 'invite', GUEST);
      else if (device.user !== READER) this.#note(device, space);
      world.run(world.now + random.exponential(200));
    }
  }

  /** The server uses the numbers of the lost commits again before anybody can miss them. */
  #workAsNewcomer(notes: number): void {
    for (const { host } of this.#devices) host.goOffline();
    const newcomer = this.#device('newcomer');
    for (const space of SPACES) for (let count = 0; count < notes; count++) this.#note(newcomer, space);
    this.world.run(this.world.now + REST_MS);
    newcomer.host.goOffline();
  }

  /** A device may have other rows only while it is stalled with one of these codes. */
  #mustHaveServersRows(stalls: readonly (string | undefined)[]): void {
    const witness = this.#device('witness');
    this.world.run(this.world.now + 1_000);
    witness.host.goOffline();
    this.#keeper.check(witness, stalls.length === 0);
    for (const device of this.#devices) {
      for (const space of SPACES) {
        const [stall, has, truth] = [device.stallIn(space), device.committedNotes(space).join(), witness.committedNotes(space).join()];
        const facts = `${device.user} has ${has} in ${space} with the stall ${stall}, and the server has ${truth}`;
        if (stall === AHEAD) this.#count('stalled spaces');
        if (stalls.includes(stall)) continue;
        if (has !== truth) throw new Violation('no healthy device has rows that the server lacks', facts);
        if (stall !== undefined) throw new Violation('everything settles once the faults are over', facts);
      }
    }
  }

  #mustKnowOfLosses(device: Device, space: string, own: readonly string[]): void {
    const known = [...device.committedNotes(space), ...device.space(space).conflicts().map(({ args }) => args)];
    const untold = own.filter((id) => !known.includes(id));
    if (untold.length === 0 || device.reports.some(({ code }) => code === 'updates-rolled-back')) return;
    throw new Violation('users hear what a restored server has forgotten', `${untold.join()} in ${space}`);
  }

  /** All spaces get a note and lose it again, so a read must show it in all of them or in none. */
  #readThePastAcrossALoss(): void {
    const { world, random } = this;
    const [[device], { database }, copiedMs] = [this.#devices, this.#server, world.now];
    const { machine, config: { clock } } = device.host;
    for (const space of SPACES) this.#call(device, space, 'note', 'a lost note');
    world.run(world.now + 1_000);
    device.line.quality = { ...OFFICE, roundTripMs: 100 };
    const counts: number[] = [];
    const fail = (why: unknown): never => {
      throw new Violation('the past can be read', String(why));
    };
    new PastRead({
      clock, spaces: SPACES, replicaOf: (space) => device.space(space), report: fail,
      askPast: (...question) => askPast(machine, ...question),
    }, momentOf(clock.now() - 500), {
      failed: fail,
      found: (rows) => counts.push([...rows.values()].filter((one) => one.row('note', keyText('a lost note'))).length),
    }).begin();
    world.run(world.now + random.int(0, 600));
    if (counts.length === 0) this.#count('reads of the past across a loss');
    this.#restart(() => {
      database.promote({ lagMs: world.now - copiedMs, skewMs: 0, downMs: 0 });
      database.newHistory(random.uuid());
    });
    this.#rest();
    const [count = fail('there is no answer')] = counts;
    if (count % SPACES.length !== 0) throw new Violation('a read shows one history', `${count} spaces have the lost note`);
  }

  #restart(meanwhile: () => void): void {
    for (const { line } of [...this.#devices, this.#keeper]) line.enterTunnel(200);
    this.#server.restart(meanwhile);
  }

  #rest(): void {
    for (const { host } of [...this.#devices, this.#keeper]) host.goOnline();
    this.world.run(this.world.now + REST_MS);
  }

  #device(user: string): Device {
    return new Device(user, this.#server, this.random.fork(`${user} ${this.world.now}`));
  }

  #note(device: Device, space: string): void {
    this.#call(device, space, 'note', `${device.user}-${++this.#notes}`);
  }

  #call(device: Device, space: string, name: string, args: string): void {
    this.world.trace(`${device.user} calls ${name} ${args} in ${space}`);
    device.space(space).mutate(name, args, device.host.config.clock.now());
  }

  #count(deed: string): void {
    this.deeds[deed] = (this.deeds[deed] ?? 0) + 1;
  }
}
