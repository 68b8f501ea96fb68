/** The last release's client splits a text into the same words as today's server. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as today from '@oxbow/sdk/node';
import { createServer, silentLogger } from '@oxbow/server';
import { expect, onTestFinished, test } from 'vitest';
import { releasedSdk } from './builds.js';

interface Note { readonly id: string; readonly text: string }

const appOf = ({ defineApp, mutation, table, unchecked, words }: typeof today) => defineApp({
  name: 'notes', version: 1,
  tables: { note: table<Note>()({ key: 'id', indexes: { byWord: [words('text')] } }) },
  mutations: {
    add: mutation({
      args: unchecked<Note>(),
      check: (tx, { text }) => tx.note.index('byWord').search(text).none(),
      apply: (tx, note) => tx.note.put(note),
    }),
  },
});

/** Opens a space that has one note with a released client. */
async function withNote(text: string) {
  const sdk = await releasedSdk<typeof today>();
  const data = mkdtempSync(join(tmpdir(), 'oxbow-words-'));
  const node = createServer({
    app: appOf(today), data, port: 0, logger: silentLogger,
    auth: { authorize: () => ({ user: 'ann', spaces: { '*': 'all' } }) },
  });
  const sync = [sdk.server((await node.listen()).url, { token: 'ann' })];
  const replica = await sdk.openReplica({ app: appOf(sdk), storage: sdk.memory(), sync, dev: false });
  onTestFinished(async () => {
    await replica.close({ discard: true });
    await node.close();
    rmSync(data, { recursive: true });
  });
  const space = await replica.open('notes');
  await space.mutate.add({ id: 'a', text }).until('committed');
  return { replica, space };
}

test.each([['カフェ', 1], ['上海', 0], ['', 1]])('a backend of the last release commits work that searches for "%s"', async (text, count) => {
  const { replica } = await withNote('駅前のカフェ');
  const done = await replica.transact(['notes'], { id: 'count' }, (tx) => {
    const { note } = tx.in('notes');
    const found = note.index('byWord').search(text).count();
    note.put({ id: 'count', text: String(found) });
    return found;
  });
  expect(done).toMatchObject({ kind: 'applied', result: count });
});

test('a check of the last release agrees with the server in scripts without spaces', async () => {
  const { space } = await withNote('早上看海 データサーバー การประชุม');
  for (const text of ['上海', 'サーバー', 'ประชุม']) {
    const receipt = space.mutate.add({ id: text, text });
    const predicted = receipt.outcome.kind;
    expect((await receipt.until('committed')).kind).toBe(predicted);
  }
});
