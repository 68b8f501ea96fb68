/**
 * The part of `npm run fixtures` that uses inn-app.ts: a pending undo that is outdated, a pending
 * retry of a conflict, a deleted space with a pending update from before, and an `oxbow-app.json`
 * with constraints.
 */
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { deleteSpace } from '@oxbow/sdk/backend';
import { ADMIN_TOKEN, startCafe, type Cafe, type Device } from './cafe.js';
import { inn } from './inn-app.js';
import { packFolder } from './packed-folder.js';

type Guest = Device<typeof inn>;

export async function writeInn(temporary: string, into: string): Promise<void> {
  const folder = join(temporary, 'inn');
  mkdirSync(folder);

  const node = await startCafe(folder, inn);
  const ann = await node.device(inn, 'ann');
  await writeOutdatedUndo(node, ann);
  await writeRetry(node);
  await writeDeletion(node, ann);
  await ann.close();
  writeFileSync(join(into, 'inn.json'), `${JSON.stringify({ writtenAt: Date.now() })}\n`);
  // A running server has the deletion in its log, and a stopped one has it in its state.
  packFolder(folder, join(into, 'inn-killed.gz'));
  await node.close();
  packFolder(folder, join(into, 'inn.gz'));

  const check = ['check', join(import.meta.dirname, 'inn-app.ts'), '--update'];
  execFileSync(process.execPath, [resolve('packages/server/bin/oxbow.js'), ...check], { cwd: folder });
  copyFileSync(join(folder, 'oxbow-app.json'), join(into, 'inn-app.json'));
}

/** Bob has booked the blue room and undone that while offline, and Ann has the room by now. */
async function writeOutdatedUndo(node: Cafe, ann: Guest): Promise<void> {
  const bob = await node.device(inn, 'bob');
  await bob.bar.read(() => undefined);
  bob.replica.goOffline();
  await bob.bar.mutate.book({ room: 'blue', guest: 'bob' }).undo().until('saved');
  await bob.close();
  await ann.bar.mutate.book({ room: 'blue', guest: 'ann' }).until('decided');
}

/** Cem was refused the blue room, and has retried with the green one while offline. */
async function writeRetry(node: Cafe): Promise<void> {
  const cem = await node.device(inn, 'cem', { offline: true });
  const refused = cem.bar.mutate.insist({ room: 'blue', guest: 'cem' });
  cem.replica.goOnline();
  await refused.until('decided');
  cem.replica.goOffline();
  const [conflict] = cem.bar.conflicts;
  if (conflict?.name !== 'insist') throw new Error('Cem has no conflict.');
  await conflict.retry({ room: 'green', guest: 'cem' }).until('saved');
  await cem.close();
}

/** Dan has a pending booking in the annex, which was deleted afterwards. */
async function writeDeletion(node: Cafe, ann: Guest): Promise<void> {
  await (await ann.replica.open('annex')).mutate.book({ room: 'attic', guest: 'ann' }).until('decided');
  const dan = await node.device(inn, 'dan');
  const annex = await dan.replica.open('annex');
  await annex.read(() => undefined);
  dan.replica.goOffline();
  await annex.mutate.book({ room: 'cellar', guest: 'dan' }).until('saved');
  await dan.close();
  await deleteSpace({ url: node.urls[0] ?? '', token: ADMIN_TOKEN }, 'annex');
}
