/** An app whose notes can be sent to another space, for tests of erasing. */
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk/model';

interface Note {
  readonly id: string;
  readonly text: string;
}

export const app = defineApp({
  name: 'notes',
  version: 1,
  tables: { note: table<Note>()({ key: 'id' }) },
  mutations: {
    send: mutation({
      args: unchecked<{ readonly to: string; readonly note: Note }>(),
      spaces: ({ to }) => [to],
      apply: (tx, { to, note }) => tx.in(to).note.put(note),
    }),
  },
});

export default app;
