/** A current value that can be watched, in the form that `useSyncExternalStore` takes. */
export interface Store<T> {
  get(): T;
  subscribe(fn: () => void): () => void;
}
