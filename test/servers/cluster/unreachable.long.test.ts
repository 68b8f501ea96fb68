/**
 * Three real servers, each behind a TCP proxy. First the proxy fails through which two clients are
 * served. Then the majority is lost, and the clients go on as peers.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { RTCPeerConnection } from 'node-datachannel/polyfill';
import { expect, onTestFinished, test } from 'vitest';
import { keysFile, memory, openReplica, server } from '@oxbow/sdk/node';
import { peers } from '@oxbow/sdk/peers';
import { createServer } from '@oxbow/server';
import { addPeersKey } from '../../../packages/server/src/drivers/peers/peers-file.js';
import { freePorts } from '../../shared/bench/free-ports.js';
import { notes as app } from '../../product/e2e/notes-app.js';
import { LinkProxy } from './link-proxy.js';

const NAMES = ['a', 'b', 'c'];
const SPACES = ['hall', 'quay', 'harbour'];
/** Generous, because a busy machine is slow. Without the mends, each wait would last for ever. */
const WAIT = { timeout: 90_000 };

/** A connection that uses only this machine. */
const connection = (): RTCPeerConnection =>
  new RTCPeerConnection({ iceServers: [], ...{ bindAddress: '127.0.0.1' } });

async function startNodes(folder: string, isPartitioned: boolean) {
  const file = join(folder, 'peers.json');
  addPeersKey(file);
  const ports = await freePorts(2 * NAMES.length);
  const list = NAMES.map((name, i) => `${name}=127.0.0.1:${ports[NAMES.length + i]}`).join(',');
  return Promise.all(NAMES.map(async (name, i) => {
    const port = ports[i] ?? 0;
    const proxy = await LinkProxy.start(port);
    const url = `ws://127.0.0.1:${proxy.port}/sync`;
    const logged: string[] = [];
    const node = createServer({
      app, port, data: join(folder, name), auth: { devAuth: true }, peers: { file },
      logger: { log: (_level, event) => void logged.push(event) },
      cluster: {
        node: name, nodes: list, secret: 's'.repeat(32), clientUrl: url,
        ...(isPartitioned && { partitions: {} }),
      },
    });
    onTestFinished(async () => void await Promise.all([node.close(), proxy.close()]));
    await node.listen();
    return { node, proxy, url, logged };
  }));
}

test.each([
  ['without', false], ['with', true],
])('a cluster %s partitions serves through a dead proxy, and peers go on without its majority', async (_, isPartitioned) => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-unreachable-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const nodes = await startNodes(folder, isPartitioned);
  const open = async (user: string) => {
    const replica = await openReplica({
      app, user, storage: memory(), onReport: () => undefined,
      sync: [
        server(nodes.map(({ url }) => url), { token: `dev:${user}`, preferFirst: true }),
        peers({ connection, keys: keysFile(join(folder, user)) }),
      ],
    });
    onTestFinished(() => replica.close({ discard: true }));
    const spaces = await Promise.all(SPACES.map((name) => replica.open(name)));
    return {
      replica,
      write: (id: string) => spaces.map((space) => space.mutate.write({ id, text: user })),
      sees: (id: string) => spaces.every((space) => space.query((tx) => tx.note.has(id))),
      node: () => nodes.find(({ url }) => url === replica.health.links[0]?.address),
    };
  };
  const [ann, bob] = [await open('ann'), await open('bob')];
  await Promise.all(ann.write('first').map((receipt) => receipt.until('decided')));
  await expect.poll(() => bob.sees('first'), WAIT).toBe(true);
  await Promise.all([ann.replica.peers.prepare(), bob.replica.peers.prepare()]);
  await expect.poll(() => ann.replica.peers.list.map(({ spaces }) => spaces.length), WAIT).toEqual([3]);

  const hidden = ann.node();
  hidden?.proxy.cut();
  const receipts = ann.write('second');
  await expect.poll(() => receipts.every(({ stage }) => stage === 'committed'), WAIT).toBe(true);
  expect(hidden?.logged.includes('leader-unreachable')).toBe(!isPartitioned);
  await expect.poll(() => bob.replica.health.online, WAIT).toBe(true);

  const survivor = ann.node();
  await Promise.all(nodes.filter((one) => one !== survivor).map(({ node }) => node.close()));
  const waiting = ann.write('third');
  await expect.poll(() => bob.sees('third'), WAIT).toBe(true);
  await expect.poll(() => ann.replica.health.online, WAIT).toBe(false);
  expect(waiting.map(({ stage }) => stage)).not.toContain('committed');
}, 300_000);
