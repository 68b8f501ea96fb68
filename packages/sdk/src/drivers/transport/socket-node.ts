/** Node's WebSocket, from `ws`. It is slow to load, so only a program with a server loads it. */
// This import must come before that of `ws`.
import { takeRequireBack } from './lent-require.js';
import { WebSocket } from 'ws';
import * as limits from '../../protocol/data/limits.js';

takeRequireBack();

/** On a dead connection, `ws` would keep the process alive for 30 s after the replica's `close`. */
const CLOSE_MS = 500;

export function openSocket(url: string, protocol: string): WebSocket {
  // An import of these modules would also load Node's `fetch`.
  const http = /^wss:/i.test(url)
    ? process.getBuiltinModule('node:https') : process.getBuiltinModule('node:http');
  const options = {
    maxPayload: limits.frameBytesMax,
    perMessageDeflate: false,
    handshakeTimeout: limits.connectTimeoutMs,
    closeTimeout: CLOSE_MS,
    // Without an agent, `ws` connects directly. The global ones follow `NODE_USE_ENV_PROXY`.
    agent: http.globalAgent,
  };
  return new WebSocket(url, protocol, options);
}
