/**
 * Lets every flag of every command come from an environment variable: `--log-level` from
 * `OXBOW_LOG_LEVEL`. Commander's own reading is not enough: it switches `--dev-auth` on for the
 * value `false`, and knows neither lists nor empty values. A value may hold a password, so no
 * message of this file shows one.
 */
import type { Command, Option } from 'commander';
import { invariant, OxbowError } from '@oxbow/sdk/internal';

/** Call it when all flags and subcommands have been added. */
export function withVariables(command: Command): Command {
  for (const option of command.options) {
    if (option.long === '--version') continue;
    const variable = variableOf(command, option);
    option.env(variable);
    invariant(option.parseArg === undefined || option.argChoices !== undefined, 'commands parse their flags themselves');
    // Commander emits this after it has read the command line, unless the flag was there.
    command.on(`optionEnv:${option.name()}`, () => take(command, option, variable));
  }
  for (const part of command.commands) withVariables(part);
  return command;
}

/** These flags confirm a loss of data. One variable must not confirm it for all commands. */
const CONFIRMATIONS = [
  'yes', 'force', 'accept', 'into-deleted', 'unchecked', 'all', 'accept-damage', 'without-recovery',
  'with-rights', 'without-files',
];

function variableOf(command: Command, option: Option): string {
  if (option.envVar !== undefined) return option.envVar;
  const scope = CONFIRMATIONS.includes(option.name()) ? pathOf(command) : [];
  return ['oxbow', ...scope, option.name()].join('_').replaceAll('-', '_').toUpperCase();
}

const pathOf = (command: Command): string[] =>
  (command.parent === null ? [] : [...pathOf(command.parent), command.name()]);

/** Kubernetes and Docker links set `OXBOW_PORT=tcp://…` if a service has the name `oxbow`. */
const SERVICE_LINK = /^(tcp|udp|sctp):\/\//u;

function take(command: Command, option: Option, variable: string): void {
  // A value that was made from a file usually ends with a newline.
  const text = (process.env[variable] ?? '').trim();
  if (text === '' || isOverruled(command, option)) return;
  if (variable.endsWith('_PORT') && SERVICE_LINK.test(text)) return;
  if (/^(["']).*\1$/su.test(text)) {
    throw invalid(variable, 'its value is in quotes. Remove them: `docker run --env-file` keeps quotes');
  }
  const value = valueOf(option, variable, text);
  if (value !== undefined) command.setOptionValueWithSource(option.attributeName(), value, 'env');
}

function valueOf(option: Option, variable: string, text: string): unknown {
  const isSwitch = !option.required && !option.optional;
  if (isSwitch) return isOn(variable, text) ? !option.negate : undefined;
  const values = option.variadic ? listOf(text) : [text];
  const { argChoices } = option;
  if (argChoices !== undefined && !values.every((value) => argChoices.includes(value))) {
    throw invalid(variable, `give one of ${argChoices.join(', ')}`);
  }
  return option.variadic ? values : text;
}

const listOf = (text: string): string[] => text.split(/[\s,]+/u).filter((value) => value !== '');

function isOn(variable: string, text: string): boolean {
  if (/^(1|true|yes|on)$/iu.test(text)) return true;
  if (/^(0|false|no|off)$/iu.test(text)) return false;
  throw invalid(variable, 'it is a switch. Give true or false');
}

/**
 * Flags that answer the same question. If the command line has one of them, the variables of the
 * others are ignored. So `backup --url` works in a container that has `OXBOW_DATA`.
 */
const ALTERNATIVES = [
  ...['engine', 'enginePasswordFile', 'engineSchema', 'engineSynchronous', 'engineFailover']
    .map((key) => ['data', 'url', 'backup', key]),
  ['devAuth', 'jwtSecretFile', 'jwtPublicKey', 'jwks'],
  ['cluster', 'peer'],
  ...['clusterTlsCa', 'clusterTlsCert', 'clusterTlsKey'].map((key) => ['clusterSecretFile', key]),
];
/** `serve` takes both of these. The other commands need one of them, as a proof. */
const PROOFS = ['adminTokenFile', 'clusterSecretFile'];

function isOverruled(command: Command, option: Option): boolean {
  return [...ALTERNATIVES, ...(command.name() === 'serve' ? [] : [PROOFS])]
    .filter((keys) => keys.includes(option.attributeName()))
    .some((keys) => keys.some((key) => command.getOptionValueSource(key) === 'cli'));
}

/**
 * Messages speak of flags, also if the user has typed none. This names the variables that a message
 * is about, or all that were used if it mentions none. Empty if no variable was used.
 */
export function variablesBehind(message: string, command: Command): string {
  const used = usedBy(command);
  const words = new Set(message.match(/--[a-z-]+/gu));
  const meant = used.filter(({ flag, value }) => words.has(flag) || message.includes(`'${value}'`));
  const names = (meant.length > 0 ? meant : used).map(({ flag, variable }) => `${flag} from ${variable}`);
  return names.length === 0 ? '' : `\n  environment: ${names.join(', ')}`;
}

function usedBy(command: Command): { flag: string; variable: string; value: string }[] {
  const own = command.options
    .filter((option) => command.getOptionValueSource(option.attributeName()) === 'env')
    .map((option) => ({
      flag: `--${option.name()}`,
      variable: variableOf(command, option),
      value: String(command.getOptionValue(option.attributeName())),
    }));
  return [...own, ...command.commands.flatMap(usedBy)];
}

const invalid = (variable: string, why: string): OxbowError =>
  new OxbowError('config-invalid', `Cannot use the environment variable ${variable}: ${why}.`);
