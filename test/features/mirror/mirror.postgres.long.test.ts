/** One case after the other, each with a database and spaces of its own. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { lead } from '@oxbow/sdk/backend';
import { mirror, mirrorSql, mirrorStatus } from '@oxbow/sdk/mirror';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { INSIDES } from '../../../packages/sdk/src/api/insides.js';
import { optionsFor, type Options } from './app.js';
import { PATIENT, preparing, SOME, thingOf } from './prepare.js';
import { linesInDatabase, linesInOxbow, oxbow, Site } from './site.js';

let site: Site;
beforeAll(async () => {
  site = await Site.start({ flags: ['--space-quota', '4'], postgres: { settings: { max_connections: 300 } } });
});
afterAll(() => site.close());
const prepare = preparing(() => site);

describe.concurrent('from the database to the devices', () => {
  test('the first copy and later writes arrive, and the status counts the notes that wait', async (context) => {
    const { expect } = context;
    const { sql, start, status, equal, idle, reports } = await prepare(context, SOME);
    await sql("update products set shop = '2' where id = 1; select pg_sleep(0.01)");
    expect(await status()).toMatchObject({ waitingNotes: 2, comparedAt: null, failed: 0 });
    expect((await status()).oldestNoteMs).toBeGreaterThan(0);
    start();
    await equal();
    await sql('update products set id = 9 where id = 1; update products set shop = null where id = 2; delete from products where id = 3');
    await equal();
    await idle();
    expect(await status()).toMatchObject({ oldestNoteMs: 0, failures: [] });
    expect(reports.filter(({ code }) => code !== 'lock-lost')).toEqual([]);
  });

  test('a space that the token lacks is reported, and the others go on', async (context) => {
    const { start, shop, said } = await prepare(context, SOME, ({ name, read: { product } }) =>
      ({ spaces: '*', write: {}, read: { product: { ...product, space: `case shop when '1' then '${name}/1' else 'other' end` } } }));
    start();
    await context.expect.poll(() => said('mirror-space-refused')).toMatch(/'other' \(forbidden\), first the row "3" of 'product'. Give/);
    await context.expect.poll(() => shop.query((tx) => tx.product.all())).toHaveLength(2);
  });

  test('values keep their meaning, whatever the settings of the writer are', async (context) => {
    const { sql, start, shop } = await prepare(context, `
      create type mood as enum ('glad', 'it''s fine');
      create table things (id bigint primary key, price numeric, at timestamptz, day date, doc jsonb, tags text[],
        sizes bigint[], mood mood, moods mood[], ratio float8, bytes bytea, secret text);`,
    ({ name }) => thingOf(name, 'id', 'price, at, day, doc, tags, sizes, mood, moods, ratio, bytes'));
    start();
    await sql(`set local timezone = 'Asia/Tokyo'; insert into things values (9007199254740993, 12345678901234567890.10,
      '2026-03-01 09:00:00.123', '2026-03-01', '{"a": [1, null]}', '{"x,y",NULL}', '{9007199254740993}', 'it''s fine',
      '{glad}', 'NaN', '\\x00ff', 'stays here')`);
    await context.expect.poll(() => shop.query((tx) => tx.thing.all())).toEqual([{
      id: 9007199254740993n, price: '12345678901234567890.10', at: new Date('2026-03-01T00:00:00.123Z'),
      day: '2026-03-01', doc: { a: [1, null] }, tags: ['x,y', null], sizes: [9007199254740993n], mood: "it's fine",
      moods: ['glad'], ratio: NaN, bytes: '\\x00ff',
    }]);
    await sql('delete from things');
    await context.expect.poll(() => shop.query((tx) => tx.thing.all())).toEqual([]);
  });

  test('a partitioned table with a key of two columns follows writes to its partitions, and their removal', async (context) => {
    const { expect } = context;
    const { sql, start, shop, idle } = await prepare(context, `
      create table things (n int, at timestamptz, text text, primary key (n, at)) partition by list (n);
      create table one partition of things for values in (1);
      insert into things values (1, '2026-01-01Z', 'first');`, ({ name }) => thingOf(name, ['n', 'at'], 'text'));
    const things = () => shop.query((tx) => tx.thing.all());
    start();
    await idle();
    expect(await shop.read((tx) => tx.thing.all(), { timeoutMs: PATIENT.timeout }))
      .toEqual([{ id: '[1, "2026-01-01T00:00:00+00:00"]', text: 'first' }]);
    await sql("set local timezone = 'Asia/Tokyo'; update one set text = 'direct'");
    await expect.poll(things).toMatchObject([{ text: 'direct' }]);
    await sql("create table two partition of things for values in (2); set local timezone = 'Asia/Tokyo'; update things set n = 2");
    await expect.poll(things).toEqual([{ id: '[2, "2026-01-01T00:00:00+00:00"]', text: 'direct' }]);
    await sql('drop table two');
    await expect.poll(things).toEqual([]);
  });

  test('a comparison follows truncate, other options, and another type of the key', async (context) => {
    const { expect } = context;
    const { pool, start, shop, idle, name, said } = await prepare(
      context, "create table things (id int primary key, a text, b text); insert into things values (1, 'a', 'b'), (2, 'a', 'b');",
      (usual) => thingOf(usual.name, 'id', 'a'));
    const things = () => shop.query((tx) => tx.thing.all());
    const stop = start();
    await idle();
    // This session has run the trigger before the key's type changes.
    const writer = await pool.connect();
    context.onTestFinished(() => writer.release());
    await writer.query("truncate things; insert into things values (2, 'c', 'd')");
    await expect.poll(things).toEqual([{ id: 2, a: 'c' }]);
    await stop();
    start(thingOf(name, 'id', 'a, b'));
    await expect.poll(things).toEqual([{ id: 2, a: 'c', b: 'd' }]);
    await writer.query("alter table things alter id type bigint; insert into things values (3, 'e', 'f')");
    await expect.poll(things).toEqual([{ id: 2n, a: 'c', b: 'd' }, { id: 3n, a: 'e', b: 'f' }]);
    expect(said('mirror-table-failed')).toBe('');
  });

  test('writes that went past the triggers are found on request, and by the routine comparison, which reports them', async (context) => {
    const { sql, start, equal, idle, status, url, name, said } = await prepare(context, SOME);
    const secretly = (text: string) => site.postgres.admin(`set session_replication_role = replica; ${text}`, url);
    const stop = start();
    await idle();
    await secretly("update products set cents = 6 where id = 1; delete from products where id = 3; insert into stock values (1, '1')");
    context.expect(await status()).toMatchObject({ waitingNotes: 0 });
    await sql(`update mirror_${name}.state set requests = requests + 1`);
    await equal();
    await idle();
    await stop();
    context.expect(said('mirror-write-missed')).toBe('');
    start({ compareEveryMs: 500 });
    // The feed requests a comparison when it begins a round, and that one repairs without a report.
    for (const shop of ['2', '1', '2', '1']) {
      if (said('mirror-write-missed') !== '') break;
      await secretly(`update products set shop = '${shop}'`);
      await equal();
      await idle();
    }
    // Both rows have changed, and the report names either one.
    context.expect(said('mirror-write-missed')).toMatch(/row "[12]" of 'product' \(products\).*without a note/);
  });

  test('a row that does not fit is reported with its table and key, blocks no other, and goes when it is corrected', async (context) => {
    const { expect } = context;
    const { sql, start, shop, status, said, equal, idle } = await prepare(context, SOME, ({ read }) =>
      ({ read: { ...read, stock: { ...read.stock, columns: 'count::smallint' } } }));
    start();
    await idle();
    await sql(`update products set cents = -1 where id = 1; update products set cents = 8 where id = 2;
      insert into products values (4, '1', repeat('x', 1100000)), (5, 'a b', 'blank'), (6, repeat(md5('x'), 500), 'long');
      insert into stock values (1, '1', 1), (2, '1', 99999), (3, '1', 3)`);
    await expect.poll(status).toMatchObject({ failed: 5, waitingNotes: 0 });
    expect(await shop.read((tx) => [tx.product.all().map(({ cents }) => cents), tx.stock.all().length], { timeoutMs: PATIENT.timeout }))
      .toEqual([[5, 8], 2]);
    // Each comparison reports these rows again, and the feed may have requested a second one.
    await expect.poll(() => [...new Set(said('mirror-row-invalid').split('\n'))].sort()).toEqual([
      /"1" of 'product' \(products\).*cents: Too small.*Correct the row/, /"2" of 'stock'.*out of range/,
      /"4" of 'product'.*11000\d\d characters/, /"5" of 'product'.*a b.*no blanks/, /"6" of 'product'.*128 characters/,
    ].map((pattern) => expect.stringMatching(pattern)));
    await sql('delete from products where id > 3; update products set cents = 1; update stock set count = 2');
    await equal();
    await expect.poll(status).toMatchObject({ failed: 0 });
  });

  test('the notes of a full space wait, and the other 31 spaces of the update go on', async (context) => {
    const { expect } = context;
    const { sql, start, status, said, equal, idle, name, device } = await prepare(context);
    const shops = Array.from({ length: 32 }, (_, shop) => String(shop));
    start();
    await idle();
    await sql("insert into products select i, '1', repeat('x', 100000) from generate_series(100, 160) i");
    await expect.poll(() => said('mirror-space-refused')).toMatch(/\/1' \(space-full\), first the row "1\d\d" of 'product'. Raise --space-quota/);
    await sql('insert into stock select i, i from generate_series(0, 31) i');
    const others = shops.filter((shop) => shop !== '1').map((shop) => `${name}/${shop}`);
    await expect.poll(() => linesInOxbow(device, others)).toHaveLength(31);
    expect(await status()).toMatchObject({ failures: [{ space: `${name}/1`, code: 'mirror-space-refused' }] });
    expect((await status()).waitingNotes).toBeGreaterThan(0);
    await sql('delete from products');
    await equal(shops);
    await expect.poll(status).toMatchObject({ failed: 0, waitingNotes: 0 });
  });

  test('a dropped column stops only its table, fails no writer, and the table catches up when it is back', async (context) => {
    const { expect } = context;
    const { sql, start, status, said, equal, idle, shop } = await prepare(context, SOME);
    start();
    await idle();
    await sql("alter table products drop name; update products set cents = 2; insert into stock values (1, '1')");
    await expect.poll(() => said('mirror-table-failed')).toMatch(/'product' \(products\): column "name" does not exist. Correct/);
    await expect.poll(() => shop.query((tx) => tx.stock.has(1))).toBe(true);
    await sql('alter table products rename shop to branch; delete from products where id = 1');
    await expect.poll(status).toMatchObject({ failures: [{ table: 'product', code: 'mirror-table-failed' }] });
    await sql("alter table products rename branch to shop; alter table products add name text default 'back'");
    await equal();
    await expect.poll(status).toMatchObject({ failed: 0 });
  });

  test('a missing privilege and row-level security stop a table instead of emptying it, and writers need no privilege', async (context) => {
    const { expect } = context;
    const { sql, start, said, idle, shop, url, name } = await prepare(context, SOME);
    const as = (role: string) => site.pool(Object.assign(new URL(url), { username: `${name}_${role}` }).href);
    const ids = () => shop.query((tx) => tx.product.all().map(({ id }) => id));
    await site.postgres.admin(`create role ${name}_reader login; create role ${name}_writer login`);
    await sql(`grant usage on schema mirror_${name} to ${name}_reader;
      grant select, insert, update, delete on all tables in schema mirror_${name} to ${name}_reader;
      grant select on stock to ${name}_reader; grant insert on products to ${name}_writer`);
    const stop = start({ write: {} }, as('reader'));
    await expect.poll(() => said('mirror-table-failed')).toMatch(/'product'.*permission denied for table products. Grant/);
    await as('writer').query("insert into products values (4, '1')");
    await sql(`grant select on products to ${name}_reader`);
    await expect.poll(ids).toEqual([1, 2, 4]);
    await idle();
    await sql('alter table products enable row level security; create policy few on products using (id < 3); update products set cents = 3');
    await expect.poll(() => said('mirror-table-failed')).toMatch(/row-level security.*BYPASSRLS/);
    expect(ids()).toEqual([1, 2, 4]);
    await stop();
    start({ write: {}, obeysPolicies: true }, as('reader'));
    await expect.poll(ids).toEqual([1, 2]);
  });
});

// These keep the process busy, so they run one after the other.
describe('with more than one update takes', () => {
  test('a backlog of notes for few keys still shows no half of a transaction', async (context) => {
    const { expect } = context;
    const { sql, start, shop } = await prepare(context, `${SOME} insert into stock values (1, '1', 5);`);
    await sql(`do $$ begin for i in 1..120 loop update products set cents = i; end loop; end $$;
      insert into mirror_${shop.id.split('/')[0]}.note (space, tab, key)
      select '${shop.id}', 'product', '1' from generate_series(1, 12000); update stock set count = 120`);
    const live = shop.live((tx) => `${tx.product.get(1)?.cents} ${tx.stock.get(1)?.count}`);
    const seen = new Set([live.get()]);
    live.subscribe(() => seen.add(live.get()));
    start();
    await expect.poll(() => [...seen]).toEqual(['undefined undefined', '120 120']);
  });

  test('a space of many rows arrives whole, and the backend does not keep them', async (context) => {
    const { start, shop, backend, name } = await prepare(context, "insert into stock select i, '1' from generate_series(1, 10500) i;");
    start();
    await context.expect.poll(() => shop.query((tx) => tx.stock.scan().count())).toBe(10_500);
    const home = await backend.open(`feeds/mirror-${name}`);
    const kept = home[INSIDES].parts.replica.insides.state.kept.entries().filter(({ body }) => body?.name === 'oxbowMirror');
    context.expect(kept.length).toBeGreaterThan(1);
    context.expect(JSON.stringify(kept).length).toBeLessThan(10_500);
  });

  test('rows whose bigints make an update much longer than their JSON arrive, too', async (context) => {
    const { start, shop, reports } = await prepare(context, `create table things (id bigint primary key, a bigint[]);
      insert into things select i, array_fill(1, '{100}') from generate_series(1, 350) i;`, ({ name }) => thingOf(name, 'id', 'a'));
    start();
    await context.expect.poll(() => shop.query((tx) => tx.thing.scan().count())).toBe(350);
    context.expect(reports.filter(({ code }) => code !== 'lock-lost')).toEqual([]);
  });
});

describe.concurrent('from the devices to the database', () => {
  test('a foreign key refuses an order: it waits with its item and is reported, and all other rows go on', async (context) => {
    const { expect } = context;
    const { sql, start, status, said, equal, shop, device, name } = await prepare(
      context, `${SOME} alter table orders add foreign key (product) references products;`);
    for (const product of [1, 99, 2]) await shop.mutate.order({ id: `o${product}`, product, amount: 1 }).until('decided');
    start();
    await expect.poll(() => said('mirror-row-refused')).toMatch(/row "o99" of 'order' in '\w+\/1' to orders: .*foreign key.*Correct or delete/);
    (await device.open(`${name}/2`)).mutate.order({ id: "x'); --", product: 3, amount: 1 });
    await expect.poll(() => sql('select id from orders order by id')).toEqual([{ id: 'o1' }, { id: 'o2' }, { id: "x'); --" }]);
    expect(await status()).toMatchObject({ failures: [{ table: 'item' }, { direction: 'write', table: 'order', key: 'o99', code: 'mirror-row-refused' }] });
    await sql("insert into products values (99, '1')");
    await equal();
    await shop.mutate.cancel('o1').until('decided');
    await equal();
    expect(await status()).toMatchObject({ failed: 0 });
  });

  test('values keep their meaning, and the character 0 is reported until the order is corrected', async (context) => {
    const { expect } = context;
    const { sql, start, said, shop } = await prepare(context, `create type mood as enum ('glad');
      alter table orders add big bigint, add price numeric, add "At ""noon""" timestamptz, add doc jsonb, add tags text[], add mood mood;`);
    const more = { big: 9007199254740993n, price: '0.10', 'At "noon"': new Date(5), doc: [{ a: 'b' }], tags: ['x,"y'], mood: 'glad' };
    start();
    shop.mutate.order({ id: 'o', product: 1, amount: 1, more: { ...more, tags: ['\0'] } });
    await expect.poll(() => said('mirror-row-refused')).toMatch(/row "o" of 'order'.*u0000 cannot be converted/);
    shop.mutate.order({ id: 'o', product: 1, amount: 1, more });
    await expect.poll(() => sql('select * from orders')).toMatchObject([{ ...more, big: '9007199254740993' }]);
  });

  test('an order cannot replace that of another space or program, but it can move', async (context) => {
    const { expect } = context;
    const { sql, start, said, shop, device, name, equal } = await prepare(context, "insert into orders values ('own', 1, 7);");
    const other = await device.open(`${name}/2`);
    const stop = start();
    await shop.mutate.order({ id: 'a', product: 1, amount: 1 }).until('decided');
    await other.mutate.order({ id: 'b', product: 1, amount: 2 }).until('decided');
    await equal();
    other.mutate.order({ id: 'a', product: 1, amount: 666 });
    shop.mutate.order({ id: 'own', product: 1, amount: 666 });
    await expect.poll(() => said('mirror-row-refused')).toMatch(/row "a" .* a row of \w+\/1 has this key/);
    await expect.poll(() => said('mirror-row-refused')).toMatch(/row "own" .* a row of another program has this key/);
    expect(await sql('select amount from orders order by id')).toEqual([{ amount: 1 }, { amount: 2 }, { amount: 7 }]);
    await stop();
    // The spaces swap their orders, so each needs a key that the other has in the database.
    shop.mutate.cancel('own');
    shop.mutate.cancel('a');
    await other.mutate.cancel('b').until('decided');
    await shop.mutate.order({ id: 'b', product: 1, amount: 3 }).until('decided');
    start();
    await equal();
    expect(await sql('select id from orders where space is null')).toEqual([{ id: 'own' }]);
  });

  test('a new order can have the unique value of one that the same change deletes', async (context) => {
    const { start, shop, equal } = await prepare(context, 'alter table orders add unique (product);');
    start();
    await shop.mutate.order({ id: 'a', product: 1, amount: 1 }).until('decided');
    await equal();
    shop.mutate.order({ id: 'b', product: 1, amount: 1 });
    await shop.mutate.cancel('a').until('decided');
    await equal();
  });

  test('a truncated copy is written again on request, a dropped column is reported, and equal rows are not touched', async (context) => {
    const { expect } = context;
    const { sql, start, shop, equal, said, name } = await prepare(context);
    start();
    await shop.mutate.order({ id: 'a', product: 1, amount: 1 }).until('decided');
    await equal();
    const version = await sql('select xmin from orders');
    await sql(`truncate items; update mirror_${name}.state set requests = requests + 1`);
    await equal();
    expect(await sql('select xmin from orders')).toEqual(version);
    await sql('alter table orders drop amount');
    shop.mutate.order({ id: 'a', product: 1, amount: 2 });
    await expect.poll(() => said('feed-failed')).toMatch(/row "a" of 'order'.*: column amount does not exist. Correct the table/);
  });

  test('the rows of a deleted space leave the database', async (context) => {
    const { sql, start, shop, equal } = await prepare(context);
    start();
    await shop.mutate.order({ id: 'a', product: 1, amount: 1 }).until('decided');
    await equal();
    await oxbow('space', 'delete', shop.id, '--yes', ...site.door);
    await context.expect.poll(() => sql('select from orders')).toEqual([]);
  });

  test('a process with an old fencing token writes nothing', async (context) => {
    const { sql, start, shop, said, name } = await prepare(context);
    await sql(`update mirror_${name}.state set token = 9e15`);
    start();
    shop.mutate.order({ id: 'a', product: 1, amount: 1 });
    await context.expect.poll(() => said('feed-failed')).toMatch(/Another process has taken over/);
    context.expect(await sql('select from orders')).toEqual([]);
  });
});

describe.concurrent('a mirror', () => {
  test('refuses to start with wrong options or another installation, and one statement removes it', async (context) => {
    const { expect } = context;
    const { sql, backend, pool, options, name } = await prepare(context, SOME);
    const { read: { product }, write: { order } } = optionsFor(name);
    const refuses = (wrong: Partial<Options>, code: string, message: RegExp) =>
      expect(mirror(backend, pool, { ...options, ...wrong })).rejects.toMatchObject({ code, message: expect.stringMatching(message) });
    await refuses({ write: { product: { ...order, row: () => ({}) } } }, 'bad-mirror', /'product' is in both/);
    await refuses({ read: { item: product }, write: {} }, 'bad-mirror', /no mirrored table 'item'/);
    await refuses({ name: 'a; b' }, 'bad-mirror', /`name`/);
    await refuses({ read: { product: { ...product, space: 'shop' } } }, 'mirror-not-installed', /trigger on products/);
    await sql(mirrorSql(options));
    await sql(`drop schema mirror_${name} cascade; update products set cents = 1`);
    expect(await sql('select from pg_trigger where not tgisinternal')).toEqual([]);
    await refuses({}, 'mirror-not-installed', /does not exist/);
    await expect(mirrorStatus(pool, name)).rejects.toMatchObject({ code: 'mirror-not-installed' });
  });

  test('is the only writer of its tables, and only while it has its lock', async (context) => {
    const { expect } = context;
    const { start, shop, equal, backend, name } = await prepare(context, SOME);
    start();
    await equal();
    for (const how of ['put', 'update', 'delete'] as const) {
      expect(await shop.mutate.cheat(how).until('decided')).toMatchObject({ kind: 'rejected', detail: { code: 'table-mirrored' } });
    }
    const args = { ticket: 'made up', parts: [[shop.id, [['product', 1, null]]]] } as const;
    expect(await shop.mutate.oxbowMirror(args).until('decided')).toMatchObject({ code: 'backends-only' });
    const home = await backend.open(`feeds/mirror-${name}`);
    expect(await home.mutate.oxbowMirror(args).until('decided')).toMatchObject({ code: 'lock-lost' });
    expect(await lead(home, 'other', {}, ({ ticket }) =>
      home.mutate.oxbowMirror({ ticket, parts: [[shop.id, [['order', 'a', null]]]] }).until('decided'),
    )).toMatchObject({ code: 'table-not-mirrored' });
    await equal();
  });

  test('ends when its replica is closed', async (context) => {
    const { backend, pool, options, idle } = await prepare(context, SOME);
    const ended = context.expect(mirror(backend, pool, options)).rejects.toMatchObject({ code: 'replica-closed' });
    await idle();
    await backend.close({ discard: true });
    await ended;
  });
});

describe('after a restore', () => {
  beforeAll(() => site.endClients());

  test('of the server, the devices get the present products, and the database loses the lost orders when the operator confirms it', async (context) => {
    const { sql, start, shop, equal, idle, device, name, pool, status } = await prepare(context, SOME);
    start({ leaseMs: 1_500 });
    await shop.mutate.order({ id: 'kept', product: 1, amount: 1 }).until('decided');
    await equal();
    const backup = join(site.folder, 'shop.backup');
    await oxbow('backup', '--to', backup, ...site.door);
    await sql("update products set cents = 1; delete from products where id = 3; insert into stock values (1, '4')");
    await (await device.open(`${name}/3`)).mutate.order({ id: 'lost', product: 1, amount: 1 }).until('decided');
    await shop.mutate.order({ id: 'late', product: 1, amount: 1 }).until('decided');
    await equal(['1', '2', '3', '4']);
    await idle();
    await device.close({ discard: true });
    await site.nodes.signal(0, 'SIGKILL');
    rmSync(site.nodes.data(0), { recursive: true });
    await oxbow('restore', '--from', backup, '--data', site.nodes.data(0));
    site.nodes.spawn(0);
    const keptIn = async () => (await status()).failures.filter(({ code }) => code === 'mirror-rows-kept').map(({ space }) => space).sort();
    await expect.poll(keptIn, PATIENT).toEqual([`${name}/1`, `${name}/3`]);
    expect(await sql('select from orders')).toHaveLength(3);
    const confirm = async (space: string) =>
      sql(/run: (.*)\.$/.exec((await status()).failures.find((failure) => failure.space === space)?.message ?? '')?.[1] ?? '');
    await confirm(`${name}/3`);
    await expect.poll(() => sql('select id from orders order by id'), PATIENT).toEqual([{ id: 'kept' }, { id: 'late' }]);
    await confirm(`${name}/1`);
    await expect.poll(() => sql('select id from orders'), PATIENT).toEqual([{ id: 'kept' }]);
    await expect.poll(keptIn).toEqual([]);
    const fresh = await site.connect('bob', { '*': 'r' });
    await expect.poll(() => linesInOxbow(fresh, [1, 2, 3, 4].map((one) => `${name}/${one}`))).toEqual(await linesInDatabase(pool, name));
  });

  test('of the database, the devices get the old products, and the database gets the new orders', async (context) => {
    const { sql, start, shop, equal, idle, url, device, name } = await prepare(context, SOME);
    const stop = start();
    await equal();
    await idle();
    // A standby that has fallen behind is a physical backup.
    const backup = await site.postgres.startStandby();
    await backup.stop();
    await sql("update products set cents = 1; insert into products values (4, '1')");
    await shop.mutate.order({ id: 'new', product: 1, amount: 1 }).until('decided');
    await equal();
    await idle();
    await stop();
    await site.postgres.crash();
    await backup.start();
    await backup.promote();
    const restored = site.pool(Object.assign(new URL(url), { port: String(backup.port) }).href);
    expect((await restored.query('select from orders')).rows).toEqual([]);
    start({}, restored);
    const lines = ['1 item ["new",1] 1 times', '1 order new 1 1', '1 product 1 nail 5', '1 product 2 saw 900', '2 product 3 glue 70']
      .map((line) => `${name}/${line}`);
    await expect.poll(() => linesInDatabase(restored, name)).toEqual(lines);
    await expect.poll(() => linesInOxbow(device, [`${name}/1`, `${name}/2`])).toEqual(lines);
  });
});
