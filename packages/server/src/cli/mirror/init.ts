/**
 * `oxbow mirror init` writes the three files that a mirror needs. The schemas describe the values
 * as `@oxbow/sdk/mirror` converts them (docs/reference/mirror.md, "Values").
 */
import { mirrorSql, type ReadTable } from '@oxbow/sdk/mirror';
import { isReserved, isSpaceId, OxbowError } from '@oxbow/sdk/internal';
import { Connection } from '../../engine/postgres/sql/connection.js';
import { readDatabaseUrl } from '../../engine/postgres/sql/url.js';
import { complain } from '../program/terminal.js';
import { readTable, withDimensions, type Column, type Table } from './catalog.js';
import { chainsToSpace, type Chain } from './chains.js';

export interface InitFlags {
  readonly database: string;
  readonly name: string;
  readonly space?: string;
  readonly spaces?: string;
  readonly through?: string;
  readonly only?: 'tables' | 'options' | 'sql';
}

const NUMBER = 'z.number()';
const SCHEMAS: Readonly<Partial<Record<string, string>>> = {
  bool: 'z.boolean()', int2: NUMBER, int4: NUMBER, float4: NUMBER, float8: NUMBER,
  int8: 'z.bigint()', timestamptz: 'z.date()', json: 'z.json()', jsonb: 'z.json()',
  hstore: 'z.record(z.string(), z.string().nullable())',
};
/** `tx` and JavaScript use these names. */
const TAKEN = ['now', 'user', 'id', 'random', 'in', 'then'];

/** Errors: `config-invalid`, `bad-mirror`, `database-url`, and those of a connection. */
export async function initText(wanted: readonly string[], flags: InitFlags): Promise<string> {
  const { name, spaces = 'catalogue', space = `'${spaces.replaceAll("'", "''")}'` } = flags;
  const isPlain = flags.space === undefined ? !spaces.endsWith('*') : flags.spaces !== undefined;
  if (!isPlain || !isSpaceId(spaces)) {
    throw new OxbowError('config-invalid', "Give --spaces with the name of one space, or both flags: --space \"'shop/' || shop_id\" --spaces 'shop/*'.");
  }
  const taken = new Set(TAKEN);
  const found = await readTables(flags, wanted, space);
  for (const warning of found.flatMap((table) => warningsOf(table, space))) complain(warning);
  const tables = found.map((table) =>
    definitionOf(table, freeName(table.name.replace(/\W+/g, '_').replace(/^(?=\d)/, '_').slice(0, 50), taken), space));
  const read = Object.fromEntries(tables.map(({ id, options }) => [id, options]));
  const files = {
    tables: `// mirrored-tables.ts
import { table } from '@oxbow/sdk';
import { mirrored } from '@oxbow/sdk/mirror';
import * as z from 'zod';

export const outside = mirrored({
${tables.map(({ definition }) => definition).join('')}});`,
    options: `// mirror-options.ts
export const options = {
  name: ${text(name)},
  spaces: ${text(spaces)},
  read: {
${tables.map(({ id, options, parents }) => `    ${id}: {
      table: ${text(options.table)},
      key: ${keyText(options.key)},
${parents}      space: ${text(space)},
      columns: ${text(options.columns)},
    },
`).join('')}  },
};`,
    sql: `-- mirror.sql\n${mirrorSql({ name, read }).trimEnd()}`,
  };
  return flags.only === undefined ? Object.values(files).join('\n\n') : files[flags.only];
}

interface PlacedTable extends Table {
  /** These lead to the columns of the space. The first one is proposed. */
  readonly chains: readonly Chain[];
  /** The columns that go to the devices. */
  readonly shown: readonly Column[];
}

/** With `parents`, a condition such as `deleted_at is null` sees only the last parent's column. */
function warningsOf({ sql, columns, chains: [chain = []] }: PlacedTable, space: string): string[] {
  const parent = chain.at(-1)?.table;
  if (parent === undefined) return [];
  const words = [...space.matchAll(/'[^']*'|"([^"]+)"|([\p{L}\p{N}_$]+)/gu)]
    .map(([, inQuotes, word]) => inQuotes ?? word?.toLowerCase());
  const links = chain.flatMap(({ foreignKey, key }) => [...foreignKey, ...key]);
  return columns
    .filter(({ name }) => /^(is_?)?deleted(_?at)?$/i.test(name)
      || (words.includes(name) && !links.includes(name)))
    .map(({ name }) => `Warning: ${sql} takes its space from ${parent}, so its own column ${name} is ignored, and devices get its rows whatever that column says. Filter them on the device, or give the table all columns that --space uses.`);
}

function readTables(
  { database, through }: InitFlags, wanted: readonly string[], space: string,
): Promise<PlacedTable[]> {
  return Connection.using(readDatabaseUrl(database), async (connection) => {
    await connection.query('begin isolation level read committed read only');
    const preferred: string[] = [];
    for (const name of through?.split(',') ?? []) preferred.push((await readTable(connection, name)).sql);
    const tables = new Map<string, PlacedTable>();
    for (const argument of wanted) {
      const [, name = argument, list] = /^(.+):([^:]*)$/su.exec(argument) ?? [];
      const table = await withDimensions(connection, await readTable(connection, name));
      const shown = chosenColumns(table, name, list);
      const chains = await chainsToSpace(connection, table.sql, space, preferred);
      tables.set(table.sql, { ...table, chains, shown });
    }
    return [...tables.values()];
  });
}

/** Only the team knows what is secret, so there is no default. Errors: `config-invalid`. */
function chosenColumns({ key, columns }: Table, table: string, list = ''): readonly Column[] {
  if (list === '*') return columns;
  const all = columns.map(({ name }) => name);
  const chosen = [...key, ...list.split(',')];
  const unknown = chosen.find((name) => !all.includes(name));
  if (unknown === undefined) return columns.filter(({ name }) => chosen.includes(name));
  const problem = list === ''
    ? `Name the columns of '${table}' that devices may see`
    : `The table '${table}' has no column '${unknown}'. Name those that devices may see`;
  throw new OxbowError('config-invalid', `${problem}, as in '${table}:a,b', or take all with '${table}:*'. It has ${all.join(',')}.`);
}

/**
 * The lines of `parents`, with the other chains as a comment, because only the team knows which is
 * right.
 */
function parentsText([chain = [], ...others]: readonly Chain[]): string {
  if (chain.length === 0) return '';
  const comments = others.map((other) =>
    `// Another chain, for --through: ${other.map(({ foreignKey, table }) => `${foreignKey.join(', ')} to ${table}`).join(', then ')}`);
  const parents = chain.map(({ foreignKey, table, key }) =>
    `  { foreignKey: ${keyText(foreignKey)}, table: ${text(table)}, key: ${keyText(key)} },`);
  return [...comments.map((line) => line.replace(/[\p{Cc}\p{Zl}\p{Zp}]/gu, ' ')), 'parents: [', ...parents, '],']
    .map((line) => `      ${line}\n`).join('');
}

function definitionOf(table: PlacedTable, id: string, space: string) {
  const names = new Set(table.shown.map(({ name }) => name));
  const [single] = table.key.length === 1 ? table.key : [];
  const fields = table.shown.map((column) =>
    ({ ...column, field: isReserved(column.name) ? freeName(column.name, names) : column.name }));
  const key = fields.find(({ name }) => name === single)?.field ?? freeName('key', names);
  const schemas = [
    ...(single === undefined ? [[key, 'z.string()'] as const] : []),
    ...fields.map((column) =>
      [column.field, column.name === single ? keySchemaOf(column) : schemaOf(column)] as const),
  ];
  const options: ReadTable = {
    table: table.sql, key: single ?? table.key, space,
    parents: (table.chains[0] ?? []).map(({ isNullable: _, ...parent }) => parent),
    columns: fields.map(({ sql, name, field }) => (field === name ? sql : `${sql} as "${field}"`)).join(', '),
  };
  const definition = `  ${id}: table({
    key: ${text(key)},
    schema: z.object({
${schemas.map(([field, schema]) => `      ${/^[A-Za-z_]\w*$/.test(field) ? field : text(field)}: ${schema},\n`).join('')}    }),
  }),
`;
  return { id, options, definition, parents: parentsText(table.chains) };
}

function schemaOf(column: Column): string {
  const { type, labels, dimensions, isNullable } = column;
  const plain = labels.length > 0 ? `z.enum([${labels.map(text).join(', ')}])` : SCHEMAS[type];
  const one = plain ?? (column.isStructured || column.hasDomainElements ? 'z.json()' : 'z.string()');
  const forms = dimensions.map((count) =>
    (count === 0 ? one : `${'z.array('.repeat(count)}${one}.nullable()${')'.repeat(count)}`));
  return (forms.length === 1 ? forms.join() : `z.union([${forms.join(', ')}])`) + (isNullable ? '.nullable()' : '');
}

/** A key that is no integer is text. */
const keySchemaOf = (column: Column): string =>
  (/^int[248]$/.test(column.type) && column.dimensions.includes(0) ? schemaOf(column) : 'z.string()');

function freeName(wanted: string, taken: Set<string>): string {
  let name = wanted;
  while (taken.has(name) || isReserved(name)) name += '_';
  taken.add(name);
  return name;
}

function keyText(key: ReadTable['key']): string {
  const names = [key].flat().map(text);
  return names.length === 1 ? names.join() : `[${names.join(', ')}]`;
}

/** A string of JavaScript, in the quotes that need no escapes. */
const text = (value: string): string =>
  (/^[^'\\\p{Cc}]*$/u.test(value) ? `'${value}'` : JSON.stringify(value));
