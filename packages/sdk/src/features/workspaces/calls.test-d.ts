import { expectTypeOf, test } from 'vitest';
import { defineApp, type FinalOutcome, type Receipt, type Space } from '../../index.js';
import { acceptInvitation } from './calls.js';
import { defineWorkspaces } from './machine/definition.js';

const { tables, mutations, access } = defineWorkspaces({ roles: { admin: 'manage' } });
export const app = defineApp({ name: 'test', version: 1, tables, mutations, access });
declare const home: Space<typeof app>;

test("the outcome of accepting an invitation is read with `until('decided')`", async () => {
  const { receipt } = acceptInvitation(home, { code: 'a.b', memberName: 'Ann' });
  expectTypeOf(await receipt.until('committed')).not.toHaveProperty('kind');
  expectTypeOf(await receipt.until('decided')).toEqualTypeOf<FinalOutcome>();
  expectTypeOf(receipt).toExtend<Receipt>();
});
