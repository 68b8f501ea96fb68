/** What an app offers over HTTP: its mutations and queries that have a `description`. */
import type { AppDefinition } from '@oxbow/sdk/model';
import { CALL_KEY_CHARS_MAX } from '@oxbow/sdk/internal';
import { errorMessage, limits, OxbowError } from '@oxbow/sdk/protocol';
import { queryNames, queryOf } from '@oxbow/sdk/several-spaces';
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
  readonly hasDates: boolean;
}

/** By name, which is also that of the MCP tool and of the operation in OpenAPI. */
export type Offers = ReadonlyMap<string, Offer>;

/** The name of the MCP tool that every app has. */
export const LIST_SPACES = 'listSpaces';

interface Definition {
  readonly description?: unknown;
  readonly version?: number;
  readonly args?: DescribedSchema | undefined;
}

/** Errors: `bad-app`. */
export function offersOf(app: AppDefinition): Offers {
  const offers = new Map<string, Offer>();
  const add = (kind: Offer['kind'], name: string, definition: Definition): void => {
    const { description, version = 1, args: schema } = definition;
    if (description === undefined) return;
    const refuse = (why: string): OxbowError =>
      new OxbowError('bad-app', `Cannot offer the ${kind} '${name}' over HTTP: ${why}`);
    if (typeof description !== 'string') throw refuse('its description is not a string.');
    if (offers.has(name) || name === LIST_SPACES) {
      throw refuse('another tool has the same name. Rename it, or remove its description.');
    }
    try {
      const args = schema && jsonSchemaOf(schema);
      offers.set(name, { kind, name, description, version, args, hasDates: hasDates(args ?? {}) });
    } catch (error) {
      throw refuse(`the schema of its arguments has no JSON Schema (${errorMessage(error)}). ` +
        'Describe plain JSON and dates with a library such as Zod 4.2, or remove the description.');
    }
  };
  for (const [name, definition] of app.definitions) add('mutation', name, definition);
  for (const name of queryNames(app)) add('query', name, queryOf(app, name));
  return offers;
}

const SPACE = { type: 'string', minLength: 1, maxLength: limits.spaceCharsMax };

export const KEY_SCHEMA = {
  type: 'string', minLength: 1, maxLength: CALL_KEY_CHARS_MAX,
  description: 'Makes it safe to repeat the call: for seven days, calls with the same key take effect once. ' +
    'Use a new unique key, such as a UUID, for each new call.',
};

/** The schema of a request. `args` is the schema of the arguments, or a reference to it. */
export function requestSchema(
  offer: Offer, args: JsonObject | undefined, more: JsonObject,
): JsonObject {
  const where = offer.kind === 'mutation' ? {
    space: { ...SPACE, description: 'The name of the space in which the mutation runs.' },
  } : {
    spaces: {
      description: 'The names of the spaces to ask, or a pattern such as team/*.',
      anyOf: [{ type: 'array', items: SPACE, maxItems: callLimits.querySpacesMax }, SPACE],
    },
  };
  const needed = { ...where, ...(args && { args }) };
  return {
    type: 'object', properties: { ...needed, ...more }, required: Object.keys(needed),
    additionalProperties: false,
  };
}
