import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { Accounts, forThisTest, PATIENT } from './accounts.js';
import { Patroni } from './patroni.js';
import { sql } from './tables.js';

test('no acknowledged update is lost when the primary of a synchronous database is killed under load', async () => {
  const patroni = await forThisTest(Patroni.start());
  const accounts = await Accounts.start(patroni.url, { flags: ['--history', '1h', '--engine-synchronous'] });
  const meta = async () => (await sql<{ history: string; timeline: string }>(patroni.url, 'table oxbow.meta'))[0];
  const before = await meta();
  await accounts.holdThrough([{
    name: 'kill the primary',
    async run(_, random) {
      await sleep(3_000 + 1_000 * random());
      const timeline = (await meta())?.timeline;
      const killed = await patroni.killPrimary();
      await expect.poll(meta, PATIENT).not.toMatchObject({ timeline });
      expect((await patroni.whole()).name).not.toBe(killed);
    },
  }]);
  expect((await meta())?.history).toBe(before?.history);
}, 400_000 * Number(process.env.OXBOW_FAULT_ROUNDS ?? 1));
