/**
 * Finds the places where a value that fitted one schema may not fit another, or would lose a field.
 * Whether one JSON Schema contains another is hard to decide in general, so this errs on the side
 * of reporting: each old variant of a union must fit into a single new one, and any other pattern
 * counts as a stricter one.
 */
import { isDeepStrictEqual } from 'node:util';
import { invariant } from '@oxbow/sdk/internal';
import { definitionIn } from '../calls/json-schema.js';
import {
  allowsAnything, fieldOf, LOWER_LIMITS, UPPER_LIMITS, type Limit, type Schema,
} from './canonical-schema.js';

export interface Narrowing {
  /** Such as `.parts[].count`, or empty for the value as a whole. */
  readonly path: string;
  readonly kind: 'required' | 'removed' | 'changed';
  /** Continues a sentence that begins with the field's name. */
  readonly text: string;
  /** True if only a limit or a pattern is stricter, so old values keep their type and meaning. */
  readonly isRule?: boolean;
}

/** Definitions that refer to each other reach the same field by very many paths. */
const NARROWINGS_MAX = 100;

export const narrowings = (oldRoot: Schema, newRoot: Schema): readonly Narrowing[] =>
  new Comparison(oldRoot, newRoot).ofSchemas(oldRoot, newRoot);

/** What the new schema has for one variant of the old one. */
type Match =
  /** The variant is a list of values, each of which can be tried. */
  | { readonly kind: 'values'; readonly values: readonly unknown[] }
  /** One of these variants must hold all its values. */
  | { readonly kind: 'candidates'; readonly candidates: readonly Schema[] }
  /** The variant belonged to a discriminated union, which no longer has its tag. */
  | { readonly kind: 'tag-gone'; readonly tag: string }
  | { readonly kind: 'type-gone' };

function matchOf(old: Schema, news: readonly Schema[], isOfUnion: boolean): Match {
  const values = old.type === 'boolean' ? [true, false] : old.enum;
  if (values !== undefined) return { kind: 'values', values };
  const ofType = news.filter(({ type }) => isSubtype(old.type, type));
  const [first] = ofType;
  if (first === undefined) return { kind: 'type-gone' };
  const candidates = isOfUnion ? ofType.filter((one) => !tagAgainst(old, one)) : ofType;
  if (candidates.length > 0) return { kind: 'candidates', candidates };
  const tag = tagAgainst(old, first);
  invariant(tag, 'only a tag rules out a variant of the same type');
  return { kind: 'tag-gone', tag };
}

/** Walks two schemas side by side. The roots have the definitions that their parts refer to. */
class Comparison {
  readonly #oldRoot: Schema;
  readonly #newRoot: Schema;
  readonly #compared = new Map<Schema, Map<Schema, readonly Narrowing[]>>();

  constructor(oldRoot: Schema, newRoot: Schema) {
    this.#oldRoot = oldRoot;
    this.#newRoot = newRoot;
  }

  /** Either schema may be a union or a reference. */
  ofSchemas(was: Schema, is: Schema, path = ''): readonly Narrowing[] {
    const olds = variantsOf(was, this.#oldRoot);
    const news = variantsOf(is, this.#newRoot);
    if (news.some(allowsAnything)) return [];
    const found = olds.flatMap((old) => this.#ofVariant(old, olds, news));
    const distinct = new Map(found.map((one) => [`${one.path} ${one.text}`, one]));
    return [...distinct.values()].slice(0, NARROWINGS_MAX)
      .map((one) => ({ ...one, path: path + one.path }));
  }

  #ofVariant(old: Schema, olds: readonly Schema[], news: readonly Schema[]): readonly Narrowing[] {
    const typeChange = (): Narrowing[] => changed(`changed from ${nameOf(olds)} to ${nameOf(news)}`);
    const match = matchOf(old, news, olds.length > 1);
    switch (match.kind) {
      case 'values': {
        const lost = match.values.filter((value) => !news.some((one) => allows(one, value)));
        if (lost.length === 0) return [];
        return lost.length === match.values.length ? typeChange() : changed(`no longer allows ${listOf(lost)}`);
      }
      case 'candidates':
        return match.candidates.map((one) => this.#ofPair(old, one))
          .reduce((closest, next) => (next.length < closest.length ? next : closest));
      case 'tag-gone':
        return changed(`no longer allows objects whose ${match.tag}`);
      case 'type-gone':
        return typeChange();
    }
  }

  /** A pair that is still being compared counts as fitting, which ends a recursion. */
  #ofPair(was: Schema, is: Schema): readonly Narrowing[] {
    const results = this.#compared.get(was) ?? new Map<Schema, readonly Narrowing[]>();
    const known = results.get(is);
    if (known !== undefined) return known;
    this.#compared.set(was, results.set(is, []));
    const found = [
      ...Array.from(stricterRules(was, is), (rule) => ({ ...rule, isRule: true })),
      ...this.#ofListedFields(was, is), ...this.#ofKeys(was, is),
      ...this.#ofUnlistedFields(was, is), ...this.#ofItems(was, is),
    ];
    results.set(is, found);
    return found;
  }

  *#ofListedFields(was: Schema, is: Schema): Generator<Narrowing> {
    for (const [name, old] of Object.entries(was.properties ?? {})) {
      const field = fieldOf(is, name) ?? recordValueOf(is);
      if (field === undefined) yield { path: `.${name}`, kind: 'removed', text: 'is gone' };
      else yield* this.ofSchemas(old, field, `.${name}`);
    }
    for (const name of is.required ?? []) {
      if (!was.required?.includes(name)) yield { path: `.${name}`, kind: 'required', text: 'is now required' };
    }
  }

  #ofKeys(was: Schema, is: Schema): readonly Narrowing[] {
    if (is.propertyNames === undefined) return [];
    const names = was.additionalProperties ? { type: 'string' } : { enum: Object.keys(was.properties ?? {}) };
    return this.ofSchemas(was.propertyNames ?? names, is.propertyNames, '.(key)');
  }

  /** These are the values of a record, or the extra fields of a loose object. */
  *#ofUnlistedFields(was: Schema, is: Schema): Generator<Narrowing> {
    if (was.additionalProperties === undefined) return;
    if (is.additionalProperties) yield* this.ofSchemas(was.additionalProperties, is.additionalProperties, '.*');
    else yield { path: '', kind: 'removed', text: 'no longer keeps fields that its schema doesn\'t list' };
    const oldValue = recordValueOf(was);
    if (oldValue === undefined) return;
    for (const [name, field] of Object.entries(is.properties ?? {})) {
      if (!fieldOf(was, name)) yield* this.ofSchemas(oldValue, field, `.${name}`);
    }
  }

  /** Compares each position that either tuple fixes, and then one that stands for all the rest. */
  *#ofItems(was: Schema, is: Schema): Generator<Narrowing> {
    if (was.type !== 'array') return;
    const fixed = Math.max(was.prefixItems?.length ?? 0, is.prefixItems?.length ?? 0);
    for (let at = 0; at <= fixed && at < (was.maxItems ?? Infinity); at++) {
      const old = itemOf(was, at);
      if (old === undefined) continue;
      const item = itemOf(is, at);
      const path = at < fixed ? `[${at}]` : '[]';
      if (item === undefined) yield { path, kind: 'removed', text: 'is gone' };
      else yield* this.ofSchemas(old, item, path);
    }
  }
}

/** Returns undefined beyond the end of a tuple. */
const itemOf = ({ prefixItems, items }: Schema, at: number): Schema | undefined =>
  (prefixItems ? prefixItems[at] ?? items : items ?? {});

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
