/**
 * The operator of a run that regroups (../regrouping.ts), and the kills and updates that are aimed
 * at its steps. These go on when the other faults are over, until the groups are at rest.
 *
 * In a run with an outage, the operator keeps the last command until all other faults are over. The
 * node that is then killed stays down, and all spaces must be served without it.
 */
import { ALL_NODES, type Command } from '../../../../packages/server/src/cluster/command.js';
import { Violation } from '../checks/checkers.js';
import type { Customer, Service } from '../checks/service.js';
import { STEPS, type Regrouping, type Step } from '../regrouping.js';
import type { Setting } from '../setting.js';
import type { Random } from '../world/random.js';
import type { SimNode } from './sim-node.js';

export interface RegroupingsParts {
  readonly setting: Setting;
  readonly swarm: Regrouping;
  readonly nodes: readonly SimNode[];
  readonly restartLater: (node: SimNode) => void;
  readonly customers: () => readonly Customer[];
}

interface Outage {
  readonly step: Step;
  down?: SimNode;
}

/** Updates after these steps race with the seals, or with the last copies. */
const BUSY: readonly Step[] = ['group-prepared', 'partitions-leave'];
/** The operator repeats a command that was refused, or got no answer. */
const REPEAT_MS = 200;
/** Without faults, a step comes within this time after the command, if the change has it at all. */
const STEP_MS = 4_000;

export class Regroupings implements Service {
  /** The steps at which the node that had logged them was killed. */
  readonly hit: Step[] = [];
  readonly patienceMs = 0;
  readonly ofNodes = [];
  readonly hasAllMajorities = true;
  readonly isRepaired = true;
  readonly #parts: RegroupingsParts;
  readonly #random: Random;
  /** Commands that the cluster has not accepted yet, the next one first. */
  readonly #commands: Command[] = [];
  /** The command that waits for the outage. */
  #kept: Command | undefined;
  /** The steps that any node has logged, with the numbers of their groups. */
  readonly #seen = new Set<string>();
  #outage: Outage | undefined;

  constructor(parts: RegroupingsParts) {
    this.#parts = parts;
    this.#random = parts.setting.seeds.fork('regroupings');
  }

  start(): void {
    const { setting: { world, swarm }, swarm: { change, secondAfterMs } } = this.#parts;
    const add: Command = { kind: 'add', name: 'n4' };
    const drain: Command = { kind: 'drain', name: this.#random.pick(this.#parts.nodes).name };
    const [first, second] = {
      join: [add, drain],
      drain: [drain, { ...drain, kind: 'add' } as const],
      merge: [{ kind: 'regroup', name: ALL_NODES } as const, add],
      divide: [undefined, add],
    }[change];
    const commands = secondAfterMs === undefined ? [first] : [first, second];
    if (swarm.outage !== undefined) this.#kept = commands.pop();
    commands.forEach((command, at) => {
      const atMs = (swarm.servers.partitions?.calmMs ?? 0) + at * (secondAfterMs ?? 0);
      if (command !== undefined) world.after(atMs, () => this.#give(command));
    });
  }

  #give(command: Command): void {
    if (this.#commands.push(command) === 1) this.#repeat();
  }

  #repeat(): void {
    const { setting: { world }, nodes } = this.#parts;
    const [command] = this.#commands;
    if (command === undefined) return;
    const leader = nodes.find((node) => node.isLeading && !node.process.isPaused);
    // A command is for a cluster that has its partitions, and knows all its nodes.
    const moves = leader?.partitionsStatus?.moves;
    const isKnown = (name: string): boolean => moves?.nodes.some((node) => node.name === name) === true;
    const isDrained = moves?.nodes.find(({ name }) => name === command.name)?.isDrained;
    const isDone = command.kind === 'regroup'
      ? leader?.map?.mayRegroup === true : isDrained === (command.kind === 'drain');
    if (isDone) this.#commands.shift();
    else if (isKnown(command.kind === 'drain' ? command.name : 'n1')) leader?.command(command);
    if (this.#commands.length > 0) world.after(REPEAT_MS, () => this.#repeat());
  }

  /** True if all commands are carried out, as `oxbow cluster status` tells the operator. */
  get isSettled(): boolean {
    const leader = this.#parts.nodes.find(({ isLeading }) => isLeading);
    return this.#commands.length === 0 && leader?.partitionsStatus?.moves?.isAtRest === true;
  }

  get state(): string {
    const status = this.#parts.nodes.find(({ isLeading }) => isLeading)?.partitionsStatus;
    return JSON.stringify({ commands: this.#commands, regroupings: status?.regroupings, moves: status?.moves });
  }

  /** Call this with each event that a node logs. */
  logged(node: SimNode, event: string, group: unknown): void {
    const { setting: { world }, swarm: { steps, kills } } = this.#parts;
    const step = STEPS.find((one) => one === event);
    if (step === undefined) return;
    const isFirst = !this.#seen.has(`${step} ${String(group)}`);
    this.#seen.add(`${step} ${String(group)}`);
    if (isFirst && BUSY.includes(step)) this.#write();
    const isAimed = this.#outage === undefined
      ? steps.includes(step) && this.hit.length < kills && this.#random.chance(0.4)
      : step === this.#outage.step;
    if (!isAimed) return;
    // A little later, some of the step's messages and writes are on their way.
    const delayMs = this.#random.pick([0, 2, 20]) * this.#random.unit();
    world.after(delayMs, node.process.bound(() => this.#kill(node, step)));
  }

  /** Most spaces get an update soon. */
  #write(): void {
    const { setting: { world, swarm }, customers } = this.#parts;
    for (const space of swarm.spaces.filter(() => this.#random.chance(0.6))) {
      world.after(this.#random.pick([5, 20, 100]) * this.#random.unit(), () => {
        const writer = this.#random.pick(customers());
        if (writer.host !== undefined && writer.openSpaces.includes(space)) writer.writeIn(space, false);
      });
    }
  }

  #kill(node: SimNode, step: Step): void {
    const { setting: { world, swarm: { servers } }, nodes, restartLater } = this.#parts;
    const isPowerLost = this.#random.chance(servers.powerLoss);
    const leaders = nodes.filter(({ isLeading }) => isLeading);
    if (this.#outage === undefined) {
      for (const victim of [node, ...this.#random.pick([[], [], [], [], leaders, leaders, nodes])]) {
        if (!victim.process.isAlive) continue;
        victim.crash(isPowerLost);
        restartLater(victim);
      }
    } else {
      if (this.#outage.down !== undefined) return;
      this.#outage.down = node;
      node.crash(isPowerLost);
    }
    world.trace(`${node.name} was killed at ${step}`);
    this.hit.push(step);
  }

  // The outage.

  begin(): void {
    const { setting: { world }, swarm: { steps: [step = STEPS[0]] } } = this.#parts;
    if (this.#kept === undefined) throw new Error('This run has no command for its outage.');
    const outage: Outage = { step };
    this.#outage = outage;
    this.#give(this.#kept);
    const untilMs = world.now + STEP_MS;
    while (outage.down === undefined && world.now < untilMs) world.run(world.now + 5);
  }

  end(): void {
    const down = this.#outage?.down;
    this.#outage = undefined;
    down?.start();
  }

  /** Each group has three copies at all times, so it bears the loss of any node. */
  ofClient(): 'served' {
    return 'served';
  }

  /** Checks the result by the map, and not by what the cluster says about it. */
  check(): void {
    const leader = this.#parts.nodes.find(({ isLeading }) => isLeading);
    const rows = leader?.map?.rows ?? [];
    for (const { name, isDrained } of leader?.partitionsStatus?.moves?.nodes ?? []) {
      const led = rows.filter(({ wish }) => wish[0] === name).length;
      const isRight = isDrained ? rows.every(({ wish }) => !wish.includes(name)) : led === 1 || led === 2;
      if (isRight) continue;
      throw new Violation('each node leads one or two groups, and a drained one has none',
        `${name} in ${JSON.stringify(rows.map(({ slots, wish }) => ({ slots, wish })))}`);
    }
  }
}
