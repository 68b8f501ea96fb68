/** Describes the routes of an app in OpenAPI 3.1, whose schemas are JSON Schema 2020-12. */
import type { AppDefinition } from '@oxbow/sdk/internal';
import { definitionsOf, sharedDefinitions } from './json-schema.js';
import { KEY_SCHEMA, requestSchema, type Offer, type Offers } from './offers.js';
import type { JsonObject } from './reply.js';

const SCHEMAS = '#/components/schemas/';

const object = (properties: JsonObject, required: readonly string[]): JsonObject =>
  ({ type: 'object', properties, required });
const json = (schema: JsonObject): JsonObject => ({ 'application/json': { schema } });
const response = (description: string, schema: string): JsonObject =>
  ({ description, content: json({ $ref: SCHEMAS + schema }) });

const TYPES = {
  type: 'array', items: { type: 'array', items: {} },
  description: 'The path and type of each value in this body that JSON has no type for, such as a date.',
};

const REPLIES = {
  Committed: object({
    outcome: object({
      kind: { type: 'string', enum: ['applied', 'alternative', 'merged'] },
      index: { type: 'integer', description: 'Which alternative was applied, counted from 0.' },
    }, ['kind']),
    timestamp: { type: 'number', format: 'double', description: 'The time of the commit, in milliseconds since 1970.' },
    rows: {
      type: 'array', description: 'The rows that the call has written in its space. A repeat has none.',
      items: object({
        table: { type: 'string' }, key: {},
        row: { type: ['object', 'null'], additionalProperties: true, description: 'Null if the row was deleted.' },
      }, ['table', 'key', 'row']),
    },
    ids: {
      type: 'array', description: 'The generated IDs in the keys of new rows, if the call has an idempotency key. A repeat has them too.',
      items: object({ table: { type: 'string' }, id: { type: 'string' } }, ['table', 'id']),
    },
    hasMoreIds: { type: 'boolean', description: 'True if the call has generated more IDs than the 1,000 in `ids`.' },
    truncated: { type: 'boolean', description: 'True if `rows` and `ids` are left out because the user has too many unread answers.' },
    repeated: { type: 'boolean', description: 'True if an earlier call with this key has taken effect.' },
    types: TYPES,
  }, ['outcome']),
  Rejected: object({
    outcome: object(
      { kind: { type: 'string', enum: ['rejected'] }, code: { type: 'string' }, detail: {} },
      ['kind', 'code']),
    types: TYPES,
  }, ['outcome']),
  QueryResult: object({ value: {}, types: TYPES }, ['value']),
  Problem: object({ code: { type: 'string' }, message: { type: 'string' } }, ['code', 'message']),
};

const PROBLEMS = {
  400: response('The request or its arguments are not valid.', 'Problem'),
  401: response('The token is missing, not valid or expired.', 'Problem'),
  403: response('The user has no right to the space.', 'Problem'),
  429: response('The user has too many requests under way, or has used up their quota.', 'Problem'),
  default: response('Another failure.', 'Problem'),
};

const MUTATION_RESPONSES = {
  200: response('The call is committed.', 'Committed'),
  409: response('The call was rejected, by the mutation or by the server. Nothing was written.', 'Rejected'),
  422: response('The idempotency key was used for another call.', 'Problem'),
  503: response('Try again. After `call-unconfirmed` the call may have taken effect, so use the same key.', 'Problem'),
  ...PROBLEMS,
};

const QUERY_RESPONSES = {
  200: response('The result of the query.', 'QueryResult'),
  422: response('The query has failed, or its result is too large.', 'Problem'),
  503: response('A space has given no answer. Try again.', 'Problem'),
  ...PROBLEMS,
};

/** The document has no `servers`, so its paths belong to the host from which it was fetched. */
export function openApiOf(app: Pick<AppDefinition, 'name' | 'version'>, offers: Offers): JsonObject {
  const all = [...offers.values()];
  const taken = [...Object.keys(REPLIES), ...all.map(({ name }) => `${name}Args`)];
  const shared = sharedDefinitions(all.map(({ args }) => args ?? {}), taken);
  const args = all.flatMap(({ name, args: schema }) =>
    (schema ? Object.entries(definitionsOf(schema, `${name}Args`, SCHEMAS, shared)) : []));
  return {
    openapi: '3.1.0',
    info: { title: app.name, version: String(app.version) },
    security: [{ token: [] }],
    paths: Object.fromEntries(all.map((offer) => [
      `/sync/${offer.kind === 'mutation' ? 'call' : 'query'}/${offer.name}`, { post: operationOf(offer) },
    ])),
    components: {
      securitySchemes: { token: { type: 'http', scheme: 'bearer' } },
      schemas: { ...REPLIES, ...Object.fromEntries(args) },
    },
  };
}

function operationOf(offer: Offer): JsonObject {
  const { kind, name, description, version } = offer;
  const body = (more: JsonObject): JsonObject => {
    const args = offer.args && { $ref: `${SCHEMAS}${name}Args` };
    return { required: true, content: json(requestSchema(offer, args, more)) };
  };
  if (kind === 'query') {
    const at = { type: 'number', format: 'double', description: 'Asks the rows as they were at this timestamp.' };
    const requestBody = body({ at });
    return { operationId: name, description, requestBody, responses: QUERY_RESPONSES };
  }
  const { description: about, ...key } = KEY_SCHEMA;
  return {
    operationId: name, description,
    parameters: [{ name: 'Idempotency-Key', in: 'header', description: about, schema: key }],
    requestBody: body({
      version: {
        type: 'integer', minimum: 1, maximum: version, default: version,
        description: 'The version of the arguments. If you send it, a later version of the app upgrades them.',
      },
    }),
    responses: MUTATION_RESPONSES,
  };
}
