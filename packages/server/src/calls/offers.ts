/** What an app offers over HTTP: its mutations and queries that have a `description`. */
import {
  CALL_KEY_CHARS_MAX, errorMessage, limits, OxbowError, queryNames, queryOf, type AppDefinition,
} from '@oxbow/sdk/internal';
import { hasDates, jsonSchemaOf, type DescribedSchema } from './json-schema.js';
import { callLimits } from './limits.js';
import type { JsonObject } from './reply.js';

export interface Offer {
  readonly kind: 'mutation' | 'query';
  readonly name: string;
  readonly description: string;
  /** The version of a mutation's arguments. */
  readonly version: number;
  /** The JSON Schema of the arguments. Undefined: it takes none. */
  readonly args: JsonObject | undefined;
  readonly needsArgs: boolean;
  /** By version, those of its schemas that are known. Null: that one has no dates. */
  readonly dated: ReadonlyMap<number, JsonObject | null>;
}

/** By name, which is also that of the MCP tool and of the operation in OpenAPI. */
export type Offers = ReadonlyMap<string, Offer>;

/** The name of the MCP tool that every app has. */
export const LIST_SPACES = 'listSpaces';

interface Definition {
  readonly description?: unknown;
  readonly version?: number;
  readonly args?: DescribedSchema | undefined;
  readonly olderArgs?: Readonly<Record<number, DescribedSchema>>;
}

/** Errors: `bad-app`. */
export function offersOf(app: AppDefinition): Offers {
  const offers = new Map<string, Offer>();
  const add = (kind: Offer['kind'], name: string, definition: Definition): void => {
    const { description, version = 1, args: schema, olderArgs = {} } = definition;
    if (description === undefined) return;
    const refuse = (why: string): OxbowError =>
      new OxbowError('bad-app', `Cannot offer the ${kind} '${name}' over HTTP: ${why}`);
    if (typeof description !== 'string') throw refuse('its description is not a string.');
    if (offers.has(name) || name === LIST_SPACES) {
      throw refuse('another tool has the same name. Rename it, or remove its description.');
    }
    try {
      const args = schema && jsonSchemaOf(schema);
      const dated = new Map(Object.entries(olderArgs)
        .map(([older, one]) => [Number(older), ifDated(jsonSchemaOf(one))]));
      dated.set(version, ifDated(args ?? {}));
      const needsArgs = schema !== undefined && !takesNothing(schema);
      offers.set(name, { kind, name, description, version, args, needsArgs, dated });
    } catch (error) {
      throw refuse(`the schema of its arguments has no JSON Schema (${errorMessage(error)}). ` +
        'Use only plain JSON and dates (docs/backend/calls.md), or remove the description.');
    }
  };
  for (const [name, definition] of app.definitions) add('mutation', name, definition);
  for (const name of queryNames(app)) add('query', name, queryOf(app, name));
  return offers;
}

function takesNothing({ '~standard': standard }: DescribedSchema): boolean {
  try {
    const result = standard.validate(undefined);
    return 'value' in result && !('issues' in result && result.issues !== undefined);
  } catch {
    // A check of the app that throws refuses the arguments, too.
    return false;
  }
}

const ifDated = (schema: JsonObject): JsonObject | null => (hasDates(schema) ? schema : null);

const SPACE = { type: 'string', minLength: 1, maxLength: limits.spaceCharsMax };

export const KEY_SCHEMA = {
  type: 'string', minLength: 1, maxLength: CALL_KEY_CHARS_MAX,
  description: 'Makes it safe to repeat the call: for seven days, calls with the same key take effect once. ' +
    'Use a new unique key, such as a UUID, for each new call.',
};

/**
 * The schema of a request. `args` is the schema of the arguments, or a reference to it. The other
 * two have further fields.
 */
export function requestSchema(
  offer: Offer, args: JsonObject | undefined, optional: JsonObject, required: JsonObject = {},
): JsonObject {
  const where = offer.kind === 'mutation' ? {
    space: { ...SPACE, description: 'The name of the space in which the mutation runs.' },
  } : {
    spaces: {
      description: 'The spaces to ask: their names, or patterns that end in a star, such as team/*.',
      type: 'array', items: SPACE, maxItems: callLimits.querySpacesMax,
    },
  };
  return {
    type: 'object', properties: { ...where, ...(args && { args }), ...required, ...optional },
    required: [...Object.keys(where), ...offer.needsArgs ? ['args'] : [], ...Object.keys(required)],
    additionalProperties: false,
  };
}
