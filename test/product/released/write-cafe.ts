/**
 * The part of `npm run fixtures` that uses cafe-app.ts: expired commits and undos, a held recovery
 * with jobs, a migration that has failed for one row, and a mirror's table `written`.
 */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { mirrorSql } from '@oxbow/sdk/mirror';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import pg from 'pg';
import { PostgresServer } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { copyData } from '../../shared/stage/copy-data.js';
import { salesIn, startCafe, startMirror, startWorker, type SaleIds } from './cafe.js';
import { cafe, CAFE_MIRROR, menus, QUEUE } from './cafe-app.js';
import { dumpOf } from './dump.js';
import { packFolder } from './packed-folder.js';
import { oxbow } from './servers.js';
import { until } from './until.js';

/** `folder` is for temporary files. */
export async function writeCafe(folder: string, into: string): Promise<void> {
  const writers = { 'cafe-expired': writeExpired, 'cafe-held': writeHeld, 'cafe-migrated': writeMigrated, 'cafe-mirror': writeMirror };
  for (const [name, write] of Object.entries(writers)) {
    mkdirSync(join(folder, name));
    await write(join(folder, name));
    packFolder(join(folder, name), join(into, `${name}.gz`));
  }
}

/**
 * Ann has sold tea and cake, and has undone the tea, which her older store `ann-copy` doesn't know.
 * Bob's store has two pending updates, of which the server has applied one and rejected the other.
 * All these commits have expired.
 */
async function writeExpired(folder: string): Promise<void> {
  const keptMs = 1_000;
  const node = await startCafe(folder, cafe, { keptMs });
  const early = await node.device(cafe, 'ann');
  const [tea, cake] = [early.bar.mutate.sell({ id: 'tea', count: 2 }), early.bar.mutate.sell({ id: 'cake', count: 3 })];
  await early.bar.mutate.sellLast('pie').until('decided');
  await early.close();
  writeFileSync(join(folder, 'sales.json'), JSON.stringify({ tea: tea.id, cake: cake.id } satisfies SaleIds));
  copyData(join(folder, 'ann'), join(folder, 'ann-copy'));

  const bob = await node.device(cafe, 'bob', { offline: true });
  bob.bar.mutate.sell({ id: 'juice', count: 1 });
  await bob.bar.mutate.sellLast('pie').until('saved');
  await bob.close();
  copyData(join(folder, 'bob'), join(folder, 'bob-sent'));
  const sent = await node.device(cafe, 'bob-sent');
  await until(() => sent.bar.pending().length === 0);
  await sent.close();
  rmSync(join(folder, 'bob-sent'), { recursive: true });

  const ann = await node.device(cafe, 'ann');
  await ann.bar.receipt(tea.id)?.undo().until('decided');
  // The server leaves a space alone if its commits take little room.
  for (let sold = 0; sold < 60; sold++) await ann.bar.mutate.sell({ id: 'coffee', count: 1 }).until('decided');
  await ann.close();
  await sleep(2 * keptMs);
  await node.admin('compact');
  await until(() => node.events.includes('commits-expired'));
  await node.close();
}

/**
 * The backup has one order, whose job is open. The server has lost the orders of Ann and Bob, and
 * the tickets of all three. Ann and the backend have reconnected, but Bob hasn't, so his ticket
 * waits in the backend's store. Version 0.7 has marked its job with `isDone`. Cem's order is held.
 */
async function writeHeld(folder: string): Promise<void> {
  const [data, backup] = [join(folder, 'node'), join(folder, 'node.backup')];
  const first = await startCafe(folder);
  const early = await first.device(cafe, 'ann');
  await early.bar.mutate.order('early').until('decided');
  for (const one of [early, first]) await one.close();
  await oxbow('backup', '--data', data, '--to', backup);

  const lost = await startCafe(folder);
  const printer = await lost.device(cafe, 'backend');
  const [worker, queue] = [await startWorker(printer), await printer.replica.open(QUEUE)];
  for (const user of ['ann', 'bob']) {
    const guest = await lost.device(cafe, user);
    await guest.bar.mutate.order(user).until('decided');
    await until(() => queue.read((tx) => tx.oxbowJob.all().length === 0));
    await guest.close();
  }
  for (const one of [worker, printer, lost]) await one.close();
  rmSync(data, { recursive: true });
  await oxbow('restore', '--recover', '--hold', '--from', backup, '--data', data);

  const restored = await startCafe(folder);
  const [ann, cem] = [await restored.device(cafe, 'ann'), await restored.device(cafe, 'cem')];
  const backend = await restored.device(cafe, 'backend');
  const restoredQueue = await backend.replica.open(QUEUE);
  await until(() => cem.bar.query((tx) => tx.ticket.all().length === 2));
  await cem.bar.mutate.order('cem').until('saved');
  await until(() => [cem, backend].every(({ bar }) => bar.health.stalled?.code === 'recovery-waits'));
  await until(() => restoredQueue.pending().length === 0);
  for (const one of [ann, cem, backend, restored]) await one.close();
}

/**
 * Three spaces had the same two dishes. The faulty release has migrated `cafe/bar`, where its step
 * has failed for the soup, and the third release `cafe/garden`. Nothing has migrated `cafe/roof`.
 * Ann's store is from the faulty release, and has a pending update.
 */
async function writeMigrated(folder: string): Promise<void> {
  const first = await startCafe(folder, menus.first);
  const cook = await first.device(menus.first, 'cook');
  for (const space of ['cafe/bar', 'cafe/garden', 'cafe/roof']) {
    const { mutate } = await cook.replica.open(space);
    mutate.add({ id: 'salad', title: 'Salad', labels: 'cold,vegan' });
    await mutate.add({ id: 'soup', title: 'Soup', labels: 'hot, spicy' }).until('decided');
  }
  for (const one of [cook, first]) await one.close();
  rmSync(join(folder, 'cook'), { recursive: true });

  const faulty = await startCafe(folder, menus.faulty);
  const ann = await faulty.device(menus.faulty, 'ann');
  await ann.bar.mutate.rename({ id: 'salad', title: 'Green salad' }).until('decided');
  await until(() => faulty.events.includes('row-not-migrated'));
  ann.replica.goOffline();
  await ann.bar.mutate.rename({ id: 'salad', title: 'Side salad' }).until('saved');
  for (const one of [ann, faulty]) await one.close();

  const third = await startCafe(folder, menus.third);
  const bob = await openReplica({ app: menus.third, storage: memory(), sync: [server(third.urls, { token: 'bob' })] });
  await (await bob.open('cafe/garden')).mutate.rename({ id: 'salad', title: 'Garden salad' }).until('decided');
  for (const one of [bob, third]) await one.close({ discard: true });
}

/**
 * The mirror has copied five sales. After it stopped, the team edited the cake and deleted the pie
 * in its table, while a device sold more tea, cancelled the juice and sold water.
 */
async function writeMirror(folder: string): Promise<void> {
  const postgres = await PostgresServer.start();
  const pool = new pg.Pool({ connectionString: postgres.url });
  try {
    await pool.query('create table sales (id text primary key, count int not null, label text, space text)');
    await pool.query(mirrorSql(CAFE_MIRROR));
    const node = await startCafe(folder);
    const backend = await node.device(cafe, 'backend');
    const { mutate } = backend.bar;
    const mirror = startMirror(backend, pool);
    for (const id of ['cake', 'coffee', 'juice', 'pie', 'tea']) await mutate.sell({ id, count: 1 }).until('decided');
    await until(async () => (await salesIn(pool)).length === 5);
    await mirror.close();

    await pool.query("update sales set label = 'Cheesecake' where id = 'cake'; delete from sales where id = 'pie'");
    mutate.sell({ id: 'tea', count: 1 });
    mutate.cancel('juice');
    await mutate.sell({ id: 'water', count: 1 }).until('decided');
    for (const one of [backend, node]) await one.close();
    rmSync(join(folder, 'backend'), { recursive: true });
    writeFileSync(join(folder, 'dump.sql'), dumpOf(postgres.url));
  } finally {
    await pool.end();
    await postgres.close();
  }
}
