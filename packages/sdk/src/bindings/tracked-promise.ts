/** Lets a render read a promise that has settled. React's `use` looks for the same fields. */
export type Tracked<T> = PromiseLike<T> & (
  | { readonly status: 'pending' }
  | { readonly status: 'fulfilled'; readonly value: T }
  | { readonly status: 'rejected'; readonly reason: unknown }
);

export function tracked<T>(promise: PromiseLike<T>): Tracked<T> {
  if (!('status' in promise)) {
    Object.assign(promise, { status: 'pending' }).then(
      (value) => void Object.assign(promise, { status: 'fulfilled', value }),
      (reason: unknown) => void Object.assign(promise, { status: 'rejected', reason }),
    );
  }
  // reason: the fields were set above, or by an earlier call.
  return promise as Tracked<T>;
}
