/**
 * An ordinary morning in the field. People have closed the app one after the other while the server
 * was there. They start it again without one, and work in all spaces, also in those that they have
 * never opened. Nobody lies and no disk fails, so a peer may only get nothing if the server went
 * away before it had given a device its certificates and signatures.
 */
import type { Nearby } from './clients/nearby.js';
import type { SimProgram } from './clients/program.js';
import type { Scene } from './swarm.js';
import type { World } from './world/world.js';

export const MORNING: Scene = {
  servers: 1, programs: 4, browsers: 0, peers: 1, sharing: 1, rights: 0, erasure: 0, files: 0, idle: 0,
  faults: {
    restore: undefined, app: { upgradeAtMs: Infinity }, titleChars: 0, turmoilMs: 6_000, mutateEveryMs: 600, burst: 2,
    keptEntries: 999, keptChars: 1_000_000, sharing: { unopened: 0.5 },
    network: { meanMs: 5, loss: 0, duplication: 0, reordering: 0, cutEveryMs: 3_000, carriedChars: 0, holes: 0 },
    mesh: {
      meetEveryMs: 300, stallEveryMs: 0, aloneEveryMs: 3_000, aloneFromMs: Infinity, skewMs: 0, liars: 0,
      lies: [], hasNewcomer: false, revoked: undefined, isGathering: false, isMorning: true,
    },
    programs: {
      isCopied: false, crashEveryMs: 0, powerLoss: 0, readEveryMs: 0, runs: { everyMs: 0, activeMax: 1_000 },
      store: { fullEveryMs: 0, broken: 0, deletedEveryMs: 0, evicted: 0 },
    },
  },
};

const STEP_MS = 8_000;

export function playMorning(world: World, nearby: Nearby, programs: readonly SimProgram[]): void {
  const names = programs.map(({ name }) => name);
  const eachThenWait = (act: (program: SimProgram) => void): void => {
    for (const program of programs) act(program);
    world.run(world.now + STEP_MS);
  };
  nearby.beAlone(false, names);
  eachThenWait((program) => program.heal());
  for (const program of programs) {
    // The last one downloads some spaces only now.
    if (program === programs.at(-1)) program.openRest();
    program.write();
    world.run(world.now + STEP_MS);
    program.crash();
  }

  nearby.beAlone(true, names);
  eachThenWait((program) => program.heal());
  names.forEach((name, i) => nearby.link(name, names.at(i - 1) ?? name));
  eachThenWait((program) => program.write());
  eachThenWait((program) => program.openRest());
  eachThenWait((program) => program.write());
  world.run(world.now + STEP_MS);
  nearby.checkSilences();
}
