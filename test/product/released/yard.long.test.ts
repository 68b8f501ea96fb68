/** Today's client works with the server of the last release. */
import { expect, test, vi } from 'vitest';
import { Nodes } from '../../servers/cluster/nodes.js';
import { Scene, WAIT } from './accounts-scene.js';
import { releasedProgram } from './builds.js';
import { keptOrders, ordersOn, SITES, today } from './yard.js';

test('a server of the last release keeps the ids of updates that were made in several spaces in one millisecond', async () => {
  const scene = new Scene();
  const nodes = await Nodes.start({ folder: scene.folder, ...releasedProgram(scene.folder, 'yard'), count: 1, isAlone: true, readyMs: WAIT.timeout });
  scene.atEnd(() => nodes.stop());
  const ann = await scene.running(today.openReplica({
    app: today.yard, storage: today.memory(), offline: true, sync: [today.server(nodes.urls, { token: 'dev:ann' })],
  }));
  const sites = await Promise.all(SITES.map((name) => ann.open(name)));
  const now = Date.now();
  const stopped = vi.spyOn(Date, 'now').mockReturnValue(now);
  const receipts = sites.map((site) => site.mutate.order({ what: 'helmets' }));
  stopped.mockRestore();
  const shown = await ordersOn(ann);
  expect(new Set(shown.map(({ id }) => id)).size).toBe(SITES.length);

  ann.goOnline();
  for (const receipt of receipts) expect(await receipt.until('committed')).toEqual({ kind: 'applied' });
  expect(await ordersOn(ann)).toEqual(shown);
});

test('spaces are kept offline with a server of the last release', async () => {
  const scene = new Scene();
  const nodes = await Nodes.start({ folder: scene.folder, ...releasedProgram(scene.folder, 'yard'), count: 1, isAlone: true, readyMs: WAIT.timeout });
  scene.atEnd(() => nodes.stop());
  const as = (user: string) => scene.running(today.openReplica({
    app: today.yard, storage: today.memory(), sync: [today.server(nodes.urls, { token: `dev:${user}` })],
  }));
  expect(await keptOrders(await as('ann'), await as('bob'))).toEqual(['nails', 'nails', 'planks', 'planks']);
});
