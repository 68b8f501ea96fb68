/**
 * `oxbow compact`. The expiry of commits is tested in test/features/spaces and in the simulation.
 */
import { globSync, watch } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { nameOf } from '../../cluster/nodes.js';
import { put, titlesIn, type Site } from '../site.js';

export function compaction(site: Site): void {
  const { database, nodes, partitionedOver } = site.way;
  if (database !== undefined) {
    it('says that a database has nothing to compact', async () => {
      expect(await site.oxbow('compact', ...site.door())).toMatchObject({ code: 1, out: expect.stringContaining('autovacuum') as string });
    });
    return;
  }

  it('rewrites the state of every node while a device writes', async () => {
    const [ann, space] = [await site.device('ann'), site.own('compacted')];
    const titles: string[] = [];
    let isRunning = true;
    const command = site.must('compact', ...site.door(nodes - 1)).finally(() => (isRunning = false));
    while (isRunning) {
      const title = `${1e6 + titles.length}`;
      await put(ann, space, title);
      titles.push(title);
    }
    expect((await command).match(/^Compacted .* MB\.$/gm)).toHaveLength(partitionedOver ?? nodes);
    await site.stop('SIGKILL');
    await site.resume();
    expect(await titlesIn(await site.device('bob'), space)).toEqual(titles);
  });

  if (nodes === 1) return;

  it('names the node that is down, and compacts the others', async () => {
    await site.nodes.signal(1, 'SIGKILL');
    const { code, out } = await site.oxbow('compact', ...site.door());
    expect(code, out).toBe(1);
    expect(out).toContain(`Could not compact the node '${nameOf(1)}'.`);
    expect(out.match(/^Compacted /gm)).toHaveLength(nodes - 1);
  });

  if (partitionedOver !== undefined) return;

  it('loses nothing if all nodes are killed when the first one begins its copy', async () => {
    const space = site.own('interrupted');
    await put(await site.device('ann'), space, 'kept');
    const watchers = globSync('**/state/data.mdb', { cwd: site.folder }).map((file) => watch(join(site.folder, dirname(file))));
    const command = site.oxbow('compact', ...site.door());
    await new Promise<void>((begun) => {
      for (const watcher of watchers) watcher.on('change', (_, name) => name === 'incoming' && begun());
    });
    await site.stop('SIGKILL');
    for (const watcher of watchers) watcher.close();
    expect((await command).code).toBe(1);

    await site.resume();
    await site.agree();
    expect(await titlesIn(await site.device('bob'), space)).toEqual(['kept']);
    expect((await site.must('compact', ...site.door())).match(/^Compacted /gm)).toHaveLength(nodes);
  });
}
