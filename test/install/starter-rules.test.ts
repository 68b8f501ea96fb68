/** The starter's mutations that its own tests leave out, to keep those short. */
import { expect, test } from 'vitest';
import { openText, textOf } from '@oxbow/sdk/text';
import { PEOPLE, startTeam } from '../../packages/create-oxbow/template/src/test-team.js';

test('removing a job and undoing that offline keeps what a teammate did meanwhile', async () => {
  const { ann, bob, settle } = await startTeam();
  ann.team.mutate.add({ id: 'hall', title: 'Book the hall' });
  await settle();

  ann.replica.goOffline();
  ann.team.mutate.remove({ id: 'hall' }).undo();
  bob.team.mutate.take({ id: 'hall' });
  const text = openText(bob.team, 'describe', 'hall');
  text.splice(0, 0, 'For 40 people');
  await text.flush()?.until('committed');
  text.close();
  ann.replica.goOnline();
  await settle();

  for (const { team } of [ann, bob]) {
    expect(team.query((tx) => [tx.job.get('hall'), textOf(tx.description, 'hall')]))
      .toMatchObject([{ owner: 'bob', isRemoved: false }, 'For 40 people']);
    expect(team.conflicts).toEqual([]);
  }
});

test('a change to a job that somebody has removed is rejected', async () => {
  const { ann, bob, settle } = await startTeam();
  ann.team.mutate.add({ id: 'hall', title: 'Book the hall' });
  await settle();
  bob.replica.goOffline();
  const late = [bob.team.mutate.take({ id: 'hall' }), bob.team.mutate.attach({ id: 'hall' })];
  await ann.team.mutate.remove({ id: 'hall' }).until('committed');
  bob.replica.goOnline();
  await settle();
  expect(late.map(({ outcome }) => outcome)).toMatchObject([{ code: 'removed' }, { code: 'removed' }]);
});

test('no mutation changes a job that is done, and neither does an undo', async () => {
  const { ann, bob, settle } = await startTeam();
  for (const id of ['cake', 'hall']) ann.team.mutate.add({ id, title: id });
  await settle();
  const id = 'hall';
  const edited = bob.team.mutate.edit({ id, from: { title: id }, to: { title: 'Hall' } });
  bob.team.mutate.take({ id });
  await settle();

  bob.replica.goOffline();
  const text = openText(bob.team, 'describe', id);
  text.splice(0, 0, 'For 40 people');
  const { mutate } = bob.team;
  const late = [
    text.flush(), edited.undo(), mutate.giveBack({ id }), mutate.take({ id }), mutate.attach({ id }),
    mutate.move({ id, before: 'cake' }), mutate.remove({ id }),
  ];
  text.close();
  await ann.team.mutate.setDone({ id, isDone: true }).until('committed');
  const locked = ann.team.query((tx) => tx.job.get(id));
  bob.replica.goOnline();
  await settle();

  expect(late.map((receipt) => receipt?.outcome)).toMatchObject(late.map(() => ({ code: 'locked' })));
  expect(bob.team.query((tx) => tx.job.get(id))).toEqual(locked);
});

test('editing a job and undoing that offline keeps the same edit by a teammate', async () => {
  const { ann, bob, settle } = await startTeam();
  ann.team.mutate.add({ id: 'hall', title: 'Book the hall' });
  await settle();

  const edit = { id: 'hall', from: { due: null }, to: { due: '2030-05-01' } };
  ann.replica.goOffline();
  ann.team.mutate.edit(edit).undo();
  await bob.team.mutate.edit(edit).until('committed');
  ann.replica.goOnline();
  await settle();

  expect(ann.team.query((tx) => tx.job.get('hall')?.due)).toBe('2030-05-01');
  expect(ann.team.conflicts).toEqual([]);
});

test('a member changes their own name and nothing else', async () => {
  const { bob } = await startTeam();
  const people = await bob.replica.open(PEOPLE);
  await people.read(() => undefined);
  await people.mutate.setMemberName({ name: 'Robert' }).until('committed');
  expect(people.query((tx) => tx.member.all().map(({ name, role }) => `${name} ${role}`)))
    .toEqual(['ann member', 'Robert member', 'cid member']);
});
