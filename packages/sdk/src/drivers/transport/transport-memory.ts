/**
 * A link between two ends in one process, for tests and for replicas that sync within one process.
 * It guarantees the same as a real link and no more: events come in a later turn, frames in order,
 * and `closed` once at each end.
 */
import type { Clock } from '../clock.js';
import type { Link, LinkEvents, Transport } from './transport.js';
import { mustKnowOptions } from '../../protocol/data/known-options.js';

/** The options of {@link memoryTransport}. */
export interface MemoryTransportOptions {
  /** The name that `health.links` shows. Default: `memory`. */
  readonly name?: string;
  /** Schedules the delivery of events. */
  readonly clock: Pick<Clock, 'soon'>;
  /**
   * Called with the other end of the link for each connection attempt. Return the event handlers
   * for that end, or undefined to refuse the attempt.
   */
  readonly accept: (link: Link) => LinkEvents | undefined;
  /** The token that the replica presents when it connects. */
  readonly token?: string;
}

/** Creates a transport whose two ends are in the same process, without a network. */
export function memoryTransport(options: MemoryTransportOptions): Transport {
  mustKnowOptions('memoryTransport', options, {
    name: true, clock: true, accept: true, token: true,
  });
  const { clock, token } = options;
  const transport: Transport = {
    name: options.name ?? 'memory',
    connect(events) {
      const wire = new Wire(clock, events);
      clock.soon(() => wire.open(options.accept));
      return () => wire.abandon();
    },
  };
  if (token === undefined) return transport;
  return { ...transport, token: (done) => clock.soon(() => done(token)) };
}

class Wire {
  readonly #clock: Pick<Clock, 'soon'>;
  #near: LinkEvents | undefined;
  #far: LinkEvents | undefined;

  constructor(clock: Pick<Clock, 'soon'>, near: LinkEvents) {
    this.#clock = clock;
    this.#near = near;
  }

  open(accept: (link: Link) => LinkEvents | undefined): void {
    if (this.#near === undefined) return;
    this.#far = accept({
      send: (frame) => this.#clock.soon(() => this.#near?.received(frame)),
      close: () => this.#close('closed by the other side', 'closed'),
    });
    if (this.#far === undefined) {
      this.#close('refused', 'refused');
      return;
    }
    this.#near.opened({
      send: (frame) => this.#clock.soon(() => this.#far?.received(frame)),
      close: () => this.#close('closed', 'closed by the other side'),
    });
  }

  /**
   * Ends the attempt. The end that has connected gets no more events. For the other end it looks
   * like a broken connection.
   */
  abandon(): void {
    this.#near = undefined;
    this.#close('', 'closed by the other side');
  }

  #close(nearReason: string, farReason: string): void {
    this.#clock.soon(() => {
      const [near, far] = [this.#near, this.#far];
      this.#near = undefined;
      this.#far = undefined;
      near?.closed(nearReason);
      far?.closed(farReason);
    });
  }
}
