/**
 * Asks a schema library which rows or arguments a schema allows. Unlike a call over HTTP, a row may
 * hold types that JSON lacks, so they are described by their names. The patterns behind formats
 * such as `email` are left out, because libraries rewrite them from version to version.
 */
import { validate, type AnySchema } from '@oxbow/sdk/internal';
import { jsonSchemaOf } from '../calls/json-schema.js';
import {
  allowsAnything, canonicalSchema, fieldOf, unionOf, type Schema,
} from './canonical-schema.js';

/** Stored rows are a schema's output, so a default doesn't make a field optional. May throw. */
export const describeRows = (schema: AnySchema): Schema =>
  withTransformed(describe(schema, 'output'), describe(schema, 'input'));

export const NO_ARGUMENTS: Schema = { type: 'undefined' };

/** May throw. JSON Schema can't say that the arguments as a whole are optional, so we try that. */
export function describeArguments(schema: AnySchema): Schema {
  const { $defs, ...described } = describe(schema, 'input');
  const variants = acceptsUndefined(schema) ? [described, NO_ARGUMENTS] : [described];
  return { ...unionOf(variants), ...($defs && { $defs }) };
}

function acceptsUndefined(schema: AnySchema): boolean {
  try {
    return validate(schema, undefined).ok;
  } catch {
    // A server also rejects the arguments for which a schema throws.
    return false;
  }
}

function describe(schema: AnySchema, side: 'input' | 'output'): Schema {
  const { vendor } = schema['~standard'];
  const json = jsonSchemaOf(schema, side, LIBRARY_OPTIONS);
  const withoutLibraryPatterns = JSON.stringify(json, (_key, part) => {
    if (typeof part === 'bigint') return String(part);
    return vendor === 'arktype' && typeof part?.format === 'string' ? { ...part, pattern: undefined } : part;
  });
  // Valibot describes a field with a default as optional even in the output.
  const requiresDefaults = side === 'output' && vendor === 'valibot';
  return canonicalSchema(JSON.parse(withoutLibraryPatterns), { requiresDefaults });
}

/**
 * No library knows what a transform returns. But a table's schema must accept its own output, so
 * the input describes such a field too.
 */
function withTransformed(output: Schema, input: Schema | undefined): Schema {
  // The two sides number their definitions separately.
  if (input === undefined || input.$defs !== undefined) return output;
  if (allowsAnything(output)) return input;
  if (output.items) return { ...output, items: withTransformed(output.items, input.items) };
  if (output.properties === undefined) return output;
  const fields = Object.entries(output.properties);
  const required = fields.map(([name]) => name)
    .filter((name) => [output, input].some((side) => side.required?.includes(name)));
  const properties = Object.fromEntries(fields.map(([name, field]) =>
    [name, withTransformed(field, fieldOf(input, name))]));
  return { ...output, properties, ...(required.length > 0 && { required }) };
}

/** The kinds of schemas in Zod and Valibot that JSON has no type for. */
const OTHER_TYPES: Readonly<Record<string, string>> = {
  date: 'Date', bigint: 'bigint', map: 'Map', set: 'Set', undefined: 'undefined', void: 'undefined',
};

interface Named {
  readonly name: string;
}

interface ValibotPart {
  readonly valibotSchema: { readonly type: string; readonly class?: Named };
  readonly jsonSchema: object;
}

interface ZodSchema {
  readonly _zod: {
    readonly def: {
      readonly type?: string;
      readonly checks?: readonly ZodSchema[];
      readonly items?: readonly ZodSchema[];
      readonly rest?: ZodSchema | null;
      readonly keyType?: ZodSchema;
      readonly partial?: boolean;
      readonly format?: string;
      readonly pattern?: RegExp;
      readonly [option: string]: unknown;
    };
    readonly bag?: { readonly Class?: Named };
    readonly optin?: string;
    readonly values?: ReadonlySet<unknown>;
  };
}

/** The keywords that Zod doesn't write, or that its versions write differently. */
function zodKeywords(schema: ZodSchema): object {
  const { def: { type = '', checks = [], items = [], rest, keyType, partial }, bag } = schema._zod;
  switch (type) {
    case 'string':
      return {
        format: undefined, pattern: undefined, allOf: [schema, ...checks].flatMap(zodRules),
      };
    case 'tuple': {
      const minItems = items.filter(({ _zod }) => _zod.optin === undefined).length;
      return { minItems, maxItems: rest ? undefined : items.length };
    }
    case 'record':
      return { required: partial === true ? [] : [...keyType?._zod.values ?? []] };
    default: {
      const name = bag?.Class?.name ?? OTHER_TYPES[type];
      return name === undefined ? {} : { type: name };
    }
  }
}

/** Each option that narrows a format is a rule of its own, so dropping one is a safe change. */
function zodRules({ _zod: { def } }: ZodSchema): object[] {
  const { format, pattern } = def;
  if (format === undefined) return [];
  if (pattern !== undefined && (format === 'regex' || 'fn' in def)) {
    return [{ pattern: pattern.ignoreCase ? `(?i:${pattern.source})` : pattern.source }];
  }
  const options = ['prefix', 'suffix', 'includes', 'version', 'precision', 'offset', 'local', 'protocol', 'hostname']
    .filter((name) => (def[name] ?? true) !== true).map((name) => `${format}, ${name}: ${String(def[name])}`);
  return [format, ...options].map((text) => ({ format: text }));
}

const LIBRARY_OPTIONS: Readonly<Record<string, object>> = {
  zod: {
    unrepresentable: 'any',
    override: ({ zodSchema, jsonSchema }: { zodSchema: ZodSchema; jsonSchema: object }) =>
      void Object.assign(jsonSchema, zodKeywords(zodSchema)),
  },
  arktype: {
    fallback: {
      date: () => ({ type: 'Date' }),
      domain: ({ domain }: { domain: string }) => ({ type: domain }),
      proto: ({ proto }: { proto: Named }) => ({ type: proto.name }),
      default: ({ base }: { base: object }) => base,
    },
  },
  valibot: {
    errorMode: 'ignore',
    overrideSchema: ({ valibotSchema, jsonSchema }: ValibotPart) => {
      if (valibotSchema.type === 'loose_object') return { ...jsonSchema, additionalProperties: {} };
      const type = valibotSchema.class?.name ?? OTHER_TYPES[valibotSchema.type];
      return type === undefined ? undefined : { type };
    },
  },
};
