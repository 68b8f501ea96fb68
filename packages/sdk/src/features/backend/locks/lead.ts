/** `lead` runs a function of the app under a lock. */
import { mustBeFunction, mustBeOptions } from '../../../api/arguments.js';
import type { Space } from '../../../api/space.js';
import { throwIfAborted } from '../../../host/closing.js';
import type { AppDefinition } from '../../../model/index.js';
import { errorMessage, OxbowError } from '../../../protocol/index.js';
import { mustKnowOptions } from '../../../protocol/data/known-options.js';
import { untilClosed } from '../backend-space.js';
import { Candidate, LEASE_MS, type Lease } from './candidate.js';

/** Options of `lead`. */
export interface LeadOptions {
  /**
   * How long it takes to replace a holder that has crashed or been cut off. Make it much longer
   * than a commit and than any pause of the process. The minimum is 100, and the default is 10,000.
   */
  readonly leaseMs?: number;
  /** Tells processes apart in `holderOf`, for example by the name of their machine. */
  readonly label?: string;
  /**
   * Stops waiting for the lock. If the process already holds it, `lock.signal` is aborted, and `fn`
   * has the length of one lease to return.
   */
  readonly signal?: AbortSignal | undefined;
}

/** A lock that this process holds. */
export interface Lock extends Lease {
  /** Aborts when the lock ends, with `lock-lost` if the lease has run out. */
  readonly signal: AbortSignal;
}

/**
 * Waits for the lock `name` in this space, runs `fn`, and releases the lock. It returns what `fn`
 * returns, or throws what it throws. Waiting processes get the lock in the order in which they
 * asked.
 *
 * If the lease runs out before `fn` finishes, the call rejects immediately with `lock-lost`. A
 * frozen process finds that out too late, so guard your writes with `holds` or `lock.token`.
 *
 * Other errors: `backends-only`, `coordination-missing`, `bad-argument`, `space-not-open`,
 * `replica-closed`, or the signal's reason.
 *
 * @example
 * ```ts
 * const locks = await replica.open('locks');
 * await lead(locks, 'billing', { leaseMs: 10_000 }, async (lock) => {
 *   await bank.collect({ fence: lock.token, signal: lock.signal });
 * });
 * ```
 */
export async function lead<A extends AppDefinition, R>(
  space: Space<A>, name: string, options: LeadOptions, fn: (lock: Lock) => R | Promise<R>,
): Promise<R> {
  const usage = 'lead(space, name, { leaseMs }, async (lock) => …)';
  mustBeOptions(options, usage);
  mustKnowOptions('lead', options, { leaseMs: true, label: true, signal: true });
  mustBeFunction(fn, usage);
  const { leaseMs = LEASE_MS, label, signal } = options;
  throwIfAborted(signal);
  const end = new AbortController();
  let onAbort = (): void => undefined;
  try {
    return await untilClosed<A, R>(space, (backend, resolve, reject) => {
      let phase: 'waiting' | 'running' | 'ended' = 'waiting';
      const leave = (settle: () => void): void => {
        if (phase === 'ended') return;
        phase = 'ended';
        candidate.stop(settle);
        end.abort();
      };
      const threw = (error: unknown): void => {
        if (phase !== 'ended') return leave(() => reject(error));
        if (isAbortOf(end.signal, error)) return;
        const message = `The function of the lock '${name}' threw after its end: ${errorMessage(error)}`;
        backend.report(new OxbowError('lock-lost', message, { cause: error }));
      };
      const candidate = new Candidate(backend, { name, leaseMs, label }, {
        elected: (lease) => {
          phase = 'running';
          // The function must not run inside a listener of the replica.
          Promise.resolve().then(() => fn(lockOf(lease, end.signal)))
            .then((result) => leave(() => resolve(result)), threw);
        },
        deposed: (error) => {
          candidate.abandon();
          reject(error);
        },
        failed: reject,
      });
      onAbort = () => {
        if (phase === 'waiting') return leave(() => reject(signal?.reason));
        candidate.stopRenewing();
        end.abort(signal?.reason);
      };
      signal?.addEventListener('abort', onAbort);
      return (error) => {
        phase = 'ended';
        candidate.abandon();
        end.abort(error);
      };
    });
  } finally {
    signal?.removeEventListener('abort', onAbort);
  }
}

export const lockOf = (lease: Lease, signal: AbortSignal): Lock => ({
  name: lease.name, ticket: lease.ticket, token: lease.token, signal,
  get isHeld() {
    return lease.isHeld;
  },
});

/** Node's own functions wrap the reason of a signal in an `AbortError`. */
const isAbortOf = (signal: AbortSignal, error: unknown): boolean =>
  error === signal.reason || (error instanceof Error && error.cause === signal.reason);
