/** Tests of the types of a mutation's context, and of `withServerRules`. */
import { expectTypeOf } from 'vitest';
import * as z from 'zod';
import { defineApp, mutation, table, withServerRules } from '../index.js';
import type { MutationContext, ServerContext } from '../index.js';

const app = defineApp({
  name: 'insurance',
  version: 1,
  needsServerRules: true,
  tables: {
    space: table<{ id: string; seats: number }>()({ key: 'id' }),
    claims: table<{ id: string; at: number }>()({ key: 'id' }),
  },
  mutations: {
    pay: mutation({
      args: z.object({ id: z.string(), euros: z.number().default(1) }),
      spaces: (_args, { space }) => [space],
      alternatives: (args, { space }) => [{ ...args, id: space }],
      inverse: (_args, { space }) => ({ name: 'pay', args: { id: space } }),
      // @ts-expect-error only rules under `server` get the claims
      check: (_tx, _args, { claims }) => claims !== undefined,
      apply: (tx, { id }, context) => {
        expectTypeOf(context).toEqualTypeOf<MutationContext>();
        expectTypeOf(tx.space.get(context.space)?.seats).toEqualTypeOf<number | undefined>();
        tx.claims.put({ id, at: tx.now });
      },
      server: { check: (tx, { id }, { serverNow }) => (tx.claims.get(id)?.at ?? 0) < serverNow },
    }),
  },
});

const served = withServerRules(app, {
  pay: {
    authorize: (tx, args, context) => {
      expectTypeOf(args).toEqualTypeOf<{ id: string; euros: number }>();
      expectTypeOf(context).toEqualTypeOf<ServerContext>();
      // @ts-expect-error `authorize` cannot write
      tx.claims.delete(args.id);
      // @ts-expect-error the claims may be unknown
      return context.claims['role'] === 'manager';
    },
    after: (tx, { id }, { serverNow, claims }) => {
      tx.claims.update(id, { at: serverNow });
      // @ts-expect-error the row has no such field
      tx.claims.update(id, { paid: true });
      // @ts-expect-error the claims are read-only
      if (claims !== undefined) claims['role'] = 'manager';
    },
  },
});
expectTypeOf(served).toEqualTypeOf<typeof app>();

// @ts-expect-error the app has no such mutation
withServerRules(app, { pai: { authorize: () => true } });
// @ts-expect-error there is no such rule
withServerRules(app, { pay: { authorise: () => true } });
