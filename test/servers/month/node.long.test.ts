/** Set OXBOW_MONTH=0.1 to run a tenth of the month. */
import { test } from 'vitest';
import { expectFlat, liveMonth, startWorld } from './month.js';

test('a replica in Node and its server need no more memory after a month than after a week', { timeout: 3_600_000 }, async ({ annotate }) => {
  const world = await startWorld();
  const device = await world.start('device', world.url);
  const heaps = await liveMonth(world, device, Number(process.env.OXBOW_MONTH ?? 1));
  await annotate(`The heaps after each week, in MB: ${JSON.stringify(heaps)}`);
  expectFlat('the replica', heaps.device);
  expectFlat('the server', heaps.server);
});
