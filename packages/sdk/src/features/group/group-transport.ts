/**
 * To the replica, the primary is a server like any other. This transport leads to the server on
 * this device, or into a tunnel to the primary. While there is neither, each attempt fails, and the
 * peers take over as they do for a server that is away.
 */
import type { Clock } from '../../drivers/clock.js';
import { memoryTransport } from '../../drivers/transport/transport-memory.js';
import type { LinkEvents, Transport } from '../../drivers/transport/transport.js';
import type { TunnelEnd } from './machine/group-link.js';

export interface WayToPrimary {
  readonly token: string | undefined;
  /** Returns the server's end. Undefined: the primary is not reached. */
  connect(client: TunnelEnd): TunnelEnd | undefined;
}

export class GroupTransport implements Transport {
  readonly name: string;
  readonly #clock: Pick<Clock, 'soon'>;
  readonly #inner: Transport;
  /**
   * `DeviceGroupHost` sets it. A replica gets its transports before it has a host.
   * @internal
   */
  way: WayToPrimary | undefined;

  constructor(name: string, clock: Pick<Clock, 'soon'>) {
    this.name = name;
    this.#clock = clock;
    this.#inner = memoryTransport({
      clock,
      accept: (link) => {
        const server = this.way?.connect(link);
        return server && {
          opened: () => undefined,
          received: (frame) => server.send(frame),
          closed: () => server.close(),
        };
      },
    });
  }

  /** @hidden */
  connect(events: LinkEvents): () => void {
    return this.#inner.connect({ ...events, closed: () => events.closed('the primary is not reached') });
  }

  /** @hidden */
  token(done: (token: string | undefined) => void): void {
    this.#clock.soon(() => done(this.way?.token));
  }
}
