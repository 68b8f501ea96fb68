import * as fs from 'node:fs';
import type * as promises from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { ends, filesBelow, newSite, oxbow } from '../files/testing/files-site.js';

/** A real disk cannot be filled without root. This one is full below the folder `fullBelow`. */
const disk = vi.hoisted(() => ({ fullBelow: '', mounted: '', lacksRoom: false, stepsLeft: Infinity, undeletable: '' }));
vi.mock('node:fs/promises', async (original) => {
  const real = await original<typeof promises>();
  async function statfs(path: string) {
    const isFull = disk.fullBelow !== '' && path.startsWith(disk.fullBelow);
    return { ...await real.statfs(path), ...(isFull && { bavail: 0 }) };
  }
  return { ...real, statfs };
});

/**
 * Mounting needs root too. Linux refuses to rename a mount point, or anything into one. A command
 * counts as killed once `stepsLeft` is used up, or when it tries to delete the file `undeletable`.
 */
vi.mock('node:fs', async (original) => {
  const real = await original<typeof fs>();
  function renameSync(from: string, to: string) {
    if (dirname(to) === disk.mounted) throw Object.assign(new Error('EXDEV'), { code: 'EXDEV' });
    if (!from.includes('/sync/')) disk.stepsLeft -= 1;
    if (disk.stepsLeft < 0) throw new Error('killed');
    if (from !== disk.mounted) return real.renameSync(from, to);
    throw Object.assign(new Error(`EBUSY: resource busy or locked, rename '${from}'`), { code: 'EBUSY', syscall: 'rename' });
  }
  function rmSync(path: string, options?: fs.RmOptions) {
    if (disk.undeletable === '' || !real.existsSync(join(path, disk.undeletable))) return real.rmSync(path, options);
    for (const name of real.readdirSync(path)) if (name !== disk.undeletable) real.rmSync(join(path, name));
    throw new Error('killed');
  }
  const statfsSync = (path: string) => ({ ...real.statfsSync(path), ...(disk.lacksRoom && { bavail: 1_000 }) });
  return { ...real, renameSync, rmSync, statfsSync };
});

afterEach(() => void Object.assign(disk, { mounted: '', lacksRoom: false, stepsLeft: Infinity, undeletable: '' }));

function fillDiskBelow(folder: string): void {
  disk.fullBelow = folder;
  onTestFinished(() => void (disk.fullBelow = ''));
}

/** A running app with one upload and two files of its own. */
async function startApp() {
  const { path, serve } = newSite();
  const running = await serve({ data: path('app/sync') });
  fs.writeFileSync(path('app/admin-url'), running.url.replace('ws', 'http'));
  fs.writeFileSync(path('app/secret'), 'first');
  fs.writeFileSync(path('app/accounts'), 'ann');
  const team = await running.member('team');
  const photo = await team.add('photo');
  const flags = ['--folder', path('app'), '--backups', path('backups'), '--identity', 'secret', '--include=accounts'];
  return {
    ...running, path, serve, team, photo, flags,
    backUp: (code: number, ...more: string[]) =>
      ends(code, 'app', 'backup', ...flags, '--admin-token-file', path('token'), ...more),
    restore: (code: number, ...more: string[]) => ends(code, 'app', 'restore', ...flags, ...more),
    names: async () => (await ends(0, 'app', 'backups', '--backups', path('backups'))).split('\n'),
    read: (name: string) => fs.readFileSync(path(name), 'utf8'),
  };
}

test('a restore brings back rows, uploads and own files, and moves the present ones aside', async () => {
  const { path, serve, server, photo, backUp, restore, read } = await startApp();
  await backUp(0);
  fs.writeFileSync(path('app/accounts'), 'ann, ben');
  fs.writeFileSync(path('app/accounts-journal'), 'left by a crash');
  expect(await restore(1)).toContain('The app is running');
  expect(await restore(0, '--dry-run')).toContain('can be restored');
  await server.close();

  await restore(0);
  const aside = fs.readdirSync(path('app')).find((name) => name.startsWith('before-restore-'));
  expect(read('app/accounts')).toBe('ann');
  expect(read(`app/${aside}/accounts`)).toBe('ann, ben');
  expect(fs.existsSync(path('app/accounts-journal'))).toBe(false);
  const { member, door } = await serve({ data: path('app/sync') });
  expect(await (await member('team')).files.download(photo.id)).toEqual(photo.bytes);
  expect(await ends(0, 'recovery', 'status', ...door)).toContain('The waiting period ends');
});

test.each(['sync', 'secret'])('a restore that cannot move %s aside leaves the app as it was, and able to start', async (name) => {
  const { path, server, backUp, restore } = await startApp();
  await backUp(0);
  await server.close();
  fs.writeFileSync(path('app/accounts'), 'ann, ben');
  const before = fs.readdirSync(path('app'));
  disk.mounted = path(`app/${name}`);
  expect(await restore(1)).toMatch(/mount that whole folder instead.*Your data is unchanged/s);
  expect(fs.readdirSync(path('app'))).toEqual(before);
  expect(fs.readFileSync(path('app/accounts'), 'utf8')).toBe('ann, ben');

  fs.writeFileSync(path('app/restore-unfinished'), '');
  await restore(1);
  expect(fs.existsSync(path('app/restore-unfinished'))).toBe(true);
});

test.each(['sync', 'sync/files', 'secret'])('a restore refuses to replace a link at %s, and works without it', async (name) => {
  const { path, server, backUp, restore } = await startApp();
  await backUp(0);
  await server.close();
  const link = path(`app/${name}`);
  fs.renameSync(link, path('elsewhere'));
  fs.symlinkSync(path('elsewhere'), link);
  const before = fs.readdirSync(path('app'));
  expect(await restore(1, '--dry-run')).toContain('is a symbolic link');
  expect(await restore(1)).toMatch(/is a symbolic link.*remove only the link.*Your data is unchanged/s);
  expect(fs.readdirSync(path('app'))).toEqual(before);
  expect(fs.readlinkSync(link)).toBe(path('elsewhere'));

  fs.unlinkSync(link);
  await restore(0);
  expect(fs.existsSync(link)).toBe(true);
});

test('only a whole backup of the same data replaces an older one', async () => {
  const { path, server, backUp, restore, names } = await startApp();
  await backUp(0);
  await server.close();
  await backUp(0);
  const [, second] = await names();
  await backUp(0, '--backups-kept', '2');
  const whole = await names();
  expect(whole).toEqual([second, expect.any(String)]);

  for (const folder of ['backups/files', 'app/sync/files']) fs.writeFileSync(filesBelow(path(folder))[0] ?? '', 'rotten');
  expect(await backUp(2, '--backups-kept', '1')).toContain('No good backup was deleted');
  expect(await names()).toEqual([...whole, expect.stringMatching(/-damaged$/)]);
  expect(await restore(1)).toContain('--accept-damage');
  expect(await restore(2, '--accept-damage')).toContain('Restored ');

  fs.writeFileSync(path('app/secret'), 'of an app that has started empty');
  expect(await backUp(1)).toContain('were made of other data');
});

test('a backup repairs an upload that has rotted among the backups, which a restore never advises to delete', async () => {
  const { path, server, serve, photo, backUp, restore, names } = await startApp();
  await backUp(0);
  const [first = ''] = await names();
  fs.writeFileSync(filesBelow(path('backups/files'))[0] ?? '', 'rotten');
  const refusal = await restore(1, '--dry-run');
  expect(refusal).toContain('Chunk 0 is missing or damaged');
  expect(refusal).not.toContain('copies them again');
  expect(await ends(2, 'backup', 'verify', path(`backups/${first}/rows.backup.gz`), '--files', path('backups/files')))
    .toContain('If the server still has these files');

  expect(await backUp(0)).toContain('Damaged files among the backups that were copied again: 1.');
  expect(await backUp(0)).not.toContain('copied again');
  await server.close();
  await restore(0, first);
  const { member } = await serve({ data: path('app/sync') });
  expect(await (await member('team')).files.download(photo.id)).toEqual(photo.bytes);
});

test('a backup is kept however many of its damaged uploads cannot be repaired', async () => {
  const { path, server, team, backUp, names } = await startApp();
  await Promise.all(Array.from({ length: 32 }, (_, number) => team.add(`photo ${number}`)));
  await server.close();
  await backUp(0);
  const chunksIn = (folder: string) => filesBelow(path(folder)).filter((file) => basename(file) === '0');
  for (const chunk of chunksIn('backups/files')) fs.writeFileSync(chunk, 'rotten');
  for (const chunk of chunksIn('app/sync/files')) {
    fs.rmSync(chunk);
    fs.mkdirSync(chunk);
  }
  expect(await backUp(2)).toContain('Files: 0 are whole, 33 missing');
  expect((await names()).at(-1)).toMatch(/-damaged$/);
});

test('a hook supplies a file and changes the restored data, and its failure changes nothing', async () => {
  const { path, server, backUp, restore, read, names } = await startApp();
  await server.close();
  fs.writeFileSync(path('hook.cjs'), "require('node:fs').appendFileSync(`${process.argv[3]}/accounts`, process.argv[2]);");
  fs.writeFileSync(path('failing.cjs'), 'process.exit(3);');
  await backUp(0, '--hook', path('hook.cjs'));
  expect(await backUp(1, '--hook', path('failing.cjs'))).toContain("The step 'save'");
  expect(await names()).toHaveLength(1);

  expect(await restore(1, '--hook', path('failing.cjs'))).toContain('Your data is unchanged');
  expect(read('app/accounts')).toBe('ann');
  await restore(0, '--hook', path('hook.cjs'));
  expect(read('app/accounts')).toBe('saveprepare');
});

describe('the trial restore of a backup', () => {
  test('runs the hook on a whole copy, and leaves the running app as it was', async () => {
    const { path, backUp, read } = await startApp();
    fs.writeFileSync(path('hook.cjs'), `const fs = require('node:fs');
      const [step, folder] = process.argv.slice(2);
      if (step === 'prepare') {
        fs.writeFileSync(${JSON.stringify(path('seen'))}, fs.readdirSync(folder, { recursive: true }).join(' '));
        fs.writeFileSync(folder + '/accounts', 'changed');
      }`);
    expect(await backUp(0, '--hook', path('hook.cjs'))).toContain('A trial restore has succeeded');
    expect(read('seen')).toMatch(/accounts.*secret.*sync.state.*list/);
    expect(read('app/accounts')).toBe('ann');
    expect(fs.existsSync(path('app/restoring'))).toBe(false);
  });

  test('keeps the good backups if it fails or has no room, and keeps the newest untested one', async () => {
    const { path, server, backUp, restore, names } = await startApp();
    await backUp(0);
    const good = await names();
    fs.writeFileSync(path('hook.cjs'), "process.exit(process.argv[2] === 'prepare' ? 1 : 0);");
    expect(await backUp(2, '--backups-kept=1', '--hook', path('hook.cjs')))
      .toMatch(/The step 'prepare'.*the trial of its restore has failed/s);
    disk.lacksRoom = true;
    expect(await backUp(2, '--backups-kept=1')).toContain('There is no room for a restore');
    expect(await names()).toEqual([...good, expect.stringMatching(/-untested$/)]);
    expect(fs.existsSync(path('app/restoring'))).toBe(false);

    disk.lacksRoom = false;
    await server.close();
    expect(await restore(0)).toMatch(/Restored .*-untested/);
  });
});

describe('the backups of another history', () => {
  test('are not replaced by those of an app that has lost only its data directory', async () => {
    const { path, serve, server, backUp, restore, names } = await startApp();
    await backUp(0);
    const good = await names();
    await server.close();
    fs.rmSync(path('app/sync'), { recursive: true });
    await (await serve({ data: path('app/sync') })).server.close();
    expect(await backUp(1, '--backups-kept=1')).toContain('were made of other data');
    expect(await names()).toEqual(good);

    await backUp(0, '--backups', path('elsewhere'));
    fs.cpSync(path('elsewhere'), path('backups'), { recursive: true });
    expect(await restore(1)).toContain(`had started without the data of ${good[0]}`);
    await backUp(0, '--backups-kept=1');
    expect(await names()).toEqual([...good, expect.any(String)]);
  });

  test('stay after a restore, and the operator is told', async () => {
    const { server, backUp, restore, names } = await startApp();
    await backUp(0);
    const earlier = await names();
    await server.close();
    await restore(0);
    await backUp(0);
    expect(await backUp(0, '--backups-kept=1')).toContain(`until you delete them: ${earlier[0]}`);
    expect(await names()).toEqual([...earlier, expect.any(String)]);
    expect(await restore(0)).toContain((await names())[1]);
  });
});

test('a backup with a date in the future is neither preferred nor kept for longer', async () => {
  const { path, server, backUp, restore, names } = await startApp();
  await server.close();
  await backUp(0);
  const future = '2999-01-01T00-00-00.000Z';
  fs.renameSync(path(`backups/${(await names())[0]}`), path(`backups/${future}`));
  await backUp(0);
  const [first, second = ''] = await names();
  expect(first).toBe(future);
  expect(await restore(1)).toContain('a clock was wrong');
  await restore(0, second, '--dry-run');

  fs.cpSync(path('backups'), path('unnumbered'), { recursive: true, filter: (file) => !file.endsWith('@number') });
  expect(await restore(1, '--backups', path('unnumbered'))).toContain('a clock was wrong');
  await backUp(0, '--backups-kept=2');
  expect(await names()).toEqual([second, expect.any(String)]);
  await restore(0);
});

test.each(['secret', 'rows.backup.gz'])('an old backup that has lost %s stops neither backups nor restores', async (name) => {
  const { path, server, backUp, restore, names } = await startApp();
  await server.close();
  await backUp(0);
  await backUp(0);
  const [half] = await names();
  fs.rmSync(path(`backups/${half}/${name}`));
  expect(await backUp(0)).toContain(`until you delete them: ${half}`);
  await restore(0);
});

test('a backup that is killed while it deletes an old one leaves only whole backups', async () => {
  const { path, server, backUp, restore, names } = await startApp();
  await server.close();
  await backUp(0);
  const [old] = await names();
  disk.undeletable = 'rows.backup.gz';
  expect(await backUp(1, '--backups-kept=1')).toContain('killed');
  disk.undeletable = '';
  expect(await names()).toEqual([expect.not.stringMatching(old ?? '')]);
  await restore(0, '--dry-run');
  await backUp(0, '--backups-kept=1');
  expect(fs.readdirSync(path('backups'))).toEqual([expect.stringMatching(/Z$/), 'files']);
});

test.each([0, 1, 2, 3, 4, 5, 6])('a restore that is killed after %i steps of the swap leaves the earlier data in one folder', async (steps) => {
  const { path, server, flags, backUp, restore, read } = await startApp();
  await backUp(0);
  await server.close();
  fs.writeFileSync(path('app/accounts'), 'ann, ben');
  fs.writeFileSync(path('app/sync/earlier'), 'yes');
  disk.stepsLeft = steps;
  await oxbow('app', 'restore', ...flags);
  disk.stepsLeft = Infinity;

  const printed = await restore(0);
  const asides = fs.readdirSync(path('app')).filter((name) => name.startsWith('before-restore-'));
  expect(asides).toHaveLength(1);
  expect(printed).toContain(`The earlier data is in ${path(`app/${asides[0]}`)}.`);
  expect(['accounts', 'secret', 'sync/earlier'].map((name) => read(`app/${asides[0]}/${name}`)))
    .toEqual(['ann, ben', 'first', 'yes']);
  expect(read('app/accounts')).toBe('ann');
});

test('a restore refuses to move a volume with the uploads aside', async () => {
  const { path, server, backUp, restore } = await startApp();
  await backUp(0);
  await server.close();
  const before = filesBelow(path('app'));
  disk.mounted = path('app/sync/files');
  for (const flags of [[], ['--dry-run']]) {
    expect(await restore(1, ...flags)).toMatch(/A volume is mounted at .*files.*Your data is unchanged/s);
  }
  expect(filesBelow(path('app'))).toEqual(before);
});

test('a backup whose own files are damaged or unlisted is refused', async () => {
  const { path, server, backUp, restore, read, names } = await startApp();
  await server.close();
  expect(await backUp(1, '--include=../token')).toContain("Cannot take '../token' along");
  await backUp(0);
  const backup = `backups/${(await names())[0]}`;
  fs.writeFileSync(path(`${backup}/accounts`), 'eve');
  expect(await restore(1, '--accept-damage')).toContain('is missing or damaged');
  fs.writeFileSync(path(`${backup}/SHA256SUMS`), read(`${backup}/SHA256SUMS`).replace(/.*accounts\n/, ''));
  expect(await restore(1, '--accept-damage')).toContain("was made without 'accounts'");
});

describe('an upload that cannot be written or read does not count as missing', () => {
  test('in a restore, even with --accept-damage', async () => {
    const { path, server, backUp, restore, names } = await startApp();
    await backUp(0);
    await server.close();
    const before = filesBelow(path('app'));
    fillDiskBelow(path(''));
    for (const flags of [[], ['--accept-damage']]) {
      const refusal = await restore(1, ...flags);
      expect(refusal).toMatch(/no room for all files.*Your data is unchanged/s);
      expect(refusal).not.toMatch(/missing|accept-damage/);
    }
    expect(filesBelow(path('app'))).toEqual(before);

    const rows = path(`backups/${(await names())[0]}/rows.backup.gz`);
    expect(await ends(1, 'restore', '--from', rows, '--files', path('backups/files'), '--data', path('new')))
      .toContain('--files-only');
  });

  test('in a backup', async () => {
    const { path, backUp } = await startApp();
    fillDiskBelow(path('backups'));
    expect(await backUp(1)).toContain('no room for all files');
    expect(fs.readdirSync(path('backups'))).toEqual(['files']);
  });

  test('in a check', async () => {
    const { path, backUp, names } = await startApp();
    await backUp(0);
    const [chunk = ''] = filesBelow(path('backups/files'));
    fs.rmSync(chunk);
    fs.mkdirSync(chunk);
    const rows = join(path('backups'), (await names())[0] ?? '', 'rows.backup.gz');
    const refusal = await ends(1, 'backup', 'verify', rows, '--files', path('backups/files'));
    expect(refusal).toContain('EISDIR');
    expect(refusal).not.toContain('copies them again');
  });
});

test('an upload that the server cannot read keeps no other out of a backup', async () => {
  const { path, server, team, backUp } = await startApp();
  await team.add('another');
  await server.close();
  const [chunk = ''] = filesBelow(path('app/sync/files'));
  fs.rmSync(chunk);
  fs.mkdirSync(chunk);
  expect(await backUp(2)).toMatch(/It could not be read.*Files: 1 are whole, 1 missing/s);
});
