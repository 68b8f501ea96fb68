/**
 * Asks a Standard Schema for its JSON Schema, and turns JSON arguments into what the schema takes.
 *
 * JSON has no dates. So a date is described as a text of the format `date-time`, with a comment
 * that tells it from a field which the app itself declares as such a text. Only the former becomes
 * a `Date` again.
 */
import { asType } from '@oxbow/sdk/internal';
import { isObject, type JsonObject } from './reply.js';

const DATE = { type: 'string', format: 'date-time', $comment: 'Date' } as const;
/** Kinds of Zod's schemas that no JSON value can satisfy. */
const NOT_JSON = new Set(['bigint', 'map', 'set', 'symbol', 'nan', 'file', 'function', 'promise']);

interface ZodPart {
  readonly zodSchema: { readonly _zod: { readonly def: { readonly type: string } } };
  readonly jsonSchema: object;
}

/** What each library must be told, because it refuses to describe a date by itself. */
const LIBRARY_OPTIONS: Readonly<Record<string, object>> = {
  zod: {
    unrepresentable: 'any',
    override: ({ zodSchema: { _zod: { def: { type } } }, jsonSchema }: ZodPart): void => {
      if (NOT_JSON.has(type)) throw new Error(`JSON has no ${type}`);
      if (type === 'date') Object.assign(jsonSchema, DATE);
    },
  },
  arktype: { fallback: { date: ({ base }: { readonly base: object }) => ({ ...base, ...DATE }) } },
  valibot: {
    overrideSchema: ({ valibotSchema }: { readonly valibotSchema: { readonly type: string } }) =>
      (valibotSchema.type === 'date' ? { ...DATE } : undefined),
  },
};

export interface DescribedSchema {
  readonly '~standard': {
    readonly vendor: string;
    readonly jsonSchema?: { readonly input: (options: object) => JsonObject };
  };
}

/** Throws if the schema cannot be described. */
export function jsonSchemaOf({ '~standard': standard }: DescribedSchema): JsonObject {
  if (standard.jsonSchema === undefined) throw new Error('it has no `~standard.jsonSchema`');
  const libraryOptions = LIBRARY_OPTIONS[standard.vendor];
  return standard.jsonSchema.input({ target: 'draft-2020-12', libraryOptions });
}

// A schema as a part of another document.

/** These keywords hold data, in which `$ref` would mean nothing. */
const DATA = new Set(['const', 'enum', 'default', 'examples']);
/** These keywords hold schemas by names that the app has chosen. */
const NAMED = new Set(['properties', 'patternProperties', 'dependentSchemas']);

/**
 * Returns the schema under `name`, and beside it the definitions that it refers to. A reference
 * starts at the root of its document, so all of them are rewritten to start with `place`.
 */
export function definitionsOf(
  schema: JsonObject, name: string, place: string,
): Readonly<Record<string, JsonObject>> {
  const { $schema: _dialect, $id: _id, $defs = {}, ...root } = schema;
  const defs = Object.entries(isObject($defs) ? $defs : {});
  // OpenAPI allows only these characters in a name. The number keeps similar names apart.
  const names = new Map(defs.map(([def], at) =>
    [def, `${name}.${at}.${def.replace(/[^\w-]/g, '_')}`]));
  const moved = (part: unknown): unknown => {
    if (Array.isArray(part)) return part.map(moved);
    if (!isObject(part)) return part;
    return mapValues(part, (value, keyword) => {
      if (keyword === '$ref') return place + (names.get(definitionIn(String(value))) ?? name);
      if (NAMED.has(keyword) && isObject(value)) return mapValues(value, moved);
      return DATA.has(keyword) ? value : moved(value);
    });
  };
  const all = [[name, root], ...defs.map(([def, part]) => [names.get(def), part])];
  return Object.fromEntries(all.map(([key, part]) => [key, moved(part)]));
}

const definitionIn = (reference: string): string =>
  reference.replace(/^#\/\$defs\//, '').replaceAll('~1', '/').replaceAll('~0', '~');

const mapValues = (object: JsonObject, map: (value: unknown, key: string) => unknown): JsonObject =>
  Object.fromEntries(Object.entries(object).map(([key, value]) => [key, map(value, key)]));

// Dates.

export const hasDates = (schema: JsonObject): boolean =>
  JSON.stringify(schema).includes(`"$comment":"${DATE.$comment}"`);

/** Returns the arguments with their dates, and the paths of texts that should have been dates. */
export function withDates(
  root: JsonObject, args: unknown,
): { readonly args: unknown; readonly badDates: readonly string[] } {
  const badDates: string[] = [];
  const convert = (value: unknown, given: readonly unknown[], path: readonly string[]): unknown => {
    const schemas = given.flatMap((schema) => schemasFor(value, schema, root, new Set()));
    if (schemas.length === 0) return value;
    if (typeof value === 'string' && schemas.some(isDate)) {
      const [date] = asType(value, 'Date');
      if (date === undefined) badDates.push(path.join('.'));
      return date;
    }
    const inner = (item: unknown, step: string | number): unknown =>
      convert(item, schemas.map((schema) => schemaAt(schema, step)), [...path, String(step)]);
    if (Array.isArray(value)) return value.map(inner);
    return isObject(value) ? mapValues(value, inner) : value;
  };
  return { args: convert(args, [root], []), badDates };
}

const isDate = ({ $comment }: JsonObject): boolean => $comment === DATE.$comment;
const listIn = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
const own = (object: unknown, key: string): unknown =>
  (isObject(object) && Object.hasOwn(object, key) ? object[key] : undefined);

const schemaAt = (schema: JsonObject, step: string | number): unknown => (typeof step === 'number'
  ? listIn(schema['prefixItems'])[step] ?? schema['items']
  : own(schema['properties'], step) ?? schema['additionalProperties']);

/**
 * All schemas that apply to a value: this one, those that it refers to or combines, and the first
 * branch of a union that fits. `seen` ends a reference that leads back to itself.
 */
function schemasFor(
  value: unknown, schema: unknown, root: JsonObject, seen: ReadonlySet<unknown>,
): readonly JsonObject[] {
  if (!isObject(schema) || seen.has(schema)) return [];
  const { $ref, allOf, anyOf, oneOf } = schema;
  if (($ref ?? allOf ?? anyOf ?? oneOf) === undefined) return [schema];
  const expand = (part: unknown): readonly JsonObject[] =>
    schemasFor(value, part, root, new Set([...seen, schema]));
  const target = typeof $ref === 'string' && (own(root['$defs'], definitionIn($ref)) ?? root);
  const branches = listIn(anyOf ?? oneOf).map(expand);
  const fitting = branches.filter((branch) => branch.every((part) => fits(value, part)));
  // A text that is no date belongs to another branch, if there is one.
  const isBadDate = (branch: readonly JsonObject[]): boolean =>
    branch.some(isDate) && asType(value, 'Date').length === 0;
  const branch = fitting.find((one) => !isBadDate(one)) ?? fitting[0];
  if (branches.length > 0 && branch === undefined) return [NOTHING];
  return [schema, ...expand(target), ...listIn(allOf).flatMap(expand), ...branch ?? []];
}

const NOTHING: JsonObject = { enum: [] };

/** Looks only as deep as it takes to tell the branches of usual unions apart. */
function fits(value: unknown, schema: JsonObject, depth = 0): boolean {
  const { type, properties, required, enum: options } = schema;
  const types = [type ?? []].flat().map((name) => (name === 'integer' ? 'number' : name));
  if (types.length > 0 && !types.includes(typeOf(value))) return false;
  if ('const' in schema && schema['const'] !== value) return false;
  if (Array.isArray(options) && !options.includes(value)) return false;
  if (!isObject(value) || depth === FITS_DEPTH_MAX) return true;
  return listIn(required).every((key) => Object.hasOwn(value, String(key)))
    && Object.entries(isObject(properties) ? properties : {}).every(([key, part]) =>
      !Object.hasOwn(value, key) || !isObject(part) || fits(value[key], part, depth + 1));
}

const FITS_DEPTH_MAX = 3;

function typeOf(value: unknown): string {
  if (value === null) return 'null';
  return Array.isArray(value) ? 'array' : typeof value;
}
