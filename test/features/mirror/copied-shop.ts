/** The audited shop as it is before a release, and what its team and its operator do to it. */
import type { TestContext } from 'vitest';
import { PATIENT, type StageOptions } from '../../shared/stage/stage.js';
import type { Options } from './app.js';
import { open, order, usual } from './audited-shop.js';

export const CONFIRM = "update mirror_shop.failure set code = 'confirmed' where code = 'mirror-rows-kept'";
export const REQUEST = "update mirror_shop.state set requests = requests + 1 where direction = 'write'";
export const ROUND = "update mirror_shop.state set requests = requests + 1 where direction = 'round'";

export const writing = (changes: Partial<NonNullable<NonNullable<Options['write']>['order']>>): Partial<Options> =>
  ({ write: { order: { ...usual.write.order, ...changes } } });

/** The mirror has copied the orders a, b and c, and is stopped. The audit is empty. */
export async function copied(context: TestContext, more = writing({}), options: StageOptions = {}) {
  const shop = await open(context, options);
  const { start, edit, sees, sql, device } = shop;
  await sql('alter table orders add note text, add unique (id, space)');
  const stop = await start(more);
  await edit([order('a'), order('b'), order('c')]);
  await sees('a1 b1 c1');
  await stop();
  await sql('truncate seen');
  return {
    ...shop,
    has: (columns: string, all: string, table = 'orders') => context.expect.poll(
      () => sql(`select string_agg(concat(id, ${columns}), ' ' order by id) as all from ${table}`), PATIENT).toEqual([{ all }]),
    add: (id: string, space: string) =>
      device.transact([space], { id, timeoutMs: PATIENT.timeout }, (tx) => tx.in(space).order.put(order(id))),
    move: (id: string, from: string, to: string) => device.transact([from, to], { id: id + to, timeoutMs: PATIENT.timeout }, (tx) => {
      tx.in(from).order.delete(id);
      tx.in(to).order.put(order(id));
    }),
  };
}

export const TEAM = "update orders set amount = 9 where id = 'a'; delete from orders where id = 'b'; truncate seen;";
