/**
 * The command `oxbow`. If it fails, it prints one readable message: what went wrong, what to do,
 * and a code of docs/errors.md.
 */
import { Command, CommanderError } from 'commander';
import { errorMessage, OxbowError } from '@oxbow/sdk/internal';
import { loadCommands, type MakeCommand } from './commands.js';
import { variablesBehind, withVariables } from './environment.js';
import { withPaths } from './flags/paths.js';
import { complain, say } from './program/terminal.js';

export function oxbowCommand(commands: readonly MakeCommand[]): Command {
  const root = new Command('oxbow')
    .description('The server that Oxbow replicas sync to.')
    .option('-V, --version', 'output the version number');
  for (const make of commands) root.addCommand(make());
  return withVariables(withPaths(root));
}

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
  // Only this flag and a server need the version, whose hash reads the whole source.
  if (argv.some((word) => word === '--version' || word === '-V')) {
    return say((await import('../host/version.js')).SERVER_VERSION);
  }
  const command = spoken(oxbowCommand(await loadCommands(argv[2])));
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

/** True if commander has stopped only because it has printed the help. */
const isAnswered = ({ code }: CommanderError): boolean =>
  code === 'commander.help' || code === 'commander.helpDisplayed';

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
