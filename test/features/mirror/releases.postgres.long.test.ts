/** Releases, outages and an operator's requests change only the rows that they must. */
import { mirrorSql } from '@oxbow/sdk/mirror';
import { describe, test } from 'vitest';
import { PATIENT, SERVER_KINDS } from '../../shared/stage/stage.js';
import { appOf, type Order } from './app.js';
import { order } from './audited-shop.js';
import { CONFIRM, copied, ROUND, TEAM, writing } from './copied-shop.js';

describe.concurrent('a release', () => {
  test("fills a migration's new field, and keeps the team's edits and deletions", async (context) => {
    const { sql, start, deploy, has } = await copied(context);
    await sql(TEAM);
    await deploy(appOf(2, (row) => ({ ...row, more: { note: '!' } })));
    await start();
    await has('amount, note', 'a9! c1!');
  });

  test('leaves the rows that fail their step alone, and takes their late migration for no edit', async (context) => {
    const { sql, start, deploy, edit, has, fails } = await copied(context);
    const step = (row: Order): Order => ({ ...row, more: { count: row.amount } });
    await sql(`${TEAM} update orders set amount = 9`);
    await edit([{ ...order('c'), product: 2 }, order('d')]);
    await deploy(appOf(2, (row) => {
      if (row.id !== 'd') throw new Error('an odd row');
      return step(row);
    }));
    await start(writing({ row: ({ product, more }) => ({ product, amount: more?.count ?? 0, note: '!' }) }));
    await fails(['a', 'b', 'c'].map(() => 'mirror-row-refused'));
    await has('amount, note', 'a9 c9 d1!');
    await deploy(appOf(2, step));
    await has('product, amount, note', 'a19! c29! d11!');
    await fails([]);
  });

  test.for([
    ['renamed', 'alter table orders rename to sales', 'a9 c1 d1'],
    ['emptied and renamed', 'delete from orders; alter table orders rename to sales', 'd1'],
    ['copied', 'create table sales (like orders including all); insert into sales table orders', 'a9 c1 d1'],
    ['replaced by a new one', 'create table sales (like orders including all); drop table orders cascade', 'a1 b1 c1 d1'],
  ] as const)('goes on in a table that was %s', async ([, text, rows], context) => {
    const { sql, start, edit, has, fails } = await copied(context);
    await sql(TEAM + text);
    await edit([order('d')]);
    await start(writing({ table: 'sales' }));
    await has('amount', rows, 'sales');
    await fails([]);
  });

  test('leaves a column to the team when a helper drops it, and also after a rollback', async (context) => {
    let helper = (): object => ({ note: 'Ann' });
    const options = writing({ row: ({ product, amount }) => ({ product, amount, ...helper() }) });
    const { sql, start, edit, has } = await copied(context, options);
    helper = () => ({});
    const stop = await start(options);
    await sql("update orders set note = 'Bob' where id = 'a'");
    await edit([order('a', 2), order('b', 2)]);
    await has('amount, note', 'a2Bob b2Ann c1Ann');
    await stop();
    await edit([order('d')]);
    await start(writing({ row: ({ product, amount }) => ({ product, amount, note: 'Ann' }) }));
    await has('amount, note', 'a2Bob b2Ann c1Ann d1Ann');
  });
});

test.concurrent("a `row` that reads the clock keeps the team's edits until a device changes a field that it reads", async (context) => {
  const stamping = writing({ row: ({ product, amount }) => ({ product, amount, note: new Date() }) });
  const { sql, start, edit, sees, has } = await copied(context, stamping);
  const starred = (stars: number) => ['a', 'b'].map((id) => ({ ...order(id), stars }));
  await sql(TEAM);
  await edit([...starred(1), order('d')]);
  await start(stamping);
  await sees('d1');
  await edit([...starred(2), order('e')]);
  await sees('d1 e1');
  await edit([order('a', 2), order('b', 2)]);
  await has('amount', 'a2 b2 c1 d1 e1');
});

describe.concurrent('after the server has trimmed commits, the mirror', () => {
  test.for([['id'], ['id', 'space']].map((key) => ({ key })))('keeps a missing row with the key $key until that is confirmed', async ({ key }, context) => {
    const { stage, sql, start, edit, sees, fails } = await copied(context, writing({ key }));
    await edit([], ['a']);
    await stage.forgetHistory('shop/1');
    await edit([], ['b']);
    const stop = await start(writing({ key }));
    await fails(['mirror-rows-kept']);
    await sees('-b');
    await stop();
    // The confirmation is only about the rows that were kept by then.
    await sql(CONFIRM);
    await edit([], ['c']);
    await stage.forgetHistory('shop/1');
    await start(writing({ key }));
    await sees('-b -a');
    await fails(['mirror-rows-kept']);
    await sql("update orders set space = null where id = 'c'");
    await fails([]);
    await sees('-b -a c1');
  });

  test.for(['shop/1', 'shop/2', 'archive'])('of %s keeps a row that has reached an archive through another space', async (space, context) => {
    const { stage, sql, start, move, fails, has } = await copied(context);
    await move('a', 'shop/1', 'shop/2');
    await move('a', 'shop/2', 'archive');
    await stage.forgetHistory(space);
    await sql(ROUND);
    await start(writing({}));
    await fails(['mirror-rows-kept']);
    await has('amount', 'a1 b1 c1');
  });

  test.for(SERVER_KINDS)('on %s erases the copies of a deleted space without a confirmation', async (kind, context) => {
    const { stage, start, shopOf, has, fails } = await copied(context, writing({}), { kind });
    await stage.deleteSpace('shop/1');
    const bob = await shopOf('bob');
    await bob.shop.read(() => undefined);
    await bob.edit([order('d')]);
    await stage.forgetHistory('shop/1');
    await start();
    await has('amount', 'd1');
    await fails([]);
  });
});

describe.concurrent('the mirror', () => {
  test('keeps an archived row when `write` gets another table, and no change of backends loses the confirmation', async (context) => {
    const { sql, start, move, fails, edit, sees } = await copied(context);
    await move('a', 'shop/1', 'archive');
    let stop = await start(writing({}));
    await fails(['mirror-rows-kept']);
    await stop();
    stop = await start();
    await edit([order('d')]);
    await sees('d1');
    await fails(['mirror-rows-kept']);
    // The backend that takes up the confirmation cannot carry it out.
    await sql(`alter table mirror_shop.written add constraint stuck check (false) not valid; ${CONFIRM}`);
    await context.expect.poll(() => sql("select from mirror_shop.failure where code = 'confirmed'"), PATIENT).toEqual([]);
    await stop();
    await sees('d1');
    await sql('alter table mirror_shop.written drop constraint stuck');
    await Promise.all([start(), start()]);
    await sees('d1 -a');
    await fails([]);
  });

  test.for(['the same', 'other'])('keeps a row that has passed through a second space, if a backend with %s options takes over', async (options, context) => {
    const { sql, start, move, add, fails, has } = await copied(context);
    await move('a', 'shop/1', 'shop/2');
    await move('a', 'shop/2', 'archive');
    await add('d', 'shop/2');
    // Only the second space knows of the archive, and it goes on while the first one is stuck.
    await sql("alter table mirror_shop.written add constraint stuck check (space <> 'shop/1') not valid");
    const stop = await start(writing({}));
    await has('amount', 'a1 b1 c1 d1');
    await add('e', 'shop/2');
    await has('amount', 'a1 b1 c1 d1 e1');
    await stop();
    await sql('alter table mirror_shop.written drop constraint stuck');
    await start(options === 'other' ? {} : writing({}));
    await fails(['mirror-rows-kept']);
    await has('amount', 'a1 b1 c1 d1 e1');
    await sql(CONFIRM);
    await has('amount', 'b1 c1 d1 e1');
    await fails([]);
  });

  test.for(['shop', 'other'])('brings no deleted row back when it is installed again as "%s"', async (name, context) => {
    const { stage, sql, start, edit, add, has } = await copied(context);
    const stop = await start(writing({}));
    await add('d', 'shop/2');
    await has('amount', 'a1 b1 c1 d1');
    await stop();
    await stage.forgetHistory('shop/1');
    await sql(`delete from orders where id in ('b', 'd'); drop schema mirror_shop cascade; ${mirrorSql({ name, read: {} })}`);
    await edit([order('e')]);
    await add('f', 'shop/2');
    await start({ ...writing({}), name, read: {} });
    await has('amount', 'a1 c1 e1 f1');
    context.expect(await sql(`select key from mirror_${name}.failure where code = 'mirror-rows-differ' order by key`))
      .toEqual([{ key: 'b' }, { key: 'd' }]);
    await edit([order('b', 2)]);
    await has('amount', 'a1 b2 c1 e1 f1');
  });

  test('resets its own values in whatever form they are stored, but none of the team', async (context) => {
    const { sql, start, edit, has } = await copied(context);
    await sql('alter table orders add price numeric(5, 1), add day date, add at timestamptz, add tags jsonb');
    const more = { price: 1.26, day: '2020-01-02T12:00:00Z', at: '2020-01-02T12:00:00+05:00', tags: { b: [1], a: 2 }, note: 7 };
    const detailed = (id: string): Order => ({ ...order(id), more });
    await start();
    await edit([detailed('a'), detailed('b')]);
    await has('price', 'a1.3 b1.3 c');
    await sql("update orders set price = 2 where id = 'b'");
    await edit([order('a'), order('b')]);
    await has('price, day, at, tags, note', 'a b2.0 c');
  });

  test("repairs the tables in `read` without touching the team's edits in `write`", async (context) => {
    const { sql, start, shop, edit, sees, status } = await copied(context);
    await start();
    await context.expect.poll(() => status(), PATIENT).toMatchObject({ comparedAt: context.expect.any(Number), uncomparedSpaces: 0, waitingNotes: 0 });
    await sql(`${TEAM} update products set cents = 77; delete from mirror_shop.note;
      update mirror_shop.state set requests = requests + 1 where direction = 'read'`);
    await context.expect.poll(() => shop.query((tx) => tx.product.get(1)?.cents), PATIENT).toBe(77);
    await edit([order('d')]);
    await sees('d1');
  });
});
