/** A normalised schema, in which only stores and their inventory name a store. */
import type { Queries } from '../../../packages/sdk/src/features/mirror/base/database.js';
import type { Options } from './app.js';
import type { Shop } from './site.js';

export const RENTALS = `
  create table store (store_id int primary key, value int not null default 0);
  create table inventory (
    inventory_id int primary key, store_id int references store on delete cascade, value int not null default 0);
  create table rental (
    rental_id int primary key, inventory_id int references inventory on delete cascade on update cascade,
    value int not null default 0);
  create table payment (
    payment_id int primary key, rental_id int references rental on delete set null, value int not null default 0
  ) partition by range (payment_id);
  create table payment_0 partition of payment for values from (0) to (1000);
  insert into store select generate_series(1, 3);
  insert into inventory select i, 1 + i % 3 from generate_series(1, 12) i;
  insert into rental select i, 1 + i % 12 from generate_series(1, 30) i;
  insert into payment select i, 1 + i % 30 from generate_series(1, 60) i;`;

export function rentalsOf(name: string) {
  const to = (table: string) => ({ foreignKey: `${table}_id`, table, key: `${table}_id` });
  const of = (table: string) => ({ table, key: `${table}_id`, space: `'${name}/' || store_id`, columns: 'value' });
  return {
    store: of('store'), inventory: of('inventory'),
    rental: { ...of('rental'), parents: [to('inventory')] },
    payment: { ...of('payment'), parents: [to('rental'), to('inventory')] },
  } satisfies Options['read'];
}

/** The rows that only the devices have, and those that only the database has. */
export async function differences(device: Shop, db: Queries, name: string): Promise<string[][]> {
  const spaces = [1, 2, 3].map((store) => `${name}/${store}`);
  const here = await device.read(spaces, (tx) => spaces.flatMap((space) =>
    (['store', 'inventory', 'rental', 'payment'] as const).flatMap((table) =>
      tx.in(space)[table].all().map(({ id, value }) => `${space} ${table} ${id} ${value}`))));
  const { rows } = await db.query(`
    select concat_ws(' ', $1 || store_id, tab, id, value) as line from (
      select store_id, 'store' as tab, store_id as id, value from store
      union all select store_id, 'inventory', inventory_id, value from inventory
      union all select store_id, 'rental', rental_id, r.value from rental r join inventory using (inventory_id)
      union all select store_id, 'payment', payment_id, p.value
      from payment p join rental using (rental_id) join inventory using (inventory_id)
    ) placed where store_id is not null`, [`${name}/`]);
  // reason: the statement names its column.
  const there = (rows as { line: string }[]).map(({ line }) => line);
  return [here.filter((line) => !there.includes(line)), there.filter((line) => !here.includes(line))];
}
