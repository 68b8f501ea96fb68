/**
 * Offers the mutations and queries of an app as tools of the Model Context Protocol. It is the
 * simplest form of the transport Streamable HTTP: each JSON-RPC request is one POST with one JSON
 * answer. There is no session, so any node can answer any request.
 *
 * What a model can correct, such as bad arguments or a rejection, is a tool's result with
 * `isError`. Only a request that breaks the protocol gets an error of JSON-RPC.
 */
import type { AppDefinition } from '@oxbow/sdk/model';
import type { Credentials } from './caller.js';
import { definitionsOf } from './json-schema.js';
import { KEY_SCHEMA, LIST_SPACES, requestSchema, type Offer, type Offers } from './offers.js';
import type { Operations } from './operations.js';
import { isObject, type JsonObject, type Reply } from './reply.js';

const NEWEST = '2025-11-25';
const VERSIONS: readonly unknown[] = [NEWEST, '2025-06-18', '2025-03-26'];
/** Only the oldest of these versions has batches. */
const BATCH_MAX = 16;

export const RPC_ERRORS = { parse: -32700, request: -32600, method: -32601, params: -32602 };

type Answer = { readonly result: object } | { readonly error: object };

const error = (code: number, message: string): Answer => ({ error: { code, message } });

/** The reply to a message so broken that it has no id. */
export const rpcFailure = (code: number, message: string): Reply =>
  ({ status: 400, body: { jsonrpc: '2.0', id: null, ...error(code, message) } });

const ACCEPTED: Reply = { status: 202, body: undefined };

export class Mcp {
  readonly #app: Pick<AppDefinition, 'name' | 'version'>;
  readonly #offers: Offers;
  readonly #operations: Operations;
  readonly #tools: readonly JsonObject[];

  constructor(app: AppDefinition, offers: Offers, operations: Operations) {
    this.#app = app;
    this.#offers = offers;
    this.#operations = operations;
    this.#tools = [...[...offers.values()].map(toolOf), LIST_TOOL];
  }

  /** `version`: the header `MCP-Protocol-Version`. */
  answer(
    who: Credentials, body: unknown, version: string | undefined, respond: (reply: Reply) => void,
  ): void {
    const isGreeting = isObject(body) && body['method'] === 'initialize';
    if (version !== undefined && !VERSIONS.includes(version) && !isGreeting) {
      return respond(rpcFailure(RPC_ERRORS.request, `This server speaks the versions ${VERSIONS.join(', ')} of MCP.`));
    }
    if (!Array.isArray(body)) return this.#message(who, body, respond);
    if (body.length === 0 || body.length > BATCH_MAX) {
      return respond(rpcFailure(RPC_ERRORS.request, `A batch must have 1 to ${BATCH_MAX} messages.`));
    }
    const next = (at: number, answers: readonly object[]): void => {
      if (at === body.length) {
        return respond(answers.length === 0 ? ACCEPTED : { status: 200, body: answers });
      }
      this.#message(who, body[at], (reply) =>
        next(at + 1, reply.body === undefined ? answers : [...answers, reply.body]));
    };
    next(0, []);
  }

  #message(who: Credentials, message: unknown, respond: (reply: Reply) => void): void {
    const { jsonrpc, id, method, params = {}, result, error: failed } =
      isObject(message) ? message : NO_FIELDS;
    const isResponse = method === undefined && (result ?? failed) !== undefined;
    const isNotification = typeof method === 'string' && id === undefined;
    if (jsonrpc === '2.0' && (isResponse || isNotification)) return respond(ACCEPTED);
    if (jsonrpc !== '2.0' || typeof method !== 'string' || !['string', 'number'].includes(typeof id)) {
      return respond(rpcFailure(RPC_ERRORS.request, 'Expected a request of JSON-RPC 2.0, with `id` and `method`.'));
    }
    const done = (answer: Answer): void =>
      respond({ status: 200, body: { jsonrpc, id, ...answer } });
    if (isObject(params)) this.#request(who, method, params, done);
    else done(error(RPC_ERRORS.params, '`params` must be an object.'));
  }

  #request(
    who: Credentials, method: string, params: JsonObject, done: (answer: Answer) => void,
  ): void {
    switch (method) {
      case 'initialize': {
        const { protocolVersion: asked } = params;
        const { name, version } = this.#app;
        return done({
          result: {
            protocolVersion: VERSIONS.includes(asked) ? asked : NEWEST,
            capabilities: { tools: {} }, serverInfo: { name, version: String(version) },
            instructions: INSTRUCTIONS,
          },
        });
      }
      case 'ping':
        return done({ result: {} });
      case 'tools/list':
        return done(params['cursor'] === undefined ? { result: { tools: this.#tools } }
          : error(RPC_ERRORS.params, 'All tools are on the first page, so there is no cursor.'));
      case 'tools/call':
        return this.#callTool(who, params, done);
      default:
        return done(error(RPC_ERRORS.method, 'This server has only tools.'));
    }
  }

  #callTool(who: Credentials, params: JsonObject, done: (answer: Answer) => void): void {
    const { name, arguments: given = {} } = params;
    if (!isObject(given)) return done(error(RPC_ERRORS.params, '`arguments` must be an object.'));
    const respond = ({ status, body }: Reply): void => done({
      result: {
        content: [{ type: 'text', text: JSON.stringify(body) }], structuredContent: body,
        isError: status !== 200,
      },
    });
    if (name === LIST_SPACES) return this.#operations.listSpaces(who, given, respond);
    const offer = typeof name === 'string' ? this.#offers.get(name) : undefined;
    if (offer === undefined) return done(error(RPC_ERRORS.params, 'There is no tool of this name.'));
    if (offer.kind === 'query') return this.#operations.query(who, offer, given, respond);
    this.#operations.mutate(who, offer, { body: given, isTool: true }, respond);
  }
}

const NO_FIELDS: JsonObject = {};

const INSTRUCTIONS = `The data of this app is divided into spaces, and each tool works on the spaces that you name. ` +
  `${LIST_SPACES} tells you which spaces this user has.`;

function toolOf(offer: Offer): JsonObject {
  const { kind, name, description, version } = offer;
  const definitions = offer.args && definitionsOf(offer.args, 'args', '#/$defs/');
  const request = requestSchema(
    offer, definitions?.['args'], kind === 'mutation' ? { key: KEY_SCHEMA } : {},
    version === 1 ? {} : { version: { type: 'integer', minimum: version, maximum: version, description: `Always ${version}.` } });
  // Some models cannot follow references, so there are none unless the app's schema has some.
  const hasReferences = JSON.stringify(definitions ?? {}).includes('"$ref"');
  return {
    name, description, inputSchema: hasReferences ? { ...request, $defs: definitions } : request,
    annotations: { readOnlyHint: kind === 'query', openWorldHint: false },
  };
}

const LIST_TOOL: JsonObject = {
  name: LIST_SPACES,
  description: 'Lists the names of the spaces that this user can read. If the result has `hasMore`, call it again with `after`.',
  inputSchema: {
    type: 'object', additionalProperties: false,
    properties: {
      pattern: { type: 'string', description: 'A prefix and *, such as team/*. By default, all spaces are listed.' },
      after: { type: 'string', description: 'The last name of the previous result.' },
    },
  },
  annotations: { readOnlyHint: true, openWorldHint: false },
};
