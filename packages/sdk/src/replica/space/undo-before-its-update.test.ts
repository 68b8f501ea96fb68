/** A file can bring an undo to a device that has neither the undone update nor its commit. */
import { describe, expect, it } from 'vitest';
import type { Outcome, Update } from '../../protocol/index.js';
import { committed, foreign, OneSpace, replicaId } from '../testing/one-space.js';
import { shelfApp } from '../testing/shelf-app.js';

const ALTERNATIVE: Outcome = { kind: 'alternative', index: 0 };
const update = foreign(['laptop', 1, 1], ['put', { id: 'a', shelf: 'top', rank: 1 }]);
const reissue: Update = { ...update, id: { replica: replicaId('anew'), seq: 1 }, formerly: update.id };

function withImportedUndo() {
  const one = new OneSpace(shelfApp);
  one.space.adopt([{
    ...foreign(['phone', 1, 2], ['put', { id: 'a', shelf: 'bottom', rank: 1 }]),
    needs: {
      policy: 'reject', seqs: { [update.id.replica]: [1] }, undoes: update.id, undoneAs: ALTERNATIVE,
    },
  }]);
  return { one, shown: () => one.space.pending()[0]?.outcome };
}

describe('an imported undo that was made for an alternative', () => {
  it('is not shown as outdated while the outcome of its update is open', () => {
    const { one, shown } = withImportedUndo();
    expect(shown()).toEqual({ kind: 'applied' });
    one.commit(committed(1, update, { outcome: ALTERNATIVE }));
    expect(shown()).toEqual({ kind: 'applied' });
  });

  it.each([
    ['its first id', update],
    ['another id', reissue],
  ])('becomes outdated if its update is applied as asked under %s', (_, applied) => {
    const { one, shown } = withImportedUndo();
    one.commit(committed(1, applied));
    expect(shown()).toMatchObject({ kind: 'rejected', code: 'undo-outdated' });
  });
});
