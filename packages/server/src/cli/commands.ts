/**
 * The commands of `oxbow`. Loading all their code takes longer than most of them run, so each is
 * loaded only when it is named, or when the help lists it.
 */
import { Command } from 'commander';
import type { CheckFlags } from './check.js';
import type { DevFlags } from './dev.js';
import { withFlags } from './flags/flag-table.js';
import { PORT, TOKENS, withServeFlags, type ServeFlags } from './flags/serve-flags.js';
import { say } from './program/terminal.js';
import type { TokenFlags } from './token.js';

export type MakeCommand = () => Command;

/** In the order of the help. */
const LOADERS: ReadonlyMap<string, () => Promise<MakeCommand>> = new Map([
  ['serve', async () => serveCommand],
  ['dev', async () => devCommand],
  ['check', async () => checkCommand],
  ['token', async () => tokenCommand],
  ['backup', async () => (await import('./backup.js')).backupCommand],
  ['restore', async () => (await import('./backup.js')).restoreCommand],
  ['accept', async () => (await import('./accept.js')).acceptCommand],
  ['app', async () => (await import('./app/app-command.js')).appCommand],
  ['cluster', async () => (await import('./cluster.js')).clusterCommand],
  ['space', async () => (await import('./space.js')).spaceCommand],
  ['engine', async () => (await import('./engine.js')).engineCommand],
  ['recovery', async () => (await import('./recovery.js')).recoveryCommand],
  ['compact', async () => (await import('./compact.js')).compactCommand],
  ['files', async () => (await import('./files/files.js')).filesCommand],
  ['reauthorize', async () => (await import('./reauthorize.js')).reauthorizeCommand],
  ['peers-key', async () => peersKeyCommand],
  ['mirror', async () => (await import('./mirror/mirror.js')).mirrorCommand],
]);

/** Loads the command of this name, or all commands if there is none. */
export function loadCommands(name = ''): Promise<MakeCommand[]> {
  const named = LOADERS.get(name);
  return Promise.all((named === undefined ? [...LOADERS.values()] : [named]).map((load) => load()));
}

function serveCommand(): Command {
  return withServeFlags(new Command('serve'))
    .description('Serves an app: its data in a folder or in PostgreSQL, clients over WebSocket at /sync.')
    // Loading the server takes longer than most other commands run.
    .action(async (flags: ServeFlags) => (await import('./serve.js')).serve(flags));
}

function devCommand(): Command {
  const command = new Command('dev')
    .description('Serves an app while you write it: takes TypeScript, and starts again at each change.')
    .argument('<app>', 'module that exports what defineApp returned')
    .option('--data <folder>', 'folder for log and state', '.oxbow')
    .option('--backend <module>', 'module whose default runs jobs; it starts again at each change, too')
    .option('--origin <origins...>', 'web origins whose pages may connect (default: as with serve)')
    .option('--peers <file>', 'let devices sync with each other; `oxbow peers-key` makes the file')
    .option('--calls', 'offer the mutations and queries that have a description over HTTP and MCP');
  return withFlags(withFlags(command, PORT), TOKENS, 'Tokens (default: --dev-auth, if only this machine can connect):')
    // Only this command and `check` load the bundler.
    .action(async (app: string, flags: DevFlags) => (await import('./dev.js')).dev(app, flags));
}

function checkCommand(): Command {
  return new Command('check')
    .description('Checks that a release of an app is safe to ship, by comparing it with oxbow-app.json in the current folder.')
    .argument('<app>', 'module that exports what defineApp returned; it may be TypeScript')
    .option('--update', 'writes oxbow-app.json, if the change is safe')
    .option('--accept <names...>', 'lets the findings with these names pass, unless a server would refuse them')
    .option('--force', 'with --update, writes it despite all findings')
    .option('--from <file>', 'also tries the steps and schemas on the rows of this backup; - for standard input')
    .action(async (app: string, flags: CheckFlags) => (await import('./check.js')).check(app, flags));
}

function peersKeyCommand(): Command {
  return new Command('peers-key')
    .description('Adds a key to the file of --peers, or creates the file. Prints the public half.')
    .argument('<file>', 'the same file on all nodes, outside the data folder')
    .action(async (file: string) =>
      say((await import('../drivers/peers/peers-file.js')).addPeersKey(file)));
}

function tokenCommand(): Command {
  return new Command('token')
    .description('Prints a token for tests and development, signed with a secret that the server shares.')
    .requiredOption('--user <name>', 'the user')
    .requiredOption('--space <patterns...>', 'spaces: `team-42`, `cal/*`; end one with `=r`, `=w`, `=ask` or `=all` for a right other than `rw`')
    .option('--transact <patterns...>', 'spaces that a backend may change without the app\'s rules')
    .option('--claim <pairs...>', 'more claims for the app\'s rules: `role=manager`')
    .requiredOption('--secret-file <file>', 'the same file as --jwt-secret-file of serve')
    .option('--expires <time>', 'how long it is valid', '1h')
    .option('--issuer <text>', 'its `iss`')
    .option('--audience <text>', 'its `aud`')
    .action(async (flags: TokenFlags) => say(await (await import('./token.js')).mintToken(flags)));
}
