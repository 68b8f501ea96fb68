/**
 * A program in which a library has added a method, a text and a number to `Object.prototype` before
 * anything else was loaded. `extended-objects.test.ts` starts this program with the address of a
 * server.
 */
const added = { extend: () => undefined, label: 'all', size: 3 };
// reason: libraries that extend all objects do it like this.
Object.assign(Object.prototype as unknown as Record<string, unknown>, added);

const { defineApp, mutation, table, unchecked } = await import('@oxbow/sdk');
const { file, openReplica, server } = await import('@oxbow/sdk/node');

interface Note {
  readonly id: string;
  readonly at: Date;
  readonly parts: readonly object[];
}

const app = defineApp({
  name: 'notes', version: 1,
  tables: { note: table<Note>()({ key: 'id' }) },
  mutations: {
    add: mutation({ args: unchecked<Note>(), apply: (tx, note) => tx.note.put(note, { overwrite: true }) }),
  },
});

const [url = '', folder = ''] = process.argv.slice(2);
const told: unknown[] = [];
for (const id of ['1', '2']) {
  const replica = await openReplica({
    app, storage: file(folder), sync: [server(url, { token: 'dev:ann' })],
  });
  const notes = await replica.open('notes');
  const receipt = notes.mutate.add({ id, at: new Date(5), parts: [{ text: 'one' }, {}] });
  await receipt.until('decided');
  told.push(receipt.outcome);
  if (id === '2') told.push(notes.query((tx) => tx.note.all()));
  await replica.close();
}
process.stdout.write(JSON.stringify(told));
