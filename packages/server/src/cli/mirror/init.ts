/**
 * `oxbow mirror init` writes the three files that a mirror needs. The schemas describe the values
 * as `@oxbow/sdk/mirror` converts them (docs/mirror.md, "Values").
 */
import { mirrorSql, type ReadTable } from '@oxbow/sdk/mirror';
import { errorMessage, isReserved, isSpaceId, OxbowError } from '@oxbow/sdk/protocol';
import { Connection } from '../../engine/postgres/sql/connection.js';
import { readDatabaseUrl } from '../../engine/postgres/sql/url.js';
import { readTable, type Column, type Table } from './catalog.js';

export interface InitFlags {
  readonly database: string;
  readonly name: string;
  readonly space?: string;
  readonly spaces?: string;
  readonly only?: 'tables' | 'options' | 'sql';
}

const NUMBER = 'z.number()';
const SCHEMAS: Readonly<Partial<Record<string, string>>> = {
  bool: 'z.boolean()', int2: NUMBER, int4: NUMBER, float4: NUMBER, float8: NUMBER,
  int8: 'z.bigint()', timestamptz: 'z.date()', json: 'z.json()', jsonb: 'z.json()',
};
/** `tx` and JavaScript use these names. */
const TAKEN = ['now', 'user', 'id', 'random', 'in', 'then'];

/** Errors: `config-invalid`, `bad-mirror`, `database-url`, and those of a connection. */
export async function initText(names: readonly string[], flags: InitFlags): Promise<string> {
  const { name, spaces = 'catalogue', space = `'${spaces.replaceAll("'", "''")}'` } = flags;
  const isPlain = flags.space === undefined ? !spaces.endsWith('*') : flags.spaces !== undefined;
  if (!isPlain || !isSpaceId(spaces)) {
    throw new OxbowError('config-invalid', "Give --spaces with the name of one space, or both flags: --space \"'shop/' || shop_id\" --spaces 'shop/*'.");
  }
  const taken = new Set(TAKEN);
  const tables = (await readTables(flags.database, names, space)).map((table) =>
    definitionOf(table, freeName(table.name.replace(/\W+/g, '_').replace(/^(?=\d)/, '_').slice(0, 50), taken), space));
  const read = Object.fromEntries(tables.map(({ id, options }) => [id, options]));
  const files = {
    tables: `// mirrored-tables.ts
import { mirrored } from '@oxbow/sdk/mirror';
import { table } from '@oxbow/sdk/model';
import { z } from 'zod';

export const outside = mirrored({
${tables.map(({ definition }) => definition).join('')}});`,
    options: `// mirror-options.ts
// All listed columns go to the devices. Remove those that must not, here and in the schemas.
export const options = {
  name: ${text(name)},
  spaces: ${text(spaces)},
  read: {
${tables.map(({ id, options }) => `    ${id}: {
      table: ${text(options.table)},
      key: ${typeof options.key === 'string' ? text(options.key) : `[${options.key.map(text).join(', ')}]`},
      space: ${text(space)},
      columns: ${text(options.columns)},
    },
`).join('')}  },
};`,
    sql: `-- mirror.sql\n${mirrorSql({ name, read }).trimEnd()}`,
  };
  return flags.only === undefined ? Object.values(files).join('\n\n') : files[flags.only];
}

function readTables(url: string, names: readonly string[], space: string): Promise<Table[]> {
  return Connection.using(readDatabaseUrl(url), async (connection) => {
    await connection.query('begin read only');
    const tables = new Map<string, Table>();
    for (const name of names) {
      const table = await readTable(connection, name);
      tables.set(table.sql, table);
      await connection.query(`select (${space})::text from ${table.sql} limit $1`, [0]).catch((cause: unknown) => {
        // The rest of the message has a cure for the server's own tables.
        const why = /: (.*) \((?:42|22)\w{3}\)\./s.exec(errorMessage(cause))?.[1];
        if (why === undefined) throw cause;
        throw new OxbowError('config-invalid', `Cannot read the space of a row of ${table.sql}: ${why}. Correct --space, or grant the role SELECT.`);
      });
    }
    return [...tables.values()];
  });
}

function definitionOf(table: Table, id: string, space: string) {
  const names = new Set(table.columns.map(({ name }) => name));
  const [single] = table.key.length === 1 ? table.key : [];
  const fields = table.columns.map((column) =>
    ({ ...column, field: isReserved(column.name) ? freeName(column.name, names) : column.name }));
  const key = fields.find(({ name }) => name === single)?.field ?? freeName('key', names);
  const schemas = [
    ...(single === undefined ? [[key, 'z.string()'] as const] : []),
    ...fields.map((column) =>
      [column.field, column.name === single ? keySchemaOf(column) : schemaOf(column)] as const),
  ];
  const options: ReadTable = {
    table: table.sql, key: single ?? table.key, space,
    columns: fields.map(({ sql, name, field }) => (field === name ? sql : `${sql} as "${field}"`)).join(', '),
  };
  const definition = `  ${id}: table({
    key: ${text(key)},
    schema: z.object({
${schemas.map(([field, schema]) => `      ${/^[A-Za-z_]\w*$/.test(field) ? field : text(field)}: ${schema},\n`).join('')}    }),
  }),
`;
  return { id, options, definition };
}

function schemaOf(column: Column): string {
  const { type, labels, isArray, isNullable } = column;
  const plain = labels.length > 0 ? `z.enum([${labels.map(text).join(', ')}])` : SCHEMAS[type] ?? 'z.string()';
  const one = column.isComposite || column.hasDomainElements ? 'z.json()' : plain;
  return (isArray ? `z.array(${one}.nullable())` : one) + (isNullable ? '.nullable()' : '');
}

/** A key that is no integer is text. */
const keySchemaOf = (column: Column): string =>
  (/^int[248]$/.test(column.type) && !column.isArray ? schemaOf(column) : 'z.string()');

function freeName(wanted: string, taken: Set<string>): string {
  let name = wanted;
  while (taken.has(name) || isReserved(name)) name += '_';
  taken.add(name);
  return name;
}

/** A string of JavaScript, in the quotes that need no escapes. */
const text = (value: string): string =>
  (/^[^'\\\p{Cc}]*$/u.test(value) ? `'${value}'` : JSON.stringify(value));
