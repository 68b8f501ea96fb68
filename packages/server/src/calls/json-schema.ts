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
/** Kinds of schemas in Zod and Valibot that no JSON value can satisfy. */
const NOT_JSON = new Set(['bigint', 'map', 'set', 'symbol', 'nan', 'file', 'blob', 'function', 'promise']);

interface ZodPart {
  readonly zodSchema: {
    readonly _zod: {
      readonly def: { readonly type: string };
      /** `Class` is set by `z.instanceof`. */
      readonly bag: { readonly Class?: unknown };
    };
  };
  readonly jsonSchema: object;
  readonly path: readonly unknown[];
}

type ArkPart = Readonly<Record<'base' | 'domain' | 'proto', object>>;

/** The names of the fields on a path through a JSON Schema. */
export const fieldsOnPath = (path: readonly unknown[]): readonly unknown[] =>
  path.filter((_, at) => path[at - 1] === 'properties');

function refuse(what: unknown, path: readonly unknown[] = []): never {
  const fields = fieldsOnPath(path).join('.');
  throw new Error(`JSON has no ${typeof what === 'function' ? what.name : String(what)}${fields && `, as in '${fields}'`}`);
}

/**
 * What each library must be told: to describe dates, to refuse other types that JSON lacks, and to
 * leave out checks that it cannot describe. The schema itself still makes those.
 */
const LIBRARY_OPTIONS: Readonly<Record<string, object>> = {
  zod: {
    unrepresentable: 'any',
    override: ({ zodSchema, jsonSchema, path }: ZodPart): void => {
      const { def: { type }, bag } = zodSchema._zod;
      if (type === 'date' || bag.Class === Date) Object.assign(jsonSchema, DATE);
      else if (NOT_JSON.has(type) || bag.Class !== undefined) refuse(bag.Class ?? type, path);
    },
  },
  arktype: {
    fallback: {
      date: ({ base }: ArkPart) => ({ ...base, ...DATE }),
      domain: ({ domain }: ArkPart) => refuse(domain),
      proto: ({ proto }: ArkPart) => refuse(proto),
    },
  },
  valibot: {
    errorMode: 'ignore',
    overrideSchema: ({ valibotSchema: { type } }: { readonly valibotSchema: { type: string } }) => {
      if (NOT_JSON.has(type)) refuse(type);
      return type === 'date' ? { ...DATE } : undefined;
    },
  },
};

export interface DescribedSchema {
  readonly '~standard': {
    readonly vendor: string;
    readonly validate: (value: unknown) => object;
    readonly jsonSchema?: Readonly<Record<'input' | 'output', (options: object) => JsonObject>>;
  };
}

/** Throws if the schema cannot be described. */
export function jsonSchemaOf(
  given: DescribedSchema, side: 'input' | 'output' = 'input', optionsByLibrary = LIBRARY_OPTIONS,
): JsonObject {
  const standard = given['~standard'];
  if (standard.jsonSchema === undefined) {
    throw new Error(`it has no \`~standard.jsonSchema\`. ${cureFor(given)}`);
  }
  const libraryOptions = optionsByLibrary[standard.vendor];
  const schema = standard.jsonSchema[side]({ target: 'draft-2020-12', libraryOptions });
  // Some clients send an argument as text if its schema is only a reference.
  const { $ref, ...rest } = schema;
  const target = typeof $ref === 'string' ? own(schema['$defs'], definitionIn($ref)) : undefined;
  return isObject(target) ? { ...target, ...rest } : schema;
}

function cureFor(schema: DescribedSchema): string {
  const { vendor } = schema['~standard'];
  if (vendor === 'valibot') return 'Wrap it in `toStandardJsonSchema` from `@valibot/to-json-schema`';
  if (vendor !== 'zod') return 'Use a version of its library that implements Standard JSON Schema';
  // Zod 3 doesn't tell its version.
  const { major = 3, minor } = Object(schema)._zod?.version ?? {};
  if (minor === undefined || (major === 4 && minor < 2)) {
    return `It comes from Zod ${minor === undefined ? major : `${major}.${minor}`}, but Zod 4.2 or later is needed, imported from \`zod\``;
  }
  return 'Use `zod` instead of `zod/mini`';
}

/** Resolves references and unions. `seen` stops a schema that refers to itself. */
export function variantsOf(
  schema: JsonObject, root: JsonObject, seen = new Set<JsonObject>(),
): readonly JsonObject[] {
  if (seen.has(schema)) return [];
  seen.add(schema);
  const { $ref, anyOf, oneOf, allOf, type } = schema;
  if (type !== undefined) return [schema];
  const parts = typeof $ref === 'string' ? [referredBy($ref, root)] : anyOf ?? oneOf ?? allOf;
  if (!Array.isArray(parts)) return [schema];
  return parts.flatMap((part) => variantsOf(isObject(part) ? part : {}, root, seen));
}

/** Follows a JSON Pointer such as `#/$defs/Room`. */
const referredBy = (pointer: string, root: JsonObject): unknown => pointer.split('/').slice(1)
  .reduce<unknown>((at, step) => own(at, step.replaceAll('~1', '/').replaceAll('~0', '~')), root);

// A schema as a part of another document.

/** These keywords hold data, in which `$ref` would mean nothing. */
const DATA = new Set(['const', 'enum', 'default', 'examples']);
/** These keywords hold schemas by names that the app has chosen. */
const NAMED = new Set(['properties', 'patternProperties', 'dependentSchemas']);

/**
 * Returns the schema under `name`, and beside it the definitions that it refers to. A reference
 * starts at the root of its document, so all of them are rewritten to start with `place`. The
 * definitions in `shared` keep their names.
 */
export function definitionsOf(
  schema: JsonObject, name: string, place: string, shared: ReadonlySet<string> = new Set(),
): Readonly<Record<string, JsonObject>> {
  const { $schema: _dialect, $id: _id, $defs = {}, ...root } = schema;
  const defs = Object.entries(isObject($defs) ? $defs : {});
  // OpenAPI allows only these characters in a name. The number keeps similar names apart.
  const names = new Map(defs.map(([def], at) =>
    [def, shared.has(def) ? def : `${name}.${at}.${def.replace(/[^\w-]/g, '_')}`]));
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

/**
 * The definitions that the app has named, and that mean the same in all these schemas. A generated
 * client then has one type for each of them.
 */
export function sharedDefinitions(
  schemas: readonly JsonObject[], taken: readonly string[],
): Set<string> {
  const texts = schemas.flatMap(({ $defs }) => Object.entries(isObject($defs) ? $defs : {}))
    .map(([def, part]) => [def, JSON.stringify(part)] as const);
  const last = new Map(texts);
  const shared = new Set([...last.keys()]
    .filter((def) => /^[A-Za-z][\w-]*$/.test(def) && !taken.includes(def)));
  const dependsOnOthers = (text: string): boolean => [...text.matchAll(/"\$ref":"(.*?)"/g)]
    .some(([, reference = '']) => !shared.has(definitionIn(reference)));
  for (let before = Infinity; shared.size < before;) {
    before = shared.size;
    for (const [def, text] of texts) {
      if (text !== last.get(def) || dependsOnOthers(text)) shared.delete(def);
    }
  }
  return shared;
}

export const definitionIn = (reference: string): string =>
  reference.replace(/^#\/\$defs\//, '').replaceAll('~1', '/').replaceAll('~0', '~');

const mapValues = (object: JsonObject, map: (value: unknown, key: string) => unknown): JsonObject =>
  Object.fromEntries(Object.entries(object).map(([key, value]) => [key, map(value, key)]));

// Dates.

/** Java leaves out zero seconds, `strftime` writes +0100, and RFC 3339 allows small letters. */
const LOOSE_DATE = /^(\d{4}-\d\d-\d\d[T ]\d\d:\d\d)(:[\d.]{2,12})?(?:Z|([+-]\d\d)(?::?(\d\d))?)$/i;

/** Returns undefined unless the value is the text of a date with its time zone. */
function dateIn(value: unknown): unknown {
  if (typeof value !== 'string') return undefined;
  const [, start, seconds = ':00', hours = '+00', minutes = '00'] = LOOSE_DATE.exec(value) ?? [];
  return asType(start ? `${start.toUpperCase()}${seconds}${hours}:${minutes}` : value, 'Date')[0];
}

export const hasDates = (schema: JsonObject): boolean =>
  JSON.stringify(schema).includes(`"$comment":"${DATE.$comment}"`);

/** True if some text in the JSON could stand for a date. */
export const hasDateText = (json: unknown): boolean => (typeof json === 'object' && json !== null
  ? Object.values(json).some(hasDateText) : dateIn(json) !== undefined);

/** Returns the arguments with their dates, and the paths of texts that should have been dates. */
export function withDates(
  root: JsonObject, args: unknown,
): { readonly args: unknown; readonly badDates: readonly string[] } {
  const badDates: string[] = [];
  const convert = (value: unknown, given: readonly unknown[], path: readonly string[]): unknown => {
    const schemas = given.flatMap((schema) => schemasFor(value, schema, root, new Set()));
    if (schemas.length === 0) return value;
    if (typeof value === 'string' && schemas.some(isDate)) {
      const date = dateIn(value);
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
const isOtherText = ({ format, pattern, maxLength }: JsonObject): boolean =>
  format !== DATE.format && (format ?? pattern ?? maxLength) !== undefined;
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
  // A date goes to its branch rather than to a text of some other form, and any other text to a
  // branch that is no date. The app's own patterns are not run here, outside the watchdog.
  const isUnlikely = fitting.length > 1 && dateIn(value) !== undefined ? isOtherText : isDate;
  const branch = fitting.find((one) => !one.some(isUnlikely)) ?? fitting[0];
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
