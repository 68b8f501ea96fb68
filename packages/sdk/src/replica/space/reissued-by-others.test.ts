/** An update of another replica can be in the log under its first id and under a new one. */
import { describe, expect, it } from 'vitest';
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
