/**
 * Puts restored data in the place of an app's present data, which it moves into a subfolder. It
 * swaps what is in the app's folder rather than the folder itself, which may be a mounted volume.
 */
import * as fs from 'node:fs';
import { basename, join } from 'node:path';
import { ensureFolder, removePath, renameOver, syncFolder } from '@oxbow/sdk/internal/disk';
import { errorMessage, OxbowError } from '@oxbow/sdk/internal';
import { filesIn } from '../../drivers/files/folder-store.js';
import { say } from '../program/terminal.js';
import {
  ADMIN_URL, ownFilesOf, refusal, RESTORE_MARK, STAGED, SYNC, type AppFlags,
} from './app-folder.js';
import { timeAsName } from './backup-folder.js';

/** SQLite would apply a journal that a crash has left behind to the restored database. */
const JOURNALS = ['-journal', '-wal', '-shm'];
const ASIDE = /^before-restore-[\dTZ.-]+$/u;

export const withUnchangedData = (error: unknown): unknown => (error instanceof OxbowError
  ? new OxbowError(error.code, `${error.message}\nYour data is unchanged.`, { cause: error.cause })
  : error);

/** The swap would replace a link by a plain entry, and so move the data to another disk unasked. */
export function mustHaveNoLinks(flags: AppFlags): void {
  const data = join(flags.folder, SYNC);
  const ownFiles = ownFilesOf(flags).map((name) => join(flags.folder, name));
  const link = [data, filesIn(data), ...ownFiles]
    .find((path) => fs.lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink());
  if (link === undefined) return;
  throw refusal(`'${link}' is a symbolic link to '${fs.readlinkSync(link)}', and a restore would replace the ` +
    'link instead of writing there. Stop the app, remove only the link, and restore again. Before you start ' +
    `the app, you can move the restored '${basename(link)}' to a new place and link to it. Your data is unchanged.`);
}

/** A volume below the data directory would move with it, into a folder that gets deleted. */
export function mustHaveNoVolumes({ folder }: AppFlags): void {
  const data = join(folder, SYNC);
  const entries = fs.existsSync(data) ? fs.readdirSync(data, { withFileTypes: true }) : [];
  const volume = entries.filter((entry) => entry.isDirectory()).map(({ name }) => join(data, name))
    .find((inner) => isOnOtherMount(inner, data));
  if (volume === undefined) return;
  throw refusal(`A volume is mounted at '${volume}', and a restore would move it aside with the earlier data. ` +
    `Stop the app, unmount it, and restore again. Before you start the app, you can move the restored ` +
    `'${basename(volume)}' to an empty volume and mount that. Your data is unchanged.`);
}

/**
 * A bind mount can have the same device as its parent. But Linux refuses to rename across mounts,
 * and says so even if the file doesn't exist.
 */
function isOnOtherMount(inner: string, outer: string): boolean {
  if (fs.statSync(inner).dev !== fs.statSync(outer).dev) return true;
  try {
    renameOver(join(outer, 'no-such-file'), join(inner, 'no-such-file'));
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'EXDEV';
  }
  return false;
}

export function swapIn(ownFiles: readonly string[], folder: string): void {
  const mark = join(folder, RESTORE_MARK);
  const wasInterrupted = fs.existsSync(mark);
  // All of the earlier data belongs into one folder, however often this is interrupted.
  let aside = wasInterrupted ? fs.readFileSync(mark, 'utf8') : '';
  if (!ASIDE.test(aside)) {
    aside = `before-restore-${timeAsName()}`;
    fs.writeFileSync(mark, aside, { flush: true });
    syncFolder(folder);
  }
  const obstacle = moveAside(ownFiles, folder, join(folder, aside));
  if (obstacle !== undefined) {
    // The mark would keep the app from starting, although its data is as before.
    if (!wasInterrupted) fs.unlinkSync(mark);
    syncFolder(folder);
    throw withUnchangedData(obstacle);
  }
  const staged = join(folder, STAGED);
  for (const name of [SYNC, ...ownFiles]) renameOver(join(staged, name), join(folder, name));
  syncFolder(folder);
  fs.unlinkSync(mark);
  syncFolder(folder);
}

/** Moves all of the present data, or else none of it and returns why. */
function moveAside(
  ownFiles: readonly string[], folder: string, aside: string,
): OxbowError | undefined {
  const journals = ownFiles.flatMap((name) => JOURNALS.map((ending) => name + ending));
  const present = [SYNC, ...ownFiles, ...journals, ADMIN_URL]
    .filter((name) => fs.existsSync(join(folder, name)));
  // If an interrupted restore has moved an entry aside, the present one stems from that restore.
  const leftovers = join(aside, `interrupted-restore-${timeAsName()}`);
  const moved: { readonly from: string; readonly to: string }[] = [];
  const wasThere = fs.existsSync(aside);
  try {
    for (const name of present) {
      const target = fs.existsSync(join(aside, name)) ? leftovers : aside;
      const move = { from: join(folder, name), to: join(target, name) };
      ensureFolder(target);
      renameOver(move.from, move.to);
      moved.push(move);
    }
  } catch (error) {
    for (const { from, to } of moved) renameOver(to, from);
    removePath(wasThere ? leftovers : aside);
    return refusal(`Cannot move the present data aside: ${errorMessage(error)}. If a volume or a file is ` +
      `mounted inside '${folder}', unmount it, and mount that whole folder instead.`);
  }
  syncFolder(aside);
  // On a new machine, the data directory has nothing but the lock of this command.
  const isNew = fs.readdirSync(aside).length === 1 &&
    fs.readdirSync(join(aside, SYNC)).every((name) => name === 'lock');
  if (isNew) removePath(aside);
  else say(`The earlier data is in ${aside}. Delete it when you no longer need it.`);
  return undefined;
}
