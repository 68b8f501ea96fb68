/** `npm run backup`, `npm run restore` and `npm run admin`. See the manual's operate/hosting.md. */
import { ENGINE } from '../settings.ts';
import { backUp, saveAccounts } from './backup.ts';
import { adminVariables, oxbow } from './oxbow.ts';
import { showPerson, showRecovery } from './people.ts';
import { restoreWorkspace } from './restore-workspace.ts';
import { prepareRestored, restore } from './restore.ts';

const ADMIN_HELP = `Usage: npm run admin COMMAND

The commands of this app:
  person ADDRESS                              Shows a person's ID and their workspaces.
  restore-workspace BACKUP WORKSPACE ADDRESS  Copies a workspace from a backup for its admin.

All other commands go to \`oxbow\`. Put -- before one that has flags, as in
\`npm run admin -- space list --json\`.
`;

async function run([command, ...args]: string[]): Promise<void> {
  if (ENGINE) {
    throw new Error(
      'With ENGINE, all data is in PostgreSQL. Back up that database, keep SECRET, and use the ' +
        '`oxbow` command with ADMIN_TOKEN.',
    );
  }
  // Backups contain secrets, so no other user of this machine may read them.
  process.umask(0o077);

  const [folder = ''] = args;
  switch (command) {
    case 'backup':
      if (args.length > 0) throw new Error('It takes no arguments. BACKUPS names the folder.');
      return backUp();
    case 'restore':
      return restore(args);
    // `oxbow app` runs these two steps in the middle of a backup and of a restore.
    case 'save':
      return saveAccounts(folder);
    case 'prepare':
      return prepareRestored(folder);
    default:
      return admin(args);
  }
}

async function admin(args: string[]): Promise<void> {
  const [command = 'help', ...rest] = args;
  if (['help', '--help', '-h'].includes(command) && rest.length === 0) {
    console.log(ADMIN_HELP);
    await oxbow(['--help']);
    return;
  }
  if (command === 'person') return showPerson(rest);
  if (command === 'restore-workspace') return restoreWorkspace(rest);
  if (command === 'recovery') return showRecovery(args);
  const result = await oxbow(args, { variables: adminVariables() });
  if (result === 'damaged') process.exitCode = 2;
}

run(process.argv.slice(2)).catch((error: Error) => {
  console.error(`\nThe command \`${process.argv[2]}\` has failed. ${error.message}`);
  process.exit(1);
});
