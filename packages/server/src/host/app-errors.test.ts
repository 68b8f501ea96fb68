/** In production, the errors of the app's code reach the server's logger and the device. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { report, runReport } from '@oxbow/sdk/backend';
import { defineApp, memory, mutation, openReplica, server, table, unchecked, type OxbowError } from '@oxbow/sdk/node';
import { fetchQuery, query } from '@oxbow/sdk/queries';
import { expect, onTestFinished, test } from 'vitest';
import { createLogger } from '../drivers/process/log.js';
import { createServer } from './create-server.js';

function planted(): never {
  throw Object.assign(new Error('planted'), { input: 'personal' });
}

const app = defineApp({
  name: 'notes', version: 1,
  tables: { note: table<{ id: string }>()({ key: 'id' }) },
  mutations: {
    put: mutation({ args: unchecked<{ id: string }>(), apply: (tx, note) => tx.note.put(note, { overwrite: true }) }),
    fail: mutation({ args: unchecked<string>(), apply: (tx) => (tx.note.all(), planted()) }),
  },
  queries: { broken: query({ run: planted }) },
  reports: { broken: report({ map: planted, reduce: (a: number) => a }) },
  access: { tables: [], from: (space) => space, right: planted },
});

async function site() {
  const data = mkdtempSync(join(tmpdir(), 'oxbow-app-errors-'));
  onTestFinished(() => rmSync(data, { recursive: true }));
  const lines: string[] = [];
  const node = createServer({
    app, data, dev: false, port: 0, limits: { historyMs: 3_600_000 },
    logger: createLogger({ level: 'info', write: (line) => void lines.push(line) }),
    auth: { authorize: (user = '') => ({ user, spaces: { asked: 'ask', 'open/*': 'all' } }) },
  });
  onTestFinished(() => node.close());
  const { url } = await node.listen();
  const reports: OxbowError[] = [];
  const device = async (user: string) => {
    const onReport = (error: OxbowError) => void reports.push(error);
    const replica = await openReplica({ app, dev: false, storage: memory(), onReport, sync: [server(url, { token: user })] });
    onTestFinished(() => replica.close({ discard: true }));
    return replica;
  };
  const failures = () => lines.map((line) => JSON.parse(line)).filter(({ event }) => event === 'app-code-failed');
  return { device, lines, reports, failures };
}

const error = { message: 'planted', stack: expect.stringContaining('app-errors.test.ts') };

test('a mutation that throws is reported once on each side, however often it runs, and without its arguments', async () => {
  const { device, lines, reports, failures } = await site();
  const [ann, bob] = [await device('ann'), await device('bob')];
  const [anns, bobs] = [await ann.open('open/a'), await bob.open('open/a')];
  ann.goOffline();
  const receipts = [anns.mutate.fail('personal'), anns.mutate.fail('personal')];
  await bobs.mutate.put({ id: 'causes a rebase' }).until('decided');
  ann.goOnline();
  await Promise.all(receipts.map((receipt) => receipt.until('decided')));

  expect(reports).toMatchObject([{ code: 'mutation-failed', cause: error }]);
  expect(failures()).toMatchObject([{ what: 'mutation', name: 'fail', user: 'ann', space: 'open/a', error }]);
  expect(lines.join()).not.toContain('personal');
});

test('a query, a report and an access rule that throw leave their stacks in the log', async () => {
  const { device, failures } = await site();
  const ann = await device('ann');
  await (await ann.open('open/a')).mutate.put({ id: 'a' }).until('decided');
  await expect(fetchQuery(ann, 'broken', { spaces: ['open/b'] })).rejects.toMatchObject({ code: 'query-failed' });
  await expect(runReport(ann, 'broken', { spaces: 'open/*' })).rejects.toMatchObject({ code: 'report-failed' });
  await ann.open('asked');
  await expect.poll(failures, { timeout: 30_000 })
    .toMatchObject(['query', 'report', 'access'].map((what) => ({ what, error })));
});
