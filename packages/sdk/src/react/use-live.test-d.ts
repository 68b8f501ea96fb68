/**
 * The types of the hooks, as a component uses them. `tsc -p tsconfig.test.json` checks this file.
 */
import { expectTypeOf } from 'vitest';
import type { FinalOutcome } from '../replica/outcomes/conflict.js';
import type { Replica } from '../api/replica.js';
import type { Receipt } from '../api/receipt.js';
import type { Space } from '../api/space.js';
import type { shelfApp } from '../replica/testing/shelf-app.js';
import { useConflicts, useHealth, useLive, useReceipt, useSpace } from './index.js';

type Shelves = typeof shelfApp;

export function useTypes(replica: Promise<Replica<Shelves>>, receipt: Receipt | undefined): void {
  const space = useSpace(replica, 'room');
  expectTypeOf(space).toEqualTypeOf<Space<Shelves>>();
  expectTypeOf(useLive(space, (tx) => tx.item.all().length)).toEqualTypeOf<number>();
  const maybe: Space<Shelves> | undefined = receipt === undefined ? undefined : space;
  expectTypeOf(useLive(maybe, (tx) => tx.item.all().length, [])).toEqualTypeOf<number | undefined>();
  expectTypeOf(useReceipt(receipt)?.outcome).toExtend<FinalOutcome | undefined>();
  for (const conflict of useConflicts(space)) {
    if (conflict.name === 'place') conflict.retry({ ...conflict.args, shelf: 'b' });
    // @ts-expect-error arguments of another mutation
    if (conflict.name === 'remove') conflict.retry({ shelf: 'b' });
  }
  expectTypeOf(useHealth(space).csn).toEqualTypeOf<number>();
  expectTypeOf(useHealth(replica, ({ online }) => online)).toEqualTypeOf<boolean>();
  // @ts-expect-error only a space has a csn
  useHealth(replica).csn satisfies number;
  // @ts-expect-error a table that the app does not have
  useLive(space, (tx) => tx.shelf.all(), []);
}
