import { expect, onTestFinished, test } from 'vitest';
import { PostgresServer } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';
import { app, valueIn } from './warehouse.js';

test.each(['recover', 'hold'] as const)('with `failover: %s`, devices bring back what a promoted standby lacks', async (failover) => {
  const primary = await PostgresServer.start();
  onTestFinished(() => primary.close());
  const ofPrimary = await primary.createDatabase();
  const standby = await primary.startStandby();
  onTestFinished(() => standby.close());
  const url = ofPrimary.replace(`:${primary.port}`, `:${primary.port},127.0.0.1:${standby.port}`);
  const stage = await Stage.start(app, { kind: 'PostgreSQL', server: { engine: { url, failover } } });
  const site = await (await stage.device('ann')).open('site');
  await site.mutate.add(1).until('decided');
  await standby.catchUpWith(primary);
  await standby.stop();
  await site.mutate.add(2).until('decided');

  await primary.crash();
  await standby.start();
  await standby.promote();
  await expect.poll(() => site.health.recovery, PATIENT).toMatchObject({ holdsNewWork: failover === 'hold' });
  await expect.poll(() => valueIn(site, 'sum'), PATIENT).toBe(3);
  expect(site.conflicts).toEqual([]);
});
