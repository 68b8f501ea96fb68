/**
 * The user can read the waiting updates of a lost device from a file. Their author may have lost
 * them, too, and may have used their numbers for other updates.
 */
import { expect, test } from 'vitest';
import { committed, foreign, OneSpace, replicaId } from './testing/one-space.js';
import { shelfApp } from './testing/shelf-app.js';

const bump = (id: string) => ['bump', { id }] as const;

function withRescued(): OneSpace<typeof shelfApp> {
  const one = new OneSpace(shelfApp);
  one.space.receiveUpdates([1, 2].map((seq) =>
    ({ ...foreign(['old', seq, seq], bump('n')), rescued: true })));
  return one;
}

test('updates from a file are sent as own ones under new ids if their ids now belong to other updates', () => {
  const one = withRescued();
  const entry = committed(1, foreign(['old', 1, 9], bump('m')));
  expect(one.commit(entry)).toEqual({ kind: 'gap' });
  expect(one.commit(entry)).toEqual({ kind: 'ok' });
  const replica = replicaId('old');
  expect(one.ownUpdates().map(({ formerly }) => formerly))
    .toEqual([{ replica, seq: 1 }, { replica, seq: 2 }]);
  expect(one.space.tentative).toHaveLength(2);
  expect(one.space.query((tx) => tx.counter.get('n')?.value)).toBe(2);
});

test.each(['a commit', 'a full transfer'])('updates from a file that another tab made after a replaced one get new ids, too, when %s shows that', (by) => {
  const one = withRescued();
  const tab = { ...foreign(['old_1', 1, 3], bump('n')), context: { csn: 0, vector: { old: 2 } } };
  one.space.receiveUpdates([{ ...tab, rescued: true }]);
  if (by === 'a commit') {
    one.commit(committed(1, foreign(['old', 1, 9], bump('m'))));
  } else {
    const ledger = [{ replica: replicaId('old'), seq: 1, user: 'ann', lamport: 9, madeAt: 9 }];
    one.space.receiveBase({ history: 'h', csn: 4, at: 4, lamport: 9, ledger, pages: [] });
  }
  expect(one.ownUpdates().map(({ formerly }) => formerly?.replica)).toEqual(['old', 'old', 'old_1']);
  expect(one.space.tentative).toHaveLength(3);
});

test('an own update names the updates from a file as seen, but does not wait for them', () => {
  const one = withRescued();
  one.mutate(...bump('n'));
  const seen = [{ replica: 'old', seq: 2, at: 5002 }];
  expect(one.ownUpdates()[0]?.context).toEqual({ csn: 0, vector: {}, seen });
});

test('updates from a file also get new ids if only a full transfer shows that their ids are taken', () => {
  const one = withRescued();
  const ledger = [{ replica: replicaId('old'), seq: 1, user: 'bob', lamport: 9, madeAt: 9 }];
  const base = { history: 'h', csn: 4, at: 4, lamport: 9, ledger, pages: [] };
  expect(one.space.receiveBase(base)).toEqual({ kind: 'ok' });
  expect(one.ownUpdates().map(({ formerly }) => formerly?.seq)).toEqual([1, 2]);
  expect(one.space.tentative).toHaveLength(2);
});
