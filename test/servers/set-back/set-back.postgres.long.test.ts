/** A real PostgreSQL that goes back unnoticed, and a mirror as the only witness. */
import { mirror, mirrorSql, mirrorStatus } from '@oxbow/sdk/mirror';
import pg from 'pg';
import { expect, onTestFinished, test } from 'vitest';
import { PostgresServer, query } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { SharedPostgres } from '../../../packages/server/src/engine/postgres/testing/shared-postgres.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';
import { add, app, lostIn, notesIn, untilStalled } from './app.js';

test('after a failover that was promised to lose nothing, devices stall until a running node gets a new history', async () => {
  const primary = await PostgresServer.start();
  onTestFinished(() => primary.close());
  const stage = await Stage.start(app, { kind: 'PostgreSQL', server: { dev: false } });
  await stage.restart({ engine: { url: primary.url, synchronous: true } });
  const device = await stage.device('ann');
  const ann = await device.open('team');
  await add(ann, 'a');
  const standby = await primary.startStandby();
  await standby.promote();
  await add(ann, 'lost');
  device.goOffline();
  await stage.restart({ engine: { url: standby.url, synchronous: true } });
  await add(await (await stage.device('bob')).open('team'), 'b', 'c');
  device.goOnline();
  await untilStalled(ann);
  expect(notesIn(ann)).toEqual(['a', 'lost']);
  const headers = { authorization: `Bearer ${stage.access.token}` };
  const doctor = async () => (await fetch(`http://127.0.0.1:${stage.port}/cluster/doctor`, { headers })).text();
  expect(await doctor()).toContain('oxbow accept --recover --engine');

  await stage.oxbow('accept', '--engine', standby.url);
  await expect.poll(() => lostIn(ann), PATIENT).toEqual(['lost']);
  expect(notesIn(ann)).toEqual(['a', 'b', 'c']);
  expect(await doctor()).not.toContain('data-set-back');

  // The stage's own database has never had a commit.
  await stage.restart();
  await untilStalled(ann);
});

test('a new backend of a mirror notices that the tables have rows which the server has lost', async () => {
  const postgres = await SharedPostgres.join();
  const pool = new pg.Pool({ connectionString: postgres.url });
  onTestFinished(() => pool.end().then(() => postgres.close()));
  const stage = await Stage.start(app);
  const options = { name: 'notes', spaces: 'team', write: { note: { table: 'notes', key: 'id', spaceColumn: 'space', row: () => ({}) } } };
  await pool.query(`create table notes (id text primary key, space text); ${mirrorSql(options)}`);
  const copied = async () => (await pool.query<{ id: string }>('select id from notes order by id')).rows.map(({ id }) => id);
  const failures = async () => (await mirrorStatus(pool, options.name)).failures.map(({ code }) => code);
  async function whileMirroring(work: () => Promise<void>): Promise<void> {
    const [backend, end] = [await stage.device('backend'), new AbortController()];
    const running = mirror(backend, pool, { ...options, signal: end.signal });
    await work().finally(() => (end.abort(), running));
    await backend.close({ discard: true });
  }
  const ann = await (await stage.device('ann')).open('team');
  await add(ann, 'a');
  await whileMirroring(() => expect.poll(copied, PATIENT).toEqual(['a']));
  const copy = await stage.copyData();
  await add(ann, 'lost');
  await whileMirroring(() => expect.poll(copied, PATIENT).toEqual(['a', 'lost']));

  await stage.restartOn(copy);
  await add(await (await stage.device('bob')).open('team'), 'b', 'c');
  await whileMirroring(async () => {
    await expect.poll(failures, PATIENT).toEqual(['history-ahead']);
    expect(await copied()).toEqual(['a', 'lost']);
    await stage.accept();
    await expect.poll(failures, PATIENT).toEqual(['mirror-rows-kept']);
    expect(await copied()).toEqual(['a', 'lost']);
    await pool.query("update mirror_notes.failure set code = 'confirmed' where code = 'mirror-rows-kept'");
    await expect.poll(copied, PATIENT).toEqual(['a', 'b', 'c']);
  });
});

test.each(['a single server', 'PostgreSQL'] as const)('on %s, a restore to a point in time reports commits that are no longer kept', async (kind) => {
  const stage = await Stage.start(app, { kind, server: { limits: { historyMs: 3_600_000, keptEntriesMax: 4 } } });
  const device = await stage.device('ann');
  const ann = await device.open('team');
  const first = ann.mutate.add('a');
  await first.until('decided');
  const later = Array.from({ length: 20 }, (_, at) => `lost ${at}`);
  await add(ann, ...later);
  const { engine } = stage;
  if (engine !== undefined) await expect.poll(() => query(engine, 'select csn from oxbow.commit where csn < 5'), PATIENT).toEqual([]);
  const at = first.timestamp ?? 0;
  expect(await device.read(['team'], (tx) => tx.in('team').note.all(), { at, timeoutMs: PATIENT.timeout })).toEqual([{ id: 'a' }]);
  const backup = stage.path('past.backup');
  await stage.oxbow('backup', '--to', backup, '--at', String(at), '--files', stage.path('backup-files'), ...stage.accessFlags);
  await stage.restore(backup);
  await expect.poll(() => notesIn(ann), PATIENT).toEqual(['a']);
  expect(lostIn(ann)).toEqual(later);
  await ann.conflicts[0]?.retry().until('decided');
  expect(notesIn(ann)).toEqual(['a', 'lost 0']);
});
