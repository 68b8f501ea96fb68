/** The starter's accounts in their SQLite file, and the lock on their folder. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { gunzipSync } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import { storeInFolder } from '../../../packages/create-oxbow/template/server/account-store.js';
import { openAccounts } from '../../../packages/create-oxbow/template/server/accounts.js';
import { openDataFolder } from '../../../packages/create-oxbow/template/server/data-folder.js';
import { tryLock } from '../../../packages/create-oxbow/template/server/folder-lock.js';

/** The starter of 0.11 has written this file with libsql. It has Zoë's account. */
const RELEASED = join(import.meta.dirname, 'starter-accounts-0.11.sqlite.gz');
const OPERATE = join(import.meta.dirname, '../../../packages/create-oxbow/template/server/operate/backup.ts');
const SECRET = 's'.repeat(32);
const password = 'a long password';

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-accounts-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

test('the accounts of 0.11 open, and are still saved after another program has locked their file', async () => {
  const folder = newFolder();
  const file = join(folder, 'accounts.sqlite');
  writeFileSync(file, gunzipSync(readFileSync(RELEASED)));
  const store = storeInFolder(folder, SECRET);
  const nothing = async () => undefined;
  const { auth } = await openAccounts({
    baseURL: 'http://localhost', store, sendMail: nothing, verifiesEmail: false, reauthorize: nothing, eraseData: nothing,
  });
  const { user } = await auth.api.signInEmail({ body: { email: 'zoe@example.com', password } });
  expect(user.name).toBe('Zoë');

  const signUp = (name: string) => auth.api.signUpEmail({ body: { name, email: `${name}@example.com`, password } });
  const otherProgram = new DatabaseSync(file);
  onTestFinished(() => otherProgram.close());
  otherProgram.exec('begin immediate');
  await expect(signUp('Ann')).rejects.toThrow();
  otherProgram.exec('rollback');
  await signUp('Ben');
  expect(otherProgram.prepare('select name from user order by name').all()).toEqual([{ name: 'Ben' }, { name: 'Zoë' }]);
});

test.each([
  ['missing', (file: string) => rmSync(file)],
  ['empty', (file: string) => writeFileSync(file, '')],
])('an app whose file of accounts is %s neither starts nor saves it in a backup', (_what, lose) => {
  const folder = newFolder();
  const file = join(folder, 'accounts.sqlite');
  const { secret } = openDataFolder(folder);
  // A first start that was killed before it had any rows can be repeated.
  expect(openDataFolder(folder).secret).toBe(secret);
  mkdirSync(join(folder, 'sync'));
  const accounts = gunzipSync(readFileSync(RELEASED));
  writeFileSync(file, accounts);

  lose(file);
  expect(() => openDataFolder(folder)).toThrow(`${file} is missing or empty`);
  const backup = newFolder();
  const script = `(await import(process.argv[1])).saveAccounts(process.argv[2]);`;
  const save = () => spawnSync(process.execPath, ['--input-type=module', '--eval', script, OPERATE, backup], {
    cwd: backup, env: { DATA: folder }, encoding: 'utf8',
  });
  expect(save()).toMatchObject({ status: 1, stderr: expect.stringContaining(`${file} is missing or empty`) });
  expect(existsSync(join(backup, 'accounts.sqlite'))).toBe(false);

  writeFileSync(file, accounts);
  expect(openDataFolder(folder).secret).toBe(secret);
  expect(save().status).toBe(0);
});

test('a shared lock on a folder keeps out only an exclusive one, which writes no journal', () => {
  const shared = newFolder();
  expect([tryLock(shared, 'shared'), tryLock(shared, 'shared'), tryLock(shared, 'exclusive')]).toEqual([true, true, false]);
  const exclusive = newFolder();
  expect([tryLock(exclusive, 'exclusive'), tryLock(exclusive, 'shared')]).toEqual([true, false]);
  expect(readdirSync(exclusive)).toEqual(['in-use']);
});
