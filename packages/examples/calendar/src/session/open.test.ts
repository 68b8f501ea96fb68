import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { expect, onTestFinished, test } from 'vitest';
import { calendar } from '../app.js';
import { clock } from '../testing/team.js';
import { sessionOn } from './open.js';

/** Opens the calendar for the first time, while the server has not answered yet. */
async function firstVisit() {
  const silent = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void silent.close());
  await once(silent, 'listening');
  const sync = [server(`ws://127.0.0.1:${(silent.address() as AddressInfo).port}/sync`)];
  const reports: string[] = [];
  const replica = await openReplica({ app: calendar, storage: memory(), user: 'ann', sync, onReport: ({ code }) => reports.push(code) });
  onTestFinished(() => replica.close({ discard: true }));
  const zone = { get: () => clock, subscribe: () => () => undefined };
  return { reports, session: await sessionOn(replica, 'server', { space: 'team', me: 'ann', clock: zone }) };
}

test('a new user whose right is unknown joins the team only once the server is out of reach', async () => {
  const { session } = await firstVisit();
  expect(session.team.pending()).toEqual([]);
  session.replica.goOffline();
  await expect.poll(() => session.people()).toMatchObject([{ id: 'ann' }]);
});

test('a calendar can be closed while it waits for the right', async () => {
  const { session, reports } = await firstVisit();
  await session.close();
  expect(reports).toEqual([]);
});
