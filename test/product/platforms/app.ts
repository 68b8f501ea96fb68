/** The app of the smoke test. */
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk';

type Note = { id: number; text: string };

const isServer = process.argv.includes('serve');

export default defineApp({
  name: 'smoke',
  version: 1,
  files: {},
  tables: { note: table<Note>()({ key: 'id' }) },
  mutations: {
    put: mutation({ args: unchecked<Note>(), apply: (tx, note) => tx.note.put(note, { overwrite: true }) }),
    addedLater: mutation({ args: unchecked<Note>(), apply: (tx, note) => tx.note.put(note, { overwrite: true }) }),
    loop: mutation({
      args: unchecked<null>(),
      apply: () => {
        while (isServer);
      },
    }),
  },
});
