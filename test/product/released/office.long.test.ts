/** The tests of the data of office-app.ts that start other programs. */
import { join } from 'node:path';
import type { SpaceId } from '@oxbow/sdk/internal';
import { describe, expect, test } from 'vitest';
import { importFile } from '../../../packages/server/src/cli/import/import-file.js';
import { Nodes } from '../../servers/cluster/nodes.js';
import { Scene, WAIT } from './accounts-scene.js';
import { LAST_RELEASE, releasedProgram } from './builds.js';
import { DAY, hasPhotoAt, leaveWaiting, NOTES, notesAt, sendWaiting, signIn, today } from './office.js';
import { buildsWithOffice, expectJobsToRun, factsOf } from './office-scene.js';
import { OFFICE_SERVER, runSqliteDevice } from './office-servers.js';
import { oxbow, startForImport, startNode } from './servers.js';

describe.each(buildsWithOffice)('the office that build %s stored:', (build) => {
  test('a sqlite() store opens, and its waiting update and file reach the server', async () => {
    const scene = new Scene(build);
    const { urls } = await scene.running(startNode(scene.unpack('office-node.gz'), {}, undefined, OFFICE_SERVER));
    const printed = await runSqliteDevice('send', join(scene.unpack('office-devices.gz'), 'cem.db'), urls[0]);
    expect(JSON.parse(printed)).toEqual({ updates: 1, hasPhoto: true });
    const dan = await scene.running(signIn(urls, 'dan'));
    expect([await notesAt(dan), await hasPhotoAt(dan, 'cem')]).toEqual([['cem', 'stored', 'unfed'], true]);
  });

  test('a backup is restored with its files and its jobs', async () => {
    const scene = new Scene(build).soonAfter();
    const [backup, data] = [scene.unpack('office-backup.gz'), join(scene.folder, 'restored')];
    await oxbow('restore', '--from', join(backup, 'office.backup'), '--files', join(backup, 'files'), '--data', data);
    const { urls } = await scene.running(startNode(data, {}, undefined, OFFICE_SERVER));
    expect(await hasPhotoAt(await scene.running(signIn(urls, 'dan')), 'stored')).toBe(true);
    await expectJobsToRun(await scene.running(signIn(urls, 'backend')), factsOf(scene).node);
  });

  test('the export of a space is imported with its dates and the ids of its files', async () => {
    const scene = new Scene(build);
    const { urls, give } = await scene.running(startForImport(scene.folder, OFFICE_SERVER));
    const file = join(scene.unpack('office-backup.gz'), 'notes.jsonl');
    const imported: object[] = [];
    // reason: the name is valid.
    await importFile(file, { space: NOTES as SpaceId }, give, (space) => imported.push(space));
    expect(imported).toMatchObject([{ rows: 2, namesFiles: true }]);
    const notes = await (await scene.running(signIn(urls, 'backend'))).open(NOTES);
    expect(await notes.read((tx) => tx.note.all(), { timeoutMs: WAIT.timeout })).toEqual([
      { id: 'stored', photo: expect.stringMatching(/^oxfile:1048676:/), day: DAY }, { id: 'unfed', photo: null, day: DAY },
    ]);
  });

  if (build !== LAST_RELEASE) return;

  test('today\'s clients use files, jobs and presence on a server of that build', async () => {
    const scene = new Scene(build);
    const nodes = await Nodes.start({ folder: scene.folder, count: 1, isAlone: true, ...releasedProgram(scene.folder, 'office') });
    scene.atEnd(() => nodes.stop());
    const storage = today.memory();
    await leaveWaiting(await signIn(nodes.urls, 'dev:ann', { storage }), 'ann');
    const ann = await scene.running(signIn(nodes.urls, 'dev:ann', { storage, offline: true }));
    await sendWaiting(ann, 'ann');
    const bob = await scene.running(signIn(nodes.urls, 'dev:bob'));
    expect(await hasPhotoAt(bob, 'ann')).toBe(true);

    const [hers, his] = [await ann.open(NOTES), await bob.open(NOTES)];
    hers.presence.set({ reading: 'ann' });
    await expect.poll(() => his.presence.others, WAIT).toMatchObject([{ user: 'ann', value: { reading: 'ann' } }]);

    await hers.mutate.mail({ to: 'cem' }).until('committed');
    const stop = new AbortController();
    const mails: unknown[] = [];
    await today.work(await bob.open('jobs/mail'), {
      mail: (args: unknown) => {
        mails.push(args);
        stop.abort();
      },
    }, { signal: stop.signal });
    expect(mails).toEqual([{ to: 'cem' }]);
  });
});
