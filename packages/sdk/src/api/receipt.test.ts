import { expect, it } from 'vitest';
import type { UpdateId } from '../protocol/index.js';
import type { Receipt as Held } from '../replica/log/receipt.js';
import { Closing } from '../host/closing.js';
import type { StorageHealth } from './health.js';
import { Receipt } from './receipt.js';

it('a receipt becomes `saved` only when the disk is back, not while memory replaces it', async () => {
  let status: StorageHealth['status'] = 'memory';
  let changed = (): void => undefined;
  const held: Held = {
    // reason: test data may use any text as an id.
    id: { replica: 'a', seq: 1 } as UpdateId,
    name: 'put', args: null, at: 0, stage: 'saved', outcome: { kind: 'applied' }, onChange: () => () => undefined,
  };
  const receipt = new Receipt(held, {
    closing: new Closing(),
    onRefused: () => () => undefined,
    onGiven: () => undefined,
    undo: () => { throw new Error('not asked'); },
    health: {
      stalled: undefined,
      get storage() { return { kind: 'file', status }; },
      subscribe: (fn) => {
        changed = fn;
        return () => undefined;
      },
    },
  });
  expect(receipt.stage).toBe('local');
  const saved = receipt.until('saved');
  status = 'ok';
  changed();
  expect(await saved).toEqual({ kind: 'applied' });
  expect(receipt.stage).toBe('saved');
});
