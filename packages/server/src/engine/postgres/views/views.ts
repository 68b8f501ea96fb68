/**
 * Writes the SQL that gives each table of an app a view with typed columns.
 *
 * Rows of other versions of the app may have any value in any field, and one failed cast would fail
 * every query of the view. So a value is cast only if both its JSON type and its superjson type
 * fit, and is null otherwise. Names reach the SQL only through `quoted` and `literal`.
 */
import { createHash } from 'node:crypto';
import { OxbowError, type AppDefinition, type TableShape } from '@oxbow/sdk/internal';
import { quoted } from '../sql/schema.js';
import { fieldsOf, type FieldType } from './field-types.js';

export interface ViewsOptions {
  /** The schema of the engine. */
  readonly from: string;
  /** The schema for the views. Default: the name of the app. */
  readonly into?: string | undefined;
  /** Drops each view first. PostgreSQL replaces a view only if columns were added at its end. */
  readonly dropsFirst?: boolean | undefined;
}

export interface Views {
  readonly schema: string;
  /** Creates the schema if it is missing. */
  readonly createSchema: string;
  readonly views: readonly View[];
}

export interface View {
  readonly name: string;
  readonly sql: string;
  /** Why the view has only the key and the indexed fields. */
  readonly gap: string | undefined;
}

/** PostgreSQL cuts longer names without a word. */
const NAME_BYTES_MAX = 63;
const OWN_COLUMNS = ['space', 'data'];

/** Errors: `config-invalid`. */
export function viewsOf(app: AppDefinition, options: ViewsOptions): Views {
  const { from, into: schema = fitted(app.name) } = options;
  if (schema === from || schema.startsWith('pg_') || schema !== fitted(schema)) {
    const message = `Cannot put the views into the schema '${schema}'. Give --into with a name of 1 to ${NAME_BYTES_MAX} bytes ` +
      'that does not begin with pg_, and is not that of the engine\'s own schema.';
    throw new OxbowError('config-invalid', message);
  }
  return {
    schema,
    createSchema: `create schema if not exists ${quoted(schema)};`,
    views: [...app.shapes.values()].map((shape) => viewOf(shape, schema, options)),
  };
}

/**
 * Without `security_barrier`, a reader's condition could run before ours, and show rows of other
 * tables in an error. Among them are the private details of rejections. `offset 0` makes PostgreSQL
 * parse a row once, and not again for each column.
 */
function viewOf(shape: TableShape, schema: string, { from, dropsFirst }: ViewsOptions): View {
  const name = fitted(shape.name);
  const view = `${quoted(schema)}.${quoted(name)}`;
  const { fields, gap } = fieldsOf(shape);
  const columns = [...fields].map(([field, type]) =>
    `${valueOf(field, type)} as ${quoted(columnOf(field, fields))}`);
  const sql = [
    ...(dropsFirst === true ? [`drop view if exists ${view};`] : []),
    `create or replace view ${view} with (security_barrier) as select`,
    ['r.space', 'v.data', ...columns].map((column) => `  ${column}`).join(',\n'),
    `from ${quoted(from)}.rows r, lateral (select r.data, r.meta -> 'values' as types offset 0) v`,
    `where r.tbl = ${literal(shape.name)};`,
  ].join('\n');
  return { name, sql, gap };
}

function valueOf(field: string, type: FieldType): string {
  const [json, text] = [`v.data -> ${literal(field)}`, `v.data ->> ${literal(field)}`];
  const rich = `v.types -> ${literal(field.replace(/[\\.]/g, '\\$&'))} ->> 0`;
  const is = (jsonType: string): string => `jsonb_typeof(${json}) = '${jsonType}'`;
  const cast = (condition: string, to: string): string =>
    `case when ${condition} then (${text})::${to} end`;
  switch (type) {
    case 'string': return cast(`${is('string')} and ${rich} is null`, 'text');
    case 'boolean': return cast(is('boolean'), 'boolean');
    case 'integer': return cast(`${is('number')} and ${text} ~ '^-?[0-9]{1,18}$'`, 'bigint');
    // NaN, the infinities and -0 are stored as texts, which PostgreSQL reads alike.
    case 'number': return cast(`${is('number')} or ${rich} = 'number'`, 'double precision');
    case 'bigint': return cast(`${rich} = 'bigint'`, 'numeric');
    // PostgreSQL has no year 0, and does not read the years with six digits.
    case 'date': return cast(`${rich} = 'Date' and ${text} ~ '^(?!0000)[0-9]{4}-'`, 'timestamptz');
    case 'json': return `nullif(${json}, 'null')`;
    case 'key': return text;
  }
}

function columnOf(field: string, fields: ReadonlyMap<string, FieldType>): string {
  if (!OWN_COLUMNS.includes(field)) return fitted(field);
  return fields.has(`${field}_field`) ? hashed(field) : `${field}_field`;
}

/** PostgreSQL refuses some of these, and terminals obey others. */
const UNPRINTABLE = /[\p{Cc}\p{Cs}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu;

/** The name itself if PostgreSQL can take it. */
function fitted(name: string): string {
  const fits = name !== '' && Buffer.byteLength(name) <= NAME_BYTES_MAX;
  return fits && name.search(UNPRINTABLE) === -1 ? name : hashed(name);
}

/** The hash keeps names apart that begin alike, and does not depend on the other names. */
function hashed(name: string): string {
  const ending = `_${createHash('sha256').update(name, 'utf16le').digest('hex').slice(0, 8)}`;
  const chars = Array.from(name.replace(UNPRINTABLE, '_')).slice(0, NAME_BYTES_MAX);
  while (Buffer.byteLength(chars.join('') + ending) > NAME_BYTES_MAX) chars.pop();
  return chars.join('') + ending;
}

/** It means the same under both settings of `standard_conforming_strings`. */
function literal(text: string): string {
  // The view `rows` has U+FFFD in place of these, too.
  const escaped = text.replace(/[\0\p{Cs}]/gu, '\uFFFD').replace(/['\\]/g, '$&$&')
    .replace(UNPRINTABLE, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`);
  return escaped.includes('\\') ? `E'${escaped}'` : `'${escaped}'`;
}
