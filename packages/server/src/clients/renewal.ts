/**
 * Checks the rights of an open connection again (`reauthorize`):
 *
 *   checking ──claims──> asking ──a fresh token──> checking-fresh ──claims──> done
 *
 * The present token is checked first, because an `authorize` callback then gives the new rights
 * without any help of the client. A signed token always says the same, so the client is then asked
 * for a fresh one. A client that does not show one in time is disconnected, as if its token had
 * expired.
 */
import type { Hello } from '@oxbow/sdk/internal';

export interface RenewalParts {
  /** In the time of `Turn.elapsedMs`. */
  now(): number;
  /** The answer is `verified`. */
  verify(token: string | undefined): void;
  /** The answer is `onHello`. */
  askForToken(renewal: number): void;
}

/** How long one renewal may take. */
export const RENEWAL_MS = 5_000;

export class Renewal {
  readonly #parts: RenewalParts;
  #token: string | undefined;
  #stage: 'done' | 'checking' | 'asking' | 'checking-fresh' = 'done';
  #number = 0;
  #deadlineMs = Infinity;
  #waiting: (() => void)[] = [];
  /** Calls that came during a renewal, which may have looked at the rights too early for them. */
  #next: (() => void)[] = [];

  constructor(token: string | undefined, parts: RenewalParts) {
    this.#token = token;
    this.#parts = parts;
  }

  get isRunning(): boolean {
    return this.#stage !== 'done';
  }

  get isOverdue(): boolean {
    return this.#parts.now() >= this.#deadlineMs;
  }

  /** Calls `done` when the new rights are in force, or the connection has ended. */
  begin(done: () => void): void {
    this.#next.push(done);
    if (this.#stage === 'done') this.#beginNext();
  }

  /** Call this when the claims of a token are in force. */
  verified(): void {
    if (this.#stage === 'checking' && this.#token !== undefined) {
      this.#stage = 'asking';
      return this.#parts.askForToken(++this.#number);
    }
    const waiting = this.#waiting;
    this.#beginNext();
    for (const done of waiting) done();
  }

  onHello({ renewal, token }: Hello): void {
    if (this.#stage !== 'asking' || renewal !== this.#number) return;
    this.#stage = 'checking-fresh';
    this.#token = token;
    this.#parts.verify(token);
  }

  end(): void {
    for (const done of [...this.#waiting.splice(0), ...this.#next.splice(0)]) done();
  }

  #beginNext(): void {
    this.#waiting = this.#next;
    this.#next = [];
    const isDone = this.#waiting.length === 0;
    this.#stage = isDone ? 'done' : 'checking';
    this.#deadlineMs = isDone ? Infinity : this.#parts.now() + RENEWAL_MS;
    if (!isDone) this.#parts.verify(this.#token);
  }
}

/** In place of a user whose connections are to be checked again. No user has an empty name. */
export const EVERYBODY = '';
