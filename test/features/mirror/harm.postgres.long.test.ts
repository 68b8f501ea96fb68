/**
 * The mirror destroys no data, stays out of the team's way, and is never wrong or stuck in silence.
 */
import { mirrorSql, mirrorStatus, type ReadTable } from '@oxbow/sdk/mirror';
import type pg from 'pg';
import { afterAll, beforeAll, describe, test, vi, type TestContext } from 'vitest';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isLeftOut } from '../../../scripts/programs.mjs';
import { PostgresServer, query } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import type { Order } from './app.js';
import { PATIENT, preparing, SOME, thingOf, watched } from './prepare.js';
import { differences, RENTALS, rentalsOf } from './rentals.js';
import { oxbow, Site } from './site.js';

// All mirrors share this process, and a refused row takes hundreds of statements.
vi.setConfig({ maxConcurrency: 3 });

let site: Site;
beforeAll(async () => {
  site = await Site.start({ flags: ['--history', '1h'], postgres: { settings: { max_connections: 300 } } });
});
afterAll(() => site.close());
const prepare = preparing(() => site);

const order = (id: string, product = 1, more?: Order['more']): Order => ({ id, product, amount: 1, ...(more && { more }) });
const UUID = '6f1d2c3a-aaaa-4bbb-8ccc-0123456789ab';
const onlyOrders = ({ write: { order } }: { write: { order: object } }): object => ({ read: {}, write: { order } });

async function session({ onTestFinished }: TestContext, pool: pg.Pool): Promise<pg.PoolClient> {
  const client = await pool.connect();
  onTestFinished(() => client.release(true));
  return client;
}

describe.concurrent('the mirror destroys no data', () => {
  test('with a token that lacks the spaces, or with another server', async (context) => {
    const { expect } = context;
    const { sql, start, shop, equal, status, name, pool } = await prepare(context, SOME);
    let stop = start();
    await shop.mutate.order(order('a')).until('decided');
    await equal();
    await stop();
    await sql('alter table orders add remark text');
    stop = start({ read: {} }, pool, await site.connect('backend', { [`feeds/mirror-${name}`]: 'all' }));
    const kept = (why: RegExp) => expect.poll(async () => (await status()).failures).toEqual(
      [expect.objectContaining({ direction: 'write', space: shop.id, code: 'mirror-rows-kept', message: expect.stringMatching(why) })]);
    await kept(/does not list this space/);
    await stop();

    // The other server gets the products, so it has the space, but not its orders.
    const other = await Site.start();
    context.onTestFinished(() => other.close());
    const stranger = await other.connect('backend', { '*': 'all' });
    await (await stranger.open(shop.id)).mutate.edit({ remove: ['none'] }).until('decided');
    stop = start({}, pool, stranger);
    await kept(/lacks some of those in orders and items/);
    await stop();
    expect(await sql('select id from orders join items on order_id = id')).toEqual([{ id: 'a' }]);

    start();
    await expect.poll(status, PATIENT).toMatchObject({ failed: 0, uncomparedSpaces: 0 });
    await shop.mutate.cancel('a').until('decided');
    await equal();
  });

  test.for([
    ['uuid', UUID, UUID.toUpperCase()], ['int', '7', '07'], ['numeric', '1.0', '1.00'], ['text collate loose', 'ann', 'ANN'],
  ])('with two keys that are equal for a column of the type %s', async ([type, first = '', second = ''], context) => {
    const { expect } = context;
    const { sql, start, shop, device, name, status } = await prepare(context, `drop table items;
      create collation loose (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
      alter table orders alter id type ${type} using null;`, onlyOrders);
    const stored = () => sql('select id::text, product, space from orders');
    start();
    shop.mutate.edit({ put: [order(first)] });
    await expect.poll(stored, PATIENT).toHaveLength(1);
    const spaces = [shop, await device.open(`${name}/2`)];
    for (const space of spaces) space.mutate.edit({ put: [order(second, 99)] });
    await expect.poll(status, PATIENT).toMatchObject({ failures: spaces.map(() => ({ key: second, code: 'mirror-row-refused' })) });
    for (const space of spaces) space.mutate.edit({ remove: [second] });
    await expect.poll(status, PATIENT).toMatchObject({ failed: 0 });
    expect(await stored()).toEqual([{ id: first, product: 1, space: shop.id }]);
  });

  test('with two spellings of a key of several columns', async (context) => {
    const { expect } = context;
    const { sql, start, shop, device, name, status, equal } = await prepare(context);
    start();
    await shop.mutate.order(order('a')).until('decided');
    await equal();
    const spaces = [shop, await device.open(`${name}/2`)];
    for (const id of ['["a", 1]', '["a","1"]', '[ "a",1]']) {
      for (const space of spaces) space.mutate.editItem({ id, text: 'forged' });
      await expect.poll(status, PATIENT).toMatchObject({ failures: [{ key: id }, { key: id }] });
      for (const space of spaces) space.mutate.editItem({ id, text: null });
      await expect.poll(status, PATIENT).toMatchObject({ failed: 0 });
    }
    await equal();
    shop.mutate.editItem({ id: '["a", 2]', text: 'with a blank' });
    await expect.poll(() => sql('select line from items order by 1')).toEqual([{ line: 1 }, { line: 2 }]);
  });

  test.for([
    ['rewritten', 'alter table products alter views type bigint'],
    ['given another partition', `create table two (like products); insert into two select * from one;
      drop table one; alter table products attach partition two default`],
  ])('when a table is %s between the snapshot and the read', async ([, migration = ''], context) => {
    const { sql, start, shop, equal, idle, pool } = await prepare(context, `drop table products;
      create table products (id int primary key, shop text, name text, cents int, views int) partition by list (id);
      create table one partition of products default; ${SOME}`);
    let isArmed = false;
    start({}, watched(pool, async (text) => {
      if (!isArmed || !text.includes('with keys as')) return;
      isArmed = false;
      await sql(migration);
    }));
    await equal();
    await idle();
    const live = shop.live((tx) => tx.product.all().length);
    const counts = new Set([live.get()]);
    live.subscribe(() => counts.add(live.get()));
    isArmed = true;
    await sql('update products set cents = 1');
    await equal();
    context.expect([isArmed, ...counts]).toEqual([false, 2]);
  });

  test('when a row changes again while its first note is carried', async (context) => {
    const { sql, start, equal, idle, pool } = await prepare(context, SOME);
    let isArmed = false;
    start({ write: {} }, watched(pool, async (text) => {
      if (!isArmed || !text.includes('with done as') || !text.includes('numbers')) return;
      isArmed = false;
      await sql('update products set cents = 2 where id = 1');
    }));
    await equal();
    await idle();
    isArmed = true;
    await sql('update products set cents = 1 where id = 1');
    await context.expect.poll(() => sql('select from products where cents = 2')).toHaveLength(1);
    await equal();
  });
});

describe.concurrent('the mirror stays out of the way', () => {
  test('of a locked table, and holds back only the transactions that have written it', async (context) => {
    const { expect } = context;
    const { sql, start, shop, equal, idle, status, pool } = await prepare(context, `${SOME} insert into stock values (1, '1'), (2, '1');`);
    const stop = start();
    await equal();
    // The notes of the first copy are of one transaction, so any that were left would all wait.
    await idle();
    await stop();
    await sql('update products set cents = 7; update stock set count = 7 where id = 1');
    await sql('update stock set count = 8 where id = 2');
    const migration = await session(context, pool);
    await migration.query('begin; lock products');
    start();
    const counts = () => shop.query((tx) => tx.stock.all().map(({ count }) => count));
    await expect.poll(counts).toEqual([1, 8]);
    expect(await status()).toMatchObject({ failed: 0 });
    await migration.query('commit');
    await equal();
    await expect.poll(status, PATIENT).toMatchObject({ waitingNotes: 0, uncomparedSpaces: 0 });
  });

  test('when its SQL runs again: it locks only what differs, and gives up rather than wait', async (context) => {
    const { expect } = context;
    const { sql, pool, options, name } = await prepare(context, `${SOME} create table things (id int primary key, a int);`);
    const writer = await session(context, pool);
    await writer.query('begin; update products set cents = 1; update stock set count = 1');
    const installed = () => sql("select t.xmin, p.xmin as body from pg_trigger t join pg_proc p on p.oid = tgfoid where proname = 'product'");
    const before = await installed();
    const more = { name, read: { ...options.read, ...thingOf(name, 'id', 'a').read } };
    await sql(mirrorSql(more));
    expect(await installed()).toEqual(before);
    const moved = mirrorSql({ name, read: { ...more.read, stock: { table: 'stock', key: 'id', space: "'other'", columns: 'count' } } });
    await expect(sql(`alter table things add b int; ${moved}`)).rejects.toThrow(/a long transaction uses stock/);
    const patient = sql(moved);
    await expect.poll(() => sql("select from pg_stat_activity where wait_event = 'PgSleep' and datname = current_database()"), { interval: 10 }).toHaveLength(1);
    await writer.query('insert into things values (1); commit');
    await patient;
    await sql(`alter table products disable trigger user; ${mirrorSql(options)}`);
    expect(await sql('select tgenabled from pg_trigger where not tgisinternal')).toEqual([{ tgenabled: 'O' }, { tgenabled: 'O' }]);
  });

  test('of serializable writers, and ignores the formats of its role', async (context) => {
    const { expect } = context;
    const { sql, start, shop, url, name } = await prepare(context, `create table settings as select 1 as tax;
      create table things (id bytea primary key, day text, ratio float8, span interval);`,
    (usual) => thingOf(usual.name, 'id', 'day::date::text as day, ratio, span'));
    await sql(["default_transaction_isolation = 'serializable'", "datestyle = 'German'", 'bytea_output = escape', 'extra_float_digits = -3', 'intervalstyle = iso_8601']
      .map((setting) => `alter database ${new URL(url).pathname.slice(1)} set ${setting};`).join(''));
    const pool = site.pool(url);
    start({}, pool);
    const writer = await session(context, pool);
    for (const id of ['\\x01', '\\x02', '\\x03']) {
      await writer.query('begin; select tax from settings');
      await pool.query('update settings set tax = tax + 1');
      await pool.query("insert into things values ($1, '2026-03-01', 0.1::float8 + 0.2, '1 day')", [id]);
      await expect.poll(() => shop.query((tx) => tx.thing.get(id))).toEqual({ id, day: '2026-03-01', ratio: 0.1 + 0.2, span: '1 day' });
      await mirrorStatus(pool, name);
      await writer.query('insert into things (id) values ($1)', [`${id}ff`]);
      await writer.query('commit');
    }
  });

  test("of the owner's next partition, if an administrator has installed it", async (context) => {
    const url = await site.postgres.createDatabase();
    await query(url, 'create table things (id int primary key) partition by list (id)');
    await site.postgres.admin(mirrorSql({ name: 'main', read: { thing: { table: 'things', key: 'id', space: "'a'", columns: 'id' } } }), url);
    await query(url, 'create table one partition of things default; insert into things values (1)');
    context.expect(await site.postgres.admin('select key from mirror_main.note', url)).toEqual([{ key: '1' }]);
  });

  test.for(['serial', 'int generated always as identity'])('of the sequence of a key that is %s', async (type, context) => {
    const { expect } = context;
    const { sql, start, shop, status } = await prepare(context, `drop table items; alter table orders drop id, add id ${type} primary key;`, onlyOrders);
    start();
    shop.mutate.edit({ put: [order('1')] });
    await expect.poll(status, PATIENT).toMatchObject({ failures: [{ key: '1', message: expect.stringMatching(/a sequence fills id/) }] });
    await sql('insert into orders (product, amount) values (5, 5)');
    shop.mutate.edit({ put: [order('-1')], remove: ['1'] });
    await expect.poll(() => sql('select id from orders order by 1')).toEqual([{ id: -1 }, { id: 1 }]);
  });

  test('of a transaction that locks its rows in another order', async (context) => {
    const { sql, start, shop, pool, status } = await prepare(context, '', onlyOrders);
    start();
    shop.mutate.edit({ put: [order('a'), order('b')] });
    await context.expect.poll(() => sql('select from orders')).toHaveLength(2);
    const writer = await session(context, pool);
    await writer.query("begin; select from orders where id = 'b' for update");
    shop.mutate.edit({ put: [order('a', 2), order('b', 2)] });
    await context.expect.poll(status, PATIENT).toMatchObject({ failures: [{ space: shop.id, message: context.expect.stringMatching(/Another transaction holds/) }] });
    await writer.query("select from orders where id = 'a' for update; commit");
    await context.expect.poll(() => sql('select from orders where product = 2')).toHaveLength(2);
    await context.expect.poll(status, PATIENT).toMatchObject({ failed: 0 });
  });
});

describe.concurrent('the SQL refuses what a trigger would miss', () => {
  const install = (url: string, more: Partial<ReadTable>) =>
    query(url, mirrorSql({ name: 'main', read: { thing: { table: 'things', key: 'id', space: "'a'", columns: 'id', ...more } } }));

  test('inheritance, and a space that depends on more than the row', async ({ expect }) => {
    const url = await site.postgres.createDatabase();
    await query(url, `create type kind as enum ('a');
      create table things (id int primary key, shop text, kind kind, day date); insert into things values (1);
      create table elders (id int primary key); create table heirs () inherits (elders);
      create function pure(int) returns text immutable language sql as 'select $1::text';
      create function lower(int) returns text immutable language sql as 'select $1::text';
      create function md5(varchar) returns text immutable language sql as 'select $1::text';
      create function nested(int) returns text immutable language plpgsql as 'begin return pure($1); end';
      create function looks(int) returns text stable language sql as 'select shop from public.things';`);
    await expect(install(url, { table: 'elders' })).rejects.toThrow(/heirs inherits from it/);
    for (const [space, why] of [
      ['(select min(id) from elders)', /reads the table elders/], ['(select min(shop) from public.things)', /reads the table things/],
      ['public.looks(id)', /result of looks may change/], ["current_setting('role')", /may change/], ['now()', /may change/],
      ['current_user', /on the session/], ['pure(id)', /search_path/], ['md5(shop::varchar)', /search_path/], ['public.nested(id)', /search_path/],
    ] as const) await expect(install(url, { space }), space).rejects.toThrow(why);
    await install(url, { space: "concat(public.pure(id), '/', kind, to_char(day, 'YYYY')) || day || kind" });
  });

  test.skipIf(isLeftOut('postgres-18'))('a virtual column', async ({ expect, onTestFinished }) => {
    const postgres = await PostgresServer.start({ version: 18 });
    onTestFinished(() => postgres.close());
    await query(postgres.url, "create table things (id int primary key, home text generated always as ('shop/' || id::text))");
    await expect(install(postgres.url, { space: 'lower(Home)' })).rejects.toThrow(/home is a virtual column/);
    await install(postgres.url, { space: "'home/' || id", columns: 'home' });
  });

  test('and the backend stops a table that gets an heir later', async (context) => {
    const { sql, start, status, idle } = await prepare(context, SOME);
    start();
    await idle();
    await sql('create table heirs () inherits (stock)');
    await context.expect.poll(status, PATIENT).toMatchObject({ failures: [{ table: 'stock', message: context.expect.stringMatching(/heirs inherits/) }] });
  });
});

describe.concurrent('the mirror is not wrong or stuck in silence', () => {
  test('after the key gets other columns, or another type', async (context) => {
    const { expect } = context;
    const { sql, start, shop, name, status } = await prepare(context, `
      create table things (a int, b int, c text not null default 'x', d uuid not null unique default '${UUID}', primary key (a, b));
      create unique index on things (c); insert into things values (1, 2);`, (usual) => thingOf(usual.name, ['a', 'b'], 'a'));
    for (const [key, id] of [[['a', 'b'], '[1, 2]'], [['a', 'b', 'c'], '[1, 2, "x"]'], [['b', 'a'], '[2, 1]'], [['c'], 'x'], [['d'], UUID]] as const) {
      const changed = thingOf(name, [...key], 'a');
      await sql(`update things set a = a; ${mirrorSql({ name, ...changed })}`);
      const stop = start(changed);
      await expect.poll(() => shop.query((tx) => tx.thing.all())).toEqual([{ id, a: 1 }]);
      await expect.poll(status, PATIENT).toMatchObject({ failed: 0, waitingNotes: 0 });
      await stop();
    }
  });

  test.for([
    ['by way of a free value', 'add foreign key (product) references products', [[order('a', 3)], [order('b', 1)], [order('a', 2)]]],
    ['in one commit', 'add check (product > 0)', [[order('a', 2), order('b', 1)]]],
  ] as const)('when two rows swap a unique value %s', async ([, constraint, commits], context) => {
    const { sql, start, shop } = await prepare(context, `${SOME} alter table orders add unique (product), ${constraint};`);
    const stored = () => sql("select string_agg(id || product, ' ' order by id) as rows from orders");
    const stop = start();
    shop.mutate.edit({ put: [order('a', 1), order('b', 2)] });
    await context.expect.poll(stored, PATIENT).toEqual([{ rows: 'a1 b2' }]);
    // These would refuse a deletion.
    await sql("insert into items values ('a', 1), ('b', 1)");
    await stop();
    for (const put of commits) await shop.mutate.edit({ put }).until('decided');
    start();
    await context.expect.poll(stored, PATIENT).toEqual([{ rows: 'a2 b1' }]);
  });

  test('with a backlog whose statements time out', async (context) => {
    const { sql, start, equal, idle, pool, name } = await prepare(context, SOME);
    await sql(`insert into mirror_${name}.note (space, tab, key) select '${name}/1', 'product', 1 + i % 2 from generate_series(1, 30000) i`);
    const sizes: number[] = [];
    start({}, watched(pool, async (text, values) => {
      if (!text.includes('with done as') || !text.includes('numbers')) return;
      const size = String(values?.[3]).split(',').length;
      sizes.push(size);
      if (size > 6_000) await pool.query('set local statement_timeout = 1; select pg_sleep(10)');
    }));
    await equal();
    await idle();
    context.expect(Math.max(...sizes)).toBeLessThan(21_000);
  });

  test('when `space` fails for one row', async (context) => {
    const { expect } = context;
    const { sql, start, status, shop, equal } = await prepare(context, `${SOME} insert into products values (4711, 'none');`, ({ read, name }) =>
      ({ read: { product: { ...read.product, space: `'${name}/' || shop::int` } } }));
    start();
    await expect.poll(status, PATIENT).toMatchObject({ failures: [{ key: '4711', message: expect.stringMatching(/has no space: invalid input/) }] });
    await sql('update products set cents = 3 where id = 1');
    await expect.poll(() => shop.query((tx) => tx.product.all().map(({ cents }) => cents))).toEqual([3, 900]);
    await sql("update products set shop = '1' where id = 4711");
    await equal();
    await expect.poll(status, PATIENT).toMatchObject({ failed: 0 });
  });

  test.for([['UC001', 'b'], ['42501', 'b'], ['55000', 'b'], ['53000', '']])('when a trigger refuses an order with the code %s', async ([code, key], context) => {
    const { expect } = context;
    const { sql, start, shop, status } = await prepare(context, `
      create function limited() returns trigger language plpgsql as $$ begin
        if new.product > 10 then raise 'over the limit' using errcode = '${code}'; end if; return new; end $$;
      create trigger limited before insert on orders for each row execute function limited();`);
    start();
    shop.mutate.edit({ put: [order('a'), order('b', 50)] });
    await expect.poll(status, PATIENT).toMatchObject({ failures: [{ space: shop.id, key, message: expect.stringMatching(/over the limit/) }] });
    await expect.poll(async () => (await status()).oldestCommitMs).toBeGreaterThan(0);
    await sql('drop trigger limited on orders');
    await expect.poll(status, PATIENT).toMatchObject({ failed: 0, oldestCommitMs: 0 });
  });

  test('after an operator has rewound, deleted or imported a space', async (context) => {
    const { expect } = context;
    const { sql, start, shop, equal, idle, name, device } = await prepare(context, SOME);
    start({ write: {} });
    await equal();
    await idle();
    const before = new Date().toISOString();
    await sql('update products set cents = 1');
    await equal();
    expect(await oxbow('space', 'rewind', shop.id, '--at', before, '--yes', ...site.door)).toMatch(/2/);
    await equal();
    await idle();
    await oxbow('space', 'delete', `${name}/2`, '--yes', ...site.door);
    await equal();
    await idle();
    const file = join(site.folder, `${name}.jsonl`);
    writeFileSync(file, '{"table":"stock","row":{"id":1,"count":1}}\n');
    await oxbow('space', 'import', file, '--space', `${name}/3`, '--unchecked', ...site.door);
    await expect.poll(() => device.read([`${name}/3`], (tx) => tx.in(`${name}/3`).stock.all())).toEqual([]);
  });

  test('about bytes, and about a field that a row has lost while no backend ran', async (context) => {
    const { expect } = context;
    const { sql, start, shop, status } = await prepare(
      context, "alter table orders add bytes bytea, add remark text, add state text not null default 'open', add own text;",
      ({ write }) => ({ write: { order: { ...write.order, row: ({ product, amount, more: { hex, into = 'bytes', ...more } = {} }) =>
        ({ product, amount, ...more, ...(typeof hex === 'string' && { [String(into)]: Buffer.from(hex, 'hex') }) }) } } }));
    const stored = () => sql("select encode(bytes, 'hex') as hex, remark, state, own from orders");
    const stop = start();
    shop.mutate.edit({ put: [order('a', 1, { hex: '00ff', remark: 'soon', state: 'done' })] });
    await expect.poll(stored, PATIENT).toEqual([{ hex: '00ff', remark: 'soon', state: 'done', own: null }]);
    await stop();
    await sql("update orders set own = 'ours'");
    await shop.mutate.edit({ put: [order('a')] }).until('decided');
    start();
    await expect.poll(stored, PATIENT).toEqual([{ hex: null, remark: null, state: 'open', own: 'ours' }]);
    shop.mutate.edit({ put: [order('a', 1, { hex: '00', into: 'remark' })] });
    await expect.poll(status, PATIENT).toMatchObject({ failures: [{ key: 'a', message: expect.stringMatching(/bytes for remark/) }] });
  });

  test('about nested numbers, and a renamed value of an enum', async (context) => {
    const { sql, start, shop, idle } = await prepare(context, `
      create type mood as enum ('glad'); create domain big as bigint; create type pair as (n bigint, price numeric, mood mood);
      create table things (id int primary key, pair pair, bigs big[]);
      insert into things values (1, (9007199254740993, 0.12345678901234567891, 'glad'), '{1, 9007199254740993}');`,
    ({ name }) => thingOf(name, 'id', 'pair, bigs'));
    const has = (mood: string) => context.expect.poll(() => shop.query((tx) => tx.thing.all())).toEqual(
      [{ id: 1, pair: { n: '9007199254740993', price: '0.12345678901234567891', mood }, bigs: [1, '9007199254740993'] }]);
    start({ write: {} });
    await has('glad');
    await idle();
    await sql("alter type mood rename value 'glad' to 'happy'");
    await has('happy');
  });
});

describe.concurrent('rows that take their space from a parent', () => {
  test('follow when it moves, gets another key or is deleted, and arrive together with it', async (context) => {
    const { expect } = context;
    const { sql, start, device, pool, name, shop, idle, status } = await prepare(context, RENTALS, (usual) => ({ read: rentalsOf(usual.name) }));
    const equal = () => expect.poll(() => differences(device, pool, name)).toEqual([[], []]);
    const stop = start();
    await equal();
    await idle();
    const live = shop.live((tx) => [tx.inventory.has(99), tx.rental.has(99), tx.payment.has(99)].join());
    const seen = new Set([live.get()]);
    live.subscribe(() => seen.add(live.get()));
    for (const text of [
      'insert into inventory values (99, 1); insert into rental values (99, 99); insert into payment values (99, 99)',
      'update inventory set store_id = 2 where inventory_id in (3, 99)', 'update rental set inventory_id = 1 where rental_id < 9',
      'update inventory set inventory_id = 50, store_id = 3 where inventory_id = 1', 'update payment set value = 5, rental_id = 20 where payment_id < 9',
      'update inventory set store_id = null where inventory_id = 6', 'delete from rental where rental_id = 20',
    ]) {
      await sql(text);
      await equal();
    }
    expect([...seen]).toEqual(['false,false,false', 'true,true,true']);
    await stop();
    await sql('update inventory set store_id = 3 where store_id = 2; delete from store where store_id = 3');
    start();
    await equal();
    await idle();
    expect(await status()).toMatchObject({ failed: 0 });
    expect(await sql(`select from mirror_${name}.placed where space <> '${name}/1'`)).toEqual([]);
  });
});

// PostgreSQL's snapshots cover all databases, so nothing else may write during this test.
describe('while nobody writes', () => {
  beforeAll(() => site.endClients());

  test('the mirror does not search its notes', async (context) => {
    const { start, idle, pool } = await prepare(context, SOME);
    let looksSinceSearch = 0;
    start({ write: {} }, watched(pool, (text) => {
      if (text.includes('.note')) looksSinceSearch = 0;
      else if (text.includes('as basis')) looksSinceSearch += 1;
    }));
    await idle();
    await context.expect.poll(() => looksSinceSearch).toBeGreaterThan(2);
  });
});
