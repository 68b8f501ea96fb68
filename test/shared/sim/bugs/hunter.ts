/**
 * A worker thread that runs the simulation with one random seed after the other, until a planted
 * bug shows.
 */
import { isInvariant } from '../checks/invariants.js';
import { runSeed } from '../run.js';
import { huntWith } from './quarry.js';

huntWith((seed, scene = {}, breaks) => {
  // An assertion would often fail first, and then the bug would not show that its own check works.
  const assertsInvariants = breaks === undefined || isInvariant(breaks);
  return runSeed(seed, { scene, assertsInvariants }).violation;
});
