/**
 * The page of compression.browser.long.test.ts. It loads the notes from the server that its address
 * names, and sends the test their texts and the number of binary frames that have brought them.
 * Then it keeps the space busy, and a second replica behind `tabs()` must see each of its notes.
 */
import { indexedDb, openReplica, server, tabs } from '@oxbow/sdk';
import { notes } from './notes-app.js';

const tell = (result: unknown) => fetch('/tell', { method: 'POST', body: JSON.stringify(result) });
addEventListener('error', ({ message }) => void tell({ firstLoad: { message } }));

let binaryFrames = 0;
let againstPast = 0;
let sockets = 0;
globalThis.WebSocket = class extends WebSocket {
  constructor(url: string | URL, protocols?: string | string[]) {
    super(url, protocols);
    sockets += 1;
    this.addEventListener('message', ({ data }) => {
      if (typeof data === 'string') return;
      binaryFrames += 1;
      if (data.byteLength > 1 && new Uint8Array(data)[0] === 0) againstPast += 1;
    });
  }
};

const sync = [server(new URLSearchParams(location.search).get('server') ?? '', { token: 'dev:bob' })];
const replica = await openReplica({ app: notes, storage: indexedDb('compression'), sync });
const space = await replica.open('team');
await space.mutate.write({ id: 'last', text: 'from the page' }).until('decided');
const texts = space.query((tx) => tx.note.all().map(({ text }) => text));
const firstLoad = { binaryFrames, texts: [...new Set(texts)].sort(), count: texts.length };

const openTab = async () =>
  (await openReplica({ app: notes, storage: indexedDb('busy'), sync: [...sync, tabs()] })).open('busy');
const busy = await replica.open('busy');
const written = ['first'];
await busy.mutate.write({ id: '1000', text: 'first' }).until('decided');
await (await openTab()).read(() => undefined, { timeoutMs: 30_000 });
const follower = await openTab();
// The pasts fill up, and are then cut within characters of several units and at byte order marks.
while (againstPast < 80 && written.length < 500) {
  const text = `${written.length}${'😀\ufeffж'.repeat(20 + written.length % 7)}`;
  written.push(text);
  await busy.mutate.write({ id: `${1_000 + written.length}`, text }).until('decided');
}
const seen = await follower.read((tx) => tx.note.all().map(({ text }) => text), { timeoutMs: 30_000 });
const isSame = JSON.stringify(seen) === JSON.stringify(written);
await tell({ firstLoad, againstPast, isSame, sockets });
