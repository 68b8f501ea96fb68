import type { Transport } from '@oxbow/sdk';

/** The same transport, which also shows each frame of the server to `onFrame`. */
export const overheard = (transport: Transport, onFrame: (frame: string) => void): Transport => ({
  ...transport,
  connect: (events, address) => transport.connect({
    opened: (link) => events.opened(link),
    closed: (reason) => events.closed(reason),
    received: (frame) => {
      onFrame(frame);
      events.received(frame);
    },
  }, address),
});
