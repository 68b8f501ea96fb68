/**
 * Ends a response whose request may still be arriving, as after a refusal. Closing a socket with
 * unread bytes resets the connection, so the sender's write fails before it has seen the answer.
 * nginx then takes the node for dead, and leaves it out for all users. So the answer is sent
 * immediately, but the response ends only when the rest of the body has been discarded.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { socketLimits } from '../../clients/limits.js';

/** An event of the response: it has its whole answer, and only waits for the request to end. */
export const DISCARDING = Symbol('discarding');

/** Several times the largest body of any route. */
export const DISCARDED_BYTES_MAX = 32 * 1024 * 1024;

export const hasBody = ({ headers }: IncomingMessage): boolean =>
  Number(headers['content-length']) > 0 || 'transfer-encoding' in headers;

/** The headers must give the length of the body, so that the client need not wait for the end. */
export function endResponse(response: ServerResponse, body: string | Uint8Array = ''): void {
  const { req: request } = response;
  const isStream = request.httpVersionMajor >= 2;
  const mayHaveBody = isStream || hasBody(request);
  if (!mayHaveBody || request.complete || request.destroyed) return void response.end(body);
  // In HTTP/2, the end of a response closes no socket.
  if (isStream) response.end(body);
  else if (body.length === 0 || request.method === 'HEAD') response.flushHeaders();
  else response.write(body);

  const { socket } = request;
  const cut = (): void => void socket.destroy();
  // A browser reads the answer only after its upload, which takes minutes on a slow link.
  const silence = setTimeout(cut, socketLimits.transferSilentMs).unref();
  const deadline = setTimeout(cut, socketLimits.keepAliveMs).unref();
  let bytes = 0;
  request.on('data', (part: Buffer) => {
    bytes += part.length;
    if (bytes > DISCARDED_BYTES_MAX) cut();
    else silence.refresh();
  });
  const stopTimers = (): void => [silence, deadline].forEach(clearTimeout);
  request.once('close', stopTimers).once('end', () => {
    stopTimers();
    if (!isStream) response.end();
  }).resume();
  response.emit(DISCARDING);
}
