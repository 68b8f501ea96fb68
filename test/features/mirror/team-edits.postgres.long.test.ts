/** The team's edits survive rollbacks, and releases that coincide with edits or outages. */
import { describe, test } from 'vitest';
import { appOf } from './app.js';
import { order } from './audited-shop.js';
import { copied, REQUEST, ROUND, TEAM, writing } from './copied-shop.js';

describe.concurrent('a release', () => {
  test.for([
    ['left to the team', undefined, '', 'a b2 c1 d1'],
    ['dropped and added again', undefined, 'alter table orders drop note, add note text', 'a1 b2 c1 d1'],
    ['replaced by another one', 'remark', '', 'a b2 c1 d1'],
  ] as const)('that is rolled back sets only the due values of a column that was %s', async ([, other, text, rows], context) => {
    const noting = (name?: string) => writing({ row: ({ product, amount }) => ({ product, amount, ...(name && { [name]: amount }) }) });
    const { sql, start, edit, has } = await copied(context, noting('note'));
    await sql("update orders set note = null where id = 'a'; alter table orders add remark text");
    await edit([order('d')]);
    const stop = await start(noting(other));
    await has('note', 'a b1 c1 d');
    await edit([order('b', 2)]);
    await has('amount', 'a1 b2 c1 d1');
    await stop();
    await sql(`${ROUND}; ${text}`);
    await start(noting('note'));
    await has('note', rows);
  });

  test("keeps the team's null in a renamed column", async (context) => {
    const { sql, start, edit, has } = await copied(context, writing({ row: ({ product, amount }) => ({ product, amount, note: '!' }) }));
    await sql("update orders set note = null where id = 'a'; alter table orders rename note to remark");
    await edit([order('d')]);
    await start(writing({ row: ({ product, amount }) => ({ product, amount, remark: '!' }) }));
    await has('remark', 'a b! c! d!');
  });

  test.for([
    ['computes differently', '', { amount: 5 }, 'amount', 'a9 c5'],
    ['adds to `row`', "update orders set note = 'ours' where id = 'a'", { note: undefined }, 'note', 'aours c'],
    ['fills for the first time', "update orders set note = 'ours' where id = 'a'", { note: '!' }, 'note', 'aours c!'],
  ] as const)("keeps and reports the team's value in a column that it %s", async ([, text, more, column, rows], context) => {
    const { stage, sql, start, has, fails, status } = await copied(context);
    await sql(TEAM + text);
    await start(writing({ row: ({ product, amount }) => ({ product, amount, ...more }) }));
    await fails(['mirror-rows-differ']);
    await has(column, rows);
    context.expect((await status()).failures[0]?.message).toMatch(`keeps its values of ${column} in 1 of the rows of 'shop/1', such as "a",`);
    await context.expect.poll(() => stage.reports.map(({ error }) => error.code)).toContain('mirror-rows-differ');
    await sql(REQUEST);
    await has('amount', 'amount' in more ? 'a5 b5 c5' : 'a1 b1 c1');
    await fails([]);
  });

  test.for(['edited', 'moved'])('that hands a column over keeps its value in the only row of a space, which was %s meanwhile', async (how, context) => {
    const noting = writing({ row: ({ product, amount }) => ({ product, amount, note: '!' }) });
    const { start, edit, move, has, fails } = await copied(context, noting);
    await edit(how === 'edited' ? [order('a', 2)] : [], ['b', 'c']);
    if (how === 'moved') await move('a', 'shop/1', 'shop/2');
    await start(writing({}));
    await has('amount, space, note', how === 'edited' ? 'a2shop/1!' : 'a1shop/2!');
    await fails(['mirror-rows-differ']);
  });

  test.for(['`row`', 'a migration'])('that changes a column by %s during edits leaves what the team has changed, and reports its deleted rows', async (how, context) => {
    const { sql, start, deploy, edit, shopOf, has, fails, status } = await copied(context);
    const starred = (product: number, stars: number) => ['a', 'b'].map((id) => ({ ...order(id), product, stars }));
    await sql(TEAM);
    await edit([...starred(1, 1), order('c', 2)]);
    if (how === 'a migration') {
      await deploy(appOf(2, (row) => ({ ...row, product: 7 })));
      await (await shopOf('bob')).edit(starred(7, 2));
    }
    await start(writing(how === '`row`' ? { row: ({ amount }) => ({ product: 7, amount }) } : {}));
    await has('product, amount', 'a79 c72');
    await fails(['mirror-rows-differ']);
    context.expect((await status()).failures[0]?.message).toMatch(/orders lacks 1 .* "b"\./);
  });

  test("keeps the team's value if `row` returns the same one in another form", async (context) => {
    const { sql, start, edit, has } = await copied(context);
    await sql(`${TEAM} alter table orders alter amount type numeric(8, 2)`);
    const stop = await start(writing({ row: ({ amount }) => ({ product: 2, amount: String(amount) }) }));
    await has('product, amount', 'a29.00 c21.00');
    await stop();
    await edit([order('d')]);
    await start(writing({}));
    await has('product, amount', 'a19.00 c11.00 d11.00');
  });

  test.for([
    ['emptied', 'delete from orders', 'd1 e1', 'mirror-rows-differ', /orders lacks 1 .* "a"\./],
    ['copied', 'insert into sales table orders', 'a2 b1 c1 d1 e1', 'mirror-rows-kept', /"c" .* before a change to the mirror's `write`/],
  ] as const)('that is rolled back gives the %s old table only what it has missed', async ([, text, rows, code, message], context) => {
    const { sql, start, edit, add, has, fails, status } = await copied(context);
    await sql(`create table sales (like orders including all); ${text}`);
    const stop = await start(writing({ table: 'sales' }));
    await edit([order('a', 2), order('d')], ['c']);
    await add('e', 'shop/2');
    await has('amount', 'a2 b1 d1 e1', 'sales');
    await stop();
    await start(writing({}));
    await has('amount', rows);
    await fails([code]);
    context.expect((await status()).failures[0]?.message).toMatch(message);
  });
});

describe.concurrent('after the server has trimmed commits, the mirror', () => {
  test.for(['an outage', 'a migration'])('reports an edit before %s to a row that the team has deleted', async (what, context) => {
    const { stage, sql, start, deploy, edit, has, fails, status } = await copied(context);
    await sql("delete from orders where id <> 'a'");
    await edit([order('a', 2), order('b', 2)]);
    await stage.forgetHistory('shop/1');
    if (what === 'a migration') await deploy(appOf(2, (row) => ({ ...row, stars: 0 })));
    await start(writing({}));
    await has('amount', 'a2');
    await fails(['mirror-rows-differ']);
    context.expect((await status()).failures[0]?.message).toMatch(/orders lacks 1 of the rows of 'shop.1', such as "b"\./);
    await sql(REQUEST);
    await has('amount', 'a2 b2 c1');
    await fails([]);
  });

  test("keeps the team's value in a column that a helper renames, despite an unrelated edit", async (context) => {
    let column = 'note';
    const options = writing({ row: ({ product, amount }) => ({ product, amount, [column]: '!' }) });
    const { stage, sql, start, edit, has } = await copied(context, options);
    await sql("update orders set note = '?' where id = 'a'; alter table orders rename note to remark");
    column = 'remark';
    await edit([{ ...order('a'), more: { stars: 1 } }, order('d')]);
    await stage.forgetHistory('shop/1');
    await start(options);
    await has('remark', 'a? b! c! d!');
  });
});
