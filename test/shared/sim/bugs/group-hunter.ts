/**
 * A worker thread that runs random groups of Paxos members, without real servers, until a planted
 * bug shows.
 */
import { RandomCluster } from '../../../../packages/server/src/paxos/testing/random-cluster.js';
import { huntWith } from './quarry.js';

huntWith((seed) => {
  try {
    new RandomCluster({ seed, steps: 600, isHarsh: true }).run();
    return undefined;
  } catch (error) {
    return String(error);
  }
});
