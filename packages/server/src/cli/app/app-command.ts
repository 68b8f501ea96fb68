/** `oxbow app …`: backs up and restores the whole folder of an app that runs its own server. */
import { Command } from 'commander';
import { say } from '../program/terminal.js';
import { backUpApp, type AppBackupFlags } from './back-up-app.js';
import { listBackups } from './backup-folder.js';
import { restoreApp, type AppRestoreFlags } from './restore-app.js';

export function appCommand(): Command {
  return new Command('app')
    .description('Backs up and restores an app that runs its own server, together with its own files.')
    .addCommand(ofApp('backup', 'Saves the app, running or not, tries to restore the backup, and deletes the oldest ones.')
      .option('--backups-kept <n>', 'how many whole backups stay', '14')
      .option('--admin-token-file <file>', 'the admin token, which is needed while the app runs')
      .action((flags: AppBackupFlags) => backUpApp(flags)))
    .addCommand(ofApp('restore', 'Checks a backup, moves the present data aside, and begins a recovery from the backup.')
      .argument('[backup]', 'its name (default: the newest)')
      .option('--without-recovery', 'undoes the work since the backup, instead of having devices send it again')
      .option('--hold', 'new work waits until the recovery has ended')
      .option('--dry-run', 'only checks the backup, which also works while the app runs')
      .option('--accept-damage', 'restores a backup that lacks some rows or uploads')
      .action((name: string | undefined, flags: AppRestoreFlags) => restoreApp(name, flags)))
    .addCommand(ofBackups('backups', 'Prints the names of the backups, with the oldest first.')
      .action(({ backups }: { backups: string }) => {
        for (const name of listBackups(backups)) say(name);
      }));
}

const ofBackups = (name: string, description: string): Command => new Command(name)
  .description(description)
  .requiredOption('--backups <folder>', 'the folder with all backups of the app');

const ofApp = (name: string, description: string): Command => ofBackups(name, description)
  .requiredOption('--folder <folder>', 'the app\'s folder, which has the data directory `sync` and the app\'s own files')
  .requiredOption('--identity <name>', 'an own file whose random content the app writes at its first start, and never changes')
  .option('--include <names...>', 'the other own files that belong into a backup')
  .option('--empty-tables <names...>', 'tables whose rows a restore leaves out, such as share links that may have been revoked since')
  .option('--hook <module>', 'a Node program that is run with `save FOLDER` in a backup, and with `prepare FOLDER` in a restore or a trial of one');
