/**
 * Finds the places where a value that fitted one schema may not fit another, or would lose a field.
 * Whether one JSON Schema contains another is hard to decide in general, so this errs on the side
 * of reporting: each old variant of a union must fit into a single new one, and any other pattern
 * counts as a stricter one.
 */
import { isDeepStrictEqual } from 'node:util';
import { definitionIn } from '../../calls/json-schema.js';
import {
  allowsAnything, fieldOf, LOWER_LIMITS, UPPER_LIMITS, type Limit, type Schema,
} from './canonical-schema.js';

export interface Narrowing {
  /** Such as `.parts[].count`, or empty for the value as a whole. */
  readonly path: string;
  readonly kind: 'required' | 'removed' | 'changed';
  /** Continues a sentence that begins with the field's name. */
  readonly text: string;
}

/** Definitions that refer to each other reach the same field by very many paths. */
const NARROWINGS_MAX = 100;

export function narrowings(oldRoot: Schema, newRoot: Schema): readonly Narrowing[] {
  const compared = new Map<Schema, Map<Schema, readonly Narrowing[]>>();

  function compare(was: Schema, is: Schema, path = ''): Narrowing[] {
    const [olds, news] = [variantsOf(was, oldRoot), variantsOf(is, newRoot)];
    if (news.some(allowsAnything)) return [];
    const typeChange = changed(`changed from ${nameOf(olds)} to ${nameOf(news)}`);
    const found = olds.flatMap((old) => {
      const values = old.type === 'boolean' ? [true, false] : old.enum;
      if (values !== undefined) {
        const lost = values.filter((value) => !news.some((variant) => allows(variant, value)));
        if (lost.length === 0) return [];
        return lost.length === values.length ? typeChange : changed(`no longer allows ${listOf(lost)}`);
      }
      const ofType = news.filter(({ type }) => isSubtype(old.type, type));
      const candidates = ofType.filter((one) => olds.length === 1 || !tagAgainst(old, one));
      const [closest] = candidates.map((one) => compareOnce(old, one))
        .sort((a, b) => a.length - b.length);
      const tag = ofType[0] && tagAgainst(old, ofType[0]);
      return closest ?? (tag ? changed(`no longer allows objects whose ${tag}`) : typeChange);
    });
    const distinct = new Map(found.map((one) => [`${one.path} ${one.text}`, one]));
    return [...distinct.values()].slice(0, NARROWINGS_MAX)
      .map((one) => ({ ...one, path: path + one.path }));
  }

  /** A pair that is still being compared counts as fitting, which ends a recursion. */
  function compareOnce(was: Schema, is: Schema): readonly Narrowing[] {
    const results = compared.get(was) ?? new Map<Schema, readonly Narrowing[]>();
    const known = results.get(is);
    if (known !== undefined) return known;
    compared.set(was, results.set(is, []));
    const found = [...stricterRules(was, is), ...compareFields(was, is), ...compareItems(was, is)];
    results.set(is, found);
    return found;
  }

  function* compareFields(was: Schema, is: Schema): Generator<Narrowing> {
    for (const [name, old] of Object.entries(was.properties ?? {})) {
      const field = fieldOf(is, name) ?? recordValueOf(is);
      if (field === undefined) yield { path: `.${name}`, kind: 'removed', text: 'is gone' };
      else yield* compare(old, field, `.${name}`);
    }
    for (const name of is.required ?? []) {
      if (!was.required?.includes(name)) yield { path: `.${name}`, kind: 'required', text: 'is now required' };
    }
    if (is.propertyNames !== undefined) {
      const names = was.additionalProperties ? { type: 'string' } : { enum: Object.keys(was.properties ?? {}) };
      yield* compare(was.propertyNames ?? names, is.propertyNames, '.(key)');
    }
    if (was.additionalProperties === undefined) return;
    if (is.additionalProperties) yield* compare(was.additionalProperties, is.additionalProperties, '.*');
    else yield { path: '', kind: 'removed', text: 'no longer keeps fields that its schema doesn\'t list' };
    const oldValue = recordValueOf(was);
    for (const [name, field] of Object.entries(is.properties ?? {})) {
      if (oldValue && !fieldOf(was, name)) yield* compare(oldValue, field, `.${name}`);
    }
  }

  function* compareItems(was: Schema, is: Schema): Generator<Narrowing> {
    if (was.type !== 'array') return;
    const itemOf = ({ prefixItems, items }: Schema, at: number): Schema | undefined =>
      (prefixItems ? prefixItems[at] ?? items : items ?? {});
    const fixed = Math.max(was.prefixItems?.length ?? 0, is.prefixItems?.length ?? 0);
    for (let at = 0; at <= fixed && at < (was.maxItems ?? Infinity); at++) {
      const [old, item, path] = [itemOf(was, at), itemOf(is, at), at < fixed ? `[${at}]` : '[]'];
      if (old && item) yield* compare(old, item, path);
      else if (old) yield { path, kind: 'removed', text: 'is gone' };
    }
  }

  return compare(oldRoot, newRoot);
}

/** The paths at which a schema says nothing about the values, so that no change would show. */
export function blindSpots(root: Schema): readonly string[] {
  const seen = new Set<Schema>();
  const visit = (schema: Schema | undefined, path: string): string[] =>
    (schema ? variantsOf(schema, root, seen) : []).flatMap((one) => {
      if (allowsAnything(one) || one.type === 'Map' || one.type === 'Set') return [path];
      return [
        ...Object.entries(one.properties ?? {}).flatMap(([name, field]) => visit(field, `${path}.${name}`)),
        ...[...one.prefixItems ?? [], one.items].flatMap((item) => visit(item, `${path}[]`)),
        ...visit(recordValueOf(one), `${path}.*`),
      ];
    });
  return [...new Set(visit(root, ''))];
}

function variantsOf(schema: Schema, root: Schema, seen = new Set<Schema>()): readonly Schema[] {
  if (seen.has(schema)) return [];
  seen.add(schema);
  if (schema.$ref) return variantsOf(root.$defs?.[definitionIn(schema.$ref)] ?? {}, root, seen);
  return schema.anyOf?.flatMap((variant) => variantsOf(variant, root, seen)) ?? [schema];
}

/** A record uses all its fields, whereas a loose object merely tolerates the unlisted ones. */
const recordValueOf = ({ additionalProperties: value, properties }: Schema): Schema | undefined =>
  (value && properties && allowsAnything(value) ? undefined : value);

/** Names the field that tells two variants of a discriminated union apart, if there is one. */
function tagAgainst(was: Schema, is: Schema): string | undefined {
  for (const [name, { enum: values }] of Object.entries(was.properties ?? {})) {
    const others = fieldOf(is, name)?.enum;
    if (values?.length && others?.every((value) => !values.includes(value))) {
      return `${name} is ${listOf(values)}`;
    }
  }
  return undefined;
}

function* stricterRules(was: Schema, is: Schema): Generator<Narrowing> {
  for (const [names, sign] of [[LOWER_LIMITS, -1], [UPPER_LIMITS, 1]] as const) {
    for (const name of names) {
      const limit = is[name];
      if (limit === undefined || staysWithin(was, name, limit, sign)) continue;
      yield* changed(`now has the ${name} ${limit}${name in was ? ` instead of ${was[name]}` : ''}`);
    }
  }
  const rule = is.allOf?.find((one) => !was.allOf?.some((old) => isDeepStrictEqual(old, one)));
  for (const [keyword, value] of Object.entries(rule ?? {})) {
    yield* changed(`must now satisfy the ${keyword} ${JSON.stringify(value)}`);
  }
}

/** `sign` is 1 for an upper limit and -1 for a lower one. */
function staysWithin(was: Schema, name: Limit, limit: number, sign: 1 | -1): boolean {
  const reach = (old: number | undefined): number => (old === undefined ? Infinity : old * sign);
  if (reach(was[name]) <= limit * sign) return true;
  const [inclusive, exclusive] = sign === 1 ? UPPER_LIMITS : LOWER_LIMITS;
  if (name === exclusive) return reach(was[inclusive]) < limit * sign;
  const end = reach(was[exclusive]);
  return name === inclusive && (was.type === 'integer' ? Math.ceil(end) - 1 : end) <= limit * sign;
}

function allows(schema: Schema, value: unknown): boolean {
  if (schema.enum) return schema.enum.some((one) => isDeepStrictEqual(one, value));
  const exactly: Schema = {
    type: Number.isInteger(value) ? 'integer' : typeof value,
    ...(typeof value === 'number' && { minimum: value, maximum: value }),
    ...(typeof value === 'string' && { minLength: value.length, maxLength: value.length }),
  };
  return isSubtype(exactly.type, schema.type) && [...stricterRules(exactly, schema)].length === 0;
}

const isSubtype = (was: string | undefined, is: string | undefined): boolean =>
  is !== undefined && (was === is || (was === 'integer' && is === 'number'));

const changed = (text: string): Narrowing[] => [{ path: '', kind: 'changed', text }];

const listOf = (values: readonly unknown[]): string =>
  values.map((value) => JSON.stringify(value)).join(' or ');

const nameOf = (variants: readonly Schema[]): string =>
  [...new Set(variants.map((one) => (one.enum ? listOf(one.enum) || 'never' : one.type ?? 'any value')))].join(' or ');
