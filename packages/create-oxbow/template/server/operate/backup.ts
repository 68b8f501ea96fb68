/**
 * `npm run backup` saves the rows, files, accounts and secrets. A backup gets its name only once it
 * has been read back, and older ones are deleted only after that.
 */
import * as fs from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import Sqlite from 'libsql';
import { ACCOUNTS, ADMIN_TOKEN_FILE, RESTORE_MARK, SECRET_FILE, SYNC } from '../data-folder.ts';
import { tryLock } from '../folder-lock.ts';
import { BACKUPS, BACKUPS_KEPT, DATA } from '../settings.ts';
import {
  ACCOUNT_FILES,
  checkFolders,
  DAMAGED,
  FILES,
  flush,
  isWhole,
  listBackups,
  ROWS,
  secretIn,
  timeAsName,
  verify,
  writeChecksums,
} from './backup-folder.ts';
import { adminVariables, oxbow } from './oxbow.ts';

export async function backUp(): Promise<void> {
  if (!/^[1-9]\d*$/.test(BACKUPS_KEPT)) throw new Error('Set BACKUPS_KEPT to 1 or more.');
  checkFolders();
  if (!fs.existsSync(join(DATA, ACCOUNTS))) {
    throw new Error(`There is no data in ${DATA}. Set DATA to the folder that the app uses.`);
  }
  fs.mkdirSync(BACKUPS, { recursive: true });
  if (!tryLock(BACKUPS, 'exclusive')) throw new Error('Another backup or a restore is running.');
  const isAppStopped = tryLock(DATA, 'exclusive');
  if ((!isAppStopped && !tryLock(DATA, 'shared')) || fs.existsSync(join(DATA, RESTORE_MARK))) {
    throw new Error('A restore is running, or was interrupted. Finish it first.');
  }
  if (listBackups().length > 0 && backupsOfThisData().length === 0) {
    throw new Error(
      `The backups in ${BACKUPS} were made of other data than ${DATA} has now. If the data was ` +
        'lost, run `npm run restore`. If you meant to start over, move those backups away.',
    );
  }

  const unfinished = join(BACKUPS, 'unfinished');
  let name = timeAsName();
  try {
    await rm(unfinished, { recursive: true, force: true });
    fs.mkdirSync(unfinished);
    // The rows come first, so that each of their authors has an account in the backup.
    const saved = await saveRows(unfinished, isAppStopped);
    saveAccounts(unfinished);
    const verified = await verify(unfinished);
    if (saved === 'damaged' || verified === 'damaged') name += DAMAGED;
    fs.renameSync(unfinished, join(BACKUPS, name));
    flush(BACKUPS);
  } finally {
    await rm(unfinished, { recursive: true, force: true });
  }

  await deleteOldBackups(name);
  if (!isWhole(name)) {
    throw new Error(
      `${join(BACKUPS, name)} lacks what is listed above. No good backup was deleted.`,
    );
  }
  console.log(`Saved ${join(BACKUPS, name)}`);
}

function backupsOfThisData(): string[] {
  return listBackups().filter((name) => secretIn(join(BACKUPS, name)) === secretIn(DATA));
}

function saveRows(backup: string, isAppStopped: boolean): Promise<'whole' | 'damaged'> {
  const args = ['backup', '--to', join(backup, ROWS), '--files', FILES];
  if (isAppStopped) return oxbow([...args, '--data', join(DATA, SYNC)], { isQuiet: true });
  return oxbow(args, { variables: adminVariables(), isQuiet: true });
}

function saveAccounts(backup: string): void {
  const database = new Sqlite(join(DATA, ACCOUNTS));
  try {
    database.exec('pragma busy_timeout = 30000');
    // A plain copy of a database that is in use could be corrupt.
    database.prepare('vacuum into ?').run(join(backup, ACCOUNTS));
  } finally {
    database.close();
  }
  for (const name of [SECRET_FILE, ADMIN_TOKEN_FILE]) {
    fs.copyFileSync(join(DATA, name), join(backup, name));
  }
  writeChecksums(backup);
  for (const name of ACCOUNT_FILES) flush(join(backup, name));
  flush(backup);
}

/** A damaged backup replaces only other damaged ones. `latest` stays even if the clock is wrong. */
async function deleteOldBackups(latest: string): Promise<void> {
  const others = backupsOfThisData().filter((name) => name !== latest);
  const old = others.filter((name) => !isWhole(name));
  if (isWhole(latest)) {
    const newestFirst = others.filter(isWhole).reverse();
    old.push(...newestFirst.slice(Number(BACKUPS_KEPT) - 1));
  }
  for (const name of old) await rm(join(BACKUPS, name), { recursive: true });

  const kept = listBackups().map((name) => join(BACKUPS, name, ROWS));
  await oxbow(['backup', 'prune', ...kept, '--files', FILES], { isQuiet: true }).catch(() => {
    throw new Error(
      `${latest} is saved, but unused files could not be deleted, as printed above. If an older ` +
        'backup is damaged, delete its folder.',
    );
  });
}
