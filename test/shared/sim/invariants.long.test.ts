/** The assertions of checks/invariants.ts fail long before the checks at the end of a run. */
import { once } from 'node:events';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { REPLICA_INVARIANTS } from '../../../packages/sdk/src/replica/testing/invariants.js';
import { LEDGER_INVARIANTS } from '../../../packages/server/src/space/testing/ledger-invariants.js';
import { ALL_BUGS } from './bugs/all.js';
import type { PlantedBug } from './bugs/planted-bug.js';
import { build, endBuilds, patchesOf, SEEDS_TO_SEARCH, startThread } from './bugs/planted.js';
import { isBreachOf } from './bugs/quarry.js';
import { simulate } from './bundled.js';
import type { RunOptions, RunResult } from './run.js';
import type { Scene } from './swarm.js';
import { WORLDS } from './worlds.js';

afterAll(endBuilds);

/** Finds a seed that breaks the invariant, and without the assertions the bug's own promise. */
async function catchBothWays(bug: PlantedBug, scene: Scene, invariant: string) {
  const thread = startThread(await build('sweeper.ts', patchesOf(bug)));
  onTestFinished(async () => void await thread.terminate());
  const run = async (seed: number, options: RunOptions): Promise<RunResult> => {
    thread.postMessage({ seed, options });
    // reason: this is what sweeper.ts answers.
    const [result] = await once(thread, 'message') as [RunResult];
    return result;
  };
  for (const seed of SEEDS_TO_SEARCH) {
    const asserted = await run(seed, { scene });
    if (!isBreachOf(invariant, asserted.violation ?? '')) continue;
    const checked = await run(seed, { scene, assertsInvariants: false });
    if (isBreachOf(bug.breaks, checked.violation ?? '')) return { seed, asserted, checked };
  }
  throw new Error(`No seed breaks both '${invariant}' and '${bug.breaks}'.`);
}

describe('a planted bug that a check finds only at the end of a run', () => {
  test.each([
    ['hole-in-the-vector', REPLICA_INVARIANTS.vector],
    ['history-stays-on-reader', REPLICA_INVARIANTS.commits],
    ['needs-decided-by-the-author-alone', LEDGER_INVARIANTS.needs],
  ])('fails an assertion on the way: %s breaks %s', async (name, invariant) => {
    const bug = ALL_BUGS.find((one) => one.name === name);
    if (typeof bug?.home !== 'object') throw new Error(`The simulation has no planted bug ${name}.`);
    const scene = bug.home;

    const { seed, asserted, checked } = await catchBothWays(bug, scene, invariant);

    expect(asserted.events).toBeLessThan(checked.events);
    expect((await simulate(seed, { scene })).violation).toBeUndefined();
  });
});

test.each(['tabs', 'mesh', 'combined'])('the assertions do not change the course of a seed in the world %s', async (world) => {
  const scene = { ...WORLDS[world], idle: 0 };
  const asserted = await simulate(1, { scene });
  const plain = await simulate(1, { scene, assertsInvariants: false });
  expect(asserted.violation).toBeUndefined();
  expect(asserted.traceHash).toBe(plain.traceHash);
});
