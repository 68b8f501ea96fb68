/**
 * Connects the caller (calls/caller.ts) to its own node, with links in memory. To the node they
 * look like the WebSockets of devices. The simulation runs this file, too.
 */
import { Caller, type CallerParts, type Connection, type ConnectionEvents } from '../calls/caller.js';
import type { Accept } from '../drivers/client-links/server-link.js';
import type { HostClock } from '../drivers/process/host-clock.js';
import type { Logger } from '../drivers/process/log.js';

export interface NodeCallerParts extends Omit<CallerParts, 'connect'> {
  readonly clock: HostClock;
  readonly accept: Accept;
  readonly logger: Logger;
}

export const nodeCaller = (parts: NodeCallerParts): Caller =>
  new Caller({ ...parts, connect: (address, events) => linkInMemory(parts, address, events) });

function linkInMemory(
  { clock, accept, logger }: NodeCallerParts, address: string | undefined, events: ConnectionEvents,
): Connection {
  let isOpen = true;
  /** The server sends in the middle of its turn, when it cannot take the caller's next frame. */
  const deliver = (event: () => void): void => (clock.last ?? clock.soon)(() => {
    try {
      event();
    } catch (error) {
      logger.log('error', 'internal-error', { error });
      events.closed('internal-error');
    }
  });
  const server = accept({
    ...(address !== undefined && { address }),
    letIn: (expiresAtMs = Infinity) => events.expires(expiresAtMs),
    send: (frame) => deliver(() => events.received(frame)),
    close: (code) => deliver(() => events.closed(code)),
  });
  return {
    send: (frame) => isOpen && server.received(frame),
    close: () => {
      if (isOpen) server.closed('link-closed');
      isOpen = false;
    },
  };
}
