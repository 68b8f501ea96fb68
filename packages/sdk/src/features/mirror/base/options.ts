/** The options of a mirror, and what can be checked about them without a database. */
import type { AppDefinition, RowOf, TableName } from '../../../model/index.js';
import { isSpaceId, OxbowError } from '../../../protocol/index.js';
import { mustKnowOptions, type OptionNames } from '../../../protocol/data/known-options.js';
import { MUTATION } from './mirrored.js';

/** One step of a chain of foreign keys. The parent need not be mirrored itself. */
export interface ParentTable {
  /** The names of the columns that refer to this parent, in the table before it. */
  readonly foreignKey: string | readonly string[];
  /** The parent table's name, written as in SQL. */
  readonly table: string;
  /** The names of the parent's unique columns to which `foreignKey` refers, in the same order. */
  readonly key: string | readonly string[];
}

/** A table that the database owns. */
export interface ReadTable {
  /** The table's name, written as in SQL: `public.products` or `"Sales"."Price list"`. */
  readonly table: string;
  /**
   * The names of the columns of a unique key, without quotes. The mirror puts their value into the
   * row's key field. Several columns give one text, such as `[7, "red"]`.
   */
  readonly key: string | readonly string[];
  /**
   * SQL that gives the row's space: `'shop/' || shop_id`. Null leaves the row out. It uses the
   * columns of the row itself, or those of the last table in `parents`.
   */
  readonly space: string;
  /**
   * A chain of foreign keys, if the row takes its space from another table: first its parent, then
   * the parent's parent. When a parent moves or is deleted, its descendants follow.
   */
  readonly parents?: readonly ParentTable[];
  /** The select list: `name, active as "isSold"`. No other column leaves the database. */
  readonly columns: string;
}

/** A table that Oxbow owns, and its copy in the database. */
export interface WriteTable<R = never> {
  /** The table's name, written as in SQL. */
  readonly table: string;
  /**
   * The names of the columns of a unique key, which get the row's key. The list may also have
   * `spaceColumn`. For several other columns, the row's key is a JSON array as text.
   */
  readonly key: string | readonly string[];
  /** The name of a text column that gets the row's space. Rows with null there are left alone. */
  readonly spaceColumn: string;
  /** Returns the other columns by their names. */
  readonly row: (row: R) => Readonly<Record<string, unknown>>;
}

/** The options of {@link mirror}. Use the same options in all processes. */
export interface MirrorOptions<A = unknown> {
  /**
   * The mirror's name: up to 32 lowercase letters, digits and `_`. The mirror uses the schema
   * `mirror_NAME` and the space `feeds/mirror-NAME`, to which the token needs the right `all`.
   */
  readonly name: string;
  /**
   * The spaces that the rows belong to. As in a token, this is a name or a prefix followed by `*`.
   */
  readonly spaces: string;
  /** The tables to copy from the database to the devices, by their name in the app. */
  readonly read?: unknown extends A ? Readonly<Record<string, ReadTable>>
    : { readonly [N in TableName<A>]?: ReadTable };
  /**
   * The tables to copy from the devices to the database. List each table after those that its
   * foreign keys refer to.
   */
  readonly write?: unknown extends A ? Readonly<Record<string, WriteTable>>
    : { readonly [N in TableName<A>]?: WriteTable<RowOf<A, N>> };
  /**
   * If true, the mirror copies the rows that row-level security shows to its role, and treats all
   * others as deleted. By default, a table whose policies apply to the role is stopped and
   * reported.
   */
  readonly obeysPolicies?: boolean;
  /** The time between routine comparisons. Default: one day. */
  readonly compareEveryMs?: number;
  /** As for `lead`. Default: 10,000. */
  readonly leaseMs?: number;
  /** As for `lead`. */
  readonly label?: string;
  /** Stops the mirror. Another process then takes over immediately. */
  readonly signal?: AbortSignal | undefined;
}

export const MIRROR_OPTIONS: OptionNames<MirrorOptions> = {
  name: true, spaces: true, read: true, write: true, obeysPolicies: true, compareEveryMs: true,
  leaseMs: true, label: true, signal: true,
};

/** The options that decide what is installed in the database. */
export interface InstallOptions {
  readonly name: string;
  readonly read?: Readonly<Record<string, ReadTable | undefined>>;
}

const PARENTS_MAX = 9;

export const columnsOf = (key: ReadTable['key']): readonly string[] =>
  (typeof key === 'string' ? [key] : key);

export const entriesOf = <T>(tables: Readonly<Record<string, T | undefined>> = {}): [string, T][] =>
  Object.entries(tables).filter((entry): entry is [string, T] => entry[1] !== undefined);

export const isInPattern = (pattern: string, space: string): boolean =>
  (pattern.endsWith('*') ? space.startsWith(pattern.slice(0, -1)) : space === pattern);

/** The name needs no quotes in SQL. Errors: `bad-mirror`. */
export function schemaOf(name: string): string {
  must(isText(name) && /^[a-z0-9_]{1,32}$/.test(name), '`name` must be 1 to 32 small letters, digits or _');
  return `mirror_${name}`;
}

/** Errors: `bad-mirror`. */
export function readTablesOf({ read }: InstallOptions): [string, ReadTable][] {
  return entriesOf(read).map(([name, one]) => {
    // PostgreSQL cuts names at 63 bytes, and the trigger's function has this name.
    must(/^[A-Za-z_][\w-]{0,62}$/.test(name), `'${name}' in \`read\` is not the name of a table, or too long`);
    must(
      isKey(one?.key) && [one.table, one.space, one.columns].every(isText),
      `\`read.${name}\` needs the texts table, key, space and columns`);
    mustKnowOptions(`\`read.${name}\``, one, {
      table: true, key: true, space: true, parents: true, columns: true,
    }, 'bad-mirror');
    const { parents = [] } = one;
    must(
      Array.isArray(parents) && parents.length <= PARENTS_MAX && parents.every(isParent),
      `\`read.${name}.parents\` must be a list of up to ${PARENTS_MAX} entries, each with a table, and as many columns in foreignKey as in key`);
    for (const parent of parents) {
      mustKnowOptions<ParentTable>(`a parent of \`read.${name}\``, parent, {
        foreignKey: true, table: true, key: true,
      }, 'bad-mirror');
    }
    must(parents.length === 0 || name.length <= 61, `the name '${name}' is too long for a table with \`parents\``);
    return [name, one];
  });
}

/** Errors: `bad-mirror`. */
export function mustFitApp(options: MirrorOptions, { shapes, definitions }: AppDefinition): void {
  const [read, write] = [readTablesOf(options), entriesOf(options.write)];
  must(isSpaceId(options.spaces), '`spaces` must be the name of a space, or its start and *');
  must(read.length + write.length > 0, 'it has no table in `read` or `write`');
  for (const [name, one] of write) {
    must(options.read?.[name] === undefined, `'${name}' is in both \`read\` and \`write\`. Choose one owner`);
    mustKnowOptions(`\`write.${name}\``, one, {
      table: true, key: true, spaceColumn: true, row: true,
    }, 'bad-mirror');
    must(shapes.has(name), `the app has no table '${name}'. Correct \`write\``);
    must(shapes.get(name)?.writer === undefined, `'${name}' is in \`write\` and in mirrored({…}). Choose one owner`);
    must(
      isKey(one?.key) && [one.table, one.spaceColumn].every(isText) && typeof one.row === 'function'
        && columnsOf(one.key).some((column) => column !== one.spaceColumn),
      `\`write.${name}\` needs the texts table, key and spaceColumn, and the function row`);
    const [first] = write.find(([, other]) => other?.table === one.table) ?? [];
    must(first === name, `'${first}' and '${name}' are both copied to ${one.table}, where each would delete the rows of the other. Give each a table of its own`);
  }
  for (const [name] of read) {
    must(shapes.get(name)?.writer === MUTATION, `the app has no mirrored table '${name}'. Put it into mirrored({…})`);
    must(definitions.has(MUTATION), 'the app lacks the mutations that mirrored({…}) returns. Add them');
  }
}

const isText = (text: unknown): boolean => typeof text === 'string' && text !== '';

const isKey = (key: unknown): boolean =>
  isText(key) || (Array.isArray(key) && key.length > 0 && key.every(isText));

const isParent = (parent: ParentTable): boolean =>
  isText(parent?.table) && isKey(parent.key) && isKey(parent.foreignKey)
  && columnsOf(parent.key).length === columnsOf(parent.foreignKey).length;

export function must(condition: boolean, sentence: string): void {
  if (!condition) throw new OxbowError('bad-mirror', `Cannot start the mirror: ${sentence}.`);
}
