/**
 * The command `oxbow`. If it fails, it prints one readable message: what went wrong, what to do,
 * and a code of docs/errors.md.
 */
import { Command, CommanderError } from 'commander';
import { errorMessage, OxbowError } from '@oxbow/sdk/internal';
import { addPeersKey } from '../drivers/peers/peers-file.js';
import { SERVER_VERSION } from '../host/version.js';
import { acceptCommand } from './accept.js';
import { appCommand } from './app/app-command.js';
import { backupCommand, restoreCommand } from './backup.js';
import type { CheckFlags } from './check.js';
import { clusterCommand } from './cluster.js';
import { compactCommand } from './compact.js';
import type { DevFlags } from './dev.js';
import { variablesBehind, withVariables } from './environment.js';
import { engineCommand } from './engine.js';
import { filesCommand } from './files/files.js';
import { withFlags } from './flags/flag-table.js';
import { withPaths } from './flags/paths.js';
import { PORT, TOKENS, withServeFlags, type ServeFlags } from './flags/serve-flags.js';
import { mirrorCommand } from './mirror/mirror.js';
import { reauthorizeCommand } from './reauthorize.js';
import { recoveryCommand } from './recovery.js';
import { spaceCommand } from './space.js';
import { complain, say } from './program/terminal.js';
import type { TokenFlags } from './token.js';

export const oxbowCommand = (): Command => withVariables(withPaths(new Command('oxbow'))
  .description('The server that Oxbow replicas sync to.')
  .version(SERVER_VERSION)
  .addCommand(serveCommand()).addCommand(devCommand()).addCommand(checkCommand())
  .addCommand(tokenCommand())
  .addCommand(backupCommand()).addCommand(restoreCommand()).addCommand(acceptCommand())
  .addCommand(appCommand())
  .addCommand(clusterCommand()).addCommand(spaceCommand()).addCommand(engineCommand())
  .addCommand(recoveryCommand()).addCommand(compactCommand())
  .addCommand(filesCommand()).addCommand(reauthorizeCommand()).addCommand(peersKeyCommand())
  .addCommand(mirrorCommand()));

/**
 * Runs a command and ends the process. Node would wait for whatever the command has left open, such
 * as an answer that it did not read after an error, or a timer in the app's module.
 */
export async function runAndExit(argv: readonly string[]): Promise<never> {
  await main(argv);
  await Promise.all([process.stdout, process.stderr].map(drained));
  process.exit();
}

/** A pipe takes output only as fast as its reader, and `process.exit` would drop the rest. */
async function drained(stream: NodeJS.WriteStream): Promise<void> {
  if (stream.writableLength === 0) return;
  await new Promise((done) => stream.once('error', done).write('', done));
}

/** Runs a command, and sets `process.exitCode` if it fails. */
export async function main(argv: readonly string[]): Promise<void> {
  const command = spoken(oxbowCommand());
  try {
    await command.parseAsync(argv);
  } catch (error) {
    if (error instanceof CommanderError && isAnswered(error)) process.exitCode = error.exitCode;
    else {
      const message = explain(error);
      complain(message + variablesBehind(message, command));
      process.exitCode = 1;
    }
  }
}

/**
 * If a command is typed wrongly, commander (the library) prints a message of its own and ends the
 * process. This makes it throw an error instead, which is then reported like all others.
 */
function spoken(command: Command): Command {
  command.exitOverride().configureOutput({ outputError: () => undefined });
  for (const part of command.commands) spoken(part);
  return command;
}

/** True if commander has stopped only because it has printed the help or the version. */
const isAnswered = ({ code }: CommanderError): boolean =>
  code === 'commander.help' || code === 'commander.helpDisplayed' || code === 'commander.version';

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
    .option('--backend <module>', 'module whose default export runs jobs; it starts again at each change, too')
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
    .action((file: string) => say(addPeersKey(file)));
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

/** The text for a user at a terminal: the message, the code, and the underlying cause. */
export function explain(error: unknown): string {
  if (error instanceof CommanderError) return explain(mistyped(error));
  if (!(error instanceof OxbowError)) {
    const trace = error instanceof Error ? (error.stack ?? error.message) : String(error);
    return `oxbow: an unexpected error.\n${trace}`;
  }
  const cause = error.cause instanceof Error ? `\n  because: ${errorMessage(error.cause)}` : '';
  return `oxbow: ${error.message}\n  code: ${error.code} (docs/errors.md)${cause}`;
}

function mistyped({ message }: CommanderError): OxbowError {
  const sentence = message.replace(/^error: /u, '').replace(/\s*\n\s*/gu, ' ');
  const said = `${sentence.charAt(0).toUpperCase()}${sentence.slice(1)}`;
  return new OxbowError('config-invalid', `${said}${/[.)]$/u.test(said) ? '' : '.'} \`--help\` lists all commands and options.`);
}
