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

test('a member changes their own name and nothing else', async () => {
  const { bob } = await startTeam();
  const people = await bob.replica.open(PEOPLE);
  await people.read(() => undefined);
  await people.mutate.setMemberName({ name: 'Robert' }).until('committed');
  expect(people.query((tx) => tx.member.all().map(({ name, role }) => `${name} ${role}`)))
    .toEqual(['ann member', 'Robert member', 'cid member']);
});
