/** Draws what the team and the devices do. */
import type { Random } from '../../../shared/sim/world/random.js';
import type { Row, Write } from './schema.js';

/** A row that the devices have. */
export interface Placed {
  readonly table: Write['table'];
  readonly space: string;
  readonly row: Row;
}

/** A statement whose result does not depend on how far the mirror has copied. */
export function statementAtAnyTime(random: Random): string {
  const [id, shop, name] = [random.int(1, 8), random.pick([0, 1, 2, 'null']), `'n${random.int(0, 999)}'`];
  return random.pick([
    `insert into products (shop, name) values (${shop}, ${name}) returning id`,
    `insert into products (shop, name) values (${shop}, ${name});
      with last as materialized (select lastval() as id)
      insert into prices (product, name) select id, ${name} from last returning id, product`,
    `insert into prices (product, name) values (${id}, ${name}) returning id`,
    `update products set shop = ${shop} where id = ${id}`,
    `select setseed(0.5); update products set name = ${name} where id = ${id}; select random()`,
    `update prices set product = ${random.int(1, 8)} where id = ${id}`,
    `delete from prices where id = ${id}`,
  ]);
}

export const BILLING = `insert into invoices (order_id)
  select id from orders o where not exists (select from invoices where order_id = o.id) order by id
  returning id, order_id`;

/** A statement that reads or changes the rows of the devices. */
export const statementOnCopies = (random: Random): string => random.pick([
  'update orders set shipped = shipped + 1',
  "update orders set status = 'shipped'",
  'update customers set visits = visits + 1',
  `delete from invoices where id % 3 = ${random.int(0, 2)}`,
  `delete from products where id = ${random.int(1, 6)}`,
]);

/** The team edits one order while the mirror works. It `isCurrent` if no edit is on its way. */
export const statementOnOrder = (random: Random, id: string, isCurrent: boolean): string =>
  `update orders set ${random.pick(['shipped = shipped + 1', ...isCurrent ? ["remark = 'ours'", "status = 'packed'"] : []])}
    where id = '${id}'`;

/** After this, no constraint refuses a row of the devices. */
export const CLEARING = `delete from invoices;
  insert into products (id, shop, name) overriding system value
  select i, i % 3, 'back' from generate_series(1, 6) i on conflict do nothing`;

export const migrationOf = (random: Random, table: string, step: number): string => random.pick([
  `alter table ${table} add extra_${step} text`,
  `alter table ${table} add extra_${step} int not null default 7`,
  `cluster ${table} using ${table}_pkey`,
]);

/** Returns a few updates that belong together. `id` is unused so far. */
export function updatesFrom(
  random: Random, spaces: readonly string[], rows: readonly Placed[], id: string,
): Write[][] {
  const space = random.pick(spaces);
  const other = random.pick(spaces.filter((one) => one !== space));
  const all = (table: string, where = space) =>
    rows.filter((one) => one.table === table && one.space === where);
  const any = (some: readonly Placed[]) => (some.length === 0 ? undefined : random.pick(some));
  const add = ({ table, row }: Placed): Write => ({ table, id: row.id, to: space, row });
  const remove = ({ table, row, space: from }: Placed): Write => ({ table, id: row.id, from });
  const edit = (one: Placed, fields: object, to = one.space): Write =>
    ({ ...remove(one), to, row: { ...one.row, ...fields } });
  const ordersOf = ({ row }: Placed) => rows.filter((one) => one.row.customer === row.id);
  const forget = ({ row }: Placed) =>
    rows.filter((one) => one.row.favourite === row.id).map((one) => edit(one, { favourite: null }));
  const remark = random.chance(0.02) ? '\u{1F514}'.slice(0, 1) : `r${random.int(0, 999)}`;
  const product = random.int(1, 6);
  const orderFor = ({ row }: Placed): Placed =>
    ({ table: 'orders', space, row: { id: `o${id}`, remark, seat: null, customer: row.id, product } });

  const [customer, order, second] = [any(all('customers')), any(all('orders')), any(all('orders'))];
  if (customer === undefined || order === undefined || second === undefined || random.chance(0.1)) {
    const fresh: Placed = { table: 'customers', space, row: { id: `c${id}`, remark, favourite: null } };
    const favourite = random.chance(0.3) ? `o${id}` : null;
    const writes = [add(fresh), add(orderFor(fresh)), edit(fresh, { favourite })];
    return random.chance(0.3) ? [writes] : writes.map((write) => [write]);
  }
  const family = [customer, ...ordersOf(customer)];
  const away = family.map((one) => edit(one, {}, other));
  const onward = random.pick([space, ...spaces]);
  const drafts = Array.from({ length: random.pick([0, 0, 60]) }, (_, count) =>
    [add({ table: 'drafts', space, row: { id: 'draft', count } })]);
  const move = edit(order, { customer: any(all('customers', other))?.row.id ?? null, seat: null }, other);
  return random.pick<Write[][]>([
    [[add(orderFor(customer))]],
    [[add(orderFor(customer))], [edit(orderFor(customer), { seat: Number(id) })]],
    [[edit(order, { remark, seat: Number(id) })]],
    [[edit(customer, { remark, favourite: any(ordersOf(customer))?.row.id ?? null })]],
    [[...forget(order), edit(order, { customer: customer.row.id })]],
    [
      [edit(order, { seat: null })], [edit(second, { seat: order.row.seat })],
      [edit(order, { seat: second.row.seat })],
    ],
    [[...forget(order), remove(order)]],
    [[edit(customer, { favourite: null }), ...ordersOf(customer).map(remove), remove(customer)]],
    // A deletion in an update of two spaces, which is no move.
    [[...forget(order), remove(order), { table: 'drafts', id, to: other, row: { id } }]],
    [[...forget(order), move]],
    [[...forget(order), move], [remove({ ...order, space: other })]],
    [away],
    [away, ...drafts, family.map((one) => edit({ ...one, space: other }, {}, onward))],
    [away, ...drafts, family.map((one) => edit({ ...one, space: other }, { remark }, space))],
  ]);
}
