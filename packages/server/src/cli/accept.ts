/** `oxbow accept`: begins a new history with the data that a server has now. */
import { existsSync } from 'node:fs';
import { Command } from 'commander';
import { OxbowError } from '@oxbow/sdk/internal';
import { acceptData } from '../backup/backup-data.js';
import { acceptedIn } from '../drivers/disk/accepted-state.js';
import { beginNewHistory } from '../engine/postgres/operating/new-history.js';
import { readDatabaseUrl } from '../engine/postgres/sql/url.js';
import { databaseOf, withDatabaseOptions, type DatabaseFlags } from './asking/database-flags.js';
import { gatherFiles } from './files/backup-files.js';
import { withProgress } from './program/progress.js';
import { say } from './program/terminal.js';
import { HOLD_HELP, HOLD_NOTE, recoveryModeIn, type RecoverFlags } from './recovery.js';

interface AcceptFlags extends DatabaseFlags, RecoverFlags {
  readonly data?: string;
}

export function acceptCommand(): Command {
  const command = new Command('accept')
    .description('Accepts older or empty data as the truth. This begins a new history, as a restore does, and stalled devices go on.')
    .option('--data <folder>', 'data directory of a server that is stopped')
    .option('--recover', 'devices send the updates that the server has lost again')
    .option('--hold', HOLD_HELP);
  return withDatabaseOptions(command, 'instead of --data, a database, with or without running nodes')
    .action((flags: AcceptFlags) => accept(flags));
}

async function accept(flags: AcceptFlags): Promise<void> {
  const { data, recover = false } = flags;
  const database = flags.engine === undefined ? undefined : databaseOf(flags);
  const mode = recoveryModeIn(flags);
  const effect = `Devices take over its rows, and ${recover ? 'send their lost updates again' : 'list their lost updates as conflicts'}.`;
  if (database !== undefined && data === undefined) {
    const url = readDatabaseUrl(database);
    await beginNewHistory(url, mode);
    say(`A new history has begun in ${url.description}. ${effect}`);
  } else if (data !== undefined && database === undefined) {
    // Loading the server takes longer than most other commands run.
    if (!existsSync(acceptedIn(data))) await (await import('../host/lone-node.js')).applyLog(data);
    await withProgress({ waiting: 'Accepting' }, (progress) =>
      acceptData(data, { mode, progress, keepFiles: (files) => gatherFiles(files, data) }));
    say(`A new history begins in '${data}'. ${effect}\nStart one node on it; others join with empty directories.`);
  } else {
    throw new OxbowError('config-invalid', 'Nothing was accepted: give either --data (a stopped server) or --engine (a database).');
  }
  if (flags.hold === true) say(HOLD_NOTE);
  say('If the server keeps files in S3 or in a shared folder, run `oxbow files adopt` when it runs.');
}
