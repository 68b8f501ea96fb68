import { expectTypeOf, test } from 'vitest';
import { defineApp, table } from '../index.js';

const member = table<{ readonly id: string; readonly right: 'r' | 'rw' }>()({ key: 'id' });
const app = { name: 'test', version: 1, tables: { member, note: member }, mutations: {} };
const from = (space: string): string => space;

test('the access rule reads the tables of its app, and returns a right', () => {
  defineApp({
    ...app,
    access: {
      tables: ['member'],
      from,
      right: (tx, user) => {
        expectTypeOf(tx.member.get(user)?.right).toEqualTypeOf<'r' | 'rw' | undefined>();
        expectTypeOf(tx.member).not.toHaveProperty('put');
        expectTypeOf(tx).not.toHaveProperty('note');
        return undefined;
      },
    },
  });
  // @ts-expect-error: only a token gives the right `all`.
  defineApp({ ...app, access: { tables: [], from, right: () => 'all' } });
  // @ts-expect-error: the rule must name its tables.
  defineApp({ ...app, access: { from, right: () => 'r' } });
});
