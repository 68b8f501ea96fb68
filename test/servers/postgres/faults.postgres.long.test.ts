/**
 * Three nodes on a real PostgreSQL, with clients that write to accounts on several nodes at once.
 * `OXBOW_FAULT_ROUNDS=10` causes each fault more often, and `SEED` changes the random
 * choices.
 */
import { test } from 'vitest';
import { withPort } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { isLeftOut } from '../../../scripts/programs.mjs';
import { killAll, restartInTurn } from '../cluster/faults.js';
import { Accounts, startDatabase, startProxy } from './accounts.js';
import {
  breakRequests, outage, restartDatabase, serializationFailures, strikeInLoan, strikeOwner,
} from './faults.js';

const flags = ['--history', '1h'];
const TIMEOUT_MS = 400_000 * Number(process.env.OXBOW_FAULT_ROUNDS ?? 1);

test.for(['kill', 'freeze'] as const)(
  'updates are whole and have one order after a %s of an owner, a home and a lender', { timeout: TIMEOUT_MS }, async (how) => {
    const accounts = await Accounts.start((await startDatabase()).url, { flags });
    await accounts.holdThrough([
      strikeOwner(accounts, how),
      strikeInLoan(accounts, how, 'home', 'at once'), strikeInLoan(accounts, how, 'home', 'late'),
      strikeInLoan(accounts, how, 'lender', 'at once'), strikeInLoan(accounts, how, 'lender', 'late'),
    ]);
  });

test('updates are whole and have one order while the database crashes, fails statements, and is away', async () => {
  const database = await startDatabase();
  const proxy = await startProxy(database.port);
  const accounts = await Accounts.start(database.url, { flags, engine: withPort(database.url, proxy.port) });
  await accounts.holdThrough([
    restartDatabase(database, 'crash'), restartDatabase(database, 'stop'), serializationFailures(database),
    breakRequests(proxy, 'cut-before'), breakRequests(proxy, 'cut-after'), breakRequests(proxy, 'late'),
    outage(accounts, proxy),
  ]);
}, TIMEOUT_MS);

test.skipIf(isLeftOut('pgbouncer'))('updates are whole and have one order behind PgBouncer, while nodes, connections and the database fail', async () => {
  const database = await startDatabase();
  const pooler = await database.startPgBouncer();
  const proxy = await startProxy(pooler.port);
  const accounts = await Accounts.start(database.url, { flags, engine: withPort(database.url, proxy.port) });
  await accounts.holdThrough([
    restartInTurn, restartDatabase(database, 'crash'), breakRequests(proxy, 'cut-after'),
    breakRequests(proxy, 'late'), killAll,
  ]);
}, TIMEOUT_MS);
