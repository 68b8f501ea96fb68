/**
 * A worker thread that runs random transactions between groups, without real servers, until a
 * planted bug shows.
 */
import { RandomGroups } from '../../../../packages/server/src/transactions/testing/random-groups.js';
import { huntWith } from './quarry.js';

huntWith((seed) => {
  try {
    new RandomGroups(seed).run();
    return undefined;
  } catch (error) {
    return String(error);
  }
});
