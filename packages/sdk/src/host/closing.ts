/**
 * Ends calls that still wait when the replica is closed, because nothing would settle their
 * promises afterwards. Closing first saves everything that is unsaved. So a call that waits only
 * for the save still succeeds.
 */
import { OxbowError } from '../protocol/index.js';
import { explain } from '../protocol/data/explain.js';
import { Withdrawal } from './withdrawal.js';

/** Lets you stop waiting for an asynchronous call. */
export interface Waiting {
  /**
   * If you abort this signal, the call rejects with the signal's `reason`. The work that it was
   * waiting for continues.
   */
  readonly signal?: AbortSignal | undefined;
}

/** The options of a read that needs an answer from the server, such as `space.read`. */
export interface ReadOptions extends Waiting {
  /** How long to wait for the server, in milliseconds. Default: 5,000. */
  readonly timeoutMs?: number;
}

/** The options of `replica.read`. */
export interface PastOptions extends ReadOptions {
  /**
   * Reads the spaces as they were at this moment. Pass a receipt's `timestamp`, a date,
   * milliseconds since 1970, or `'now'` for the server's current time. The server must keep history
   * (`oxbow serve --history 30d`). By default, you read the current rows from this replica.
   */
  readonly at?: Date | number | 'now';
}

interface Race<T> extends Waiting {
  /**
   * The value with which the promise resolves when the replica is closed. If this is absent or
   * returns undefined, the promise rejects with `replica-closed`.
   */
  readonly atEnd?: () => { readonly value: T } | undefined;
}

export class Closing {
  readonly #ends = new Set<() => void>();
  #phase: 'open' | 'closing' | 'ended' = 'open';
  /** Each function writes input that a feature has collected, such as the last keystrokes. */
  readonly drafts = new Set<() => void>();
  readonly withdrawal = new Withdrawal();

  /** Call this before a step that must see all input, such as closing a space or leaving it. */
  writeDrafts(): void {
    for (const write of this.drafts) write();
  }

  /**
   * Returns a promise that is settled by `begin`, by the end of the replica or by the signal,
   * whichever comes first. `begin` returns a function that stops the waiting.
   */
  race<T>(
    begin: (resolve: (value: T) => void, reject: (error: unknown) => void) => () => void,
    { signal, atEnd }: Race<T> = {},
  ): Promise<T> {
    if (this.#phase === 'ended') return Promise.reject(replicaClosed());
    let abort: (() => void) | undefined;
    let end: (() => void) | undefined;
    let stop: (() => void) | undefined;
    const raced = new Promise<T>((resolve, reject) => {
      throwIfAborted(signal);
      abort = () => reject(reasonOf(signal));
      signal?.addEventListener('abort', abort);
      end = () => {
        const last = atEnd?.();
        if (last === undefined) reject(replicaClosed());
        else resolve(last.value);
      };
      this.#ends.add(end);
      stop = begin(resolve, reject);
    });
    return raced.finally(() => {
      if (abort !== undefined) signal?.removeEventListener('abort', abort);
      if (end !== undefined) this.#ends.delete(end);
      stop?.();
    });
  }

  get isOpen(): boolean {
    return this.#phase === 'open';
  }

  /** Throws `replica-closed` once closing has begun. */
  check(): void {
    if (!this.isOpen) throw replicaClosed();
  }

  /** Closing has begun: `check` throws from now on. */
  begin(): void {
    this.#phase = 'closing';
  }

  /** The replica is closed: all calls that still wait are settled. */
  end(): void {
    this.#phase = 'ended';
    for (const end of [...this.#ends]) end();
  }
}

/** The signals of React Native have neither this method nor a `reason`. */
export function throwIfAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted === true) throw reasonOf(signal);
}

const reasonOf = (signal: AbortSignal | undefined): unknown => (signal?.reason === undefined
  ? Object.assign(new Error('The call was aborted.'), { name: 'AbortError' })
  : signal.reason);

export const replicaClosed = (): OxbowError =>
  new OxbowError('replica-closed', explain('This replica is closed. Open it again.'));

export const closeUnsaved = (cause: { readonly message: string } | undefined): OxbowError =>
  new OxbowError(
    'close-unsaved',
    `The last changes could not be saved (${cause?.message ?? 'no answer'}). They are lost unless they were sent.`,
    { cause },
  );
