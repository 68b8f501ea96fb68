/** Releases of the app that a server runs, and one that it refuses. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { bundledApp } from '../../cluster/bundled-app.js';
import { nameOf } from '../../cluster/nodes.js';
import { PATIENT, put, titlesIn, type Site } from '../site.js';

const REFUSAL = /The key of the table 'card' changed.*release-unsafe/su;

export function releases(site: Site): void {
  /** Restarts one node after the other. By default, they get the site's own app. */
  async function rollOut(app = site.path('cards-server.mjs')): Promise<void> {
    for (const node of site.nodes.numbers) {
      await site.nodes.signal(node, 'SIGTERM');
      site.nodes.spawn(node, { app });
      await site.resume();
    }
  }

  async function mustRefuse(node: number, app: string): Promise<void> {
    await site.nodes.signal(node, 'SIGTERM');
    site.nodes.logs[node] = '';
    site.nodes.spawn(node, { app });
    await expect.poll(() => site.nodes.logs[node], PATIENT).toMatch(REFUSAL);
    await expect.poll(() => site.nodes.isRunning(node), PATIENT).toBe(false);
  }

  it('a safe release and its rollback start, one node at a time', async () => {
    const team = site.own('team');
    const ann = await site.device('ann');
    await put(ann, team, '1 before');
    await rollOut(await bundledApp(site.folder, 'cards-safe-release'));
    await put(ann, team, '2 during');
    await rollOut();
    await put(ann, team, '3 after');
    expect(await titlesIn(ann, team)).toEqual(['1 before', '2 during', '3 after']);
  }, 300_000);

  it('every node refuses an unsafe release, and the previous one then starts again', async () => {
    const unsafe = await bundledApp(site.folder, 'cards-unsafe-release');
    const team = site.own('team');
    const ann = await site.device('ann');
    await put(ann, team, 'kept');
    for (const node of site.nodes.numbers) await mustRefuse(node, unsafe);
    await site.resume();
    expect(await titlesIn(ann, team)).toEqual(['kept']);
  }, 300_000);

  if (site.way.copies > 1) it('a node with an empty disk refuses an unsafe release, too', async () => {
    const unsafe = await bundledApp(site.folder, 'cards-unsafe-release');
    // After the topic `backups`, the cluster's first list of members has only this node's name.
    const node = site.way.nodes - 1;
    await site.nodes.signal(node, 'SIGTERM');
    rmSync(site.nodes.data(node), { recursive: true });
    await mustRefuse(node, unsafe);
    await mustRefuse(node, unsafe);
    await site.resume();
    await site.agree();
  }, 300_000);

  it('restored data refuses an unsafe release, and starts with the one of its backup', async () => {
    const team = site.own('team');
    await put(await site.device('ann'), team, 'saved');
    const file = site.path(`${site.own('release')}.backup`);
    const source = site.engine === undefined ? site.door() : ['--engine', site.engine];
    await site.must('backup', '--to', file, '--without-files', ...source);

    const folder = `${file}-restored`;
    const engine = site.engine === undefined ? undefined : withSchema(site.engine, 'restored');
    const place = engine === undefined ? ['--data', join(folder, nameOf(0))] : ['--engine', engine];
    const flags = site.way.nodes === 1 ? site.way.flags : [];
    await site.must('restore', '--from', file, ...place);
    const unsafe = await bundledApp(site.folder, 'cards-unsafe-release');
    expect(await site.oxbow('serve', '--app', unsafe, '--dev-auth', '--port', '0', ...place, ...flags))
      .toEqual({ code: 1, out: expect.stringMatching(REFUSAL) });

    const restored = await site.start({ nodes: 1, flags }, folder, engine);
    try {
      expect(await titlesIn(await site.device('reader', { urls: restored.urls }), team)).toEqual(['saved']);
    } finally {
      await restored.signal(0, 'SIGTERM');
      rmSync(folder, { recursive: true });
    }
  }, 300_000);
}

function withSchema(engine: string, schema: string): string {
  const url = new URL(engine);
  url.searchParams.set('schema', schema);
  return url.href;
}
