import type { CollectionConfig } from '@tanstack/db';

/** A collection that is filled directly. `opened` gets a function that changes a row. */
export const alone = <R extends { id: string }>(
  rows: readonly { id: string }[], opened: (write: (row: R) => void) => unknown,
): CollectionConfig<{ id: string }, string> => ({
  getKey: ({ id }) => id,
  sync: {
    rowUpdateMode: 'full',
    sync: ({ begin, write, commit, markReady }) => {
      const writeAll = (type: 'insert' | 'update', values: readonly { id: string }[]): void => {
        begin();
        for (const value of values) write({ type, value });
        commit();
      };
      writeAll('insert', rows);
      markReady();
      opened((row) => writeAll('update', [row]));
    },
  },
});
