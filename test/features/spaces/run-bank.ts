/**
 * A random test of updates over several spaces. Four people give each other money, online and
 * offline. The random seed decides everything that happens. The sum of all money must be the same
 * at any time, on every device.
 */
import { Random } from '../../shared/sim/world/random.js';
import { TestServer } from '../../../packages/server/src/group/testing/test-server.js';
import { checkTogether } from '../../shared/sim/checks/together.js';
import { Device, pass, STEPS } from './world.js';

const PEOPLE = ['ann', 'bob', 'cal', 'dan'];
const HOMES = PEOPLE.map((person) => `home/${person}`);
const SUM = 10 * PEOPLE.length;

export interface BankResult {
  readonly given: number;
  readonly refused: number;
}

/**
 * Runs the test with this seed. Throws an error that names the step at which the sum was wrong.
 * Returns how many gifts were made and refused.
 */
export function runBank(seed: number, steps = 400): BankResult {
  const random = new Random(seed);
  const server = new TestServer().start();
  const devices = PEOPLE.map((person, i) => new Device(server, person, seed * 10 + i));
  for (const [i, device] of devices.entries()) {
    // The first two devices have all spaces open, so the sum can be checked there. The others have
    // only some.
    for (const home of HOMES) if (i < 2 || home === HOMES[i] || random.chance(0.3)) device.open(home);
    device.online();
  }
  const whole = devices.slice(0, 2);
  pass(server, devices, 1);
  for (let step = 0; step < steps; step++) {
    const device = random.pick(devices);
    const what = random.int(0, 100);
    if (what < 12) give(device, random, step);
    else if (what < 14) device.offline();
    else if (what < 18) device.online();
    else if (what < 19) device.cut();
    else if (what < 30) server.endTurn();
    else if (what < 40) server.settle();
    else if (what < 41) server.pass(500);
    else device.step(random.pick(STEPS));
    for (const one of whole) mustHold(one, 'tentative', `seed ${seed}, step ${step}`);
    checkTogether(`seed ${seed}, step ${step}`, device.machine);
  }
  for (const device of devices) device.online();
  pass(server, devices, 90);
  for (const one of whole) mustHold(one, 'committed', `seed ${seed}, at the end`);
  return outcomes(server, devices, seed);
}

function give(device: Device, random: Random, step: number): void {
  const from = random.pick(HOMES);
  const to = random.pick(HOMES.filter((home) => home !== from));
  const space = device.machine.spaceIds.find((id) => id === from);
  const replica = space && device.machine.space(space);
  replica?.mutate('give', { to, amount: random.int(1, 7) }, step);
}

function mustHold(device: Device, view: 'tentative' | 'committed', when: string): void {
  const money = HOMES.map((home) => device.money(home, view));
  const sum = money.reduce((all, one) => all + one, 0);
  if (sum !== SUM) throw new Error(`${when}: ${view} money is ${money.join(' + ')} = ${sum}`);
}

function outcomes(server: TestServer, devices: readonly Device[], seed: number): BankResult {
  const result = { given: 0, refused: 0 };
  for (const device of devices) {
    for (const space of device.machine.spaceIds) {
      const replica = device.machine.space(space);
      const waiting = replica?.pending().length ?? 0;
      if (waiting > 0) throw new Error(`seed ${seed}: ${waiting} updates still wait in ${space}`);
      result.refused += replica?.conflicts().length ?? 0;
    }
    const [report] = device.reports;
    if (report !== undefined) throw report;
  }
  for (const home of HOMES) {
    const stored = server.store.stored(devices[0]?.machine.spaceIds.find((id) => id === home) ?? fail());
    result.given += stored?.entries.filter(({ parts }) => parts !== undefined).length ?? 0;
  }
  return result;
}

const fail = (): never => {
  throw new Error('the first device has every space open');
};
