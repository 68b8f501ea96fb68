/** Restores, copies and deploys change none of the team's rows, in cases that the twin lacks. */
import { mirrorSql } from '@oxbow/sdk/mirror';
import { describe, test } from 'vitest';
import { PATIENT, SERVER_KINDS } from '../../shared/stage/stage.js';
import { open, order, usual } from './audited-shop.js';

describe.concurrent('after a restore of Oxbow', () => {
  test.for(SERVER_KINDS)('on %s, new work waits for the lost work, which the team does not see again', async (kind, context) => {
    const { stage, start, device, edit, sees, fails, shopOf, sql, status } = await open(context, { kind });
    await start({ read: {} });
    await edit([order('a'), order('b')]);
    await sees('a1 b1');
    const backup = await stage.backUp();
    await edit([order('a', 2)], ['b']);
    await sees('a1 b1 a2 -b');
    device.goOffline();
    await stage.restore(backup, '--recover');
    await (await shopOf('bob')).edit([order('c')]);
    await fails(['mirror-rows-kept']);
    await sees('a1 b1 a2 -b');
    const isFeedIdle = `select from mirror_shop.state where direction = 'lag'
      and planned > (select max(since) from mirror_shop.failure)`;
    await context.expect.poll(() => sql(isFeedIdle), PATIENT).toHaveLength(1);
    context.expect((await status()).oldestCommitMs).toBeGreaterThan(0);
    device.goOnline();
    await sees('a1 b1 a2 -b c1');
    await fails([]);
    await context.expect.poll(() => status(), PATIENT).toMatchObject({ oldestCommitMs: 0 });
  });

  test('lost work that has cancelled itself out is not repeated', async (context) => {
    const { stage, start, device, edit, sees, fails, shopOf, sql } = await open(context);
    const bob = await shopOf('bob');
    await start({ read: {} });
    await edit([order('a')]);
    await sees('a1');
    const backup = await stage.backUp();
    await edit([order('b')]);
    await sees('a1 b1');
    await bob.edit([], ['b']);
    await sees('a1 b1 -b');
    const record = () => sql("select record from mirror_shop.written where tab = ''");
    const before = await record();
    for (const one of [device, bob.device]) one.goOffline();
    await stage.restore(backup, '--recover');
    await context.expect.poll(record, PATIENT).not.toEqual(before);
    device.goOnline();
    await fails(['mirror-rows-kept']);
    bob.device.goOnline();
    await bob.edit([order('c')]);
    await sees('a1 b1 -b c1');
  });

  test('a backup that is newer than the database needs no operator', async (context) => {
    const { stage, start, edit, sees } = await open(context);
    const stop = await start();
    await edit([order('a'), order('b')]);
    await sees('a1 b1');
    await stop();
    await edit([order('a', 2)], ['b']);
    await stage.restore(await stage.backUp());
    await start();
    await sees('a1 b1 a2 -b');
  });

  test("a confirmation reverts the lost work, and leaves the team's other edits", async (context) => {
    const { stage, start, edit, sees, fails, sql } = await open(context);
    await start();
    await edit([order('a'), order('b')]);
    await sees('a1 b1');
    const backup = await stage.backUp();
    await sql("update orders set amount = 9 where id = 'b'");
    await edit([order('a', 2)]);
    await sees('a1 b1 b9 a2');
    await stage.restore(backup);
    await edit([order('c')]);
    await fails(['mirror-rows-kept']);
    await sql("update mirror_shop.failure set code = 'confirmed' where code = 'mirror-rows-kept'");
    await sees('a1 b1 b9 a2 c1 a1');
    await fails([]);
  });
});

describe.concurrent('the mirror', () => {
  test('refuses a fresh physical copy beside the original, and follows a failover', async (context) => {
    const { postgres, start, shop, sql, fails } = await open(context);
    const costs = (cents: number) => context.expect.poll(() => shop.query((tx) => tx.product.get(1)?.cents), PATIENT).toBe(cents);
    const stop = await start();
    await costs(5);
    const [copy, standby] = [await postgres.startStandby(), await postgres.startStandby()];
    await copy.promote();
    await sql('update products set cents = 666', copy.url);
    await start({}, copy.url);
    await fails(['mirror-other-database'], copy.url);
    await costs(5);
    await postgres.crash();
    await stop();
    await standby.promote();
    await sql('update products set cents = 6', standby.url);
    await start({}, standby.url);
    await costs(6);
    await fails([], standby.url);
  });

  test('fills a column that a new `row` adds, and touches nothing else', async (context) => {
    const { start, edit, sees, sql } = await open(context);
    const stop = await start();
    await edit([order('a'), order('b')]);
    await sees('a1 b1');
    await stop();
    await sql(`alter table orders add twice int; delete from orders where id = 'b'; update orders set amount = 9;
      insert into orders values ('own', 1, 1, 'shop/1')`);
    await start({ write: { order: { ...usual.write.order, row: ({ product, amount }) => ({ product, amount, twice: 2 * amount }) } } });
    await context.expect.poll(() => sql('select id, twice from orders order by id'), PATIENT)
      .toEqual([{ id: 'a', twice: 2 }, { id: 'own', twice: null }]);
    await sees('a1 b1 -b a9 own1 a9');
  });

  test('keeps its records when the SQL adds their table, and reports rows of which it has none', async (context) => {
    const { start, edit, sees, sql, fails } = await open(context);
    await sql('drop table mirror_shop.written cascade');
    let stop = await start();
    await edit([order('a'), order('b')]);
    await sees('a1 b1');
    await sql("update orders set amount = 9 where id = 'a'");
    await sql(mirrorSql(usual));
    await stop();
    await edit([order('b', 2)]);
    await sql('alter table orders add remark text');
    stop = await start();
    await sees('a1 b1 a9 b2');
    await stop();
    await sql(`drop schema mirror_shop cascade; ${mirrorSql(usual)}`);
    await start();
    await fails(['mirror-rows-differ']);
    await sql('update mirror_shop.state set requests = requests + 1');
    await sees('a1 b1 a9 b2 a1');
    await fails([]);
  });

  test.for(['a commit', 'a comparison', 'a narrow token'])('keeps a row that has left `spaces`, as seen by %s', async (how, context) => {
    const narrow = { 'shop/*': 'all', 'feeds/*': 'all' } as const;
    const { start, edit, sees, sql, fails, device, shop } = await open(
      context, { rightsOf: (user) => (user === 'backend' && how === 'a narrow token' ? narrow : { '*': 'all' }) });
    const stop = await start();
    await edit([order('a'), order('b')]);
    await sees('a1 b1');
    await stop();
    // The commit in the queue is the only one that names all three spaces.
    await device.transact(['jobs/mail', 'shop/1', 'vault'], { id: 'a', timeoutMs: PATIENT.timeout }, (tx) => {
      tx.in('shop/1').order.delete('a');
      tx.in('vault').order.put(order('a'));
      tx.in('jobs/mail').item.put({ id: 'a', text: 'archived' });
    });
    if (how === 'a narrow token') await shop.mutate.cancelAndMail('b').until('decided');
    else {
      await device.transact(['shop/1', 'log'], { id: 'b', timeoutMs: PATIENT.timeout }, (tx) => {
        tx.in('shop/1').order.delete('b');
        tx.in('log').order.put(order('other'));
      });
    }
    if (how === 'a comparison') await sql('alter table orders add remark text');
    await start();
    await fails(['mirror-rows-kept']);
    await sees('a1 b1 -b');
    await sql("update mirror_shop.failure set code = 'confirmed' where code = 'mirror-rows-kept'");
    await sees('a1 b1 -b -a');
    await fails([]);
  });

  test('copies the rest of a change with a refused deletion, a refused value and a `row` that throws', async (context) => {
    const { start, edit, sees, sql, fails } = await open(context);
    await start();
    await edit([order('a'), order('b')]);
    await sees('a1 b1');
    await sql("insert into items values ('a', 1)");
    await edit([order('c', 0.5), { ...order('d'), more: { amount: new Map() } }, order('e')], ['a', 'b']);
    await sees('a1 b1 e1 -b');
    await fails(['a', 'c', 'd'].map(() => 'mirror-row-refused'));
    await edit([], ['c', 'd']);
    await sql('delete from items');
    await sees('a1 b1 e1 -b -a');
    await fails([]);
  });

  test("fails none of the team's writes when a tool drops its tables", async (context) => {
    const { sql } = await open(context);
    await context.expect(sql('drop table mirror_shop.written')).rejects.toThrow(/depend on it/);
    await sql('drop table mirror_shop.note cascade; update products set cents = 1');
  });
});
