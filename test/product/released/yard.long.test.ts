/** Today's client works with the server of a released build. */
import { expect, test, vi } from 'vitest';
import { Nodes } from '../../servers/cluster/nodes.js';
import { buildsWith, Scene, WAIT } from './accounts-scene.js';
import { runsProgramsOf } from './builds.js';
import { keptOrders, ordersOn, SITES, today } from './yard.js';

test.each(buildsWith('yard.json').filter(runsProgramsOf))('a server of build %s keeps the ids of updates that were made in several spaces in one millisecond', async (build) => {
  const scene = new Scene(build);
  const nodes = await Nodes.start({ folder: scene.folder, ...scene.releasedProgram('yard'), count: 1, isAlone: true, readyMs: WAIT.timeout });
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

test.each(buildsWith('yard.json').filter(runsProgramsOf))('spaces are kept offline with a server of build %s', async (build) => {
  const scene = new Scene(build);
  const nodes = await Nodes.start({ folder: scene.folder, ...scene.releasedProgram('yard'), count: 1, isAlone: true, readyMs: WAIT.timeout });
  scene.atEnd(() => nodes.stop());
  const as = (user: string) => scene.running(today.openReplica({
    app: today.yard, storage: today.memory(), sync: [today.server(nodes.urls, { token: `dev:${user}` })],
  }));
  expect(await keptOrders(await as('ann'), await as('bob'))).toEqual(['nails', 'nails', 'planks', 'planks']);
});
