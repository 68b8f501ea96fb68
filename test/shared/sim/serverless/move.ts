/**
 * The group moves to a server, after all other checks: the primary exports, an operator imports,
 * and the apps start again with the server's address. People write all the while. So some updates
 * are committed without their authors knowing it, and others wait. Each must take effect once.
 */
import { createHash } from 'node:crypto';
import { formIn } from '@oxbow/sdk/internal';
import type { Receipt } from '../../../../packages/sdk/src/replica/log/receipt.js';
import type { ImportCommand, NumberedLine } from '../../../../packages/server/src/group/tasks/import-task.js';
import { readExportLine } from '../../../../packages/server/src/space/import/export-lines.js';
import { checkEqualRows, checkNoDoubleBooking, canonical, rowsAfter, Truth, Violation } from '../checks/checkers.js';
import { tentativeRows } from '../checks/oracle.js';
import type { Customer } from '../checks/service.js';
import { app } from '../clients/app.js';
import type { Nearby } from '../clients/nearby.js';
import { spaceId } from '../clients/open-space.js';
import { Servers } from '../servers/servers.js';
import { truthOf, type Part, type Setting } from '../setting.js';
import type { Random } from '../world/random.js';
import type { Devices } from './devices.js';
import type { People } from './people.js';

export interface MoveParts {
  readonly setting: Setting;
  readonly devices: Devices;
  readonly people: People;
  readonly nearby: Nearby;
  readonly clients: readonly Part[];
  readonly customers: () => readonly Customer[];
  /** Ends all programs and tabs. */
  readonly switchOff: () => void;
  /** Runs until these parts are settled. */
  readonly settle: (parts: readonly Part[]) => void;
}

const PROMISE = 'a group that moves to a server loses nothing, and does nothing twice';
const STEP_MS = 30_000;
/** The apps stay open at least this long after the export. */
const OPEN_MS = 3_000;
const LOADED_MS = 5_000;
/** One command is one commit, which must fit into the small log entries of the simulation. */
const LINES_PER_COMMAND = 3;

export class Move {
  readonly #parts: MoveParts;
  readonly #random: Random;
  /** The arguments of the updates that were made during the move, by space. */
  readonly #made: { readonly space: string; readonly args: string; readonly receipt: Receipt }[] = [];

  constructor(parts: MoveParts) {
    this.#parts = parts;
    this.#random = parts.setting.seeds.fork('move');
  }

  play(): void {
    const { setting, devices, people, nearby, clients, switchOff, settle } = this.#parts;
    const { world, swarm, truths } = setting;
    this.#write();
    world.run(world.now + this.#random.exponential(15));
    // These devices do not hear of the last commits.
    nearby.isolate([people.primary?.device ?? '']);
    const file = this.#await<string>('the export', (done) => people.export(done));
    if (this.#random.chance(0.5)) nearby.isolate([]);
    this.#write();
    world.run(world.now + OPEN_MS);
    this.#awaitSaved();
    switchOff();

    const exported = new Map(truths);
    for (const space of exported.keys()) {
      const truth = new Truth();
      truth.formers = devices.histories.of(space);
      truth.hasBranches = truth.isImporting = true;
      truths.set(space, truth);
    }
    const servers = new Servers({ ...setting, swarm: { ...swarm, restore: undefined } }, () => [], () => []);
    servers.heal();
    settle([servers]);
    this.#import(file, servers);
    for (const [space, truth] of truths) {
      truth.isImporting = false;
      checkEqualRows(rowsAfter(truth.entries), rowsAfter(exported.get(space)?.entries ?? []), `${PROMISE} (${space})`);
    }

    devices.haveMoved = true;
    nearby.isolate([]);
    for (const part of clients) part.heal();
    // A new tab counts as settled before it has found the waiting updates of its other spaces.
    world.run(world.now + LOADED_MS);
    settle([servers, ...clients]);
    for (const [space, before] of exported) this.#check(space, before, truthOf(setting, space));
    people.count('import');
  }

  #write(): void {
    for (const customer of this.#parts.customers()) {
      for (const space of customer.openSpaces) {
        const receipt = customer.writeIn(space, true);
        this.#made.push({ space, args: canonical(receipt.args), receipt });
      }
    }
  }

  /** A slow disk may need many seconds. */
  #awaitSaved(): void {
    const { world } = this.#parts.setting;
    for (const deadline = world.now + STEP_MS; this.#made.some(({ receipt }) => receipt.stage === 'local');) {
      if (world.now >= deadline) throw new Violation(PROMISE, 'an update is not saved');
      world.run(world.now + 250);
    }
  }

  /** Gives the commands of `oxbow space import`, which itself cannot run in virtual time. */
  #import(file: string, servers: Servers): void {
    const spaces: { readonly name: string; readonly outcomesSince: number; readonly lines: NumberedLine[]; version: number }[] = [];
    file.trimEnd().split('\n').forEach((text, at) => {
      const line = readExportLine(text, at + 1);
      if (line.kind === 'space') spaces.push({ name: line.space, outcomesSince: line.outcomesSince, lines: [], version: 1 });
      const present = spaces.at(-1);
      if (present === undefined || (line.kind !== 'row' && line.kind !== 'ledger')) return;
      present.lines.push([at + 1, text]);
      if (line.kind === 'row') present.version = formIn([{ ...line, key: '' }])?.version ?? present.version;
    });
    const id = createHash('sha256').update(file).digest('hex');
    for (const { name, outcomesSince, lines, version } of spaces) {
      const give = (step: ImportCommand['step'], from: number, count = 0): void => {
        const command = {
          step, id, app: app.name, from, version, outcomesSince, lines: lines.slice(from, from + count), dates: 'text', origin: 'exported',
        } as const;
        const answer = this.#await<object>('the import', (done) => servers.import(spaceId(name), command, done));
        if ('code' in answer) throw new Violation(PROMISE, `${step} of ${name}: ${JSON.stringify(answer)}`);
      };
      give('begin', 0);
      for (let from = 0; from < lines.length; from += LINES_PER_COMMAND) give('take', from, LINES_PER_COMMAND);
      give('end', lines.length);
    }
  }

  #await<T>(what: string, start: (done: (value: T) => void) => void): T {
    const { world } = this.#parts.setting;
    const answers: T[] = [];
    start((value) => answers.push(value));
    for (const deadline = world.now + STEP_MS; world.now < deadline; world.run(world.now + 20)) {
      const [answer] = answers;
      if (answer !== undefined) return answer;
    }
    throw new Violation(PROMISE, `${what} does not end`);
  }

  #check(space: string, before: Truth, after: Truth): void {
    const effective = [...before.entries, ...after.entries]
      .filter(({ body, effects }) => body?.name === 'add' && effects.length > 0);
    for (const made of this.#made.filter((one) => one.space === space)) {
      const { length } = effective.filter(({ body }) => canonical(body?.args) === made.args);
      if (length !== 1) throw new Violation(PROMISE, `${made.args} in ${space} is applied ${length} times`);
    }
    const again = after.entries.find(({ id, body, effects }) => body?.name.startsWith('.') === false && effects.length > 0 &&
      before.asked({ ...body, id }).some((entry) => before.entries.includes(entry)));
    if (again !== undefined) throw new Violation(PROMISE, `the server repeats ${JSON.stringify(again.body)}`);
    const rows = rowsAfter(after.entries);
    checkNoDoubleBooking(rows, `${space} on the server`);
    for (const { name, host } of this.#parts.customers()) {
      const replica = host?.machine.space(spaceId(space));
      if (replica !== undefined) checkEqualRows(tentativeRows(replica), rows, `${PROMISE} (${name}, ${space})`);
    }
  }
}
