import { expect, test } from 'vitest';
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk/internal';
import { nodeLimits } from '../clients/limits.js';
import { replicaOf, spaceOf } from '../group/testing/test-server.js';
import { SpaceActor } from './actor.js';
import { AppCode } from './running/app-code.js';

const app = defineApp({
  name: 'orders',
  version: 1,
  tables: { order: table<{ readonly id: string }>()({ key: 'id' }) },
  mutations: {
    order: mutation({ args: unchecked<null>(), apply: (tx) => tx.order.put({ id: tx.id() }) }),
  },
});

test('calls over HTTP with the same id and time draw other random ids in each space', () => {
  const replica = replicaOf('writer');
  const call = {
    id: { replica, seq: 1 }, lamport: 1, context: { csn: 0, vector: {} },
    name: 'order', version: 1, args: null, at: 5,
  };
  const author = { replica, user: 'ann', mayWrite: true, call: { key: undefined } };
  const config = { app, limits: nodeLimits, code: new AppCode() };
  const keys = ['north', 'south'].flatMap((name) => {
    const intake = new SpaceActor(spaceOf(name), config, undefined).intake(call, author, 5);
    const effects = intake.kind === 'executed' ? intake.entry.effects : [];
    return effects.filter((effect) => effect.table === 'order').map(({ key }) => key);
  });
  expect(new Set(keys).size).toBe(2);
});
