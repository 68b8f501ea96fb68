/**
 * The host's side of a `ConnectionTable`, for a group and for the router alike: it numbers the
 * links, passes their events to the machine, and carries out what connections ask for.
 */
import type { Claims, ConnectionOutputs, LinkId, Refusal } from '../../clients/outputs.js';
import type { ServerLink, ServerLinkEvents } from '../../drivers/client-links/server-link.js';
import type { Logger } from '../../drivers/process/log.js';
import type { Meter } from '../../drivers/process/metrics.js';
import type { Verifier } from '../../drivers/tokens/auth.js';

export interface ClientSocketsParts {
  readonly verifier: Verifier;
  readonly logger: Logger;
  readonly meter?: Meter;
  readonly search?: ConnectionOutputs['search'];
  readonly watchHeads?: ConnectionOutputs['watchHeads'];
}

interface ConnectionInputs {
  verified(id: LinkId, result: Claims | Refusal, now: number): void;
  frame(id: LinkId, text: string, now: number): void;
  linkClosed(id: LinkId, now: number): void;
}

/** Runs a step of the machine: at once, or after the step that is running. */
type Input<Machine> = (step: (machine: Machine, now: number) => void) => void;

export class ClientSockets<Machine extends ConnectionInputs> {
  readonly outputs: ConnectionOutputs;
  readonly #meter: Meter | undefined;
  readonly #input: Input<Machine>;
  readonly #links = new Map<LinkId, ServerLink>();
  /** The router has counted these links. */
  readonly #forwarded = new Set<LinkId>();
  #lastLink = 0;

  constructor(parts: ClientSocketsParts, input: Input<Machine>) {
    const { verifier, logger, meter, search, watchHeads } = parts;
    this.#meter = meter;
    this.#input = input;
    this.outputs = {
      send: (id, frame) => this.#links.get(id)?.send(frame),
      compress: (id, withPast) => this.#links.get(id)?.compress?.(withPast),
      closeLink: (id, code) => this.#forget(id, code)?.close(code),
      verify: (id, token, replica) => verifier.verify(token, replica, (result) => {
        if (!('code' in result)) this.#links.get(id)?.letIn?.(result.expiresAtMs, result.user);
        else if (result.cause !== undefined) logger.log('error', result.code, { error: result.cause });
        input((machine, now) => machine.verified(id, result, now));
      }),
      search: search && ((wanted, done) => search(wanted, (found) => input(() => done(found)))),
      watchHeads: watchHeads &&
        ((claims, send) => watchHeads(claims, (id, answer) => input(() => send(id, answer)))),
      log: (level, event, fields) => {
        const { link } = fields;
        const address = typeof link === 'number' ? this.#links.get(link)?.address : undefined;
        logger.log(level, event, address === undefined ? fields : { ...fields, address });
      },
    };
  }

  /** `open` tells the machine of the new link. */
  accept(
    link: ServerLink, open: (machine: Machine, id: LinkId, now: number) => void,
    isForwarded = false,
  ): ServerLinkEvents {
    const id = ++this.#lastLink;
    this.#links.set(id, link);
    if (isForwarded) this.#forwarded.add(id);
    this.#input((machine, now) => open(machine, id, now));
    return {
      received: (frame) => {
        if (this.#links.has(id)) this.#input((machine, now) => machine.frame(id, frame, now));
      },
      closed: (code) => {
        if (!this.#links.has(id)) return;
        this.#input((machine, now) => {
          // The machine logs the end with the client's address, so the link is forgotten last.
          machine.linkClosed(id, now);
          this.#forget(id, code);
        });
      },
    };
  }

  /** Closes all links without telling the machine. */
  closeAll(code: string): void {
    for (const link of this.#links.values()) link.close(code);
    this.#links.clear();
    this.#forwarded.clear();
  }

  #forget(id: LinkId, code: string): ServerLink | undefined {
    const link = this.#links.get(id);
    if (this.#links.delete(id) && !this.#forwarded.delete(id)) this.#meter?.linkClosed(code);
    return link;
  }
}
