/**
 * A worker thread that runs nodes with random clocks, without real servers, until a planted bug
 * shows.
 */
import { RandomClocks } from '../../../../packages/server/src/time/testing/random-clocks.js';
import { huntWith } from './quarry.js';

huntWith((seed) => {
  try {
    return new RandomClocks(seed).run();
  } catch (error) {
    return String(error);
  }
});
