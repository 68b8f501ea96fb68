/** Clients without a token flood a server that has a small heap with links over HTTP. */
import { mkdtempSync, rmSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { expect, onTestFinished, test } from 'vitest';
import { bundledApp } from '../../servers/cluster/bundled-app.js';
import { Nodes } from '../../servers/cluster/nodes.js';
import { app } from '../spaces/cards-app.js';
import { WebProxy } from '../../shared/stage/web-proxy.js';

/** On the heap, this takes two bytes for each character. */
const UNFINISHED = JSON.stringify({ parts: [`€${'a'.repeat(380_000)}`] });
const MANY_HEADERS = Object.fromEntries(Array.from({ length: 1_500 }, (_, at) => [`h${at}`, 'v']));

test('requests without a token cannot exhaust a heap of 256 MB, and a user keeps syncing over HTTP', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-strangers-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  await bundledApp(folder, 'cards-server');
  const nodes = await Nodes.start({
    folder, app: join(folder, 'cards-server.mjs'), count: 1, isAlone: true, execArgv: ['--max-old-space-size=256'],
  });
  onTestFinished(() => nodes.stop());
  const proxy = await WebProxy.to(Number(new URL(nodes.url(0)).port));
  onTestFinished(() => proxy.close());
  const ann = await openReplica({ app, storage: memory(), sync: [server(proxy.url, { token: 'dev:ann' })] });
  onTestFinished(() => ann.close({ discard: true }));
  const team = await ann.open('team');
  const agent = new Agent({ keepAlive: true });
  onTestFinished(() => agent.destroy());
  const begin = (query: string, headers = {}) => request(nodes.http(0, `/sync?poll=a&${query}`), { method: 'POST', agent, headers });
  const post = (query: string, body = '') => new Promise<string>((resolve, reject) =>
    begin(query).on('response', (answer) => resolve(text(answer))).on('error', reject).end(body));
  const open = async () => JSON.parse(await post('step=open')) as { link: string; key: string };
  /** The server cuts these when it needs the room. */
  const leaveOpen = (query: string, body: string, isWhole: boolean) => new Promise((resolve) => {
    const begun = begin(query, MANY_HEADERS).on('error', resolve).on('response', (answer) => answer.resume());
    begun[isWhole ? 'end' : 'write'](body, () => resolve(undefined));
  });

  const floods: Record<string, readonly [number, (opened: { link: string; key: string }) => unknown]> = {
    'silent links': [30_000, () => undefined],
    'unfinished frames': [1_000, ({ link, key }) => post(`link=${link}&step=up-0`, key + UNFINISHED)],
    'polls that wait': [3_000, ({ link, key }) => leaveOpen(`link=${link}&step=down-0`, key, true)],
    'requests without a key': [3_000, ({ link }) => leaveOpen(`link=${link}&step=up-0`, 'a', false)],
  };
  for (const [name, [count, misuse]] of Object.entries(floods)) {
    let left = count;
    await Promise.all(Array.from({ length: 16 }, async () => {
      while (left-- > 0) await misuse(await open());
    }));
    expect(await team.mutate.put({ id: name, title: name }).until('committed'), name).toMatchObject({ kind: 'applied' });
  }
  expect([nodes.isRunning(0), ann.health.links[0]?.via]).toEqual([true, 'http']);
}, 400_000);
