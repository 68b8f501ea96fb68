import { assert, expect, test } from 'vitest';
import { committed, OneSpace } from '../testing/one-space.js';
import { shelfApp } from '../testing/shelf-app.js';

test('the receipt of an update that has left the log does not tell about another one with its id', () => {
  const one = new OneSpace(shelfApp);
  const receipt = one.mutate('put', { id: 'lost', shelf: 'a', rank: 0 });
  const [lost] = one.space.tentative;
  assert(lost);
  const { settler, state } = one.space.insides;
  settler.forget(state.layers.log.entries);

  one.commit(committed(1, { ...lost, at: lost.at + 1, args: { id: 'other', shelf: 'a', rank: 0 } }));

  expect(receipt).toMatchObject({ stage: 'committed', at: lost.at, outcome: { kind: 'unknown' } });
});
