/** The stored records of a space are as large as its rows, so they must not stay in memory. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { world } from '../../../packages/sdk/src/host/testing/world.js';

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

test('an open space does not keep the records from which it was read', async () => {
  const { start, open } = world();
  const { host } = start();
  const { machine } = host;
  const openSpace = machine.openSpace.bind(machine);
  const records: WeakRef<object>[] = [];
  // A spy would keep the arguments of its calls.
  machine.openSpace = (space, stored, now) => {
    records.push(new WeakRef(stored.pages));
    return openSpace(space, stored, now);
  };
  const space = open(host);

  await expect.poll(() => {
    collectGarbage();
    return records.map((pages) => pages.deref() !== undefined);
  }, { timeout: 10_000 }).toEqual([false]);
  expect(open(host)).toBe(space);
});
