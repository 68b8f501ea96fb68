/**
 * During an outage, people build on the work of a colleague, who also works in a space that they
 * don't have. The colleague then stays away. The others only ever open the app for a few seconds,
 * and their work must be committed all the same. The usual checks see to it that they are told if
 * the colleague's work overwrites theirs in the end.
 */
import { Violation } from './checks/checkers.js';
import type { Nearby } from './clients/nearby.js';
import type { SimProgram } from './clients/program.js';
import type { Setting } from './setting.js';

export const NOBODY_HOLDS_UP = 'an absent peer holds up work only for a limited time';

const STEP_MS = 4_000;
const ROUNDS = 6;
/** The spaces of a device may wait one after the other, and so may the devices. */
const VISITS_MAX = 30;

/** Call it when everything has settled, and each program has opened all its spaces. */
export function playAbsence(
  { world, seeds, swarm }: Setting, nearby: Nearby, programs: readonly SimProgram[],
): void {
  const random = seeds.fork('absence');
  const names = programs.map(({ name }) => name);
  const [absentee, ...others] = programs;
  if (absentee === undefined) return;
  const hidden = swarm.spaces.filter((space) => others.some((program) => !program.has(space)));
  const pass = (ms: number): void => world.run(world.now + ms);

  nearby.beAlone(true, names);
  for (const { name } of others) nearby.link(absentee.name, name);
  pass(STEP_MS);
  for (let round = 0; round < ROUNDS; round++) {
    for (const space of hidden) absentee.writeIn(space, false);
    for (const program of [absentee, absentee, ...others]) {
      program.write();
      pass(random.int(10, 300));
    }
  }
  pass(STEP_MS);
  for (const program of programs) program.crash();
  nearby.beAlone(false, names);

  let waiting = others;
  for (let visit = 1; waiting.length > 0; visit++) {
    if (visit > VISITS_MAX) throw new Violation(NOBODY_HOLDS_UP, waiting.map(({ name }) => `${name} still waits`).join(', '));
    world.trace(`visit ${visit}`);
    for (const program of others) program.heal();
    pass(random.int(3_000, 9_000));
    waiting = others.filter(({ replicas }) => [...replicas.values()].some(({ awaitedCount }) => awaitedCount > 0));
    for (const program of others) program.crash();
    pass(random.int(100, 10_000));
  }
  for (const program of programs) program.heal();
}
