/** Notes with a shared text, which takes no edit once its note is signed. */
import { defineApp, mutation, reject, table, unchecked } from '@oxbow/sdk';
import { deleteText, textMutation, textTable } from '@oxbow/sdk/text';

export interface Note {
  readonly id: string;
  readonly isSigned?: boolean;
  readonly draft?: string;
}

const tables = { note: table<Note>()({ key: 'id' }), body: textTable() };

export const notes = defineApp({
  name: 'notes', version: 1, tables, files: {},
  presence: unchecked<{ cursor?: string }>(),
  mutations: {
    put: mutation({ args: unchecked<Note>(), apply: (tx, note) => tx.note.put(note, { overwrite: true }) }),
    remove: mutation({
      args: unchecked<string>(),
      apply: (tx, id) => tx.note.put({ id, isSigned: deleteText(tx.body, id) }, { overwrite: true }),
    }),
    write: textMutation<typeof tables>()({
      table: 'body',
      allow: (tx, id) => tx.note.get(id)?.isSigned !== true || reject('signed'),
      initial: (tx, id) => tx.note.get(id)?.draft,
      server: { authorize: (_, { ops }) => !JSON.stringify(ops).includes('#') || reject('rude') },
    }),
  },
});
