import { describe, expect, it } from 'vitest';
import { updateKey, type Update } from '../../protocol/index.js';
import { voidWithout } from '../identity/reissue.js';
import { foreign, OneSpace, replicaId } from '../testing/one-space.js';
import { shelfApp } from '../testing/shelf-app.js';
import { inCausalOrder } from './causal-order.js';

function made(replica: string, seq: number, lamport: number, vector = {}): Update {
  const update = foreign([replica, seq, lamport], ['put', { id: replica, shelf: 'a', rank: 0 }]);
  return { ...update, context: { csn: 0, vector } };
}

const names = (updates: readonly Update[]) => updates.map(({ id }) => `${id.replica} ${id.seq}`);

/** Bob has built on another first update of Mallory, which had the counter 1. */
function withHighRival() {
  const one = new OneSpace(shelfApp);
  const reception = one.space.receiveUpdates([
    made('mallory', 1, 500),
    made('bob', 1, 2, { mallory: 1 }),
    made('bob', 2, 3),
    made('cleo', 1, 4, { bob: 2 }),
  ]);
  expect(reception.kind).toBe('ok');
  return one;
}

describe('updates whose authors had seen one with a higher counter', () => {
  const CAUSAL = ['mallory 1', 'bob 1', 'bob 2', 'cleo 1'];

  it('run before it, but are passed on after it when the program starts again', () => {
    const one = withHighRival();
    one.write();
    one.restart();
    expect(names(one.space.tentative)).toEqual(['bob 1', 'bob 2', 'cleo 1', 'mallory 1']);
    expect(names(one.space.tentativeAfter(0, 10).updates)).toEqual(CAUSAL);
  });

  it('are offered after it when all updates are offered again', () => {
    const { space } = withHighRival();
    const { cursor } = space.tentativeAfter(0, 10);
    space.insides.state.layers.log.rearrive();
    expect(names(space.tentativeAfter(cursor, 10).updates)).toEqual(CAUSAL);
  });

  it('are void without it', () => {
    const { log } = withHighRival().space.insides.state.layers;
    const gone = voidWithout(log, new Map([[replicaId('mallory'), 1]]));
    expect(names(gone.map(({ update }) => update))).toEqual(CAUSAL);
  });
});

it('puts updates that wait for each other in a circle last, in the order of their numbers', () => {
  const updates = [
    made('ann', 1, 1, { mallory: 1 }),
    made('ann', 2, 2),
    made('bob', 1, 3),
    made('mallory', 1, 4, { ann: 2 }),
  ];
  const entries = new Map(updates.map((update) => [updateKey(update.id), { update }]));
  const ordered = inCausalOrder([...entries.values()], (id) => entries.get(updateKey(id)));
  expect(names(ordered.map(({ update }) => update))).toEqual(['bob 1', 'ann 1', 'ann 2', 'mallory 1']);
});
