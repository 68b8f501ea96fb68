/**
 * Finds out which revision of MCP a request speaks. Until 2025-11-25, a client began with
 * `initialize`. Since 2026-07-28 there is no such handshake: each request names its revision in
 * `_meta`, and repeats parts of its body in headers, by which a gateway may route or refuse it.
 */
import { isObject, type JsonObject } from './reply.js';

const STATELESS = '2026-07-28';
/** The newest comes first. */
export const WITH_HANDSHAKE: readonly unknown[] = ['2025-11-25', '2025-06-18', '2025-03-26'];
export const REVISIONS = [STATELESS, ...WITH_HANDSHAKE];
export const META = 'io.modelcontextprotocol/';

export const RPC_ERRORS = {
  parse: -32700, request: -32600, method: -32601, params: -32602, internal: -32603,
  headers: -32020, revision: -32022,
};

export interface RpcError {
  readonly code: number;
  readonly message: string;
  readonly data?: object;
}

/** `MCP-Protocol-Version`, `Mcp-Method` and `Mcp-Name`. */
export type McpHeaders = Readonly<Record<'version' | 'method' | 'name', string | undefined>>;

export type Era = 'handshake' | 'stateless';

export function eraOf(headers: McpHeaders, method: string, params: unknown): Era | RpcError {
  const { _meta: given, name } = fieldsOf(params);
  const meta = fieldsOf(given);
  const named = meta[`${META}protocolVersion`];
  if (named === undefined && method === 'initialize') return 'handshake';
  if (hasHandshake(named) && hasHandshake(headers.version)) return 'handshake';
  if (named !== undefined && named !== headers.version) return mismatch('MCP-Protocol-Version');
  if (headers.version !== STATELESS) {
    return {
      code: RPC_ERRORS.revision, data: { supported: REVISIONS, requested: headers.version },
      message: `This server speaks the versions ${REVISIONS.join(', ')} of MCP.`,
    };
  }
  if (named === undefined || !isObject(meta[`${META}clientCapabilities`])) {
    const message = `\`params._meta\` must have ${META}protocolVersion and ${META}clientCapabilities.`;
    return { code: RPC_ERRORS.params, message };
  }
  if (headers.method !== method) return mismatch('Mcp-Method');
  return method === 'tools/call' && headers.name !== name ? mismatch('Mcp-Name') : 'stateless';
}

/** Clients of the oldest revision name no version. */
export const hasHandshake = (version: unknown): boolean =>
  version === undefined || WITH_HANDSHAKE.includes(version);

export const fieldsOf = (value: unknown): JsonObject => (isObject(value) ? value : {});

const mismatch = (header: string): RpcError =>
  ({ code: RPC_ERRORS.headers, message: `The header ${header} is missing, or differs from the body.` });
