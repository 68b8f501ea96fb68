/**
 * Takes away the access of other users of this computer to a data directory. Earlier versions left
 * its permissions to the umask, so usually every user could read it. If only the owner and a group
 * can read it, the operator has chosen that. Then the permissions stay, and new files get the same
 * ones.
 */
import * as fs from 'node:fs';
import { join } from 'node:path';
import type { Logger } from '../process/log.js';
import { isStray } from './stray-files.js';

const OTHERS = 0o007;
const ALL_BUT_OWNER = 0o077;

/**
 * The names that the server creates in a data directory, and those that operators create when they
 * follow docs/errors.md.
 */
const OURS = new RegExp(
  '^((.+-)?(log|state)|clock|files|lock|partitions|processes|restoring|set-aside-.+|sync-test|' +
  '((served-)?app|files-key|member|(partitions-)?purge-due)\\.json(\\.new)?)$');
const NEUTRAL = 'lost+found';

const CLOSED = 'Every user of this machine could read the data of this server. Now only its own user can. ' +
  'To let a group read them, see "Who may read the data" in docs/operate/server.md.';
const OPEN = 'Every user of this machine can read the data of this server, and it may not change that, as ' +
  'another user owns them. Give it the data directory (`chown -R`), or run `chmod -R o= ` on it.';

/**
 * If every user of the computer has some access, leaves access only to the owner, and logs that.
 * Never throws. If the folder also has other files, such as a whole project, only the server's own
 * files in it are closed.
 */
export function closeToOthers(data: string, logger: Logger): void {
  if (process.platform === 'win32') return;
  try {
    const names = fs.readdirSync(data).filter((name) => !isStray(name));
    const isAllOurs = names.every((name) => OURS.test(name) || name === NEUTRAL);
    const paths = names.filter((name) => OURS.test(name)).map((name) => join(data, name));
    // Close the directory first. After that nobody can reach the files in it that are still open to
    // all.
    const closed = [...(isAllOurs ? [closeOne(data)] : []), ...paths.map(closeAll)];
    if (closed.includes(true)) logger.log('warn', 'data-closed-to-others', { data, message: CLOSED });
  } catch (error) {
    logger.log('warn', 'data-open-to-others', { data, message: OPEN, error });
  }
}

/**
 * Closes a file or folder to others. Returns true if it was open. Only then can others have reached
 * what is in it.
 */
function closeAll(path: string): boolean {
  if (!closeOne(path)) return false;
  if (!fs.lstatSync(path).isDirectory()) return true;
  for (const name of fs.readdirSync(path)) closeAll(join(path, name));
  return true;
}

function closeOne(path: string): boolean {
  const stats = fs.lstatSync(path);
  const isOpen = (stats.isDirectory() || stats.isFile()) && (stats.mode & OTHERS) !== 0;
  if (isOpen) fs.chmodSync(path, stats.mode & 0o7777 & ~ALL_BUT_OWNER);
  return isOpen;
}
