/**
 * The updates of one client that must wait, because the log is full or there is no time left in
 * this round of work. They are not acknowledged while they wait. The protocol limits how much a
 * client may send without an acknowledgement, so the client soon stops sending.
 */
import type { CallFrame, Updates } from '@oxbow/sdk/internal';

export interface WaitingMessage {
  readonly message: Updates | CallFrame;
  /** The length of the whole message in which the updates arrived. */
  readonly chars: number;
  /**
   * True if the first updates of this message were already executed. The message is then
   * acknowledged, and only the rest waits.
   */
  readonly isRest: boolean;
}

export class WaitingUpdates {
  #messages: WaitingMessage[] = [];
  #chars = 0;

  get chars(): number {
    return this.#chars;
  }

  get isEmpty(): boolean {
    return this.#messages.length === 0;
  }

  push(waiting: WaitingMessage): void {
    this.#messages.push(waiting);
    this.#chars += waiting.chars;
  }

  /**
   * Passes the waiting messages to `take`, in order. Stops when `hasRoom` returns false, or when
   * `take` returns the part of a message that must still wait. Returns the total length of the
   * messages that were executed completely.
   */
  drain(
    hasRoom: () => boolean, take: (waiting: WaitingMessage) => WaitingMessage | undefined,
  ): number {
    let count = 0;
    let chars = 0;
    const messages = this.#messages;
    for (const waiting of messages) {
      if (!hasRoom()) break;
      const rest = take(waiting);
      if (rest !== undefined) {
        messages[count] = rest;
        break;
      }
      count += 1;
      chars += waiting.chars;
    }
    // If `take` has closed the connection, there is nothing left to do.
    if (messages !== this.#messages) return 0;
    messages.splice(0, count);
    this.#chars -= chars;
    return chars;
  }

  /** Drops all waiting updates. Returns the total length of their messages. */
  clear(): number {
    const chars = this.#chars;
    this.#messages = [];
    this.#chars = 0;
    return chars;
  }
}
