/**
 * Finds out which fields the rows of a table have, and of which types. A Standard Schema can only
 * validate, but many libraries also give a JSON Schema (Standard JSON Schema). Without one, only
 * the names of the key and of the indexed fields are known.
 */
import { errorMessage, type TableShape } from '@oxbow/sdk/internal';
import { variantsOf } from '../../../calls/json-schema.js';

/** `json`: a list, an object, or one of several types. `key`: any type that a key can have. */
export type FieldType =
  'string' | 'integer' | 'number' | 'boolean' | 'date' | 'bigint' | 'json' | 'key';

export interface TableFields {
  readonly fields: ReadonlyMap<string, FieldType>;
  /** Why only the key and the indexed fields are known. */
  readonly gap: string | undefined;
}

type Fields = Readonly<Record<string, unknown>>;

export function fieldsOf({ key, indexes, schema }: TableShape): TableFields {
  const found = jsonSchemaOf(schema?.['~standard']);
  const declared = typeof found === 'string' ? new Map<string, Fields[]>() : propertiesOf(found);
  const indexed = indexes.flatMap(({ fields }) => fields);
  const listed = indexes.flatMap(({ list }) => list?.fields ?? []);
  const fields = new Map([key, ...declared.keys(), ...indexed, ...listed].map((name) => {
    const variants = declared.get(name);
    if (variants !== undefined) return [name, typeOf(variants)] as const;
    return [name, name === key || indexed.includes(name) ? 'key' : 'json'] as const;
  }));
  if (typeof found === 'string') return { fields, gap: found };
  return { fields, gap: declared.size === 0 ? 'its schema names no fields' : undefined };
}

/** JSON Schema has no dates and bigints, so Zod is asked to mark them with this keyword. */
const MARK = 'x-oxbow-type';
const ZOD_OPTIONS = {
  unrepresentable: 'any',
  override: (at: { readonly zodSchema: unknown; jsonSchema: Record<string, unknown> }): void => {
    const { type } = recordOf(recordOf(recordOf(at.zodSchema)['_zod'])['def']);
    if (type === 'date' || type === 'bigint') at.jsonSchema[MARK] = type;
  },
};

/** A text says why there is none. */
function jsonSchemaOf(standard: unknown): Fields | string {
  if (standard === undefined) return 'it has no schema';
  const { vendor, jsonSchema } = recordOf(standard);
  const { output } = recordOf(jsonSchema);
  if (typeof output !== 'function') return 'its schema library gives no JSON Schema';
  const options = { target: 'draft-2020-12', libraryOptions: vendor === 'zod' ? ZOD_OPTIONS : {} };
  try {
    return recordOf(Reflect.apply(output, jsonSchema, [options]));
  } catch (error) {
    return `its schema cannot be written as JSON Schema (${errorMessage(error)})`;
  }
}

/** For each field, the schemas of which a value matches one. */
function propertiesOf(root: Fields): Map<string, Fields[]> {
  const properties = new Map<string, Fields[]>();
  for (const row of variantsOf(root, root)) {
    for (const [name, field] of Object.entries(recordOf(row['properties']))) {
      properties.set(name, [...properties.get(name) ?? [], ...variantsOf(recordOf(field), root)]);
    }
  }
  return properties;
}

const SCALARS = ['string', 'integer', 'number', 'boolean', 'date', 'bigint'] as const;

function typeOf(variants: readonly Fields[]): FieldType {
  const types = new Set(variants.flatMap(typesOf));
  types.delete('null');
  if (types.has('number')) types.delete('integer');
  return SCALARS.find((type) => types.size === 1 && types.has(type)) ?? 'json';
}

function typesOf(schema: Fields): readonly unknown[] {
  const type = schema[MARK] ?? schema['type'];
  if (type !== undefined) return [type].flat();
  const values = 'const' in schema ? [schema['const']] : schema['enum'];
  if (!Array.isArray(values)) return ['any'];
  return values.map((value) => (value === null ? 'null' : typeof value));
}

// reason: the fields of any object can be read as unknown.
const recordOf = (value: unknown): Fields =>
  (typeof value === 'object' && value !== null ? value as Fields : {});
