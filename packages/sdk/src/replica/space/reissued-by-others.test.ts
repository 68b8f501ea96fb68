/** An update of another replica can be in the log under its first id and under a new one. */
import { describe, expect, it } from 'vitest';
import type { Update } from '../../protocol/index.js';
import { committed, foreign, OneSpace, replicaId } from '../testing/one-space.js';
import { shelfApp } from '../testing/shelf-app.js';

const first = foreign(['bob', 1, 1], ['put', { id: 'a', shelf: 'top', rank: 1 }]);
const reissued = { ...first, id: { replica: replicaId('anew'), seq: 1 }, formerly: first.id };
const withBody = committed(1, reissued, { user: 'bob' });
const { body: _, ...withoutBody } = withBody;

describe('the commit of an update that its author has reissued', () => {
  it.each([
    ['with its body', withBody],
    ['without its body, which the replica holds', withoutBody],
  ])('removes the update under the first id if it arrives %s', (_name, commit) => {
    const one = new OneSpace(shelfApp);
    one.space.receiveUpdates([first, reissued]);
    expect(one.space.tentative).toHaveLength(2);
    expect(one.commit(commit)).toEqual({ kind: 'ok' });
    expect(one.space.tentative).toEqual([]);
    one.write();
    one.restart();
    expect(one.space.tentative).toEqual([]);
  });
});

describe('an update under its first id, whose reissue is committed', () => {
  const bump = foreign(['bob', 1, 1], ['bump', { id: 'n' }]);
  const next = foreign(['bob', 2, 2], ['bump', { id: 'n' }]);
  const builtOnIt: Update = {
    ...foreign(['eve', 1, 3], ['bump', { id: 'n' }]),
    context: { csn: 0, vector: { [bump.id.replica]: 1 } },
  };
  const commit = committed(1, { ...bump, id: reissued.id, formerly: bump.id }, {
    user: 'bob', effects: [{ table: 'counter', key: 'n', row: { id: 'n', value: 1 } }],
  });
  const countIn = ({ space }: OneSpace<typeof shelfApp>) =>
    space.query((tx) => tx.counter.get('n')?.value);

  it('changes no row if it arrives late, even after a restart', () => {
    const one = new OneSpace(shelfApp);
    one.commit(commit);
    expect(one.space.receiveUpdates([bump])).toEqual({ kind: 'ok' });
    expect(countIn(one)).toBe(1);
    one.write();
    one.restart();
    expect(countIn(one)).toBe(1);
  });

  it('does not hold up the updates that follow it', () => {
    const one = new OneSpace(shelfApp);
    one.commit(commit);
    expect(one.space.receiveUpdates([bump, next, builtOnIt])).toEqual({ kind: 'ok' });
    expect(one.space.tentativeAfter(0, 10).updates).toEqual([bump, next, builtOnIt]);
    expect(countIn(one)).toBe(3);
  });

  it('changes no row if it stays because another author has built on it', () => {
    const one = new OneSpace(shelfApp);
    one.space.receiveUpdates([bump, builtOnIt]);
    one.commit(commit);
    expect(one.space.tentative).toEqual([bump, builtOnIt]);
    expect(countIn(one)).toBe(2);
  });

  it.each([
    ['time', { ...bump, at: bump.at + 1 }, 'bob'],
    ['mutation', { ...bump, name: 'fuss', args: { id: 'other' } }, 'bob'],
    ['user', bump, 'eve'],
  ])('is not mistaken for an update with the same id and another %s', (_name, other, user) => {
    const one = new OneSpace(shelfApp);
    one.space.insides.state.signers.set(bump.id.replica, user);
    one.commit(commit);
    one.space.receiveUpdates([other]);
    expect(one.space.pending()[0]?.effects).toHaveLength(1);
  });
});
