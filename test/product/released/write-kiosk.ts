/**
 * The part of `npm run fixtures` that uses kiosk-app.ts: a store with an owner, the conflict of a
 * stale undo, the list of converted fields, and `oxbow-app.json`.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { file, openReplica } from '@oxbow/sdk/node';
import { startCafe, type Cafe } from './cafe.js';
import { kiosks } from './kiosk-app.js';
import { packFolder } from './packed-folder.js';
import { until } from './until.js';

/** The step has converted the price of the gum, and has failed for the map, which is free. */
export async function writeKiosk(temporary: string, into: string): Promise<void> {
  const folder = join(temporary, 'kiosk');
  mkdirSync(folder);

  const first = await startCafe(folder, kiosks.inEuros);
  const early = await first.device(kiosks.inEuros, 'bob-early');
  early.bar.mutate.stock({ id: 'gum', title: 'Gum', price: 2 });
  await early.bar.mutate.stock({ id: 'map', title: 'Map', price: 0 }).until('decided');
  for (const one of [early, first]) await one.close();
  rmSync(join(folder, 'bob-early'), { recursive: true });

  const node = await startCafe(folder, kiosks.faulty);
  await writeStaleUndo(node);
  await writeOwnedStore(node, join(folder, 'cem'));
  await node.close();

  const check = ['check', join(import.meta.dirname, 'kiosk-app.ts'), '--update'];
  execFileSync(process.execPath, [resolve('packages/server/bin/oxbow.js'), ...check], { cwd: folder });
  packFolder(folder, join(into, 'kiosk.gz'));
  writeFileSync(join(into, 'kiosk.json'), `${JSON.stringify({ writtenAt: Date.now() })}\n`);
}

/**
 * Ann has removed the gum and undone that while offline, which has erased the title that Bob gave
 * it. Bob's store has two pending edits that he made on the old values of the map.
 */
async function writeStaleUndo(node: Cafe): Promise<void> {
  const ann = await node.device(kiosks.faulty, 'ann');
  const bob = await node.device(kiosks.faulty, 'bob');
  await ann.bar.mutate.rename({ id: 'gum', title: 'Plain gum' }).until('decided');
  ann.replica.goOffline();
  const undo = ann.bar.mutate.remove('gum').undo();
  await bob.bar.mutate.rename({ id: 'gum', title: 'Mint gum' }).until('decided');
  ann.replica.goOnline();
  await undo.until('decided');
  await until(() => ann.bar.conflicts.length === 1);

  bob.replica.goOffline();
  bob.bar.mutate.rename({ id: 'map', title: 'City map' });
  await bob.bar.mutate.reprice({ id: 'map', price: 3 }).until('saved');
  for (const one of [ann, bob]) await one.close();
}

/** Cem has made an update before his first connection, and then opened his store without a user. */
async function writeOwnedStore(node: Cafe, store: string): Promise<void> {
  const cem = await node.device(kiosks.faulty, 'cem', { offline: true });
  await cem.bar.mutate.stock({ id: 'pen', title: 'Pen', price: 150 }).until('saved');
  await cem.close();
  const anonymous = await openReplica({ app: kiosks.faulty, user: null, storage: file(store), fallbackToMemory: false });
  await anonymous.close({ discard: true });
}
