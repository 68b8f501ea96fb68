/** `npm run restore` runs `oxbow app restore`, and says what is left for the operator to do. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { SYNC } from '../data-folder.ts';
import { tryLock } from '../folder-lock.ts';
import { limits } from '../limits.ts';
import { DATA } from '../settings.ts';
import { lockBackups } from './backup.ts';
import { APP_FLAGS, oxbow } from './oxbow.ts';

const OPTIONS = {
  'accept-damage': { type: 'boolean' },
  'without-recovery': { type: 'boolean' },
} as const;

const AFTER_RECOVERY = `
All links into the app have ended, so people have to make new ones. The rest is up to you:

1. Was anybody removed from a workspace since the backup? They are a member again until the removal
   has come back, which can take 24 hours even if the admin's device has connected. To keep them
   out, see "Lock out removed members" in operate/hosting.md before you start the app.
2. Start the app, and ask everybody to open it on each device without signing out, so that their
   work comes back. Those who signed up since the backup click "Create the account again".
3. Has anybody changed their password or deleted their account since the backup? The old password,
   the old sessions and the account are back, so ask them to do it again.
4. \`npm run admin recovery status\` shows whose work the others are waiting for. If that device will
   not return, run \`npm run admin recovery end\`. Otherwise they wait for up to 24 hours.`;

const WITHOUT_RECOVERY = `
Everybody's work since the backup is undone, and all links have ended. The rest is up to you:

1. Was anybody removed from a workspace since the backup? They are a member until an admin removes
   them again. See "Lock out removed members" in operate/hosting.md before you start the app.
2. Run \`npm run backup\` now, so that a later restore doesn't bring the undone work back.
3. Start the app. Those who signed up since the backup click "Create the account again".
4. Has anybody changed their password or deleted their account since the backup? The old password,
   the old sessions and the account are back, so ask them to do it again.`;

export async function restore(args: string[]): Promise<void> {
  const flags = Object.keys(OPTIONS).map((name) => `--${name}`);
  const unknown = args.find((arg) => arg.startsWith('-') && !flags.includes(arg));
  if (unknown) throw new Error(`It has no flag ${unknown}. Its flags are ${flags.join(' and ')}.`);
  const { values, positionals } = parseArgs({ args, allowPositionals: true, options: OPTIONS });
  if (positionals.length > 1) throw new Error('Name only one backup.');
  for (const name of Object.keys(OPTIONS)) {
    // npm takes a flag that comes before `--` for its own, and only leaves a variable behind.
    if (`npm_config_${name.replace('-', '_')}` in process.env) {
      throw new Error(`Put -- before the flag, as in \`npm run restore -- --${name}\`.`);
    }
  }
  // npm keeps this flag for itself too, and runs the script all the same.
  if (process.env.npm_config_dry_run) throw new Error('It has no flag --dry-run.');
  lockBackups();
  mkdirSync(DATA, { recursive: true });
  const command = ['app', 'restore', ...APP_FLAGS];
  // The app opens its accounts before its rows, so the lock on the rows would come too late.
  if (!tryLock(DATA, 'exclusive')) {
    // Nobody should stop the app for a backup that would then be refused.
    await oxbow([...command, '--dry-run', ...args]);
    throw new Error('The app is running. Stop it first.');
  }

  await oxbow([...command, ...args]);
  console.log(values['without-recovery'] ? WITHOUT_RECOVERY : AFTER_RECOVERY);
}

/**
 * Makes sure that the sync server starts on the restored data, before that replaces the present
 * data. Each backup runs this too, so it must change nothing outside `folder` and send no mail.
 */
export async function prepareRestored(folder: string): Promise<void> {
  // The other commands can do without loading the whole server.
  const { createLogger, createServer } = await import('@oxbow/server');
  const { default: app } = await import('../../src/app/app.ts');
  const sync = createServer({
    app,
    data: join(folder, SYNC),
    host: '127.0.0.1',
    port: 0,
    auth: { authorize: async () => undefined },
    limits,
    dev: false,
    logger: createLogger({ level: 'silent' }),
    onFailure: (error) => {
      console.error(error.message);
      process.exit(1);
    },
  });
  try {
    await sync.listen();
  } finally {
    await sync.close();
  }
}
