/**
 * The part of `npm run fixtures` that uses depot-app.ts: a row whose step has failed, fields that a
 * rollback has left unknown, their export, `oxbow-app.json`, and a store in SQLite.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { startCafe } from './cafe.js';
import { depots } from './depot-app.js';
import { runProgram } from './office-servers.js';
import { packFolder } from './packed-folder.js';
import { oxbow } from './servers.js';

/**
 * The step has failed for the crane. The shelf of the box and the count of its lid are from a
 * release that was taken back. Ann's store has pending edits of both rows. `temporary` is for
 * temporary files.
 */
export async function writeDepot(temporary: string, into: string): Promise<void> {
  const folder = join(temporary, 'depot');
  mkdirSync(folder);

  const first = await startCafe(folder, depots.inEuros);
  const early = await first.device(depots.inEuros, 'bob-early');
  await early.bar.mutate.stock({ id: 'crane', title: 'Crane', price: 5_000, parts: [] }).until('decided');
  for (const one of [early, first]) await one.close();

  const newer = await startCafe(folder, depots.shelved);
  const bob = await newer.device(depots.shelved, 'bob');
  const parts = [{ name: 'lid', count: 2 }];
  await bob.bar.mutate.stock({ id: 'box', title: 'Box', price: 300, shelf: 'B2', parts }).until('decided');
  for (const one of [bob, newer]) await one.close();
  for (const store of ['bob-early', 'bob']) rmSync(join(folder, store), { recursive: true });

  const older = await startCafe(folder, depots.faulty);
  const ann = await older.device(depots.faulty, 'ann');
  await ann.bar.mutate.rename({ id: 'box', title: 'Red box' }).until('decided');
  ann.replica.goOffline();
  ann.bar.mutate.rename({ id: 'crane', title: 'Tall crane' });
  await ann.bar.mutate.rename({ id: 'box', title: 'Blue box' }).until('saved');
  for (const one of [ann, older]) await one.close();

  await oxbow('space', 'export', 'cafe/bar', '--data', join(folder, 'node'), '--to', join(folder, 'items.jsonl'));
  const check = ['check', join(import.meta.dirname, 'depot-app.ts'), '--update'];
  execFileSync(process.execPath, [resolve('packages/server/bin/oxbow.js'), ...check], { cwd: folder });
  await runProgram('depot-sqlite.ts', 'leave', join(folder, 'cem.db'));
  packFolder(folder, join(into, 'depot.gz'));
}
