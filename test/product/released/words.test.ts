/**
 * Version 0.3 splits some texts into other words, and 0.4 indexes only 2,000 words of a row. Their
 * clients still agree with today's server.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import * as today from '@oxbow/sdk/node';
import { createServer, silentLogger } from '@oxbow/server';
import { expect, onTestFinished, test } from 'vitest';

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

/** Opens a space with a released client. Version 0.3 does not find the default note by 'カフェ'. */
async function withNote(build = 'c37881b0', text = '駅前のカフェ') {
  // reason: the module has the SDK of that build.
  const sdk = await import(fileURLToPath(new URL(`${build}/client.mjs`, import.meta.url))) as typeof today;
  const data = mkdtempSync(join(tmpdir(), 'oxbow-words-'));
  const node = createServer({
    app: appOf(today), data, port: 0, logger: silentLogger,
    auth: { authorize: () => ({ user: 'ann', spaces: { '*': 'all' } }) },
  });
  const sync = [sdk.server((await node.listen()).url, { token: 'ann' })];
  const replica = await sdk.openReplica({ app: appOf(sdk), storage: sdk.memory(), sync, dev: false });
  onTestFinished(async () => {
    await replica.close();
    await node.close();
    rmSync(data, { recursive: true });
  });
  const space = await replica.open('notes');
  const receipt = space.mutate.add({ id: 'a', text });
  return { replica, space, outcomes: [receipt.outcome.kind, (await receipt.until('committed')).kind] };
}

test('a client of 0.3 takes the outcome of the server if its own check finds other rows', async () => {
  const { space } = await withNote();
  const receipt = space.mutate.add({ id: 'b', text: 'カフェ' });
  expect(receipt.outcome).toEqual({ kind: 'applied' });
  expect(await receipt.until('committed')).toMatchObject({ kind: 'rejected', code: 'check-failed' });
  expect(space.query((tx) => tx.note.all().map(({ id }) => id))).toEqual(['a']);
});

test.each([['カフェ', 0], ['のカフェ', 1], ['', 1]])('a backend of 0.3 commits work that searches for "%s"', async (text, count) => {
  const { replica } = await withNote();
  const done = await replica.transact(['notes'], { id: 'count' }, (tx) => {
    const { note } = tx.in('notes');
    const found = note.index('byWord').search(text).count();
    note.put({ id: 'count', text: String(found) });
    return found;
  });
  expect(done).toMatchObject({ kind: 'applied', result: count });
});

test.each(['c37881b0', '1311e094'])('a client of %s gets a row of 3,000 words, and its backend commits work that searches it', async (build) => {
  const { replica, space, outcomes } = await withNote(build, Array.from({ length: 3_000 }, (_, at) => `w${at}x`).join(' '));
  expect(outcomes).toEqual(['rejected', 'applied']);
  expect(space.query((tx) => tx.note.has('a'))).toBe(true);
  const done = await replica.transact(['notes'], { id: 'count' }, (tx) => {
    const { note } = tx.in('notes');
    const found = ['w1999x', 'w2000x', 'w2'].map((text) => note.index('byWord').search(text).count());
    note.put({ id: 'count', text: '' });
    return found;
  });
  expect(done).toMatchObject({ kind: 'applied', result: [1, 0, 1] });
});

test.each(['1311e094', 'b80b8e0f'])('a check of %s agrees with the server in scripts without spaces', async (build) => {
  const { space } = await withNote(build, '早上看海 データサーバー การประชุม');
  for (const [text, kind] of [['上海', 'rejected'], ['サーバー', 'applied'], ['ประชุม', 'applied']] as const) {
    const receipt = space.mutate.add({ id: text, text });
    expect([receipt.outcome.kind, (await receipt.until('committed')).kind]).toEqual([kind, kind]);
  }
});
