/**
 * Reduces a JSON Schema to the keywords that limit values, each in one spelling. Libraries, and
 * versions of one library, write the same union or reference in different ways, and none of that
 * should look like a change to the app. Any JSON is accepted, because people can edit the file.
 */
import { definitionIn } from '../calls/json-schema.js';
import { isObject, type JsonObject } from '../calls/reply.js';

export const LOWER_LIMITS = ['minimum', 'exclusiveMinimum', 'minLength', 'minItems', 'minProperties'] as const;
export const UPPER_LIMITS = ['maximum', 'exclusiveMaximum', 'maxLength', 'maxItems', 'maxProperties'] as const;
export type Limit = typeof LOWER_LIMITS[number] | typeof UPPER_LIMITS[number];

/** These keywords are only ever compared for equality. */
const RULES = ['format', 'pattern', 'multipleOf', 'uniqueItems', 'not', 'contains', 'patternProperties'];

/** A schema has one of `$ref`, `anyOf`, `enum` and `type`, or else it allows any value. */
export interface Schema extends Readonly<Partial<Record<Limit, number>>> {
  /** Only recursive definitions are referred to. The others are written out. */
  readonly $ref?: string;
  readonly $defs?: Readonly<Record<string, Schema>>;
  readonly anyOf?: readonly Schema[];
  readonly enum?: readonly unknown[];
  /** A type of JSON, or the name of another one, such as `Date`. */
  readonly type?: string;
  /** Each entry has one of the `RULES`. */
  readonly allOf?: readonly JsonObject[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  /** Absent unless the object is meant to have fields with other names. */
  readonly additionalProperties?: Schema;
  readonly propertyNames?: Schema;
  readonly prefixItems?: readonly Schema[];
  readonly items?: Schema;
}

export const allowsAnything = (schema: Schema): boolean =>
  (schema.$ref ?? schema.anyOf ?? schema.enum ?? schema.type) === undefined;

/** With `requiresDefaults`, a field that has a default counts as required. */
export function canonicalSchema(root: JsonObject, { requiresDefaults = false } = {}): Schema {
  const names = new Map<string, string>();
  const $defs: Record<string, Schema> = {};

  function convert(given: unknown): Schema {
    if (!isObject(given)) return given === false ? NOTHING : {};
    const { $ref, anyOf, oneOf, allOf, type, not } = given;
    if (isObject(not) && Object.keys(not).length === 0) return NOTHING;
    if ('const' in given) return unionOf([{ enum: [given['const']] }]);
    if (Array.isArray(given['enum'])) return unionOf([{ enum: given['enum'] }]);
    const constraints = constraintsIn(given);
    const types = [type].flat().filter((name) => typeof name === 'string');
    const parts = [
      ...(typeof $ref === 'string' ? [follow($ref)] : []),
      ...[anyOf, oneOf].filter(Array.isArray).map((variants) => unionOf(variants.map(convert))),
      ...(types.length > 0 ? [unionOf(types.map((name) => ({ type: name })))] : []),
      ...listIn(allOf).map(convert),
    ];
    return [...parts, constraints].reduce(intersectionOf);
  }

  function follow(reference: string): Schema {
    if (!isRecursive(root, reference)) return convert(targetOf(root, reference));
    const name = names.get(reference) ?? String(names.size + 1);
    if (!names.has(reference)) {
      names.set(reference, name);
      $defs[name] = convert(targetOf(root, reference));
    }
    return { $ref: `#/$defs/${name}` };
  }

  function constraintsIn(given: JsonObject): Schema {
    const fields = sortedEntries(isObject(given['properties']) ? given['properties'] : {});
    const filled = fields.filter(([, field]) =>
      requiresDefaults && isObject(field) && field['default'] !== undefined);
    const required = [...listIn(given['required']), ...filled.map(([name]) => name)];
    const limits = [...LOWER_LIMITS, ...UPPER_LIMITS].filter((name) => isLimit(name, given[name]));
    const rules = RULES.filter((name) => given[name]).map((name) => ({ [name]: given[name] }));
    const inner = ['additionalProperties', 'propertyNames', 'items'].filter((name) => given[name]);
    return withoutEmpty({
      ...Object.fromEntries(limits.map((name) => [name, given[name]])),
      allOf: sortedSet(rules),
      properties: Object.fromEntries(fields.map(([name, field]) => [name, convert(field)])),
      required: sortedSet(required.filter((name) => typeof name === 'string')),
      prefixItems: listIn(given['prefixItems']).map(convert),
      ...Object.fromEntries(inner.map((name) => [name, convert(given[name])])),
    });
  }

  const schema = follow('#');
  return names.size === 0 ? schema : { ...schema, $defs };
}

const NOTHING: Schema = { enum: [] };

/** Zod gives each integer the limits of a safe integer, which the app hasn't asked for. */
const isLimit = (name: Limit, value: unknown): boolean =>
  typeof value === 'number' && Math.abs(value) < Number.MAX_SAFE_INTEGER &&
  (value !== 0 || !['minLength', 'minItems', 'minProperties'].includes(name));

export const targetOf = (root: JsonObject, reference: string): unknown => (reference === '#'
  ? { ...root, $defs: undefined } : Object(root['$defs'])[definitionIn(reference)]);

export function isRecursive(root: JsonObject, reference: string): boolean {
  const reached = new Set(referencesIn(targetOf(root, reference)));
  for (const next of reached) {
    for (const further of referencesIn(targetOf(root, next))) reached.add(further);
  }
  return reached.has(reference);
}

function referencesIn(json: unknown): string[] {
  if (typeof json !== 'object' || json === null) return [];
  return Object.entries(json).flatMap(([key, value]) =>
    (key === '$ref' && typeof value === 'string' ? [value] : referencesIn(value)));
}

export function unionOf(given: readonly Schema[]): Schema {
  const flat = given.flatMap((schema) => schema.anyOf ?? [schema]);
  if (flat.some(allowsAnything)) return {};
  const values = sortedSet(flat.flatMap((schema) => schema.enum ?? []));
  const others = values.filter((value) => value !== null);
  const variants = sortedSet([
    ...flat.filter((schema) => schema.enum === undefined),
    ...(values.includes(null) ? [{ type: 'null' }] : []),
    ...(others.length > 0 ? [{ enum: others }] : []),
  ]);
  return variants.length > 1 ? { anyOf: variants } : variants[0] ?? NOTHING;
}

function intersectionOf(a: Schema, b: Schema): Schema {
  if (a.anyOf) return unionOf(a.anyOf.map((variant) => intersectionOf(variant, b)));
  if (b.anyOf) return intersectionOf(b, a);
  if (a.enum && b.enum) return { enum: a.enum.filter((value) => b.enum?.includes(value)) };
  if (a.enum ?? b.enum) return a.enum ? a : b;
  if (a.$ref ?? b.$ref) {
    // A recursive definition can't be merged with another type, so the result is left undescribed.
    const [reference, other] = a.$ref ? [a, b] : [b, a];
    return allowsAnything(other) ? reference : {};
  }
  return intersectionOfTypes(a, b);
}

/** Neither schema is a union, a list of values or a reference, so their keywords can be joined. */
function intersectionOfTypes(a: Schema, b: Schema): Schema {
  const types = sortedSet([a.type ?? [], b.type ?? []].flat());
  if (types.length > 1 && types.join() !== 'integer,number') return NOTHING;
  const [type] = types;
  if (type === 'null') return { type };

  const tightest = (names: readonly Limit[], pick: (...limits: number[]) => number): Schema =>
    Object.fromEntries(names.filter((name) => name in a && name in b)
      .map((name) => [name, pick(Number(a[name]), Number(b[name]))]));
  const fields = sortedEntries({ ...a.properties, ...b.properties }).map(([name]) =>
    [name, [a, b].flatMap((side) => fieldOf(side, name) ?? []).reduce(intersectionOf)]);
  return withoutEmpty({
    ...a, ...b, ...(type !== undefined && { type }),
    ...tightest(LOWER_LIMITS, Math.max), ...tightest(UPPER_LIMITS, Math.min),
    ...(a.items && b.items && { items: intersectionOf(a.items, b.items) }),
    allOf: sortedSet([...a.allOf ?? [], ...b.allOf ?? []]),
    properties: Object.fromEntries(fields),
    required: sortedSet([...a.required ?? [], ...b.required ?? []]),
  });
}

export const fieldOf = ({ properties = {} }: Schema, name: string): Schema | undefined =>
  (Object.hasOwn(properties, name) ? properties[name] : undefined);

const COLLECTIONS = ['allOf', 'properties', 'required', 'prefixItems'];

const withoutEmpty = (schema: Schema): Schema => Object.fromEntries(Object.entries(schema)
  .filter(([keyword, value]) => !COLLECTIONS.includes(keyword) || Object.keys(value).length > 0));

export const listIn = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

export const sortedEntries = <T>(record: Readonly<Record<string, T>>): [string, T][] =>
  Object.entries(record).sort(([a], [b]) => (a < b ? -1 : 1));

const sortedSet = <T>(values: readonly T[]): T[] =>
  sortedEntries(Object.fromEntries(values.map((value) => [JSON.stringify(value), value])))
    .map(([, value]) => value);
