/** `npm run backup`, `npm run restore` and `npm run admin`. See the manual's operate/hosting.md. */
import { parseArgs } from 'node:util';
import { ENGINE } from '../settings.ts';
import { backUp } from './backup.ts';
import { adminVariables, oxbow } from './oxbow.ts';
import { restore } from './restore.ts';

async function run([command, ...args]: string[]): Promise<void> {
  if (ENGINE) {
    throw new Error(
      'With ENGINE, all data is in PostgreSQL. Back up that database, keep SECRET, and use the ' +
        '`oxbow` command with ADMIN_TOKEN.',
    );
  }
  // Backups contain secrets, so no other user of this machine may read them.
  process.umask(0o077);

  if (command === 'backup') {
    if (args.length > 0) throw new Error('It takes no arguments. Set BACKUPS to choose a folder.');
    await backUp();
  } else if (command === 'restore') {
    const { values, positionals } = parseArgs({
      args,
      allowPositionals: true,
      options: { 'accept-damage': { type: 'boolean', default: false } },
    });
    if (positionals.length > 1) throw new Error('Name only one backup.');
    await restore(positionals[0], { acceptsDamage: values['accept-damage'] });
  } else {
    const result = await oxbow(args, { variables: adminVariables() });
    if (result === 'damaged') process.exitCode = 2;
  }
}

run(process.argv.slice(2)).catch((error: Error) => {
  console.error(`\n\`npm run ${process.argv[2]}\` has failed. ${error.message}`);
  process.exit(1);
});
