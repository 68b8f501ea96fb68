/**
 * `npm run restore` brings back a backup, and deletes nothing. It builds the new data beside the
 * present data, and swaps them only when that has worked. It swaps what is in DATA rather than the
 * folder itself, which may be a mounted volume.
 */
import * as fs from 'node:fs';
import { rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { ACCOUNTS, ADMIN_URL_FILE, RESTORE_MARK, SYNC } from '../data-folder.ts';
import { tryLock } from '../folder-lock.ts';
import { BACKUPS, DATA } from '../settings.ts';
import {
  ACCOUNT_FILES,
  checkFolders,
  FILES,
  flush,
  isWhole,
  listBackups,
  ROWS,
  secretIn,
  timeAsName,
  verify,
} from './backup-folder.ts';
import { oxbow } from './oxbow.ts';

const RESTORED = [SYNC, ...ACCOUNT_FILES];
/** SQLite would apply a journal that a crash has left behind to the restored accounts. */
const MOVED_ASIDE = [...RESTORED, `${ACCOUNTS}-journal`, ADMIN_URL_FILE];

const DECISIONS = `
Invitation links have ended, so people have to make new ones. The rest is up to you:

1. Was anybody removed from a workspace since the backup? They are a member again until the device
   that removed them connects. To keep them out, see "Lock out removed members" in operate/hosting.md.
2. Start the app, and ask everybody to open it on each device without signing out, so that their
   work comes back. Those who signed up since the backup click "Create the account again".
3. Has anybody changed their password or deleted their account since the backup? The old password,
   the old sessions and the account are back, so ask them to do it again.
4. \`npm run admin recovery status\` shows whose work the others are waiting for. If that device will
   not return, run \`npm run admin recovery end\`. Otherwise they wait for up to 24 hours.`;

export async function restore(asked: string | undefined, options: { acceptsDamage: boolean }) {
  checkFolders();
  const backup = join(BACKUPS, chooseBackup(asked));
  fs.mkdirSync(DATA, { recursive: true });
  if (!tryLock(BACKUPS, 'exclusive')) throw new Error('A backup or another restore is running.');
  if (!tryLock(DATA, 'exclusive')) throw new Error('The app is running. Stop it first.');

  const staged = join(DATA, 'restoring');
  try {
    await rm(staged, { recursive: true, force: true });
    await stage(backup, staged, options.acceptsDamage).catch((error: Error) => {
      throw new Error(`${error.message}\nYour data is unchanged. ${howToChoose()}`);
    });
    swapIn(staged);
  } finally {
    await rm(staged, { recursive: true, force: true });
  }
  console.log(`Restored ${backup}\n${DECISIONS}`);
}

function chooseBackup(asked: string | undefined): string {
  const names = listBackups();
  // Never fall back to an older backup silently, because that would lose more than is necessary.
  const name = asked === undefined ? names.at(-1) : basename(asked);
  if (name === undefined) {
    throw new Error(`There is no backup in ${BACKUPS}. Copy yours there, or set BACKUPS.`);
  }
  if (!names.includes(name)) throw new Error(`${BACKUPS} has no backup ${name}. ${howToChoose()}`);
  const secrets = new Set(names.map((each) => secretIn(join(BACKUPS, each))));
  if (asked === undefined && secrets.size > 1) {
    throw new Error(
      'These backups have different secrets, so the newest may be of an app that had started ' +
        `empty. ${howToChoose()}`,
    );
  }
  return name;
}

function howToChoose(): string {
  return ['To choose a backup, run `npm run restore NAME`:', ...listBackups()].join('\n  ');
}

async function stage(backup: string, staged: string, acceptsDamage: boolean): Promise<void> {
  function mustAccept(result: 'whole' | 'damaged'): void {
    if (result === 'whole' || acceptsDamage) return;
    throw new Error(
      `${backup} lacks some rows or files. To restore the rest, run ` +
        `\`npm run restore -- ${basename(backup)} --accept-damage\`.`,
    );
  }

  console.log(`Checking ${backup}`);
  mustAccept(await verify(backup));
  mustAccept(isWhole(backup) ? 'whole' : 'damaged');

  fs.mkdirSync(staged);
  const places = ['--from', join(backup, ROWS), '--files', FILES, '--data', join(staged, SYNC)];
  mustAccept(await oxbow(['restore', '--recover', ...places], { isQuiet: true }));
  // This loads the whole server, which the nightly backup can do without.
  const { endAllLinksInFolder } = await import('../share-links.ts');
  console.log(`Share links that end: ${await endAllLinksInFolder(join(staged, SYNC))}`);
  for (const name of ACCOUNT_FILES) {
    fs.writeFileSync(join(staged, name), fs.readFileSync(join(backup, name)), { flush: true });
  }
}

function swapIn(staged: string): void {
  fs.writeFileSync(join(DATA, RESTORE_MARK), '');
  flush(DATA);
  const present = MOVED_ASIDE.filter((name) => fs.existsSync(join(DATA, name)));
  if (present.length > 0) {
    const aside = join(DATA, `before-restore-${timeAsName()}`);
    fs.mkdirSync(aside);
    for (const name of present) fs.renameSync(join(DATA, name), join(aside, name));
    console.log(`The earlier data is in ${aside}. Delete it when you no longer need it.`);
  }
  for (const name of RESTORED) fs.renameSync(join(staged, name), join(DATA, name));
  flush(DATA);
  fs.unlinkSync(join(DATA, RESTORE_MARK));
}
