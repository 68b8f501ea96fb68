/** An app with workspaces, files and a backend. */
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk';
import { coordination } from '@oxbow/sdk/backend';
import { defineWorkspaces } from '@oxbow/sdk/workspaces';

export const roles = { admin: 'manage', member: 'rw', viewer: 'r' } as const;
const workspaces = defineWorkspaces({ roles });
interface Note { id: string; file?: string }

export default defineApp({
  name: 'notes', version: 1, access: workspaces.access, files: { bytesMax: 1e6 },
  tables: { ...workspaces.tables, ...coordination.tables, note: table<Note>()({ key: 'id' }) },
  mutations: {
    ...workspaces.mutations, ...coordination.mutations,
    write: mutation({ args: unchecked<Note>(), apply: (tx, note) => tx.note.put(note, { overwrite: true }) }),
    move: mutation({
      args: unchecked<{ id: string; to: string }>(), spaces: ({ to }) => [to],
      apply: (tx, { id, to }) => {
        tx.in(to).note.put(tx.note.get(id) ?? { id }, { overwrite: true });
        tx.note.delete(id);
      },
    }),
    send: mutation({
      args: unchecked<{ to: string }>(), spaces: ({ to }) => [to], apply: (tx, { to }) => tx.in(to).note.put({ id: 'sent' }, { overwrite: true }),
    }),
  },
});
