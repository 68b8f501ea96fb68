/**
 * The command `oxbow`. If it fails, it prints one readable message: what went wrong, what to do,
 * and a code of docs/errors.md.
 */
import { Command, CommanderError, Option } from 'commander';
import { OxbowError } from '@oxbow/sdk/protocol';
import { addPeersKey } from '../drivers/peers/peers-file.js';
import { SERVER_VERSION } from '../host/version.js';
import { backupCommand, restoreCommand } from './backup.js';
import { clusterCommand } from './cluster.js';
import type { DevFlags } from './dev.js';
import { variablesBehind, withVariables } from './environment.js';
import { engineCommand } from './engine.js';
import { withDatabaseOptions } from './asking/database-flags.js';
import { filesCommand } from './files/files.js';
import { withS3Options } from './files/store-flags.js';
import type { ServeFlags } from './serve.js';
import { reauthorizeCommand } from './reauthorize.js';
import { spaceCommand } from './space.js';
import { complain, say } from './program/terminal.js';
import type { TokenFlags } from './token.js';

export const oxbowCommand = (): Command => withVariables(new Command('oxbow')
  .description('The server that Oxbow replicas sync to.')
  .version(SERVER_VERSION)
  .addCommand(serveCommand()).addCommand(devCommand()).addCommand(tokenCommand())
  .addCommand(backupCommand()).addCommand(restoreCommand())
  .addCommand(clusterCommand()).addCommand(spaceCommand()).addCommand(engineCommand())
  .addCommand(filesCommand()).addCommand(reauthorizeCommand()).addCommand(peersKeyCommand()));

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
  const command = new Command('serve')
    .description('Serves an app: its data in a folder or in PostgreSQL, clients over WebSocket at /sync.')
    .requiredOption('--app <file>', 'module that exports what defineApp returned')
    .option('--data <folder>', 'folder for log and state, on a local disk; give this or --engine');
  withClientOptions(command, 'Tokens (give one of the first four):')
    .optionsGroup('In production:')
    .option('--origin <origins...>', 'web origins whose pages may connect (default: any; with --dev-auth those of this machine)')
    .option('--behind-proxy', 'the proxy in front adds the client\'s address to X-Forwarded-For')
    .option('--admin-token-file <file>', 'opens /cluster (default: made of the cluster\'s secret)')
    .addOption(new Option('--log-level <level>', 'least level that is logged')
      .choices(['debug', 'info', 'warn', 'error', 'silent']).default('info'))
    .option('--audit-log <file>', 'append who connected, wrote and ordered what, as JSON lines')
    .option('--space-quota <MB>', 'memory that the rows of one space may take (default: by the memory that Node has)')
    .option('--user-quota <updates>', 'updates that one user may write in an hour (default: any number)')
    .option('--user-quota-mb <MB>', 'the same in megabytes')
    .option('--history <time>', 'how long the past of all rows can be read, such as 30d, or off (default: off; with --engine, as before)')
    .option('--files-quota <MB>', 'size of all files of one space (default: 10 GiB)')
    .option('--files-per-space <count>', 'number of files of one space (default: 100000)')
    .option('--files-grace <time>', 'how long a file stays after the last row has named it (default: 30d)')
    .option('--files-in-database <MB>', 'size of all files that --engine keeps itself (default: 10 GiB)')
    .option('--user-files-mb <MB>', 'what one user may upload to one node in about a week (default: as much as is left for others)')
    .option('--files-key-file <file>', 'secret for the tickets of files, the same on all nodes (default: the cluster\'s secret)')
    .option('--migrate-at-once', 'migrate spaces although other nodes run an older app, and cannot serve them then')
    .option('--reset-time', 'once, after a wrong date: let the time of the server go back to that of its clock')
    .option('--peers <file>', 'let replicas sync with each other; `oxbow peers-key` makes the file')
    .option('--keep <quorum>', 'keep signed updates while a space cannot commit, as in n=3,w=1,r=2; needs --peers')
    .option('--processes <count>', 'use this many cores of the machine: starts as many processes behind the port');
  withDatabaseOptions(command.optionsGroup('On a database, instead of --data:'), 'keep all data in this database')
    .option('--engine-synchronous', 'you promise that a failover of the database loses no commit');
  withS3Options(command.optionsGroup('Files in S3:')
    .option('--files <url>', 'keep the bytes of files in s3://bucket/prefix, or with --engine and one node in a /folder (default: in --data or the database)'));
  // Loading the server takes longer than most other commands run.
  return withClusterOptions(command)
    .action(async (flags: ServeFlags) => (await import('./serve.js')).serve(flags));
}

function devCommand(): Command {
  const command = new Command('dev')
    .description('Serves an app while you write it: takes TypeScript, and starts again at each change.')
    .argument('<app>', 'module that exports what defineApp returned')
    .option('--data <folder>', 'folder for log and state', '.oxbow')
    .option('--origin <origins...>', 'web origins whose pages may connect (default: as with serve)')
    .option('--peers <file>', 'let replicas sync with each other; `oxbow peers-key` makes the file');
  return withClientOptions(command, 'Tokens (default: --dev-auth, if only this machine can connect):')
    // No other command loads the bundler.
    .action(async (app: string, flags: DevFlags) => (await import('./dev.js')).dev(app, flags));
}

function withClientOptions(command: Command, tokensHeading: string): Command {
  return command
    .option('--port <number>', 'port to listen on; 0 takes any', '8787')
    .option('--host <address>', 'interface to listen on; 0.0.0.0 for all', '127.0.0.1')
    .optionsGroup(tokensHeading)
    .option('--dev-auth', 'take the token dev:ann for user ann: for development only')
    .option('--jwt-secret-file <file>', 'secret that signs tokens (HS256), at least 32 bytes')
    .option('--jwt-public-key <file>', 'PEM public key that tokens are signed for (RSA, EC, Ed25519)')
    .option('--jwks <file-or-url>', 'key set that tokens are signed for')
    .option('--issuer <text>', 'the `iss` that tokens must have')
    .option('--audience <text>', 'the `aud` that tokens must have');
}

function withClusterOptions(command: Command): Command {
  return command
    .optionsGroup('In a cluster:')
    .option('--cluster <list>', 'all nodes of the group, the same on each: a=host:port,b=host:port,c=host:port')
    .option('--node <name>', 'which of them this one is (default with --engine: a new name)')
    .option('--peer <host:port>', 'instead of --cluster: starts alone, others can be added while it serves. With --engine: where other nodes reach this one')
    .option('--cluster-secret-file <file>', 'secret of at least 32 bytes by which nodes know each other (development)')
    .option('--cluster-tls-ca <file>', 'PEM: whose certificates nodes believe')
    .option('--cluster-tls-cert <file>', 'PEM: this node\'s certificate, issued for its name')
    .option('--cluster-tls-key <file>', 'PEM: its key')
    .option('--client-url <url>', 'where clients reach this node (default: where it listens)')
    .option('--peer-host <address>', 'interface for other nodes (default: loopback if the own address is, else all)')
    .option('--quorum-reads', 'ask a majority at each linearizable read, instead of trusting the clocks')
    .option('--strict-time', 'refuse updates while the clocks of the voters cannot be read or differ too much')
    .option('--partitions', 'spread the spaces over all nodes, so that they share the work; give it on all nodes')
    .option('--together <spaces...>', 'with --partitions, --processes or --engine: spaces that one node shall lead together, as home/*')
    .option('--label <labels...>', 'where the node stands: machine=…, zone=…; copies are kept apart by these')
    .option('--prefer-zone <zone>', 'keep the leaders in this zone while a node of it runs; give it on all nodes')
    .option('--config <file>', 'the same as JSON: nodes, node, secretFile or tls, quorumReads, strictTime, preferZone');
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
    .requiredOption('--space <patterns...>', 'spaces: `team-42`, `cal/*`; `=r` at the end: read only; `=ask`: the app decides')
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
  const cause = error.cause instanceof Error ? `\n  because: ${error.cause.message}` : '';
  return `oxbow: ${error.message}\n  code: ${error.code} (docs/errors.md)${cause}`;
}

function mistyped({ message }: CommanderError): OxbowError {
  const sentence = message.replace(/^error: /u, '').replace(/\s*\n\s*/gu, ' ');
  const said = `${sentence.charAt(0).toUpperCase()}${sentence.slice(1)}`;
  return new OxbowError('config-invalid', `${said}${/[.)]$/u.test(said) ? '' : '.'} \`--help\` lists all commands and options.`);
}
