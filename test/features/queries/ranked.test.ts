/** Ranked search with real devices and a real server: in named queries, and during rebases. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { defineApp, memory, mutation, openReplica, reject, server, table, unchecked, words, type ReadTx } from '@oxbow/sdk/node';
import { fetchQuery, openQuery, query } from '@oxbow/sdk/queries';
import { ranked } from '@oxbow/sdk/search';
import { createServer, silentLogger } from '@oxbow/server';
import { Random } from '../../shared/sim/world/random.js';

interface Page { readonly id: string; readonly title: string; readonly body: string }

const tables = { page: table<Page>()({ key: 'id', indexes: { byWord: [words({ title: 10, body: 1 })] } }) };
const best = (tx: ReadTx<typeof tables>, text: string, limit = 3) =>
  ranked(tx.page.index('byWord').search(text), { limit }).map(({ row, score }) => ({ id: row.id, score }));

const app = defineApp({
  name: 'wiki', version: 1, tables,
  mutations: {
    put: mutation({ args: unchecked<Page[]>(), apply: (tx, pages) => pages.forEach((page) => tx.page.put(page, { overwrite: true })) }),
    remove: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.page.delete(id) }),
    /** Its outcome depends on a search, so it often changes when the update is rebased. */
    putIfEven: mutation({
      args: unchecked<Page>(),
      check: (tx, { title }) => tx.page.index('byWord').search(title).count() % 2 === 0 || reject('odd'),
      apply: (tx, page) => tx.page.put(page, { overwrite: true }),
    }),
  },
  queries: {
    search: query({
      args: unchecked<string>(),
      run: (tx, text) => best(tx, text),
      reduce: (a, b) => [...a, ...b].sort((one, other) => other.score - one.score).slice(0, 3),
    }),
  },
});

async function start(data: string) {
  const node = createServer({ app, data, port: 0, auth: { devAuth: true }, logger: silentLogger });
  const { url } = await node.listen();
  const devices = await Promise.all(['ann', 'bob'].map((user) =>
    openReplica({ app, storage: memory(), sync: [server(url, { token: `dev:${user}` })] })));
  const [ann, bob] = devices as [(typeof devices)[0], (typeof devices)[0]];
  const close = async (): Promise<void> => {
    await Promise.all(devices.map((device) => device.close({ discard: true })));
    await node.close();
  };
  onTestFinished(close);
  return { ann, bob, close };
}

function newFolder(): string {
  const data = mkdtempSync(join(tmpdir(), 'oxbow-ranked-'));
  onTestFinished(() => rmSync(data, { recursive: true }));
  return data;
}

test('a named query ranks spaces on the disk as a device does, and stays current', async () => {
  const data = newFolder();
  const spaces = ['new', 'old'];
  const first = await start(data);
  const onDevice = new Map<string, unknown>();
  for (const name of spaces) {
    const space = await first.ann.open(name);
    // This is enough text for several blocks, and for several turns of the server.
    await space.mutate.put(Array.from({ length: 90 }, (_, at) => ({
      id: `${name}${at}`, title: at === 50 && name === 'old' ? 'Fence' : 'Page', body: 'fence '.repeat(at % 7).padEnd(10_000, ' x    '),
    }))).until('decided');
    onDevice.set(name, space.query((tx) => best(tx, 'fen')));
  }
  await first.close();

  const { ann, bob } = await start(data);
  const { value, parts } = await fetchQuery(bob, 'search', { spaces, args: 'fen', timeoutMs: 60_000 });
  expect(parts).toEqual(onDevice);
  expect(value?.[0]?.id).toBe('old50');

  const live = openQuery(bob, 'search', { spaces, args: 'fen' });
  onTestFinished(() => live.close());
  const firstId = () => expect.poll(() => live.get().value?.[0]?.id);
  await firstId().toBe('old50');
  (await ann.open('new')).mutate.put([{ id: 'short', title: 'Fence fences', body: '' }]);
  await firstId().toBe('short');

  const inThai = openQuery(bob, 'search', { spaces, args: 'ประชุม' });
  await expect.poll(() => inThai.get().missing).toEqual([]);
  (await ann.open('new')).mutate.put([{ id: 'meeting', title: 'มีการประชุม', body: '' }]);
  await expect.poll(() => inThai.get().value?.[0]?.id).toBe('meeting');
});

test('a live ranking has the rows of a plain filter while updates are written, rebased and rejected', async () => {
  const { ann, bob } = await start(newFolder());
  const random = new Random(1);
  const some = (most: number): string =>
    Array.from({ length: random.pick([1, most]) }, () => random.pick(['a', 'ab', 'abc', 'b', 'ba', 'c', 'd', 'de'])).join(' ');
  const ids = (rows: readonly { readonly id: string }[]): string[] => rows.map(({ id }) => id).sort();
  const wikis = await Promise.all([ann.open('wiki'), bob.open('wiki')]);
  const searches = wikis.flatMap((wiki) => ['a', 'ab c', 'de b a'].map((text) => ({ wiki, text, live: wiki.live((tx) => best(tx, text, Infinity)) })));
  for (const { live } of searches) live.subscribe(() => undefined);
  const check = (): void => {
    for (const { wiki, text, live } of searches) {
      const matches = ({ title, body }: Page): boolean => text.split(' ').every((word) => ` ${title} ${body}`.includes(` ${word}`));
      expect(ids(live.get())).toEqual(ids(wiki.query((tx) => tx.page.all().filter(matches))));
      expect(live.get()).toEqual(wiki.query((tx) => best(tx, text, Infinity)));
    }
  };

  let changedOutcomes = 0;
  for (let round = 0; round < 12; round++) {
    const receipts = Array.from({ length: 20 }, () => {
      const { mutate } = random.pick(wikis);
      const page = { id: `k${random.pick([...'0123456789abcdef'])}`, title: some(2), body: some(4) };
      const receipt = random.pick([() => mutate.put([page]), () => mutate.putIfEven(page), () => mutate.putIfEven(page), () => mutate.remove(page.id)])();
      check();
      return { receipt, first: receipt.outcome.kind };
    });
    for (const { receipt, first } of receipts) {
      if ((await receipt.until('decided')).kind !== first) changedOutcomes += 1;
      check();
    }
  }
  await Promise.all(wikis.map((wiki) => wiki.read(() => undefined, { timeoutMs: 60_000 })));
  const results = searches.map(({ live }) => live.get());
  expect(results.slice(0, 3)).toEqual(results.slice(3));
  expect(changedOutcomes).toBeGreaterThan(0);
});
