/**
 * Runs three nodes on simulated hosts, and loses the packets between some of them. Each fault lasts
 * until all clients that can reach a majority have committed in all their spaces.
 *
 * They should do so within 10 s. The test prints the delays, but waits much longer, because the
 * machine may be busy. The simulation checks the bound itself.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { expect, it, onTestFinished } from 'vitest';
import { adminTokenOf } from '../../../packages/server/src/admin/admin-http.js';
import type { Finding } from '../../../packages/server/src/admin/finding.js';
import { readClusterSecret } from '../../../packages/server/src/drivers/settings/settings-file.js';
import { app } from './account-app.js';
import { bundledApp } from './bundled-app.js';
import { Hosts } from './hosts.js';
import { nameOf, Nodes } from './nodes.js';

const WAIT = { timeout: 40_000, interval: 100 };
const SPACES = 6;

interface Client {
  readonly name: string;
  /** Commits an update in each space, and then one over all of them. */
  write(): Promise<void>;
}

async function openClient(name: string, urls: readonly string[]): Promise<Client> {
  const sync = [server(urls, { token: `dev:${name}`, preferFirst: true })];
  const replica = await openReplica({ app, storage: memory(), sync });
  onTestFinished(() => replica.close({ discard: true }));
  const ids = Array.from({ length: SPACES }, (_, i) => `${name}/${i}`);
  const spaces = await Promise.all(ids.map((id) => replica.open(id)));
  return {
    name,
    async write() {
      const receipts = [
        ...spaces.map((space) => space.mutate.give({ to: [], euros: 0 })),
        ...spaces.slice(0, 1).map((space) => space.mutate.give({ to: ids.slice(1), euros: 1 })),
      ];
      for (const receipt of receipts) expect((await receipt.until('committed')).kind).toBe('applied');
    },
  };
}

/** Resolves with the seconds that the slowest client has needed. */
async function allWrite(clients: readonly Client[]): Promise<string> {
  const startMs = performance.now();
  const waiting = new Set(clients.map(({ name }) => name));
  await Promise.all([
    ...clients.map((client) => client.write().then(() => waiting.delete(client.name))),
    expect.poll(() => [...waiting], WAIT).toEqual([]),
  ]);
  return ((performance.now() - startMs) / 1_000).toFixed(1);
}

async function readiness(nodes: Nodes, node: number): Promise<string> {
  const response = await fetch(nodes.http(node, '/readyz'));
  const { reason = '' } = await response.json() as { reason?: string };
  return `${response.status} ${reason}`.trim();
}

/** What the doctor of a node says about links. */
async function linkFindings(nodes: Nodes, node: number): Promise<readonly string[]> {
  const headers = { authorization: `Bearer ${adminTokenOf(readClusterSecret(nodes.secretFile))}` };
  const response = await fetch(nodes.http(node, '/cluster/doctor'), { headers });
  const { findings } = await response.json() as { findings: readonly Finding[] };
  return findings.flatMap(({ message }) =>
    /^No link with '\w'|^The link between '\w' and '\w'/.exec(message) ?? []);
}

/** The node whose loss hits most clients. Without partitions, it is the leader. */
async function busiest(nodes: Nodes): Promise<number> {
  const links = await Promise.all(nodes.numbers.map(async (node) => {
    const metrics = await (await fetch(nodes.http(node, '/metrics'))).text();
    return Number(/^oxbow_links(?:\{[^}]*\})? (\d+)$/m.exec(metrics)?.[1]);
  }));
  return links.indexOf(Math.max(...links));
}

async function servesThroughFaults(flags: readonly string[]): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-split-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const hosts = Hosts.start(3);
  onTestFinished(() => hosts.stop());
  const nodes = await Nodes.start({ folder, app: await bundledApp(folder, 'account-app'), hosts, flags });
  onTestFinished(() => nodes.stop());
  // Two clients begin at each node. One of them knows all addresses, the other only this one.
  const roaming = await Promise.all(nodes.numbers.map((node) =>
    openClient(`from-${nameOf(node)}`, [nodes.url(node), ...nodes.urls])));
  const bound = await Promise.all(nodes.numbers.map((node) => openClient(`at-${nameOf(node)}`, [nodes.url(node)])));
  const atAll = <T>(ask: (nodes: Nodes, node: number) => Promise<T>): Promise<T[]> =>
    Promise.all(nodes.numbers.map((node) => ask(nodes, node)));
  const delays: string[] = [];

  for (const fault of ['node', 'link', 'direction'] as const) {
    hosts.mend();
    await expect.poll(() => atAll(linkFindings), WAIT).toEqual([[], [], []]);
    await allWrite([...roaming, ...bound]);
    const struck = await busiest(nodes);
    const [other = 0, third = 0] = nodes.numbers.filter((node) => node !== struck);
    if (fault === 'node') {
      for (const node of [other, third]) {
        hosts.drop(struck, node);
        hosts.drop(node, struck);
      }
      delays.push(`${fault} ${await allWrite([...roaming, ...bound.toSpliced(struck, 1)])} s`);
      await expect.poll(() => atAll(readiness), WAIT)
        .toEqual(nodes.numbers.map((node) => (node === struck ? '503 no-leader' : '200')));
      await expect.poll(() => linkFindings(nodes, other), WAIT).toEqual([`No link with '${nameOf(struck)}'`]);
    } else {
      if (fault === 'link') hosts.part(struck, other);
      else hosts.drop(struck, other);
      delays.push(`${fault} ${await allWrite([...roaming, ...bound])} s`);
      const [one, two] = [struck, other].map(nameOf).sort();
      await expect.poll(() => atAll(linkFindings), WAIT)
        .toEqual(nodes.numbers.map(() => [`The link between '${one}' and '${two}'`]));
      await expect.poll(() => atAll(readiness), WAIT).toEqual(['200', '200', '200']);
      // Without partitions, a client is at the leader already. A new one must find it.
      await allWrite([await openClient(`new-${fault}`, [nodes.url(other)])]);
    }
  }
  process.stdout.write(`${flags.join(' ') || 'no partitions'}: all clients had committed after: ${delays.join(', ')}\n`);
}

it.each([['without', []], ['with', ['--partitions']]])(
  'clients of a cluster %s partitions commit while a node, a link or one direction is cut off',
  (_, flags) => servesThroughFaults(flags), 300_000,
);
