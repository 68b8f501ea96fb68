/**
 * The *inputs* of a row are the fields that `row` reads. If `row` also reads the clock, its columns
 * differ after every edit, so they don't show whether the edit matters. But an edit that has left
 * all inputs alone cannot be the cause.
 */
import type { Row } from '../../../../protocol/index.js';

export interface Watched<R> {
  readonly result: R;
  /** Undefined if the result may depend on any field, as when the row was spread or cloned. */
  readonly fields: readonly string[] | undefined;
}

export function watchReads<R>(source: Row, compute: (row: Row) => R): Watched<R> {
  const names = new Set<string | symbol>();
  const reads = { all: false };
  const noting = <V>(read: (row: Row, name: string | symbol) => V) =>
    (row: Row, name: string | symbol): V => {
      names.add(name);
      return read(row, name);
    };
  const watched = new Proxy(source, {
    get: noting<unknown>(Reflect.get),
    has: noting(Reflect.has),
    getOwnPropertyDescriptor: noting(Reflect.getOwnPropertyDescriptor),
    ownKeys(row) {
      reads.all = true;
      return Reflect.ownKeys(row);
    },
  });
  try {
    const result = compute(watched);
    const fields = [...names].filter((name) => typeof name === 'string');
    return { result, fields: reads.all ? undefined : fields };
  } catch {
    // `structuredClone` refuses a proxy. Any other error is thrown again by this call.
    return { result: compute(source), fields: undefined };
  }
}
