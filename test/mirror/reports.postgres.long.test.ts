/** Kinds of faults that users have reported of other tools for change data capture. */
import { afterAll, beforeAll, describe, test } from 'vitest';
import type { Order } from './app.js';
import { preparing } from './prepare.js';
import { Site } from './site.js';

let site: Site;
beforeAll(async () => {
  site = await Site.start();
});
afterAll(() => site.close());
const prepare = preparing(() => site);

const order = (id: string, more?: Order['more']): Order => ({ id, product: 1, amount: 1, ...(more && { more }) });

describe.concurrent('the mirror', () => {
  test.for(['cascade', 'set null'])('refuses a deletion that would %s on a row that Oxbow still has', async (action, context) => {
    const { expect } = context;
    const { sql, start, shop, status, equal } = await prepare(context, `
      alter table orders add follows text references orders on delete ${action};
      alter table items drop constraint items_order_id_fkey, add foreign key (order_id) references orders on delete cascade;
      create table invoices (order_id text references orders on delete cascade);`);
    const refused = (key: string) => expect.poll(status).toMatchObject({
      failures: [{ code: 'mirror-row-refused', message: expect.stringContaining(key) }],
    });
    start();
    await shop.mutate.edit({ put: [order('a'), order('b', { follows: 'a' })] }).until('committed');
    await shop.mutate.order(order('c')).until('committed');
    await equal();
    await sql("insert into invoices values ('a')");
    shop.mutate.edit({ remove: ['a'] });
    await refused('orders_follows_fkey');
    expect(await sql("select follows from orders where id = 'b'")).toEqual([{ follows: 'a' }]);
    await shop.mutate.edit({ remove: ['b'] }).until('committed');
    await equal();
    // The team has asked for the cascade to its own rows.
    expect(await sql('select from invoices')).toEqual([]);
    shop.mutate.edit({ remove: ['c'] });
    await refused('items_order_id_fkey');
    await shop.mutate.cancel('c').until('committed');
    await equal();
    await expect.poll(status).toMatchObject({ failed: 0 });
  });
});
