/**
 * Saves a word and a file before and after each time that the test ends the storage process, and
 * tells what is there after a reload. An automated WebKit stores nothing on disk, so the page acts
 * by itself.
 */
import { defineApp, indexedDb, mutation, openReplica, table, tabs, unchecked } from '@oxbow/sdk';
import { files } from '@oxbow/sdk/files';

const app = defineApp({
  name: 'notes', version: 1, files: {},
  tables: { note: table<{ id: string; file: string }>()({ key: 'id' }) },
  mutations: { add: mutation({ args: unchecked<{ id: string; file: string }>(), apply: (tx, note) => tx.note.put(note, { overwrite: true }) }) },
});
const tell = (body: string): Promise<unknown> => fetch('/tell', { method: 'POST', body });

async function loseStorage(): Promise<void> {
  const frame = document.body.appendChild(document.createElement('iframe'));
  const request = (frame.contentWindow ?? window).indexedDB.open('witness');
  await new Promise((resolve) => { request.onsuccess = resolve; });
  // The answer may be lost with the process.
  await Promise.allSettled([tell('kill'), new Promise((resolve) => { request.result.onclose = resolve; })]);
}

async function run(): Promise<void> {
  const replica = await openReplica({ app, user: 'ann', storage: indexedDb('notes'), sync: [tabs()] });
  const team = await replica.open('team');
  if (location.search !== '') {
    const notes = team.query((tx) => tx.note.all());
    await tell((await Promise.all(notes.map(async ({ file }) => (await files(team).blob(file)).text()))).join());
    return;
  }
  for (const id of ['a', 'b', 'c']) {
    if (id !== 'a') await loseStorage();
    await team.mutate.add({ id, file: await files(team).add(new Blob([id])) }).until('saved');
  }
  location.replace('/?again');
}

run().catch((error: unknown) => tell(String(error)));
