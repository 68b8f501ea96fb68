/** A node writes nothing during a long turn, but the others must not take it for dead. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { expect, onTestFinished, test } from 'vitest';
import { PostgresServer } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { bundledApp } from '../cluster/bundled-app.js';
import { nameOf, Nodes } from '../cluster/nodes.js';
import { appOf } from '../cluster/slow-app.js';
import { evenlyShared } from './tables.js';

test('an update that takes longer than a dead node is waited for commits, if `--app-code-ms` allows it', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-slow-code-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const database = await PostgresServer.start();
  onTestFinished(() => database.close());
  const nodes = await Nodes.start({
    folder, count: 2, engine: database.url, app: await bundledApp(folder, 'slow-app'),
    flags: ['--app-code-ms', '5000'], env: { NODE_ENV: 'production' },
  });
  onTestFinished(() => nodes.stop());
  await evenlyShared(database.url, nodes.numbers.map(nameOf));
  const replica = await openReplica({
    app: appOf(1), user: 'ann', storage: memory(), onReport: () => undefined,
    sync: [server(nodes.urls, { token: 'dev:ann' })],
  });
  onTestFinished(() => replica.close({ discard: true }));

  expect(await (await replica.open('team')).mutate.block(8_000).until('committed')).toEqual({ kind: 'applied' });
  const events = (): string[] => nodes.logs.join('\n').match(/(?<="event":")[^"]+/g) ?? [];
  await expect.poll(() => events().filter((event) => event === 'app-code-slow')).toHaveLength(1);
  expect(events()).not.toContain('taking-over');
});
