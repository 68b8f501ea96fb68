/** Real servers whose stored commits would not fit into their heap together. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { SharedPostgres } from '../../../packages/server/src/engine/postgres/testing/shared-postgres.js';
import { Crowd, itemOf, times, type CrowdOptions } from '../../shared/bench/storm/crowd.js';

async function start(options: Partial<CrowdOptions>) {
  const crowd = await Crowd.start({ heapMb: 256, ...options });
  onTestFinished(() => crowd.stop());
  return crowd;
}

async function newDatabase() {
  const database = await SharedPostgres.join();
  onTestFinished(() => database.close());
  return database.url;
}

test.each(['the embedded engine', 'PostgreSQL'])('a server on %s restarts on old spaces with a small heap', async (engine) => {
  const crowd = await start({ engine: engine === 'PostgreSQL' ? await newDatabase() : undefined });
  const spaces = times(40, (note) => `note/${note}`);
  // The apostrophe makes V8 store two bytes for each character.
  await crowd.fill(spaces, times(64, (save) => [{ id: 'note', v: 'It’s a long note. '.repeat(1_700) + String(save) }]));
  await crowd.replaceServer();

  const devices = spaces.map((space) => ({ space, device: crowd.device([space]) }));
  await Promise.all(devices.map(({ space, device }) => crowd.commit(device, space, [[itemOf(1)]])));
  for (const { space, device } of devices) {
    expect(device.positionIn(space).csn).toBeGreaterThan(crowd.known.get(space)?.csn ?? Infinity);
  }
  expect(await crowd.heapBytes()).toBeLessThan(200e6);
});

test('a node on PostgreSQL keeps its clients after it has stood still for seconds', async () => {
  const crowd = await start({ engine: await newDatabase() });
  const device = crowd.device(['team']);
  await crowd.synced([device]);
  await crowd.nodes.signal(0, 'SIGSTOP');
  await sleep(6_000);
  await crowd.nodes.signal(0, 'SIGCONT');
  await crowd.commit(device, 'team', [[itemOf(1)]]);
  expect(device.refusals).toEqual([]);
});
