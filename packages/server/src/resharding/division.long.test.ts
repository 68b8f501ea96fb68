import { expect, test } from 'vitest';
import { beginDivision, checkDivided, NODES } from '../host/partitions/testing/division.js';

const SPACES = ['home/1', 'home/2', 'home/3', 'rooms'];
const STEPS = 8;
/** Each step is a run of its own. */
const TIMEOUT_MS = 600_000;

/** When the division begins and ends, in ms after the start of the nodes. All runs are the same. */
function divisionMs(): readonly [begun: number, ended: number] {
  const { cluster, writer } = beginDivision(SPACES);
  let begun: number | undefined;
  for (let ms = 0; ms < 20_000; ms += 50) {
    const seen = NODES.map((name) => cluster.statusOf(name));
    if (seen.some((status) => (status?.count ?? 0) > 0)) begun ??= ms;
    if (begun !== undefined && seen.every((status) => status?.isDivided === true)) return [begun, ms];
    writer.write(50);
  }
  throw new Error('the division never ends');
}

/** Kills these nodes at moments of the division, and starts them again `downMs` later. */
function killAtEachStep(killed: (leader: string) => readonly string[], downMs: number): void {
  const [begun, ended] = divisionMs();
  const stepMs = Math.max(50, Math.ceil((ended - begun) / STEPS / 50) * 50);
  expect(ended - begun).toBeGreaterThan(5 * stepMs);
  for (let atMs = begun; atMs < ended; atMs += stepMs) {
    const { cluster, writer } = beginDivision(SPACES);
    writer.write(atMs);
    const victims = killed(cluster.upNodes[0] ?? '');
    for (const name of victims) cluster.kill(name);
    if (cluster.upNodes.length === 0) cluster.pass(downMs);
    else writer.write(downMs);
    for (const name of victims) cluster.start(name);
    writer.write(500);
    checkDivided(cluster, writer);
  }
}

test('a cluster is divided into partitions even if the leader of group 0 is killed at any step', () => {
  killAtEachStep((leader) => [leader], 1_500);
}, TIMEOUT_MS);

test('a cluster is divided into partitions even if a follower is killed at any step, and comes back much later', () => {
  killAtEachStep((leader) => NODES.filter((name) => name !== leader).slice(0, 1), 6_000);
}, TIMEOUT_MS);

test('a cluster is divided into partitions even if all nodes are killed at any step', () => {
  killAtEachStep(() => NODES, 100);
}, TIMEOUT_MS);
