/** Records that the code for peers stores with a space. Builds without peers skip them. */
import { sealed, unsealed, type Records } from '../../../../replica/disk/store-keys.js';
import type { PersistOp } from '../../../../replica/primitives/outputs.js';
import type { OpenSpace } from '../../../../replica/space/open-space.js';

export const putRecord = (key: string, value: unknown): PersistOp =>
  ({ kind: 'put', collection: 'meta', key, value: sealed(JSON.stringify(value)) });

export const deleteRecord = (key: string): PersistOp => ({ kind: 'delete', collection: 'meta', key });

/** The records whose keys begin with `prefix`. Damaged ones are left out. */
export function recordsOf<T>(meta: Records, prefix: string): (readonly [key: string, value: T])[] {
  return meta.flatMap(([key, record]) => {
    const text = key.startsWith(prefix) ? unsealed(record) : undefined;
    // reason: `putRecord` has written the record, and its checksum is right.
    return text === undefined ? [] : [[key, JSON.parse(text) as T] as const];
  });
}

/** Writes the records with the next changes of the space. Nobody waits for them. */
export function saveLater(
  open: Pick<OpenSpace, 'save'> | undefined, ops: readonly PersistOp[],
): void {
  if (ops.length > 0) open?.save({ ops, saved: undefined });
}
