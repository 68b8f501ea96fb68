/** The app of phone.ts. It runs one step, and prints its figures as JSON. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { DatabaseSync } from 'node:sqlite';
import { defineApp, memory, mutation, openReplica, server, table, unchecked } from '@oxbow/sdk';
import { files } from '@oxbow/sdk/files';
import { sqlite } from '@oxbow/sdk/sqlite';

const [, step, place, rows] = process.argv;
const [BATCH, PHOTO_BYTES] = [10, 4_000_000];

const jobOf = (n) => ({
  id: `job-${100_000 + n}`, due: n * 7_919 % 100_003, site: `site-${n % 200}`,
  notes: `Valve ${n} was checked and cleaned. `.repeat(8),
});
const app = defineApp({
  name: 'phone', version: 1, files: {},
  tables: {
    job: table()({ key: 'id', indexes: { byDue: ['due'], bySite: ['site', 'due'] } }),
    photo: table()({ key: 'id' }),
  },
  mutations: {
    fill: mutation({
      args: unchecked(),
      apply(tx, from) {
        for (let n = from; n < from + BATCH; n++) tx.job.put(jobOf(n), { overwrite: true });
      },
    }),
    attach: mutation({ args: unchecked(), apply: (tx, id) => tx.photo.put({ id }, { overwrite: true }) }),
  },
});
const open = (storage, ...sync) => openReplica({ app, storage, sync, dev: false, fallbackToMemory: false });
const disk = () => sqlite(new DatabaseSync(`${place}.db`));

async function fill() {
  const { createServer, silentLogger } = await import('@oxbow/server');
  const node = createServer({ app, data: place, port: 0, auth: { devAuth: true }, logger: silentLogger });
  const link = server((await node.listen()).url, { token: 'dev:ann' });
  const office = await open(memory(), link);
  const { mutate } = await office.open('plant');
  for (let from = 0; from < Number(rows); from += 100 * BATCH) {
    await Array.from({ length: 100 }, (_, n) => mutate.fill(from + n * BATCH)).at(-1).until('decided');
  }
  await office.close({ discard: true });
  const phone = await open(disk(), link);
  const plant = await phone.open('plant');
  await plant.read(() => undefined, { timeoutMs: 120_000 });
  const id = await files(plant).add(randomBytes(PHOTO_BYTES));
  await plant.mutate.attach(id).until('decided');
  await files(plant).stored(id);
  await phone.close();
  await node.close();
  return {};
}

async function start() {
  // React Native has no WebCrypto.
  delete Object.getPrototypeOf(crypto).subtle;
  let plant;
  return {
    first_list_processor_ms: await processorMs(async () => {
      plant = await (await open(disk())).open('plant');
      assert.equal(plant.query((tx) => tx.job.index('byDue').limit(20).all()).length, 20);
    }),
    photo_processor_ms: await processorMs(async () => {
      const [{ id }] = plant.query((tx) => tx.photo.all());
      assert.equal((await files(plant).blob(id)).size, PHOTO_BYTES);
    }),
  };
}

async function processorMs(work) {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000;
}

process.stdout.write(JSON.stringify(await { fill, start }[step]()), () => process.exit());
