/** Puts together what a transport needs for links over HTTP. A page loads it after its start. */
import { systemClock } from '../system-clock.js';
import type { Connect, ConnectOverHttp } from './fallback.js';
import { newPollMemory, PollingSocket } from './polling-socket.js';
import type { OpenSocket } from './transport-websocket.js';
import { untilSocketWorks } from './until-socket-works.js';

/** `over` makes links from a kind of socket, and `socket` connects with a real one. */
export function httpLinks(over: (open: OpenSocket) => Connect, socket: Connect): ConnectOverHttp {
  const memory = newPollMemory();
  return untilSocketWorks(over((url) => new PollingSocket(url, memory)), socket, systemClock);
}
