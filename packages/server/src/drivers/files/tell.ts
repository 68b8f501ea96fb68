import type { OxbowError } from '@oxbow/sdk/internal';
import type { Found } from '../../files/chunk-store.js';

/** Calls `done` outside the promise chain, so that an exception in it is not swallowed. */
export function tell<T>(call: Promise<T | undefined>, done: Found<T>): void {
  call.then(
    (value) => queueMicrotask(() => done(value)),
    (error: OxbowError) => queueMicrotask(() => done(undefined, error)));
}
