import { fuzz } from '@oxbow/server/testing';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import app from './app.ts';
import { rightsOf } from './base.ts';
import { addMembers, startTeam, TEAM } from './test-team.ts';

test('if two people take the same job, the first keeps it and the second is told', async () => {
  const { ann, bob, stranger, settle } = await startTeam();
  ann.team.mutate.add({ id: 'hall', title: 'Book the hall' });
  await settle();

  bob.replica.goOffline();
  const late = bob.team.mutate.take({ id: 'hall' });
  await ann.team.mutate.take({ id: 'hall' }).until('committed');
  bob.replica.goOnline();
  await settle();

  expect(late.outcome).toMatchObject({ kind: 'rejected', code: 'taken' });
  expect(bob.team.query((tx) => tx.job.get('hall')?.owner)).toBe('ann');
  expect(stranger.team.query((tx) => tx.job.all())).toEqual([]);
}, 60_000);

test('a job that is done takes no edit, even one that was made offline before', async () => {
  const { ann, bob, settle } = await startTeam();
  ann.team.mutate.add({ id: 'hall', title: 'Book the hall' });
  await settle();

  bob.replica.goOffline();
  const late = bob.team.mutate.edit({ id: 'hall', from: { due: null }, to: { due: '2030-05-01' } });
  await ann.team.mutate.setDone({ id: 'hall', isDone: true }).until('committed');
  bob.replica.goOnline();
  await settle();

  expect(late.outcome).toMatchObject({ kind: 'rejected', code: 'locked' });
  expect(bob.team.query((tx) => tx.job.get('hall')?.due)).toBe(undefined);
}, 60_000);

// Three devices add and take jobs, and go offline and online, in random order.
test('a job has one owner', async () => {
  const job = fc.record({ id: fc.constantFrom('hall', 'food') });
  await fuzz({
    app,
    rights: rightsOf,
    setup: addMembers,
    runs: 20,
    spaces: {
      [TEAM]: { add: job.map(({ id }) => ({ id, title: id })), take: job },
    },
    // Anyone who was told that they got a job must still be its owner.
    invariant: (tx, { committed }) =>
      committed.every(({ name, args, user, outcome }) => {
        if (name !== 'take' || outcome.kind === 'rejected') return true;
        return tx.job.get(args.id)?.owner === user;
      }),
  });
}, 120_000);
