/** `unique` and `references` in a table that has a row whose `migrate` step has failed. */
import { defineApp, mutation, table, unchecked, type Receipt } from '@oxbow/sdk';
import { expect, test } from 'vitest';
import { Stage } from '../../shared/stage/stage.js';

type Product = { id: string; sku: string; shelf?: string; isOdd?: boolean };
type Step = (product: Product) => Product;

const convert: Step = ({ isOdd: _isOdd, ...product }) =>
  ({ ...product, sku: product.sku.toUpperCase(), ...(product.shelf && { shelf: product.shelf.toUpperCase() }) });

const faulty: Step = (product) => {
  if (product.isOdd) throw new Error('An odd product.');
  return convert(product);
};

/** The steps lead to version 2, 3 and so on. */
const release = (...steps: Step[]) => defineApp({
  name: 'shop',
  version: 1 + steps.length,
  tables: {
    shelf: table<{ id: string }>({ key: 'id' }),
    product: table<Product>({
      key: 'id',
      indexes: { bySku: ['sku'], byShelf: ['shelf'] },
      unique: ['bySku'],
      references: { shelf: 'shelf' },
      migrate: Object.fromEntries(steps.map((step, at) => [at + 2, step])),
    }),
  },
  mutations: {
    add: mutation({ args: unchecked<Product>(), apply: (tx, product) => tx.product.insert(product) }),
    remove: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.product.delete(id) }),
    addShelf: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.shelf.insert({ id }) }),
    removeShelf: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.shelf.delete(id) }),
  },
});

async function resultOf(receipt: Receipt): Promise<string> {
  const outcome = await receipt.until('decided');
  return outcome.kind === 'rejected' ? outcome.code : outcome.kind;
}

test.each([
  ['the corrected step', release(convert)],
  ['the corrected step and a new one', release(convert, (product) => ({ ...product }))],
])('a failed row blocks only its own values, and breaks no constraint when it gets %s', async (_what, corrected) => {
  const stage = await Stage.start(release());
  async function deploy(app: typeof corrected) {
    await stage.restart({ app });
    const shop = await (await stage.device('ann', { app })).open('shop');
    const waiting = await shop.read((tx) => tx.product.all().flatMap(({ id, isOdd }) => (isOdd ? id : [])));
    return { mutate: shop.mutate, waiting };
  }
  const first = await (await stage.device('ann')).open('shop');
  for (const shelf of ['top', 'TOP']) first.mutate.addShelf(shelf);
  first.mutate.add({ id: 'jam', sku: 'jam', shelf: 'top', isOdd: true });
  first.mutate.add({ id: 'milk', sku: 'MILK', isOdd: true });
  await first.mutate.add({ id: 'tea', sku: 'tea', isOdd: true }).until('committed');

  const { mutate } = await deploy(release(faulty));
  expect(await resultOf(mutate.add({ id: 'other', sku: 'MILK' }))).toBe('row-not-migrated');
  expect(await resultOf(mutate.removeShelf('top'))).toBe('still-referenced');
  expect(await resultOf(mutate.add({ id: 'twin', sku: 'TEA' }))).toBe('applied');
  expect(await resultOf(mutate.removeShelf('TOP'))).toBe('applied');

  const blocked = await deploy(corrected);
  expect(blocked.waiting).toEqual(['jam', 'tea']);
  expect(stage.log.filter(({ event }) => event === 'row-not-migrated').slice(-2)).toMatchObject([
    { fields: { rowKey: 'tea', reason: expect.stringContaining("another row in the unique index 'bySku'") } },
    { fields: { rowKey: 'jam', reason: expect.stringContaining("name a row of 'shelf' that doesn't exist") } },
  ]);

  blocked.mutate.remove('twin');
  await blocked.mutate.addShelf('TOP').until('committed');
  expect((await deploy(corrected)).waiting).toEqual([]);
});
