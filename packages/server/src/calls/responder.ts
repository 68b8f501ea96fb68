/**
 * Sends the answer to one request, and counts its memory from the first result of a space until the
 * response has closed. A request of a hundred bytes can have an answer of megabytes, which its
 * caller may never read. When an answer must give way (clients/fair-memory.ts):
 *
 * | it is | what happens |
 * | --- | --- |
 * | being collected | the query stops, and is refused |
 * | complete | its `shorter` form is sent |
 * | being sent | the response is cut |
 */
import type { FairMemory, Tenant } from '../clients/fair-memory.js';
import { callLimits } from './limits.js';
import { textOf, type Reply, type ReplyText } from './reply.js';

/** The driver's side of a response. Each request ends with one call of `send` or `endPieces`. */
export interface Outlet {
  bytesOf(text: string): number;
  send(reply: ReplyText): void;
  /** Sends a piece of a reply with the status 200. Calls `sent` later, even after a cut. */
  sendPiece(text: string, sent: () => void): void;
  endPieces(text: string): void;
  cut(): void;
}

export type Respond = (reply: Reply) => void;

export class Responder implements Tenant {
  readonly user: string | null;
  readonly #memory: FairMemory;
  readonly #outlet: Outlet;
  /** Frees what is counted now. */
  #drop: (() => void) | undefined;
  #isClosed = false;

  constructor(user: string | null, memory: FairMemory, outlet: Outlet) {
    this.user = user;
    this.#memory = memory;
    this.#outlet = outlet;
  }

  /** Notes what the answer takes now. `drop` must free it, and may be called right away. */
  hold(bytes: number, drop: () => void): void {
    if (this.#isClosed) return drop();
    this.#drop = drop;
    // With at most half, a user's only answer fits whatever one other user does.
    this.#memory.weigh(this, Math.min(bytes, Math.floor(this.#memory.bytesMax / 2)));
  }

  readonly send: Respond = (reply) => this.#outlet.send(this.#fitting(reply));

  /**
   * Sends the bodies of several replies as a JSON list, or `ifNone` if they have no bodies. Each
   * step begins when the reply before it has left, so only one is in memory.
   */
  sendList(steps: readonly ((respond: Respond) => void)[], ifNone: Reply): void {
    let [at, hasBegun] = [0, false];
    const next = (): void => {
      this.#leave();
      const step = this.#isClosed ? undefined : steps[at++];
      if (step === undefined) return hasBegun ? this.#outlet.endPieces(']') : this.send(ifNone);
      step((reply) => {
        if (reply.body === undefined) return next();
        const before = hasBegun ? ',' : '[';
        hasBegun = true;
        this.#outlet.sendPiece(before + this.#fitting(reply).text, next);
      });
    };
    next();
  }

  /** The response has closed, with or without its answer. */
  closed(): void {
    this.#isClosed = true;
    this.giveWay();
  }

  giveWay(): void {
    const drop = this.#drop;
    this.#leave();
    drop?.();
  }

  #fitting(reply: Reply): ReplyText {
    this.#leave();
    const whole = textOf(reply);
    const bytes = this.#outlet.bytesOf(whole.text);
    if (bytes <= callLimits.smallAnswerBytes) return whole;
    let fits = true;
    this.hold(bytes, () => (fits = false));
    if (!fits) return reply.shorter === undefined ? whole : textOf(reply.shorter);
    this.#drop = this.#cut;
    return whole;
  }

  readonly #cut = (): void => {
    if (!this.#isClosed) this.#outlet.cut();
    this.#isClosed = true;
  };

  #leave(): void {
    this.#drop = undefined;
    this.#memory.leave(this);
  }
}
