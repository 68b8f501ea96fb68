import * as fs from 'node:fs';
import type * as promises from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { ends, filesBelow, newSite } from '../files/testing/files-site.js';

/** A real disk cannot be filled without root. This one is full below the folder `fullBelow`. */
const disk = vi.hoisted(() => ({ fullBelow: '', mounted: '' }));
vi.mock('node:fs/promises', async (original) => {
  const real = await original<typeof promises>();
  async function statfs(path: string) {
    const isFull = disk.fullBelow !== '' && path.startsWith(disk.fullBelow);
    return { ...await real.statfs(path), ...(isFull && { bavail: 0 }) };
  }
  return { ...real, statfs };
});

/** Mounting needs root too. Linux refuses to rename a mount point. */
vi.mock('node:fs', async (original) => {
  const real = await original<typeof fs>();
  function renameSync(from: string, to: string) {
    if (from !== disk.mounted) return real.renameSync(from, to);
    throw Object.assign(new Error(`EBUSY: resource busy or locked, rename '${from}'`), { code: 'EBUSY', syscall: 'rename' });
  }
  return { ...real, renameSync };
});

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
    ...running, path, serve, team, photo,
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

  fs.writeFileSync(filesBelow(path('backups/files'))[0] ?? '', 'rotten');
  expect(await backUp(2, '--backups-kept', '1')).toContain('No good backup was deleted');
  expect(await names()).toEqual([...whole, expect.stringMatching(/-damaged$/)]);
  expect(await restore(1)).toContain('--accept-damage');
  expect(await restore(2, '--accept-damage')).toContain('Restored ');

  fs.writeFileSync(path('app/secret'), 'of an app that has started empty');
  expect(await backUp(1)).toContain('were made of other data');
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
    expect(refusal).not.toContain('Delete the folders');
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
