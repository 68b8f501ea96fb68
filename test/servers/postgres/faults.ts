/** The faults of nodes on a database. Each of them checks that it has really struck. */
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';
import { expect } from 'vitest';
import type { PostgresServer } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { FIRST_EUROS } from '../cluster/account-app.js';
import type { Fault } from '../cluster/faults.js';
import { nameOf, type Nodes } from '../cluster/nodes.js';
import { PATIENT, type Accounts } from './accounts.js';
import { DELIVERED, type DatabaseProxy, type Fate } from './database-proxy.js';
import { sql } from './tables.js';

type Strike = 'kill' | 'freeze';

/** Returns a function that repairs the node. */
async function strike(nodes: Nodes, node: number, how: Strike): Promise<() => unknown> {
  await nodes.signal(node, how === 'kill' ? 'SIGKILL' : 'SIGSTOP');
  return () => (how === 'kill' ? nodes.spawn(node) : nodes.signal(node, 'SIGCONT'));
}

async function takenOver({ url }: Accounts, node: number): Promise<void> {
  await expect.poll(() => sql(url, 'select id from oxbow.fence where node = $1', [nameOf(node)]), PATIENT).toEqual([]);
}

/** The node comes back when the others have taken over its spaces. */
export const strikeOwner = (accounts: Accounts, how: Strike): Fault => ({
  name: `${how} the owner of an account`,
  async run(nodes) {
    await accounts.atRest();
    const [owner = 0] = await accounts.ownersOf(accounts.names);
    const repair = await strike(nodes, owner, how);
    await takenOver(accounts, owner);
    await repair();
    await accounts.atRest();
  },
});

let loans = 0;

/**
 * Strikes a node while the statement of a gift between two nodes runs in the database. That
 * statement waits for a row that the test has inserted and not committed. It goes on either at
 * once, or `late`: after the time in which other nodes take over, and lenders take loans back.
 */
export const strikeInLoan = (
  accounts: Accounts, how: Strike, whom: 'home' | 'lender', goesOn: 'at once' | 'late',
): Fault => ({
  name: `${how} the ${whom} of a loan, whose statement goes on ${goesOn}`,
  async run(nodes) {
    await accounts.atRest();
    loans += 1;
    const [from = '', to = ''] = await accounts.spread(`loan-${loans}`, 2);
    const victim = whom === 'home' ? 0 : 1;
    const client = await accounts.client('giver');
    const home = await client.open(from);

    const blocker = new pg.Client(accounts.url);
    await blocker.connect();
    await blocker.query('begin');
    await blocker.query('insert into oxbow.space (space) values ($1)', [to]);
    const gift = home.mutate.give({ to: [to], euros: 7 });
    const waiting = "select from pg_locks where not granted and pg_backend_pid() = any (pg_blocking_pids(pid))";
    await expect.poll(async () => (await blocker.query(waiting)).rowCount, PATIENT).toBeGreaterThan(0);
    const repair = await strike(nodes, victim, how);
    await sleep(goesOn === 'late' ? 6_500 : 0);
    await blocker.end();
    await takenOver(accounts, victim);
    await repair();

    expect(await gift.until('committed')).toEqual({ kind: 'applied' });
    // The lender must have the gift in its memory, too.
    await (await client.open(to)).mutate.give({ to: [from], euros: 2 }).until('decided');
    expect(await accounts.money([from, to])).toEqual({ [from]: FIRST_EUROS - 5, [to]: FIRST_EUROS + 5 });
    await client.close({ discard: true });
  },
});

export const restartDatabase = (database: PostgresServer, how: 'crash' | 'stop'): Fault => ({
  name: `${how} the database`,
  async run(_, random) {
    await database[how]();
    await sleep(1_000 * random());
    await database.start();
  },
});

/** How many requests a fault breaks. */
const BROKEN = 40;

export const breakRequests = (proxy: DatabaseProxy, kind: 'cut-before' | 'cut-after' | 'late'): Fault => ({
  name: `requests to the database are ${kind}`,
  async run(_, random) {
    let count = 0;
    proxy.fate = (): Fate => {
      if (random() > 0.15) return DELIVERED;
      count += 1;
      // Short delays let a request race with its repetition.
      return kind === 'late' ? { kind, delayMs: 3_000 * random() ** 3 } : { kind };
    };
    await expect.poll(() => count, PATIENT).toBeGreaterThan(BROKEN);
    proxy.fate = () => DELIVERED;
  },
});

/** A distributed database fails statements like this whenever two of them conflict. */
export const serializationFailures = (database: PostgresServer): Fault => ({
  name: 'statements fail with 40001 at random',
  async run() {
    const run = (text: string) => sql<{ count: number }>(database.url, text);
    await run(`
      create sequence failures;
      create function fail() returns trigger language plpgsql as $$ begin
        if random() < 0.15 then raise serialization_failure using detail = nextval('failures'); end if;
        return null;
      end $$`);
    for (const table of ['fence', 'partition', 'row']) {
      await run(`create trigger fail after insert or update or delete on oxbow.${table} execute function fail()`);
    }
    await expect.poll(async () => (await run('select last_value as count from failures'))[0]?.count, PATIENT)
      .toBeGreaterThan(2 * BROKEN);
    for (const table of ['fence', 'partition', 'row']) await run(`drop trigger fail on oxbow.${table}`);
    await run('drop function fail; drop sequence failures');
  },
});

/** No connection is refused or closed, so the nodes must notice the silence. */
export const outage = (accounts: Accounts, proxy: DatabaseProxy): Fault => ({
  name: 'the database is silent for 30 s',
  async run(nodes) {
    const readiness = () => Promise.all(nodes.numbers.map((node) => nodes.isReady(node)));
    proxy.fate = () => ({ kind: 'swallowed' });
    await Promise.all([sleep(30_000), expect.poll(readiness, PATIENT).not.toContain(true)]);
    proxy.fate = () => DELIVERED;
    await expect.poll(readiness, PATIENT).not.toContain(false);
    await accounts.atRest();
  },
});
