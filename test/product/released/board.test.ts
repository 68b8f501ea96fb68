/**
 * Today's code keeps the order that peers of released builds have recorded in their updates, and
 * serves the last release's client in batches over HTTP. write-board.ts describes the data.
 */
import type * as sdk from '@oxbow/sdk/node';
import { describe, expect, test } from 'vitest';
import { WebProxy } from '../../shared/stage/web-proxy.js';
import { buildsWith, Scene, WAIT } from './accounts-scene.js';
import type { board } from './board-app.js';
import { DESKS, startBoards } from './board.js';
import { LAST_RELEASE, releasedSdk } from './builds.js';

const PATIENT = { timeoutMs: WAIT.timeout };

describe.each(buildsWith('board.gz'))('the board that build %s stored', (build) => {
  async function reopen() {
    const scene = new Scene(build, 'board.json').soonAfter();
    const node = await scene.running(startBoards(scene.unpack('board.gz')));
    return { scene, node, deviceOf: (user: string) => scene.running(node.device(user)) };
  }

  test('has an update that waits for the update of a peer whose row it has changed', async () => {
    const { deviceOf } = await reopen();
    const bob = await deviceOf('bob');
    const doing = await bob.open('doing');
    await expect.poll(() => bob.health.links[0]?.state, WAIT).toBe('live');
    expect(doing.pending().map(({ name }) => name)).toContain('rename');

    const ann = await deviceOf('ann');
    await ann.sync(PATIENT);

    await expect.poll(() => doing.pending(), WAIT).toEqual([]);
    expect(await doing.read((tx) => tx.card.all(), PATIENT)).toEqual([{ id: 'roof', title: 'New roof' }]);
    expect(doing.conflicts).toEqual([]);
  });

  test('has an update whose order is incomplete, and tells its author so', async () => {
    const { deviceOf } = await reopen();
    for (const user of ['cem', 'eve']) await (await deviceOf(user)).sync(PATIENT);

    const inbox = await (await deviceOf('dan')).open('inbox');

    await expect.poll(() => inbox.conflicts, WAIT).toMatchObject([{ name: 'count', changed: 'order' }]);
    expect(await inbox.read((tx) => tx.card.get('total')?.title, PATIENT)).toBe(`${2 * DESKS.length} cards`);
  });

  if (build !== LAST_RELEASE) return;

  test('has a client whose batches over HTTP shrink until they get through', async () => {
    const { scene, node, deviceOf } = await reopen();
    const title = Array.from({ length: 20_000 }, (_, index) => (index * index).toString(36)).join(' ');
    const outbox = await (await deviceOf('fay')).open('outbox');
    await outbox.mutate.send({ id: 'long', title, list: 'news' }).until('committed');
    const released = await releasedSdk<typeof sdk & { board: typeof board }>();
    const proxy = await scene.running(WebProxy.to(Number(new URL(node.urls[0] ?? '').port)));
    proxy.answerBytesMax = 20_000;

    const gus = await scene.running(released.openReplica({
      app: released.board, storage: released.memory(), sync: [released.server(proxy.url, { token: 'dev:gus' })],
    }));
    const news = await gus.open('news');

    await expect.poll(() => news.query((tx) => tx.card.get('long')?.title), WAIT).toBe(title);
    await news.mutate.rename({ id: 'long', title: 'Short' }).until('committed');
    expect(proxy.requests).toContainEqual(expect.stringContaining('batch='));
  });
});
