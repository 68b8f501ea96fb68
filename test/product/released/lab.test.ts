/**
 * Today's code goes on with the paged tables, the unfinished recovery and the signed commits that
 * released builds have stored. write-lab.ts says what is in each folder.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { INSIDES } from '../../../packages/sdk/src/api/insides.js';
import { PagedTable } from '../../../packages/sdk/src/replica/disk/paged-table.js';
import { Wires } from '../../features/groups/wires.js';
import { buildsWith, Scene, WAIT } from './accounts-scene.js';
import { LAST_RELEASE, releasedSdk } from './builds.js';
import { openDevice, SAMPLES, startLab, today } from './lab.js';
import { sampleOf } from './lab-app.js';
import { oxbow } from './servers.js';

const PATIENT = { timeoutMs: WAIT.timeout };

describe.each(buildsWith('lab-pages.gz'))('the lab that build %s stored:', (build) => {
  test('a paged table has all its rows in both orders, and its pending update commits', async () => {
    const scene = new Scene(build).soonAfter();
    const folder = scene.unpack('lab-pages.gz');
    const { urls } = await scene.running(startLab(folder));
    const { replica, bench, reports } = await scene.running(openDevice(folder, urls, 'ann', { offline: true }));
    const { state } = bench[INSIDES].parts.page.present.machine.space(bench.id)?.insides ?? {};
    expect(state?.layers.base.get('sample')).toBeInstanceOf(PagedTable);

    const samples = Array.from({ length: SAMPLES }, (_, id) => sampleOf(id)).slice(2);
    expect(bench.query((tx) => tx.sample.index('byShelf').all())).toEqual(samples.toSorted((a, b) => a.shelf - b.shelf));
    expect(bench.query((tx) => tx.sample.all())).toEqual(samples);
    expect(bench.query((tx) => tx.sample.get(1), { view: 'committed' })).toEqual(sampleOf(1));
    replica.goOnline();
    await expect.poll(() => bench.read((tx) => tx.sample.all().length, PATIENT), WAIT).toBe(samples.length);
    expect(reports).toEqual([]);
  });

  test.each([
    ['with today\'s clients', { isReleased: false, isRestoredAgain: false }],
    ...(build === LAST_RELEASE ? [['with the clients of that build', { isReleased: true, isRestoredAgain: false }] as const] : []),
    ['after today\'s server has restored the backup again', { isReleased: false, isRestoredAgain: true }],
  ] as const)('a recovery brings each update back once and in its old order %s', async (_, { isReleased, isRestoredAgain }) => {
    const scene = new Scene(build).soonAfter();
    const folder = scene.unpack('lab-recovery.gz');
    if (isRestoredAgain) {
      rmSync(join(folder, 'node'), { recursive: true });
      await oxbow('restore', '--recover', '--from', join(folder, 'node.backup'), '--data', join(folder, 'node'));
    }
    const { urls } = await scene.running(startLab(folder));
    const of = isReleased ? await releasedSdk<typeof today>() : today;
    const deviceOf = (user: string) => scene.running(openDevice(folder, urls, user, { of }));
    const [bob, ann] = [await deviceOf('bob'), await deviceOf('ann')];
    await expect.poll(() => [ann, bob].map(({ bench }) => bench.health.stalled?.code), WAIT).toEqual(['recovery-waits', 'recovery-waits']);

    for (const { bench, journal } of [ann, bob, await deviceOf('cem')]) {
      await expect.poll(() => journal('committed'), WAIT).toEqual(['backed up', 'ann 1', 'bob 1', 'cem 1', 'ann 2', 'bob 2', 'cem 2']);
      await expect.poll(() => bench.pending().length, WAIT).toBe(0);
      expect(bench.conflicts).toEqual([]);
    }
    const board = await ann.replica.open('board');
    expect(await board.read((tx) => tx.line.all().map(({ text }) => text), PATIENT)).toEqual(['backed up', 'ann 2', 'bob 2', 'cem 2']);
  });

  test.each(build === LAST_RELEASE ? ['nobody', 'ann', 'bob'] : ['nobody'])('a signed commit reaches the peer that missed it if %s still runs that build', async (outdated) => {
    const scene = new Scene(build).soonAfter();
    const folder = scene.unpack('lab-peers.gz');
    const away = await startLab(folder, { withPeers: true });
    await away.close();
    const wires = new Wires();
    const deviceOf = async (user: string, urls: readonly string[]) =>
      scene.running(openDevice(folder, urls, user, { wires, of: user === outdated ? await releasedSdk<typeof today>() : today }));
    const [ann, bob] = [await deviceOf('ann', away.urls), await deviceOf('bob', away.urls)];
    expect(bob.journal()).toEqual(['seen by both']);

    await ann.replica.peers.connect(await bob.replica.peers.answer(await ann.replica.peers.invite()));
    const lines = ['seen by both', 'missed by bob', 'ann in the field'];
    await expect.poll(() => bob.journal(), WAIT).toEqual(lines);
    expect(bob.journal('committed')).toEqual(lines.slice(0, 2));

    await ann.close();
    const { urls } = await scene.running(startLab(folder, { withPeers: true }));
    const returned = await deviceOf('ann', urls);
    await expect.poll(() => [returned.journal(), returned.journal('committed')], WAIT).toEqual([lines, lines]);
  });
});
