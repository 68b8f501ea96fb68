/** An asynchronous standby becomes the primary, and lacks the last commits. */
import { expect, test } from 'vitest';
import { withPort } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { eurosIn } from '../cluster/account-app.js';
import { Accounts, PATIENT, startDatabase, startProxy } from './accounts.js';

test.each([
  ['the nodes go on running', true], ['no node survives', false],
])('after a failover that loses commits their authors are told, if %s', async (_, doNodesSurvive) => {
  const primary = await startDatabase();
  const standby = await primary.startStandby();
  const proxy = await startProxy(primary.port);
  const url = withPort(primary.url, proxy.port);
  const accounts = await Accounts.start(url, { count: 2 });
  const { nodes, names } = accounts;
  const homes = await Promise.all(names.map(async (account, i) => (await accounts.client(`owner-${i}`)).open(account)));
  const next = (i: number): string => names[(i + 1) % names.length] ?? '';
  /** Each account gives to the next one. The amounts differ, so each round changes all balances. */
  const giveRound = async (factor: number): Promise<void> => {
    for (const [i, home] of homes.entries()) {
      expect(await home.mutate.give({ to: [next(i)], euros: factor * (i + 1) }).until('committed')).toEqual({ kind: 'applied' });
    }
  };
  const balancesAfter = (factors: number): number[] => [100 + 5 * factors, ...Array<number>(5).fill(100 - factors)];

  await giveRound(1);
  await standby.catchUpWith(primary);
  await standby.stop();
  await giveRound(2);
  if (!doNodesSurvive) for (const node of nodes.numbers) await nodes.signal(node, 'SIGKILL');
  await primary.crash();
  await standby.start();
  // As with a real failover, the nodes may reach the standby before it is promoted.
  proxy.targetPort = standby.port;
  if (!doNodesSurvive) for (const node of nodes.numbers) nodes.spawn(node);
  const waiting = giveRound(4);
  await standby.promote();
  await waiting;

  await expect.poll(() => homes.map(({ conflicts }) => conflicts.map(({ args, outcome }) => [args, outcome.kind])), PATIENT)
    .toEqual(homes.map((_home, i) => [[{ to: [next(i)], euros: 2 * (i + 1) }, 'rolled-back']]));
  expect(Object.values(await accounts.money())).toEqual(balancesAfter(1 + 4));
  await expect.poll(() => homes.map((home) => home.query(eurosIn, { view: 'committed' })), PATIENT).toEqual(balancesAfter(1 + 4));
  expect(nodes.logs.join()).toContain('history-renewed');

  for (const { conflicts } of homes) await conflicts[0]?.retry().until('decided');
  expect(Object.values(await accounts.money())).toEqual(balancesAfter(1 + 4 + 2));
}, 240_000);
