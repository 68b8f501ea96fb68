/**
 * Offers the mutations and queries of an app as tools of the Model Context Protocol. It is the
 * simplest form of the transport Streamable HTTP: each JSON-RPC request is one POST with one JSON
 * answer. There is no session, so any node can answer any request.
 *
 * What a model can correct, such as bad arguments or a rejection, is a tool's result with
 * `isError`. Only a request that breaks the protocol gets an error of JSON-RPC.
 */
import type { AppDefinition } from '@oxbow/sdk/internal';
import type { Requester } from './caller.js';
import { definitionsOf } from './json-schema.js';
import {
  eraOf, fieldsOf, hasHandshake, META, REVISIONS, RPC_ERRORS, WITH_HANDSHAKE,
  type Era, type McpHeaders, type RpcError,
} from './mcp-revisions.js';
import { KEY_SCHEMA, LIST_SPACES, requestSchema, type Offer, type Offers } from './offers.js';
import type { Operations } from './operations.js';
import { isObject, NO_ROOM, type JsonObject, type Reply } from './reply.js';
import type { Respond } from './responder.js';

/** Only 2025-03-26 has batches, but they are accepted in every revision with a handshake. */
const BATCH_MAX = 16;

/** See `Reply` for `shorter`. */
type Answer =
  | { readonly result: object; readonly shorter?: Answer | undefined }
  | { readonly error: RpcError };

interface RpcRequest {
  readonly era: Era;
  readonly method: string;
  readonly params: JsonObject;
}

const error = (code: number, message: string): Answer => ({ error: { code, message } });

/** The reply to a message so broken that it has no id. */
export const rpcFailure = (code: number, message: string): Reply =>
  ({ status: 400, body: { jsonrpc: '2.0', id: null, ...error(code, message) } });

const ACCEPTED: Reply = { status: 202, body: undefined };
/** The app can be updated at any time, and only users with a token may see its tools. */
const NOT_CACHED = { ttlMs: 0, cacheScope: 'private' };

export class Mcp {
  readonly #serverInfo: JsonObject;
  readonly #offers: Offers;
  readonly #operations: Operations;
  readonly #tools: readonly JsonObject[];

  constructor({ name, version }: AppDefinition, offers: Offers, operations: Operations) {
    this.#serverInfo = { name, version: String(version) };
    this.#offers = offers;
    this.#operations = operations;
    this.#tools = [...[...offers.values()].map(toolOf), LIST_TOOL];
  }

  answer(who: Requester, body: unknown, headers: McpHeaders): void {
    const { responder } = who;
    if (!Array.isArray(body)) return this.#message(who, body, headers, responder.send);
    if (body.length === 0 || body.length > BATCH_MAX || !hasHandshake(headers.version)) {
      const message = `A batch must have 1 to ${BATCH_MAX} messages, in one of the versions ${WITH_HANDSHAKE.join(', ')}.`;
      return responder.send(rpcFailure(RPC_ERRORS.request, message));
    }
    responder.sendList(
      body.map((message) => (respond) => this.#message(who, message, headers, respond)), ACCEPTED);
  }

  #message(who: Requester, message: unknown, headers: McpHeaders, respond: Respond): void {
    const { jsonrpc, id, method, params = {}, result, error: failed } = fieldsOf(message);
    const isResponse = method === undefined && (result ?? failed) !== undefined;
    const isNotification = typeof method === 'string' && id === undefined;
    if (jsonrpc === '2.0' && (isResponse || isNotification)) return respond(ACCEPTED);
    if (jsonrpc !== '2.0' || typeof method !== 'string' || !['string', 'number'].includes(typeof id)) {
      return respond(rpcFailure(RPC_ERRORS.request, 'Expected a request of JSON-RPC 2.0, with `id` and `method`.'));
    }
    const era = eraOf(headers, method, params);
    if (typeof era !== 'string') return respond({ status: 400, body: { jsonrpc, id, error: era } });
    const done = (answer: Answer): void => respond(this.#replyOf(era, id, answer));
    if (isObject(params)) this.#request(who, { era, method, params }, done);
    else done(error(RPC_ERRORS.params, '`params` must be an object.'));
  }

  #replyOf(era: Era, id: unknown, answer: Answer): Reply {
    if ('error' in answer) {
      const isUnknown = era === 'stateless' && answer.error.code === RPC_ERRORS.method;
      return { status: isUnknown ? 404 : 200, body: { jsonrpc: '2.0', id, ...answer } };
    }
    const result = era === 'handshake' ? answer.result
      : { ...answer.result, resultType: 'complete', _meta: { [`${META}serverInfo`]: this.#serverInfo } };
    const shorter = answer.shorter && this.#replyOf(era, id, answer.shorter);
    return { status: 200, body: { jsonrpc: '2.0', id, result }, shorter };
  }

  #request(who: Requester, request: RpcRequest, done: (answer: Answer) => void): void {
    const { era, method, params } = request;
    if (method === 'tools/call') return this.#callTool(who, params, done);
    if (method === 'tools/list') return done(this.#listTools(request));
    const about = { capabilities: { tools: {} }, instructions: INSTRUCTIONS };
    if (era === 'stateless' && method === 'server/discover') {
      return done({ result: { supportedVersions: REVISIONS, ...about, ...NOT_CACHED } });
    }
    if (era === 'handshake' && method === 'initialize') {
      const { protocolVersion: asked } = params;
      const protocolVersion = WITH_HANDSHAKE.includes(asked) ? asked : WITH_HANDSHAKE[0];
      return done({ result: { protocolVersion, serverInfo: this.#serverInfo, ...about } });
    }
    if (era === 'handshake' && method === 'ping') return done({ result: {} });
    done(error(RPC_ERRORS.method, 'This server has only tools.'));
  }

  #listTools({ era, params }: RpcRequest): Answer {
    if (params['cursor'] !== undefined) {
      return error(RPC_ERRORS.params, 'All tools are on the first page, so there is no cursor.');
    }
    return {
      result: { tools: this.#tools, ...(era === 'stateless' && NOT_CACHED) },
      shorter: error(RPC_ERRORS.internal, NO_ROOM.message),
    };
  }

  #callTool(who: Requester, params: JsonObject, done: (answer: Answer) => void): void {
    const { name, arguments: given = {} } = params;
    if (!isObject(given)) return done(error(RPC_ERRORS.params, '`arguments` must be an object.'));
    const respond: Respond = (reply) => done(toolAnswer(reply));
    if (name === LIST_SPACES) return this.#operations.listSpaces(who, given, respond);
    const offer = typeof name === 'string' ? this.#offers.get(name) : undefined;
    if (offer === undefined) return done(error(RPC_ERRORS.params, 'There is no tool of this name.'));
    if (offer.kind === 'query') return this.#operations.query(who, offer, given, respond);
    this.#operations.mutate(who, offer, { body: given, isTool: true }, respond);
  }
}

const toolAnswer = ({ status, body, shorter }: Reply): Answer => ({
  result: {
    content: [{ type: 'text', text: JSON.stringify(body) }], structuredContent: body,
    isError: status !== 200,
  },
  shorter: shorter && toolAnswer(shorter),
});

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
