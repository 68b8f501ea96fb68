/**
 * Today's code goes on with the pending undo, the pending retry, the deleted space and the
 * constraints that released builds have stored. write-inn.ts describes the data. In the folder of
 * 0.10, only the devices are of that version, and the server's data is of 0.11.
 */
import { execFile } from 'node:child_process';
import { copyFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, test } from 'vitest';
import { buildsWith, Scene, WAIT } from './accounts-scene.js';
import { startCafe } from './cafe.js';
import { inn } from './inn-app.js';

const PATIENT = { timeoutMs: WAIT.timeout };
const ANNS = { room: 'blue', guest: 'ann' };

const stored = ['inn.gz', 'inn-killed.gz'].flatMap((packed) => buildsWith(packed).map((build) => ({ build, packed })));

describe.each(stored)('$packed of build $build has', ({ build, packed }) => {
  async function reopen(store: string) {
    const scene = new Scene(build, 'inn.json').soonAfter();
    const node = await scene.running(startCafe(scene.unpack(packed), inn));
    return scene.running(node.device(inn, store, { offline: true }));
  }

  test("a pending undo that is outdated, which doesn't cancel another guest's booking", async () => {
    const { replica, bar } = await reopen('bob');
    expect(bar.pending().map(({ name }) => name)).toEqual(['book', 'cancel']);

    replica.goOnline();

    await expect.poll(() => bar.pending(), WAIT).toEqual([]);
    expect(bar.conflicts).toMatchObject([
      { name: 'book', outcome: { kind: 'merged' } },
      { name: 'cancel', outcome: { kind: 'rejected', code: 'undo-outdated' } },
    ]);
    expect(await bar.read((tx) => tx.stay.all(), PATIENT)).toEqual([ANNS]);
  });

  test('a pending retry of a conflict, which commits', async () => {
    const { replica, bar } = await reopen('cem');
    expect(bar.pending()).toHaveLength(1);

    replica.goOnline();

    await expect.poll(() => bar.pending(), WAIT).toEqual([]);
    expect(await bar.read((tx) => tx.stay.all(), PATIENT)).toEqual([ANNS, { room: 'green', guest: 'cem' }]);
    expect(bar.conflicts).toEqual([]);
  });

  test('a deleted space, which rejects the update from before its deletion and takes a new one', async () => {
    const { replica } = await reopen('dan');
    const annex = await replica.open('annex');
    const [pending] = annex.pending();

    replica.goOnline();

    expect(await pending?.receipt?.until('decided')).toMatchObject({ kind: 'rejected', code: 'space-deleted' });
    const stay = { room: 'porch', guest: 'dan' };
    expect(await annex.mutate.book(stay).until('committed')).toEqual({ kind: 'applied' });
    expect(await annex.read((tx) => tx.stay.all(), PATIENT)).toEqual([stay]);
  });
});

test.each(buildsWith('inn-app.json'))('an app with constraints passes the check against its oxbow-app.json of build %s', async (build) => {
  const scene = new Scene(build, 'inn.json');
  copyFileSync(scene.stored('inn-app.json'), join(scene.folder, 'oxbow-app.json'));
  const command = [resolve('packages/server/bin/oxbow.js'), 'check', join(import.meta.dirname, 'inn-app.ts')];
  const { stdout } = await promisify(execFile)(process.execPath, command, { cwd: scene.folder });
  expect(stdout).toContain('oxbow-app.json');
});
