/** `oxbow engine …`: commands for the database of `oxbow serve --engine`. They need no node. */
import { Command } from 'commander';
import { OxbowError } from '@oxbow/sdk/internal';
import { beginNewHistory } from '../engine/postgres/operating/new-history.js';
import { checkDatabase } from '../engine/postgres/sql/check.js';
import { DEFAULT_SCHEMA, readDatabaseUrl, type DatabaseUrl } from '../engine/postgres/sql/url.js';
import { applyViews } from '../engine/postgres/views/apply.js';
import { viewsOf } from '../engine/postgres/views/views.js';
import { databaseOf, withDatabaseOptions, type DatabaseFlags } from './asking/database-flags.js';
import { loadApp } from './loading/load-app.js';
import { complain, say } from './program/terminal.js';

interface ViewsFlags extends DatabaseFlags {
  readonly app: string;
  readonly into?: string;
  readonly apply?: boolean;
  readonly dropFirst?: boolean;
}

export function engineCommand(): Command {
  const part = (name: string, description: string): Command =>
    withDatabaseOptions(new Command(name).description(description), 'the database');
  return new Command('engine').description('Checks and prepares the database of serve --engine.')
    .addCommand(part('check', 'Tests whether Oxbow can run on a database, in a scratch schema. Ends with 1 if not.')
      .argument('[url]', 'the same as --engine')
      .action((url: string | undefined, flags: DatabaseFlags) =>
        check(urlOf(url === undefined ? flags : { ...flags, engine: url }))))
    .addCommand(part('views', 'Prints SQL that makes a view with typed columns for each table of the app.')
      .requiredOption('--app <file>', 'module that exports what defineApp returned')
      .option('--into <schema>', 'the schema for the views (default: the name of the app)')
      .option('--apply', 'runs the SQL in the database instead of printing it')
      .option('--drop-first', 'drops the views first, with their grants; needed when columns have changed')
      .action((flags: ViewsFlags) => views(flags)))
    .addCommand(part('new-history', 'The same as `oxbow accept --engine`, without --recover.')
      .option('--yes', 'confirms it')
      .action((flags: DatabaseFlags & { readonly yes?: boolean }) =>
        newHistory(urlOf(flags), flags.yes)));
}

function urlOf(flags: DatabaseFlags): DatabaseUrl {
  const place = databaseOf(flags);
  if (place !== undefined) return readDatabaseUrl(place);
  throw new OxbowError('config-invalid', 'Name the database: --engine postgres://user@host/database.');
}

async function check(url: DatabaseUrl): Promise<void> {
  // After Ctrl-C the scratch schema must still be dropped.
  const stop = new AbortController();
  const abort = (): void => stop.abort(new OxbowError('process-ended', 'The check was interrupted.'));
  process.once('SIGINT', abort).once('SIGTERM', abort);
  const { version, isolation, warnings, verdicts } = await checkDatabase(url, {
    signal: stop.signal,
    onVerdict: ({ law, failure }) => say(failure === undefined ? `ok      ${law}` : `FAILED  ${law}\n${failure}`),
  }).finally(() => process.off('SIGINT', abort).off('SIGTERM', abort));
  for (const warning of warnings) say(`warning ${warning}`);
  say(`\n${url.description} runs ${version}, at the isolation level ${isolation}.`);
  const failed = verdicts.filter(({ failure }) => failure !== undefined).length;
  if (failed === 0) return say(`All ${verdicts.length} checks hold. They do not test a failover.`);
  say(`${failed} of ${verdicts.length} checks have failed. Do not run Oxbow on this database.`);
  process.exitCode = 1;
}

async function views(flags: ViewsFlags): Promise<void> {
  const isApplied = flags.apply === true;
  const url = isApplied || flags.engine !== undefined ? urlOf(flags) : undefined;
  const made = viewsOf(await loadApp(flags.app), {
    from: url?.schema ?? flags.engineSchema ?? DEFAULT_SCHEMA,
    into: flags.into, dropsFirst: flags.dropFirst,
  });
  for (const { name, gap } of made.views) {
    if (gap === undefined) continue;
    complain(`'${name}' has columns only for its key and indexed fields, because ${gap}. The rest is in \`data\`.`);
  }
  if (url === undefined || !isApplied) {
    return say(['begin;', made.createSchema, ...made.views.map(({ sql }) => sql), 'commit;'].join('\n\n'));
  }
  await applyViews(url, made);
  say(`The schema '${made.schema}' has these views: ${made.views.map(({ name }) => name).join(', ')}.`);
}

async function newHistory(url: DatabaseUrl, isSure = false): Promise<void> {
  if (!isSure) {
    throw new OxbowError('config-invalid', `This makes all clients of ${url.description} load their spaces again. If you are sure, say --yes.`);
  }
  say(`The history is now ${await beginNewHistory(url)}. Clients take over its rows, and tell the authors of lost commits.`);
}
