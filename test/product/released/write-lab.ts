/**
 * The part of `npm run fixtures` that uses lab-app.ts: a paged table, a server and devices in the
 * middle of a recovery, and signed commits that one peer can pass on to another.
 */
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { addPeersKey } from '../../../packages/server/src/drivers/peers/peers-file.js';
import { Wires } from '../../features/groups/wires.js';
import { openDevice, SAMPLES, startLab } from './lab.js';
import { packFolder } from './packed-folder.js';
import { oxbow } from './servers.js';
import { until } from './until.js';

/** `folder` is for temporary files. */
export async function writeLab(folder: string, into: string): Promise<void> {
  const writers = { 'lab-pages': writePages, 'lab-recovery': writeRecovery, 'lab-peers': writePeers };
  for (const [name, write] of Object.entries(writers)) {
    mkdirSync(join(folder, name));
    await write(join(folder, name));
    packFolder(join(folder, name), join(into, `${name}.gz`));
  }
}

/** Beside its pages, Ann's store has a committed deletion and a pending one. */
async function writePages(folder: string): Promise<void> {
  const node = await startLab(folder);
  const bob = await openDevice(folder, node.urls, 'bob');
  for (let from = 0; from < SAMPLES; from += 20) await bob.bench.mutate.take({ from, count: 20 }).until('decided');
  const ann = await openDevice(folder, node.urls, 'ann');
  await until(() => ann.bench.health.csn === bob.bench.health.csn);
  await ann.bench.mutate.discard(0).until('decided');
  ann.replica.goOffline();
  await ann.bench.mutate.discard(1).until('saved');
  for (const one of [ann, bob, node]) await one.close();
  rmSync(join(folder, 'bob'), { recursive: true });
}

/**
 * Three people write two lines each in turn, which the server then loses. The first lines of Ann
 * and Bob have come back. Their second ones wait for Cem, whose device hasn't heard of the restore
 * and has his lines only as kept commits.
 */
async function writeRecovery(folder: string): Promise<void> {
  const [data, backup] = [join(folder, 'node'), join(folder, 'node.backup')];
  const first = await startLab(folder);
  const early = await openDevice(folder, first.urls, 'ann');
  await early.bench.mutate.announce('backed up').until('decided');
  for (const one of [early, first]) await one.close();
  await oxbow('backup', '--data', data, '--to', backup);

  const lost = await startLab(folder);
  const users = ['ann', 'bob', 'cem'];
  const devices = await Promise.all(users.map((user) => openDevice(folder, lost.urls, user)));
  for (const [at, { bench }] of devices.entries()) await bench.mutate.note(`${users[at]} 1`).until('decided');
  for (const [at, { bench }] of devices.entries()) await bench.mutate.announce(`${users[at]} 2`).until('decided');
  for (const one of [...devices, lost]) await one.close();
  rmSync(data, { recursive: true });
  await oxbow('restore', '--recover', '--from', backup, '--data', data);

  const restored = await startLab(folder);
  const [ann, bob] = [await openDevice(folder, restored.urls, 'ann'), await openDevice(folder, restored.urls, 'bob')];
  await until(() => [ann, bob].every(({ bench, journal }) =>
    bench.health.stalled?.code === 'recovery-waits' && journal('committed').at(-1) === 'bob 1'));
  for (const one of [ann, bob, restored]) await one.close();
}

/** Ann has the signature of a commit that Bob has missed, and a pending update. */
async function writePeers(folder: string): Promise<void> {
  addPeersKey(join(folder, 'peers.json'));
  const node = await startLab(folder, { withPeers: true });
  const wires = new Wires();
  const [ann, bob] = [await openDevice(folder, node.urls, 'ann', { wires }), await openDevice(folder, node.urls, 'bob', { wires })];
  await ann.bench.mutate.note('seen by both').until('decided');
  await until(() => [ann, bob].every(({ replica, journal }) => replica.peers.isCertified && journal('committed').length === 1));
  await bob.close();
  await ann.bench.mutate.note('missed by bob').until('decided');
  // Nothing tells an app that the signature has arrived, or that it was saved after the link ended.
  await sleep(3_000);
  await node.close();
  await sleep(6_000);
  await ann.bench.mutate.note('ann in the field').until('saved');
  await ann.close();
}
