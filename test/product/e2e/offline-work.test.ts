/** A client that made many updates offline learns their outcomes from a real server. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { createServer } from '@oxbow/server';
import { expect, it, onTestFinished } from 'vitest';
import { runs } from '../../chance.js';

interface Note {
  readonly id: string;
  readonly text: string;
  readonly edits?: number;
}

const app = defineApp({
  name: 'notes',
  version: 1,
  tables: { note: table<Note>()({ key: 'id' }) },
  mutations: {
    save: mutation({
      args: unchecked<Note>(),
      check: (_tx, { id }) => !id.endsWith('0'),
      apply: (tx, note) => tx.note.put(note, { overwrite: true }),
    }),
    edit: mutation({
      args: unchecked<{ readonly id: string; readonly edits: number }>(),
      check: (_tx, { edits }) => edits % 10 !== 0,
      apply: (tx, { id, edits }) => tx.note.update(id, { edits }),
    }),
  },
});

/** Starts a server, and a replica that is offline. */
async function opened() {
  const data = mkdtempSync(join(tmpdir(), 'oxbow-offline-'));
  const logger = { log: () => undefined };
  const node = createServer({ app, data, port: 0, auth: { devAuth: true }, logger });
  onTestFinished(async () => {
    await node.close();
    rmSync(data, { recursive: true });
  });
  const { url } = await node.listen();
  const sync = [server(url, { token: 'dev:ann' })];
  const replica = await openReplica({ app, storage: memory(), offline: true, sync });
  return { replica, notes: await replica.open('notes') };
}

// The server keeps only a part of its log. The first case exceeds that part by its size in
// characters, the second one by its number of entries.
const CASES = [[220, 20_000], [6_000, 0]] as const;
it.each(CASES.slice(0, runs(2)))('the author of %i offline updates of %i characters learns the outcome of each', async (count, chars) => {
  const { replica, notes } = await opened();
  const text = 'x'.repeat(chars);
  const receipts = Array.from({ length: count }, (_, i) => notes.mutate.save({ id: String(i), text }));
  replica.goOnline();
  await Promise.all(receipts.map((receipt) => receipt.until('decided')));
  const kinds = receipts.map(({ outcome }) => outcome.kind);
  expect(kinds).toEqual(receipts.map((_, i) => (i % 10 === 0 ? 'rejected' : 'applied')));
  expect(notes.conflicts).toHaveLength(count / 10);
  await replica.close({ discard: true });
});

// The server keeps at most 4 MB of its log. Each of these small updates writes the whole large
// note, so their commits take 6 MB.
it('the author of 300 small edits of a large note learns the outcome of each', async () => {
  const { replica, notes } = await opened();
  notes.mutate.save({ id: 'note', text: 'x'.repeat(20_000) });
  const receipts = Array.from({ length: 300 }, (_, edits) => notes.mutate.edit({ id: 'note', edits }));
  replica.goOnline();
  await Promise.all(receipts.map((receipt) => receipt.until('decided')));
  const kinds = receipts.map(({ outcome }) => outcome.kind);
  expect(kinds).toEqual(receipts.map((_, i) => (i % 10 === 0 ? 'rejected' : 'applied')));
  expect(notes.conflicts).toHaveLength(30);
  await replica.close({ discard: true });
});
