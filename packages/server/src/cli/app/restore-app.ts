/**
 * `oxbow app restore` brings back a backup, and deletes nothing. It builds the new data beside the
 * present data (staging.ts), and swaps them only when that has worked (swapping.ts).
 */
import { basename, join } from 'node:path';
import { removePath } from '@oxbow/sdk/internal/disk';
import { OxbowError } from '@oxbow/sdk/internal';
import { lockData, type DataLock } from '../../drivers/disk/data-lock.js';
import { isFirstHistory, type RecoveryMode } from '../../space/ledger/history-ids.js';
import { say } from '../program/terminal.js';
import {
  checkFolders, explained, ownFilesOf, refusal, STAGED, SYNC, whileLocked, type AppFlags,
} from './app-folder.js';
import {
  checkBackup, hasFlaw, historyOf, identityIn, listBackups, numberOf, timeAsName,
  type CheckedBackup,
} from './backup-folder.js';
import { stage } from './staging.js';
import { mustHaveNoLinks, mustHaveNoVolumes, swapIn, withUnchangedData } from './swapping.js';

export interface AppRestoreFlags extends AppFlags {
  readonly acceptDamage?: boolean;
  readonly withoutRecovery?: boolean;
  readonly hold?: boolean;
  readonly dryRun?: boolean;
}

export async function restoreApp(asked: string | undefined, flags: AppRestoreFlags): Promise<void> {
  const { folder, backups } = flags;
  const mode = recoveryModeOf(flags);
  checkFolders(flags);
  mustHaveNoLinks(flags);
  mustHaveNoVolumes(flags);
  const name = await chooseBackup(asked, flags);
  if (flags.dryRun === true) {
    await mustBeUsable(name, flags);
    return say('The backup can be restored. Nothing was changed.');
  }

  await whileLocked(folder, async () => {
    const staged = join(folder, STAGED);
    const lock = await lockOutApp(folder);
    try {
      removePath(staged);
      const ownFiles = await checkAndStage(name, mode, flags).catch((error: unknown) => {
        throw withUnchangedData(explained(error));
      });
      swapIn(ownFiles, folder);
    } finally {
      removePath(staged);
      await lock.release();
    }
  });
  say(`Restored ${join(backups, name)}`);
  if (mode === 'hold') say('New work is held until you end the recovery, or its waiting period is over.');
}

function recoveryModeOf({ withoutRecovery, hold }: AppRestoreFlags): RecoveryMode | undefined {
  if (withoutRecovery !== true) return hold === true ? 'hold' : 'recover';
  if (hold === true) throw new OxbowError('config-invalid', 'Give either --hold or --without-recovery.');
  return undefined;
}

async function chooseBackup(asked: string | undefined, flags: AppFlags): Promise<string> {
  const { backups } = flags;
  const names = listBackups(backups);
  // Never fall back to an older backup silently, because that would lose more than is necessary.
  const name = asked === undefined ? names.at(-1) : basename(asked);
  if (name === undefined) throw refusal(`There is no backup in '${backups}'. Copy yours there.`);
  if (!names.includes(name)) throw refusal(`'${backups}' has no backup ${name}. ${howToChoose(backups)}`);
  const doubt = asked === undefined ? await doubtAbout(name, names.slice(0, -1), flags) : undefined;
  if (doubt !== undefined) throw refusal(`${doubt} ${howToChoose(backups)}`);
  return name;
}

/** Returns why the operator may want one of the others instead of the last backup. */
async function doubtAbout(
  last: string, others: readonly string[], { backups, identity }: AppFlags,
): Promise<string | undefined> {
  if (others.length === 0) return undefined;
  const identityOf = (name: string) => identityIn(join(backups, name), identity) ?? [];
  const identities = new Set([last, ...others].flatMap(identityOf));
  if (identities.size > 1) {
    return `These backups have different secrets or IDs in '${identity}', so the newest may be of an ` +
      'app that had started empty.';
  }
  const history = await historyOf(join(backups, last));
  if (history !== undefined && isFirstHistory(history)) {
    for (const name of others) {
      if ((await historyOf(join(backups, name)) ?? history) === history) continue;
      return `${last} is of a server that had started without the data of ${name}.`;
    }
  }
  // Numbers can mislead too, if backups from several folders were copied together.
  const isFromFuture = numberOf(join(backups, last)) === 0 && last > timeAsName();
  if (isFromFuture || others.some((name) => name > last)) {
    return 'The dates of these backups do not tell which is the newest, perhaps because a clock was wrong.';
  }
  return undefined;
}

const howToChoose = (backups: string): string =>
  ['To choose a backup, add its name to the command:', ...listBackups(backups)].join('\n  ');

async function lockOutApp(folder: string): Promise<DataLock> {
  try {
    return await lockData(join(folder, SYNC));
  } catch (error) {
    if (!(error instanceof OxbowError) || error.code !== 'data-in-use') throw error;
    throw new OxbowError(error.code, 'The app is running. Stop it first.');
  }
}

/** Returns the names of the app's own files in the backup. */
async function checkAndStage(
  name: string, mode: RecoveryMode | undefined, flags: AppRestoreFlags,
): Promise<readonly string[]> {
  const { emptyTables } = flags;
  const checked = await mustBeUsable(name, flags);
  const leftOut = await stage(name, checked, mode, flags);
  if (leftOut > 0) say(`Rows of ${emptyTables?.join(', ')} that are left out: ${leftOut}`);
  return checked.ownFiles;
}

async function mustBeUsable(name: string, flags: AppRestoreFlags): Promise<CheckedBackup> {
  const { backups, acceptDamage } = flags;
  const backup = join(backups, name);
  say(`Checking ${backup}`);
  const checked = await checkBackup(backups, name, ownFilesOf(flags));
  if ((checked.isWhole && !hasFlaw(name, '-damaged')) || acceptDamage === true) return checked;
  throw refusal(`${backup} lacks some rows or uploads. To restore the rest, add --accept-damage. ` +
    howToChoose(backups));
}
