/**
 * Flags as rows of a table. A row's key is the flag's name in camel case. The options of the
 * command and the type of their values are derived from the rows.
 */
import { Option, type Command } from 'commander';
import { OxbowError } from '@oxbow/sdk/internal';

export interface Flag {
  /** Such as `<file>`, or `<origins...>` for several. Undefined: the flag is a switch. */
  readonly takes?: `<${string}>`;
  readonly help: string;
  readonly default?: string;
  readonly choices?: readonly string[];
  readonly isRequired?: true;
}
type Table = Readonly<Record<string, Flag>>;

type ValueOf<F> = F extends { readonly choices: readonly (infer Choice)[] } ? Choice
  : F extends { readonly takes: `${string}...>` } ? readonly string[]
  : F extends { readonly takes: string } ? string : boolean;
type AlwaysSet<T> = {
  [K in keyof T]: T[K] extends { default: string } | { isRequired: true } ? K : never;
}[keyof T];

/** What a command gets for these rows. */
export type Values<T> = { readonly [K in AlwaysSet<T>]: ValueOf<T[K]> }
  & { readonly [K in Exclude<keyof T, AlwaysSet<T>>]?: ValueOf<T[K]> };

export const nameOf = (key: string): string =>
  `--${key.replace(/[A-Z]/gu, (capital) => `-${capital.toLowerCase()}`)}`;

export function withFlags(command: Command, table: Table, heading?: string): Command {
  if (heading !== undefined) command.optionsGroup(heading);
  for (const [key, { takes, help, default: usual, choices, isRequired }] of Object.entries(table)) {
    const option = new Option(takes === undefined ? nameOf(key) : `${nameOf(key)} ${takes}`, help);
    if (choices !== undefined) option.choices(choices);
    command.addOption(option.default(usual).makeOptionMandatory(isRequired === true));
  }
  return command;
}

export interface Given<Row> {
  readonly key: string;
  /** As it is typed. */
  readonly name: string;
  readonly row: Row;
  readonly value: unknown;
}

/** The rows whose flags are set, in the order of the table. */
export function givenIn<Row>(table: Readonly<Record<string, Row>>, values: object): Given<Row>[] {
  const set = new Map<string, unknown>(Object.entries(values));
  return Object.entries(table).flatMap(([key, row]) =>
    (set.get(key) === undefined ? [] : [{ key, name: nameOf(key), row, value: set.get(key) }]));
}

/** Reads the text of the flag with this name. Errors: `config-invalid`. */
export type Parser = (name: string, text: string) => number;

export const count: Parser = (name, text) => {
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text);
  throw new OxbowError('config-invalid', `Cannot use ${name} '${text}': give a whole number of at least 1.`);
};

/** Returns bytes. */
export const megabytes: Parser = (name, text) => count(name, text) * 1_000_000;

/** Returns milliseconds. */
export const duration: Parser = (name, text) => {
  const [, digits = '', unit = ''] = /^([1-9]\d{0,4})([hd])$/.exec(text) ?? [];
  if (unit !== '') return Number(digits) * (unit === 'd' ? 24 : 1) * 3_600_000;
  throw new OxbowError(
    'config-invalid', `Cannot use ${name} '${text}': give a number of hours or days, such as 12h or 30d.`,
  );
};

export const durationOrOff: Parser = (name, text) => (text === 'off' ? 0 : duration(name, text));

/** Also takes minutes. A time for which data is kept does not, because `6m` may mean months. */
export const waitOrOff: Parser = (name, text) => {
  if (/^[1-9]\d{0,4}m$/.test(text)) return Number.parseInt(text, 10) * 60_000;
  if (/^(off|[1-9]\d{0,4}[hd])$/.test(text)) return durationOrOff(name, text);
  throw new OxbowError(
    'config-invalid', `Cannot use ${name} '${text}': give a number of minutes, hours or days, such as 5m or 12h, or off.`,
  );
};
