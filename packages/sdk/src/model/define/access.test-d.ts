import { expectTypeOf, test } from 'vitest';
import { defineApp, mutation, table } from '../index.js';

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

test('a mutation that has only tables of the access rule needs `server.authorize`', () => {
  const access = { tables: ['member'] as const, from, right: () => 'rw' as const };
  const define = mutation<{ member: typeof member }>();
  const remove = define({ apply: (tx) => tx.member.delete('ann') });
  const checked = define({ apply: (tx) => tx.member.delete('ann'), server: { check: () => true } });
  const guarded = define({
    apply: (tx) => tx.member.delete('ann'),
    server: { authorize: (tx) => tx.member.has(tx.user ?? '') },
  });
  // @ts-expect-error: the server would reject each call.
  defineApp({ ...app, access, mutations: { remove } });
  // @ts-expect-error: `server.check` doesn't count.
  defineApp({ ...app, access, mutations: { guarded, checked } });
  defineApp({ ...app, access, mutations: { guarded } });
  defineApp({ ...app, access, mutations: { remove }, needsServerRules: true });
  defineApp({ ...app, mutations: { remove } });
  // @ts-expect-error: the rule is misspelt.
  define({ apply: () => undefined, server: { authorise: () => true } });
});

test('a mutation that may write another table, or none, needs no `server.authorize`', () => {
  const access = { tables: ['member'] as const, from, right: () => 'rw' as const };
  const write = mutation<typeof app.tables>()({ apply: (tx) => tx.note.delete('plan') });
  const ping = mutation<Record<never, never>>()({ apply: () => undefined });
  defineApp({ ...app, access, mutations: { write, ping } });
});
