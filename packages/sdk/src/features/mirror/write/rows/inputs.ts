/**
 * The *inputs* of a row are the fields that `row` reads. If an edit arrives together with a
 * release, the columns don't show which of the two has changed them, and the old `row` function is
 * gone. But an edit that has left all inputs alone cannot be the cause.
 */
import type { Row } from '../../../../protocol/index.js';
import { workOf, type Entry, type Place } from './changes.js';
import type { Inputs } from './decision.js';
import { hashOf } from './records.js';

/** Returns undefined if `row` may depend on any field, as when it spreads or clones the row. */
export function inputsOf(place: Place, { key, source }: Entry): Inputs | undefined {
  if (source === null) return undefined;
  const names = new Set<string | symbol>();
  let readsAll = false;
  const noting = <R>(read: (row: Row, name: string | symbol) => R) =>
    (row: Row, name: string | symbol): R => {
      names.add(name);
      return read(row, name);
    };
  const watched = new Proxy(source, {
    get: noting<unknown>(Reflect.get),
    has: noting(Reflect.has),
    getOwnPropertyDescriptor: noting(Reflect.getOwnPropertyDescriptor),
    ownKeys(row) {
      readsAll = true;
      return Reflect.ownKeys(row);
    },
  });
  const { unfit } = workOf(place, [{ table: place.name, key, row: watched }]);
  if (readsAll || unfit.length > 0) return undefined;
  return inputsIn(source, [...names].filter((name) => typeof name === 'string'));
}

export const inputsIn = (row: Row, fields: readonly string[]): Inputs => ({
  fields, hash: hashOf(Object.fromEntries(fields.map((name) => [name, row[name]]))),
});

export const hasInputs = (row: Row | null, inputs: Inputs | undefined): boolean =>
  row !== null && inputs !== undefined && inputsIn(row, inputs.fields).hash === inputs.hash;
