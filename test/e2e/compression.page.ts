/**
 * The page of compression.browser.long.test.ts. It loads the notes from the server that its address
 * names, and sends the test their texts and the number of binary frames that have brought them.
 */
import { indexedDb, openReplica, server } from '@oxbow/sdk';
import { notes } from './notes-app.js';

let binaryFrames = 0;
globalThis.WebSocket = class extends WebSocket {
  constructor(url: string | URL, protocols?: string | string[]) {
    super(url, protocols);
    this.addEventListener('message', ({ data }) => {
      if (typeof data !== 'string') binaryFrames += 1;
    });
  }
};

const sync = [server(new URLSearchParams(location.search).get('server') ?? '', { token: 'dev:bob' })];
const replica = await openReplica({ app: notes, storage: indexedDb('compression'), sync });
const space = await replica.open('team');
await space.mutate.write({ id: 'last', text: 'from the page' }).until('committed');
const texts = space.query((tx) => tx.note.all().map(({ text }) => text));
await fetch('/tell', { method: 'POST', body: JSON.stringify({ binaryFrames, texts: [...new Set(texts)].sort(), count: texts.length }) });
