/**
 * Looks through a schema for what its description leaves out: the rules that JSON Schema can't
 * express, and the defaults. A change to them alters no description, so `oxbow check` must at least
 * name them. The same walk refuses a schema whose description would be too large, before a library
 * tries to write it out.
 */
import { inspect } from 'node:util';
import { sameValue, type AnySchema } from '@oxbow/sdk/internal';
import { jsonSchemaOf } from '../calls/json-schema.js';
import { isObject, type JsonObject } from '../calls/reply.js';
import { isRecursive, listIn, targetOf } from './canonical-schema.js';

/** A part counts each time that it is used, so sharing can double the size with each level. */
export const PARTS_MAX = 10_000;

/** The libraries put these into their JSON Schema for us, as keywords with a `$` in front. */
const HIDDEN_RULES = ['refinement', 'transform or pipe', 'limits'] as const;
type HiddenRule = typeof HIDDEN_RULES[number];

export interface Survey {
  readonly hiddenRules: readonly { readonly path: string; readonly rule: HiddenRule }[];
  /** The defaults as text, by the paths of their fields. */
  readonly defaults: Readonly<Record<string, string>>;
}

/** Throws if the schema can't be described, or has more than `PARTS_MAX` parts. */
export function surveySchema(schema: AnySchema): Survey {
  const root = jsonSchemaOf(schema, 'input', LIBRARY_OPTIONS);
  const hiddenRules = new Map<string, Survey['hiddenRules'][number]>();
  const defaults: Record<string, string> = {};
  /** A description has each recursive definition once, and writes out all others. */
  const isWrittenOut = new Map([['#', false]]);
  let parts = 0;

  function follow(reference: string, path: string): void {
    if (isWrittenOut.get(reference) === false) return;
    if (!isWrittenOut.has(reference)) isWrittenOut.set(reference, !isRecursive(root, reference));
    visit(targetOf(root, reference), path);
  }

  function visit(part: unknown, path: string): void {
    if (!isObject(part)) return;
    const { $ref, $default } = part;
    if (typeof $ref === 'string') follow($ref, path);
    else if (++parts > PARTS_MAX) throw new Error(TOO_LARGE);
    for (const rule of HIDDEN_RULES) if (part[`$${rule}`]) hiddenRules.set(`${path} ${rule}`, { path, rule });
    if (typeof $default === 'string') defaults[path] = $default;
    else if (part['default'] !== undefined) defaults[path] = textOf(part['default']);
    for (const [step, inner] of partsOf(part)) visit(inner, path + step);
  }

  visit(root, '');
  return { hiddenRules: [...hiddenRules.values()], defaults };
}

const TOO_LARGE = `it has more than ${PARTS_MAX.toLocaleString('en')} parts, counting a shared one each time that it is used. ` +
  'Move the largest fields to a table or a mutation of their own';

function* partsOf(schema: JsonObject): Generator<readonly [step: string, part: unknown]> {
  const { properties, prefixItems, items, additionalProperties, propertyNames } = schema;
  for (const [name, field] of Object.entries(Object(properties))) yield [`.${name}`, field];
  for (const [at, item] of listIn(prefixItems).entries()) yield [`[${at}]`, item];
  yield ['[]', items];
  yield ['.*', additionalProperties];
  yield ['.(key)', propertyNames];
  for (const variant of ['anyOf', 'oneOf', 'allOf'].flatMap((name) => listIn(schema[name]))) yield ['', variant];
}

const textOf = (value: unknown): string =>
  inspect(value, { breakLength: Infinity, compact: true, depth: null, sorted: true });

const marked = (json: object, rule: HiddenRule): object => ({ ...json, [`$${rule}`]: true });

interface ZodDefinition {
  readonly type?: string;
  readonly check?: string;
  readonly checks?: readonly { readonly _zod: { readonly def: ZodDefinition } }[];
  /** A getter, which calls the app's function if the default is one. */
  readonly defaultValue?: unknown;
}

function zodKeywords(def: ZodDefinition): object {
  const { type, checks = [], defaultValue } = def;
  const kinds = checks.map(({ _zod }) => _zod.def.check);
  let keywords: object = {};
  if (kinds.includes('custom')) keywords = marked(keywords, 'refinement');
  if (type === 'pipe') keywords = marked(keywords, 'transform or pipe');
  const hasLimits = (type === 'date' || type === 'bigint') && kinds.some((kind) => kind !== 'custom');
  if (hasLimits) keywords = marked(keywords, 'limits');
  if (defaultValue === undefined) return keywords;
  // A new ID or the present date would look like a change in every run.
  const isFixed = !(defaultValue instanceof Date) && sameValue(defaultValue, def.defaultValue);
  return { ...keywords, default: undefined, $default: isFixed ? textOf(defaultValue) : undefined };
}

interface ValibotAction {
  readonly valibotAction: { readonly kind: string; readonly type: string };
  readonly jsonSchema: object;
  /** Set if JSON Schema can't express the action. */
  readonly errors?: readonly string[];
}

function valibotKeywords({ valibotAction, jsonSchema, errors }: ValibotAction): object | undefined {
  if (errors === undefined) return undefined;
  if (valibotAction.kind === 'transformation') return marked(jsonSchema, 'transform or pipe');
  return marked(jsonSchema, valibotAction.type.endsWith('_value') ? 'limits' : 'refinement');
}

interface ArkFallback {
  readonly code: string;
  readonly base: object;
  readonly after?: Date;
  readonly before?: Date;
}

function arkKeywords({ code, base, after, before }: ArkFallback): object {
  if (code === 'predicate') return marked(base, 'refinement');
  return after ?? before ? marked(base, 'limits') : base;
}

const LIBRARY_OPTIONS: Readonly<Record<string, object>> = {
  zod: {
    unrepresentable: 'any',
    reused: 'ref',
    override: (part: { zodSchema: { _zod: { def: ZodDefinition } }; jsonSchema: object }) =>
      void Object.assign(part.jsonSchema, zodKeywords(part.zodSchema._zod.def)),
  },
  arktype: { fallback: arkKeywords },
  valibot: { errorMode: 'ignore', typeMode: 'ignore', overrideAction: valibotKeywords },
};
