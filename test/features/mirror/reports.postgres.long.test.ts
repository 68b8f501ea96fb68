/** Kinds of faults that users have reported of other tools for change data capture. */
import type { Pool } from '@oxbow/sdk/mirror';
import { afterAll, beforeAll, describe, test } from 'vitest';
import { optionsFor, type Order } from './app.js';
import { PATIENT, preparing, SOME, thingOf } from './prepare.js';
import { Site, type Shop } from './site.js';

let site: Site;
beforeAll(async () => {
  site = await Site.start();
});
afterAll(() => site.close());
const prepare = preparing(() => site);

const order = (id: string, more?: Order['more']): Order => ({ id, product: 1, amount: 1, ...(more && { more }) });
const timeoutMs = PATIENT.timeout;
const INVOICES = 'create table invoices (order_id text references orders on delete cascade);';

/** Moves each order from the first of its spaces to the second, all in one update. */
const move = (replica: Shop, moves: readonly (readonly [string, string, string])[], home: string[] = []) =>
  replica.transact([...new Set([...home, ...moves.flatMap(([, ...spaces]) => spaces)])], { id: crypto.randomUUID(), timeoutMs }, (tx) => {
    for (const [id, from, to] of moves) {
      tx.in(from).order.delete(id);
      tx.in(to).order.put(order(id));
    }
  });

describe.concurrent('the mirror', () => {
  test.for([
    ['while it runs', 0], ['while it is stopped', 0], ['before a new round', 0], ['before a new round', 40],
  ] as const)('keeps the invoices of orders that move %s, beside %i other spaces', async ([when, count], context) => {
    const { expect } = context;
    const { sql, start, name, equal, status } = await prepare(context, INVOICES);
    const admin = await site.connect('admin', { '*': 'all' });
    const shops = Array.from({ length: 4 + count }, (_, at) => String(at + 1));
    const [one = '', two = '', three = '', four = '', ...others] = shops.map((shop) => `${name}/${shop}`);
    const stop = start();
    await admin.transact([one, two], { id: 'first', timeoutMs }, (tx) => {
      for (const id of ['a', 'c', 'gone']) tx.in(one).order.put(order(id));
      tx.in(two).order.put(order('b'));
    });
    await equal();
    await sql('insert into invoices select id from orders');
    if (when !== 'while it runs') await stop();
    await move(admin, [['a', one, two], ['b', two, one]]);
    await move(admin, [['c', one, three]], [four]);
    await move(admin, [['c', three, others.at(-1) ?? four]]);
    await admin.transact([one], { id: 'last', timeoutMs }, (tx) => tx.in(one).order.delete('gone'));
    await Promise.all(others.map(async (space) =>
      (await admin.open(space)).mutate.edit({ put: [order(space)] }).until('decided')));
    if (when === 'before a new round') await sql(`update mirror_${name}.state set requests = requests + 1`);
    if (when !== 'while it runs') start();
    // This is much cheaper to repeat than reading all the spaces.
    await expect.poll(() => sql(`select from orders where space <> '${one}'`), { ...PATIENT, timeout: 240_000 })
      .toHaveLength(2 + count);
    await equal(shops);
    expect(await sql('select order_id as id from invoices order by 1')).toEqual([{ id: 'a' }, { id: 'b' }, { id: 'c' }]);
    await expect.poll(status, PATIENT).toMatchObject({ failed: 0 });
  });

  test('keeps an order in its old space for as long as the new one is refused', async (context) => {
    const { expect } = context;
    const { sql, start, name, shop, equal, status } = await prepare(
      context, `${INVOICES} alter table orders add constraint closed check (space not like '%/2');`);
    start();
    await shop.mutate.edit({ put: [order('a')] }).until('decided');
    await equal();
    await sql("insert into invoices values ('a')");
    await move(await site.connect('admin', { '*': 'all' }), [['a', shop.id, `${name}/2`]]);
    await expect.poll(async () => (await status()).failures, PATIENT).toContainEqual(
      expect.objectContaining({ space: shop.id, key: 'a', message: expect.stringContaining('has moved') }));
    await sql('alter table orders drop constraint closed');
    await equal();
    expect(await sql('select from invoices')).toHaveLength(1);
  });

  test.for(['timestamptz', 'timestamp', 'date'])('keeps a moved order whose key is a Date in a %s, in a new round', async (type, context) => {
    const { expect } = context;
    const { sql, start, name, shop, status } = await prepare(context, `
      alter table items drop constraint items_order_id_fkey;
      alter table orders alter id type ${type} using null, add constraint closed check (space not like '%/2');
      create table invoices (order_id ${type} references orders on delete cascade);`);
    // reason: the table takes any key, although the other tests use texts.
    const id = new Date('2024-05-06') as unknown as string;
    const stop = start();
    await shop.mutate.edit({ put: [order(id)] }).until('decided');
    await expect.poll(() => sql('select from orders'), PATIENT).toHaveLength(1);
    await sql('insert into invoices select id from orders');
    await stop();
    await move(await site.connect('admin', { '*': 'all' }), [[id, shop.id, `${name}/2`]]);
    await sql(`update mirror_${name}.state set requests = requests + 1`);
    start();
    await expect.poll(async () => (await status()).failures, PATIENT).toContainEqual(
      expect.objectContaining({ space: shop.id, message: expect.stringContaining('has moved') }));
    await sql('alter table orders drop constraint closed');
    await expect.poll(() => sql('select space from orders'), PATIENT).toEqual([{ space: `${name}/2` }]);
    expect(await sql('select from invoices')).toHaveLength(1);
  });

  test.for(['cascade', 'set null'])("refuses a deletion that would %s on a copy by way of the team's rows", async (action, context) => {
    const { expect } = context;
    const { sql, start, shop, status, equal } = await prepare(context, `
      create table parcels (
        id int primary key, order_id text references orders on delete cascade, inside int references parcels on delete cascade);
      alter table orders add parcel int references parcels on delete ${action};`);
    start();
    await shop.mutate.edit({ put: [order('a'), order('c')] }).until('decided');
    await equal();
    // The first two parcels form a cycle, and the order 'own' is the team's.
    await sql(`insert into parcels values (1, 'a', 2), (2, null, 1), (3, 'c', null);
      insert into orders values ('own', 1, 1, null, 3)`);
    await shop.mutate.edit({ put: [order('b', { parcel: 2 })], remove: ['c'] }).until('decided');
    await equal();
    shop.mutate.edit({ remove: ['a'] });
    await expect.poll(status, PATIENT).toMatchObject({
      failures: [{ code: 'mirror-row-refused', message: expect.stringContaining('orders_parcel_fkey') }],
    });
    expect(await sql("select parcel from orders where id = 'b'")).toEqual([{ parcel: 2 }]);
    await shop.mutate.edit({ remove: ['b'] }).until('decided');
    await equal();
    expect(await sql('select from parcels')).toEqual([]);
  });

  test.for(['cascade', 'set null'])('refuses a deletion that would %s on a row that Oxbow still has', async (action, context) => {
    const { expect } = context;
    const { sql, start, shop, status, equal } = await prepare(context, `
      alter table orders add follows text references orders on delete ${action};
      alter table items drop constraint items_order_id_fkey, add foreign key (order_id) references orders on delete cascade;
      ${INVOICES}`);
    const refused = (key: string) => expect.poll(status, PATIENT).toMatchObject({
      failures: [{ code: 'mirror-row-refused', message: expect.stringContaining(key) }],
    });
    start();
    await shop.mutate.edit({ put: [order('a'), order('b', { follows: 'a' })] }).until('decided');
    await shop.mutate.order(order('c')).until('decided');
    await equal();
    await sql("insert into invoices values ('a')");
    shop.mutate.edit({ remove: ['a'] });
    await refused('orders_follows_fkey');
    expect(await sql("select follows from orders where id = 'b'")).toEqual([{ follows: 'a' }]);
    await shop.mutate.edit({ remove: ['b'] }).until('decided');
    await equal();
    // The team has asked for the cascade to its own rows.
    expect(await sql('select from invoices')).toEqual([]);
    shop.mutate.edit({ remove: ['c'] });
    await refused('items_order_id_fkey');
    await shop.mutate.cancel('c').until('decided');
    await equal();
    await expect.poll(status, PATIENT).toMatchObject({ failed: 0 });
  });

  test.for(['begin isolation', 'txid_current_snapshot()::text as text', 'with keys as', 'with changed as'])(
    'goes on when a connection falls silent at "%s"', async (statement, context) => {
      const { expect } = context;
      const { sql, start, shop, equal, idle, pool, said } = await prepare(context, SOME);
      let isArmed = false;
      const lossy: Pool = {
        query: (text, values) => pool.query(text, values),
        async connect() {
          const client = await pool.connect();
          let isSilent = false;
          return {
            query(text, values) {
              if (isArmed && text.includes(statement)) [isArmed, isSilent] = [false, true];
              return isSilent ? new Promise(() => undefined) : client.query(text, values);
            },
            release: (isBroken) => client.release(isBroken),
            on: (event, listener) => client.on(event, listener),
            off: (event, listener) => client.off(event, listener),
          };
        },
      };
      // With a short lease, a busy machine may end the lock first, and then nothing is reported.
      start({}, lossy);
      await idle();
      isArmed = true;
      await sql('update products set cents = 1');
      await shop.mutate.order(order('a')).until('decided');
      await expect.poll(() => said('mirror-database-failed') + said('feed-failed'), PATIENT).toMatch(/stopped answering/);
      await sql('update products set cents = 2');
      await equal();
    });

  test('waits for a statement that is only slow', async (context) => {
    const { start, shop, equal, said } = await prepare(context, `
      create function slow() returns trigger language plpgsql as $$ begin perform pg_sleep(6); return new; end $$;
      create trigger slow before insert on orders for each row execute function slow();`);
    start({ leaseMs: 5_000 });
    await shop.mutate.order(order('a')).until('decided');
    await equal();
    context.expect(said('feed-failed')).not.toMatch(/stopped answering/);
  });

  test('copies infinite timestamps, and those before the year 1 or after 9999', async (context) => {
    const { start, shop } = await prepare(context, `create table things (id int primary key, at timestamptz, more timestamptz[]);
      insert into things values (1, 'infinity', '{-infinity, 0044-03-15 12:00Z BC, 0001-01-01Z BC, 12000-01-01 00:00:00.1239Z}');`,
    ({ name }) => thingOf(name, 'id', 'at, more'));
    start();
    const more = [-8.64e15, '-000043-03-15T12:00Z', '0000-01-01T00:00Z', '+012000-01-01T00:00:00.123Z'].map((at) => new Date(at));
    await context.expect.poll(() => shop.query((tx) => tx.thing.all()), PATIENT).toEqual([{ id: 1, at: new Date(8.64e15), more }]);
  });

  test('names the cure for a key that is deferrable', async (context) => {
    const { sql, start, shop, status, equal } = await prepare(
      context, 'alter table items drop constraint items_pkey, add primary key (order_id, line) deferrable;');
    start();
    await shop.mutate.order(order('a')).until('decided');
    await context.expect.poll(status, PATIENT).toMatchObject({
      failures: [{ table: 'item', code: 'mirror-row-refused', message: context.expect.stringMatching(/items_pkey .* Replace it/) }],
    });
    await sql('alter table items drop constraint items_pkey, add primary key (order_id, line)');
    await equal();
  });

  test('leaves its locks to a newer backend when the server gets a new version', async (context) => {
    const own = await Site.start();
    context.onTestFinished(() => own.close());
    const { sql, start, name, pool, shop, equal, said } = await preparing(() => own)(context, SOME);
    start();
    await shop.mutate.order(order('a')).until('decided');
    await equal();
    await own.serve('next-app.ts');
    const newer = await own.connect('backend', { '*': 'all' }, undefined, 2);
    const { read, write } = optionsFor(name);
    // These options show which of the two backends has copied a row.
    start({
      read: { ...read, product: { ...read.product, columns: 'name, 2 as cents' } },
      write: { order: { ...write.order, row: ({ product }) => ({ product, amount: 2 }) } },
    }, pool, newer);
    await context.expect.poll(() => sql('select amount from orders'), PATIENT).toEqual([{ amount: 2 }]);
    await context.expect.poll(() => shop.query((tx) => tx.product.get(1)?.cents), PATIENT).toBe(2);
    context.expect(said('app-outdated')).toContain('version');
  });

  test('reports a space whose right it has lost, until the right is back', async (context) => {
    const { expect } = context;
    const { start, name, shop, device, pool, equal, status } = await prepare(context, '', () => ({ read: {} }));
    let stop = start();
    await shop.mutate.order(order('a')).until('decided');
    await (await device.open(`${name}/2`)).mutate.order(order('b')).until('decided');
    await equal();
    await stop();
    const reports: string[] = [];
    const rights = { [`${name}/2`]: 'rw', [`feeds/mirror-${name}`]: 'all' };
    stop = start({}, pool, await site.connect('backend', rights, ({ code }) => reports.push(code)));
    await shop.mutate.order(order('c')).until('decided');
    await expect.poll(status, PATIENT).toMatchObject({ failures: [{ direction: 'write', space: shop.id, code: 'mirror-space-refused' }] });
    expect(reports).toContain('mirror-space-refused');
    await stop();
    start();
    await equal();
    await expect.poll(status, PATIENT).toMatchObject({ failed: 0 });
  });
});
