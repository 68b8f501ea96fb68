/**
 * The links of a host over its transports. The replica's state machine gives each link a number and
 * refers to it by this number.
 */
import type { Link, Transport } from '../drivers/transport/transport.js';
import { invariant } from '../protocol/index.js';
import { explain } from '../protocol/data/explain.js';
import type { LinkId } from '../replica/primitives/outputs.js';

interface Attempt {
  link: Link | undefined;
  readonly abandon: () => void;
}

export interface HostLinksEvents {
  opened(id: LinkId, via: Link['via']): void;
  received(id: LinkId, frame: string): void;
  closed(id: LinkId, reason: string): void;
}

export class HostLinks {
  readonly #transports: readonly Transport[];
  readonly #events: HostLinksEvents;
  readonly #links = new Map<LinkId, Attempt>();

  constructor(transports: readonly Transport[], events: HostLinksEvents) {
    this.#transports = transports;
    this.#events = events;
  }

  connect(index: number, id: LinkId, address: string | undefined): void {
    const transport = this.#transports[index];
    invariant(transport, explain('there is such a transport'));
    const attempt: Attempt = {
      link: undefined,
      abandon: transport.connect({
        opened: (link) => {
          if (this.#links.get(id) !== attempt) return link.close();
          attempt.link = link;
          this.#events.opened(id, link.via);
        },
        received: (frame) => {
          if (this.#links.get(id) === attempt) this.#events.received(id, frame);
        },
        closed: (reason) => {
          if (this.#links.delete(id)) this.#events.closed(id, reason);
        },
      }, address),
    };
    this.#links.set(id, attempt);
  }

  send(id: LinkId, frame: string): void {
    this.#links.get(id)?.link?.send(frame);
  }

  cut(id: LinkId, isSilent?: boolean): void {
    const attempt = this.#links.get(id);
    this.#links.delete(id);
    if (isSilent) attempt?.link?.fellSilent?.();
    if (attempt?.link === undefined) attempt?.abandon();
    else attempt.link.close();
  }
}
