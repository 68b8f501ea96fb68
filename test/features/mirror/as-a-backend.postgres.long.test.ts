/** The mirror treats the database as a careful backend would, in cases that the twin lacks. */
import { afterAll, beforeAll, describe, test } from 'vitest';
import type { Order } from './app.js';
import { PATIENT, preparing, SOME, thingOf, watched } from './prepare.js';
import { RENTALS, rentalsOf } from './rentals.js';
import { Site } from './site.js';

let site: Site;
beforeAll(async () => {
  site = await Site.start({ postgres: { settings: { max_connections: 300 } } });
});
afterAll(() => site.close());
const prepare = preparing(() => site);

const order = (id: string, product = 1, more: Order['more'] = {}): Order => ({ id, product, amount: 1, more });
const onlyWrite = () => ({ read: {} });

describe.concurrent('the copy', () => {
  test.for([
    ['a row', "select from orders where id = 'b' for update"],
    ['a parent', 'select from products where id = 2 for update'],
  ])('writes nothing while the team holds %s that it needs', async ([, lock = ''], context) => {
    const { expect } = context;
    const { sql, start, shop, pool, said } = await prepare(context, `${SOME}
      alter table orders add foreign key (product) references products; create sequence calls;
      create function counted() returns trigger language plpgsql as $$ begin perform nextval('calls'); return new; end $$;
      create trigger counted before update on orders for each row execute function counted();`, onlyWrite);
    start();
    shop.mutate.edit({ put: [order('a'), order('b')] });
    await expect.poll(() => sql('select from orders'), PATIENT).toHaveLength(2);
    const team = await pool.connect();
    context.onTestFinished(() => team.release(true));
    await team.query(`begin; ${lock}`);
    shop.mutate.edit({ put: [order('a', 3), order('b', 2)] });
    await expect.poll(() => said('feed-failed'), PATIENT).toMatch(/Another transaction holds/);
    expect(await sql('select is_called from calls')).toEqual([{ is_called: false }]);
    await team.query('commit');
    await expect.poll(() => sql('select from orders where product > 1'), PATIENT).toHaveLength(2);
  });

  test("lets the team's foreign keys follow a swap in a nullable column", async (context) => {
    const { sql, start, shop } = await prepare(context, `alter table orders add seat text unique;
      create table tickets (id text, seat text references orders (seat) on update cascade);`, onlyWrite);
    const seat = async (a: string, b: string) => {
      shop.mutate.edit({ put: [order('a', 1, { seat: a }), order('b', 1, { seat: b })] });
      await context.expect.poll(() => sql('select seat from orders order by id'), PATIENT).toEqual([{ seat: a }, { seat: b }]);
    };
    start();
    await seat('1', '2');
    await sql('insert into tickets select id, seat from orders');
    await seat('2', '1');
    context.expect(await sql('select seat from tickets order by id')).toEqual([{ seat: '2' }, { seat: '1' }]);
  });

  test('lets a trigger skip an edit or redirect a row, but not drop one', async (context) => {
    const { sql, start, shop, status } = await prepare(context, `create table heirs () inherits (orders);
      create function divert() returns trigger language plpgsql as $$ begin
        if new.product = 1 then insert into heirs values (new.*); end if; return null; end $$;
      create trigger divert before insert on orders for each row execute function divert();
      create trigger divert before update on heirs for each row execute function divert();`, onlyWrite);
    const has = (count: number) => context.expect.poll(() => sql('select from orders where product = 1'), PATIENT).toHaveLength(count);
    start();
    shop.mutate.edit({ put: [order('a')] });
    await has(1);
    shop.mutate.edit({ put: [order('a', 2), order('b')] });
    await has(2);
    shop.mutate.edit({ put: [order('c'), order('d', 2)] });
    await context.expect.poll(status, PATIENT).toMatchObject({ failures: [{ key: 'd' }] });
  });

  test.for(['the right is back', 'the operator confirms'])('keeps a row that has moved to a hidden space until %s', async (end, context) => {
    const { expect } = context;
    const { sql, start, shop, name, pool, status } = await prepare(context, 'alter table orders add own text;', onlyWrite);
    const stored = () => sql('select space, own from orders');
    const [admin, other] = [await site.connect('admin', { '*': 'all' }), `${name}/2`];
    const narrow = await site.connect('backend', { [shop.id]: 'rw', [`feeds/mirror-${name}`]: 'all' });
    let stop = start({}, pool, narrow);
    shop.mutate.edit({ put: [order('a')] });
    await expect.poll(stored, PATIENT).toHaveLength(1);
    await sql("update orders set own = 'ours'");
    await admin.transact([shop.id, other], { id: name, timeoutMs: PATIENT.timeout }, (tx) => {
      tx.in(shop.id).order.delete('a');
      tx.in(other).order.put(order('a'));
    });
    const reported = () => expect.poll(status, PATIENT).toMatchObject({ failures: [{ space: shop.id, code: 'mirror-rows-kept' }] });
    await reported();
    if (end === 'the right is back') {
      await stop();
      await sql(`update mirror_${name}.state set requests = requests + 1; delete from mirror_${name}.failure where direction = 'moved'`);
      stop = start({}, pool, narrow);
      await reported();
      await stop();
      start();
    } else await sql(/run: (.*)\.$/.exec((await status()).failures[0]?.message ?? '')?.[1] ?? '');
    await expect.poll(stored, PATIENT).toEqual(end === 'the right is back' ? [{ space: other, own: 'ours' }] : []);
    await expect.poll(status, PATIENT).toMatchObject({ failed: 0, oldestCommitMs: 0 });
  });

  test('keeps a row that a comparison misses, if it may be in a space that the token has never shown', async (context) => {
    const { expect } = context;
    const { sql, start, shop, name, pool, status } = await prepare(context, 'alter table orders add own text;', onlyWrite);
    const has = (rows: string) => expect.poll(
      () => sql("select string_agg(concat(id, right(space, 1), own), ' ' order by id) as rows from orders"), PATIENT).toEqual([{ rows }]);
    const [admin, shown, hidden] = [await site.connect('admin', { '*': 'all' }), `${name}/2`, `${name}/3`];
    const narrow = await site.connect('backend', { [shop.id]: 'rw', [shown]: 'rw', [`feeds/mirror-${name}`]: 'all' });
    const move = (id: string, to: string) => admin.transact([to, shop.id], { id: name + id, timeoutMs: PATIENT.timeout }, (tx) => {
      tx.in(shop.id).order.delete(id);
      tx.in(to).order.put(order(id));
    });
    let stop = start({}, pool, narrow);
    shop.mutate.edit({ put: [order('a'), order('b')] });
    await has('a1 b1');
    await sql("update orders set own = 'ours'");
    await move('b', shown);
    await has('a1ours b2ours');
    await shop.mutate.edit({ put: [order('c')] }).until('decided');
    await has('a1ours b2ours c1');
    await expect.poll(() => sql(`select direction from mirror_${name}.failure`), PATIENT).toEqual([]);
    await stop();

    await move('a', hidden);
    await sql(`update mirror_${name}.state set requests = requests + 1`);
    stop = start({}, pool, narrow);
    await expect.poll(status, PATIENT).toMatchObject({ failures: [{ space: shop.id, code: 'mirror-rows-kept' }] });
    await stop();
    start();
    await has('a3ours b2ours c1');
    await expect.poll(status, PATIENT).toMatchObject({ failed: 0, oldestCommitMs: 0 });
  });

  test.for(['is lost', 'begins anew'])('goes on beside a kept row whose space %s, and moves it back on confirmation', async (fate, context) => {
    const { expect } = context;
    const { sql, start, shop, name, device, said, status } = await prepare(context, 'alter table orders add own text;', onlyWrite);
    const has = (rows: string) => expect.poll(
      () => sql("select string_agg(concat(id, right(space, 1), own), ' ' order by id) as rows from orders"), PATIENT).toEqual([{ rows }]);
    const stop = start();
    shop.mutate.edit({ put: [order('a')] });
    await has('a1');
    await stop();
    // This is what the database has after a restore of the server has undone a move.
    await sql(`update orders set space = '${name}/3', own = 'ours'; insert into orders values ('z', 1, 1, '${name}/3');
      update mirror_${name}.state set basis = 'unknown', requests = requests + 1 where direction = 'write'`);
    start();
    shop.mutate.edit({ put: [order('b')] });
    await has('a3ours b1 z3');
    await expect.poll(() => said('mirror-row-refused'), PATIENT).toMatch(/row "a" .* confirm the failure/);
    if (fate === 'begins anew') {
      (await device.open(`${name}/3`)).mutate.edit({ put: [order('c')] });
      await expect.poll(() => said('mirror-rows-kept'), PATIENT).toMatch(/gets no new ones/);
      await has('a3ours b1 z3');
    }
    await sql(`update mirror_${name}.failure set code = 'confirmed' where code = 'mirror-rows-kept'`);
    await has(fate === 'is lost' ? 'a1ours b1' : 'a1ours b1 c3');
    await expect.poll(status, PATIENT).toMatchObject({ failed: 0 });
  });

  test('names the cure for rows of two spaces that refer to each other', async (context) => {
    const { sql, start, shop, name, device, said } = await prepare(context, 'alter table orders add next text references orders;', onlyWrite);
    start();
    shop.mutate.edit({ put: [order('a', 1, { next: 'b' })] });
    (await device.open(`${name}/2`)).mutate.edit({ put: [order('b', 1, { next: 'a' })] });
    await context.expect.poll(() => said('mirror-row-refused'), PATIENT).toMatch(/clear one reference/);
    shop.mutate.edit({ put: [order('a')] });
    await context.expect.poll(() => sql('select from orders'), PATIENT).toHaveLength(2);
  });

  test('reports at its start that a table is missing, or that its key is not unique', async (context) => {
    const { start, said } = await prepare(context, 'drop table items; alter table orders drop constraint orders_pkey;', onlyWrite);
    start();
    await context.expect.poll(() => said('mirror-table-failed'), PATIENT)
      .toMatch(/to orders: no unique constraint.*\n.*"items" does not exist/);
  });

  test('takes one commit after the other if a trigger refuses their sum, and mends half an emoji', async (context) => {
    const { sql, start, shop } = await prepare(context, `alter table orders add remark text;
      create function stepwise() returns trigger language plpgsql as $$ begin
        if new.product > old.product + 1 then raise 'one step at a time'; end if; return new; end $$;
      create trigger stepwise before update on orders for each row execute function stepwise();`, onlyWrite);
    const stored = () => sql('select product, remark from orders');
    const stop = start();
    shop.mutate.edit({ put: [order('a')] });
    await context.expect.poll(stored, PATIENT).toHaveLength(1);
    await stop();
    for (const product of [2, 3]) {
      await shop.mutate.edit({ put: [order('a', product, { remark: '\u{1F514} \\ud83d \ud83d' })] }).until('decided');
    }
    start();
    await context.expect.poll(stored, PATIENT).toEqual([{ product: 3, remark: '\u{1F514} \\ud83d \uFFFD' }]);
  });

  test('repairs a space around many orders whose product is gone, and brings them back with it', async (context) => {
    const { expect } = context;
    const { sql, start, shop, status, pool, name } = await prepare(
      context, `${SOME} alter table orders add foreign key (product) references products on delete cascade;`, onlyWrite);
    const has = (count: number) => expect.poll(() => sql('select from orders'), PATIENT).toHaveLength(count);
    let inserts = 0;
    const stop = start({}, watched(pool, (text) => (inserts += Number(text.includes('insert into orders')))));
    shop.mutate.edit({ put: Array.from({ length: 500 }, (_, at) => order(`old ${at}`)) });
    await has(500);
    await sql(`delete from products where id = 1; update mirror_${name}.state set requests = requests + 1`);
    await expect.poll(status, PATIENT).toMatchObject({ failed: 500 });
    shop.mutate.edit({ put: [order('new', 2)], remove: ['old 0'] });
    await has(1);
    expect(await status()).toMatchObject({ failed: 499 });
    expect(inserts).toBeLessThan(500);
    await stop();
    await sql("insert into products values (1, '1')");
    start();
    await has(500);
    expect(await status()).toMatchObject({ failed: 0 });
  });

  test('does not insert a deleted row again for a space through which it has passed', async (context) => {
    const { expect } = context;
    const { sql, start, shop, name, pool } = await prepare(context, '', onlyWrite);
    const has = (count: number) => expect.poll(() => sql('select from orders'), PATIENT).toHaveLength(count);
    const [admin, other] = [await site.connect('admin', { '*': 'all' }), `${name}/2`];
    const move = (from: string, to: string) => admin.transact([from, to], { id: from, timeoutMs: PATIENT.timeout }, (tx) => {
      tx.in(from).order.delete('a');
      tx.in(to).order.put(order('a'));
      tx.in(other).order.put(order('b'));
    });
    let [inserts, isOvertaken] = [0, false];
    start({ leaseMs: 60_000 }, watched(pool, async (text, values) => {
      if (text.includes('insert into orders') && String(values).includes('"a"')) inserts += 1;
      if (isOvertaken || !text.includes('select record') || values?.[0] !== other) return;
      isOvertaken = true;
      await move(other, shop.id);
      shop.mutate.edit({ remove: ['a'] });
      await has(0);
    }));
    shop.mutate.edit({ put: [order('a')] });
    await has(1);
    await move(shop.id, other);
    await expect.poll(() => sql('select id from orders'), PATIENT).toEqual([{ id: 'b' }]);
    expect([isOvertaken, inserts]).toEqual([true, 1]);
    shop.mutate.edit({ put: [order('a')] });
    await has(2);
  });

  test('goes on behind a row that has left, and the next backend deletes that row once it is gone', async (context) => {
    const { expect } = context;
    const { sql, start, shop, name } = await prepare(context, "alter table orders add check (space not like '%/2');", onlyWrite);
    const has = (ids: string) => expect.poll(() => sql("select string_agg(id, ' ' order by id) as ids from orders"), PATIENT).toEqual([{ ids }]);
    const [admin, other] = [await site.connect('admin', { '*': 'all' }), `${name}/2`];
    const stop = start();
    shop.mutate.edit({ put: [order('a'), order('b')] });
    await has('a b');
    await admin.transact([shop.id, other], { id: name, timeoutMs: PATIENT.timeout }, (tx) => {
      for (const id of ['a', 'b']) tx.in(shop.id).order.delete(id);
      tx.in(other).order.put(order('a'));
    });
    shop.mutate.edit({ put: [order('c')] });
    await has('a c');
    await stop();
    await (await admin.open(other)).mutate.edit({ remove: ['a'] }).until('decided');
    start();
    await has('c');
  });
});

describe.concurrent('devices', () => {
  test('keep rows whose keys a migration has changed, until their successors are valid', async (context) => {
    const { expect } = context;
    const { sql, start, shop, status, idle, equal } = await prepare(context, SOME, () => ({ write: {} }));
    start();
    await equal();
    await idle();
    await sql('alter table products alter id type int using id + 10, alter cents type int using -cents');
    await expect.poll(status, PATIENT).toMatchObject({ failed: 3, waitingNotes: 0, uncomparedSpaces: 0 });
    expect(await shop.read((tx) => tx.product.all().map(({ id }) => id), { timeoutMs: PATIENT.timeout })).toEqual([1, 2]);
    await sql('update products set cents = 1');
    await equal();
  });

  test('get all rows of a table that is scanned in ranges, with a migration between two of them', async (context) => {
    const { sql, start, shop, pool } = await prepare(context, `create table things (a int, b text, primary key (b, a));
      insert into things select i, 'it''s \\' || i % 3 from generate_series(1, 2500) i;`,
    ({ name }) => ({ ...thingOf(name, ['a', 'b'], 'a'), write: {} }));
    let [ranges, isMigrated] = [0, false];
    start({}, watched(pool, async (text) => {
      if (text !== 'select from things limit 0' || ++ranges !== 2) return;
      await sql('alter table things add check (a > 0)');
      isMigrated = true;
    }));
    await context.expect.poll(() => shop.query((tx) => tx.thing.scan().count()), PATIENT).toBe(2_500);
    context.expect(isMigrated).toBe(true);
  });

  test('see a transaction whole, although its notes take several steps to place', async (context) => {
    const { sql, start, shop, idle } = await prepare(context, RENTALS, ({ name }) => ({ read: rentalsOf(name), write: {} }));
    start();
    await idle();
    const live = shop.live((tx) => [tx.inventory.has(99), tx.rental.has(99)].join());
    const seen = new Set([live.get()]);
    live.subscribe(() => seen.add(live.get()));
    await sql(`insert into inventory values (99, 1); insert into rental values (99, 99);
      insert into rental select generate_series(100000, 120000)`);
    await context.expect.poll(() => seen, PATIENT).toContain('true,true');
    context.expect([...seen]).toEqual(['false,false', 'true,true']);
  });
});
