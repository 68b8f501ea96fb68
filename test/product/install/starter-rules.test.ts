/** The starter's mutations that its own tests leave out, to keep those short. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { memory, openReplica } from '@oxbow/sdk';
import { openText, textOf } from '@oxbow/sdk/text';
import { testServer } from '@oxbow/server/testing';
import app from '../../../packages/create-oxbow/template/src/app/app.js';
import { rightsOf } from '../../../packages/create-oxbow/template/src/app/base.js';
import { handlersFor } from '../../../packages/create-oxbow/template/src/app/tasks.js';
import { addMembers, PEOPLE, startTeam, TEAM } from '../../../packages/create-oxbow/template/src/app/test-team.js';

test('removing a job and undoing that offline keeps what a teammate did meanwhile', async () => {
  const { ann, bob, settle } = await startTeam();
  ann.team.mutate.add({ id: 'hall', title: 'Book the hall' });
  await settle();

  ann.replica.goOffline();
  ann.team.mutate.remove({ id: 'hall' }).undo();
  bob.team.mutate.take({ id: 'hall' });
  const text = openText(bob.team, 'describe', 'hall');
  text.splice(0, 0, 'For 40 people');
  await text.flush()?.until('decided');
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
  await ann.team.mutate.remove({ id: 'hall' }).until('decided');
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
  bob.team.mutate.attach({ id, attachment: { file: 'plan', name: 'Plan' } });
  await settle();

  bob.replica.goOffline();
  const text = openText(bob.team, 'describe', id);
  text.splice(0, 0, 'For 40 people');
  const { mutate } = bob.team;
  const late = [
    text.flush(), edited.undo(), mutate.giveBack({ id }), mutate.take({ id: 'cake' }), mutate.attach({ id, replaces: { file: 'plan', name: 'Plan' } }),
    mutate.move({ id, before: 'cake' }), mutate.remove({ id }), mutate.restore({ id }),
  ];
  text.close();
  ann.team.mutate.setDone({ id: 'cake', isDone: true });
  await ann.team.mutate.setDone({ id, isDone: true }).until('decided');
  const locked = ann.team.query((tx) => tx.job.get(id));
  bob.replica.goOnline();
  await settle();

  expect(late.map((receipt) => receipt?.outcome)).toMatchObject(late.map(() => ({ code: 'locked' })));
  expect(bob.team.query((tx) => tx.job.get(id))).toEqual(locked);
});

test('a job can be moved even when that gives new ranks to jobs that are done', async () => {
  const replica = await openReplica({ app, user: 'ann', storage: memory() });
  onTestFinished(() => replica.close({ discard: true }));
  const team = await replica.open('team');
  team.mutate.add({ id: 'last', title: 'Last' });

  // Each job goes into the same gap, until its ranks are too long.
  const firstRanks = [];
  for (let count = 0; count < 250; count++) {
    const id = `job-${count}`;
    team.mutate.add({ id, title: id });
    expect(team.mutate.move({ id, before: 'last' }).outcome).toEqual({ kind: 'applied' });
    team.mutate.setDone({ id, isDone: true });
    firstRanks.push({ id, rank: team.query((tx) => tx.job.get(id)?.rank) });
  }

  const renumbered = firstRanks.filter(({ id, rank }) => team.query((tx) => tx.job.get(id)?.rank) !== rank);
  expect(renumbered).not.toEqual([]);
});

test('two people can mark the same job as done, and it can be reopened', async () => {
  const { ann, bob, settle } = await startTeam();
  ann.team.mutate.add({ id: 'hall', title: 'Book the hall' });
  await settle();
  for (const { team } of [ann, bob]) team.mutate.setDone({ id: 'hall', isDone: true });
  await settle();
  bob.team.mutate.setDone({ id: 'hall', isDone: false });
  bob.team.mutate.take({ id: 'hall' });
  await settle();

  expect([...ann.team.conflicts, ...bob.team.conflicts]).toEqual([]);
  expect(ann.team.query((tx) => tx.job.get('hall'))).toMatchObject({ isDone: false, owner: 'bob' });
});

test('editing a job and undoing that offline keeps the same edit by a teammate', async () => {
  const { ann, bob, settle } = await startTeam();
  ann.team.mutate.add({ id: 'hall', title: 'Book the hall' });
  await settle();

  const edit = { id: 'hall', from: { due: null }, to: { due: '2030-05-01' } };
  ann.replica.goOffline();
  ann.team.mutate.edit(edit).undo();
  await bob.team.mutate.edit(edit).until('decided');
  ann.replica.goOnline();
  await settle();

  expect(ann.team.query((tx) => tx.job.get('hall')?.due)).toBe('2030-05-01');
  expect(ann.team.conflicts).toEqual([]);
});

test('a shift needs a job that is not done, and only an admin deletes it', async () => {
  const { ann, settle } = await startTeam();
  const addShift = (id: string, job: string) => ann.team.mutate.addShift({ id, job, hours: 2, days: ['Sat'] });
  ann.team.mutate.add({ id: 'hall', title: 'Book the hall' });
  addShift('early', 'hall');
  const refused = [addShift('stray', 'nothing'), ann.team.mutate.deleteShift({ id: 'early' })];
  ann.team.mutate.setDone({ id: 'hall', isDone: true });
  refused.push(addShift('late', 'hall'));
  await settle();

  expect(refused.map(({ outcome }) => outcome)).toMatchObject([{ code: 'reference-missing' }, { code: 'managers-only' }, { code: 'locked' }]);
  expect(ann.team.query((tx) => tx.shift.all())).toMatchObject([{ id: 'early' }]);
});

test('a file is neither replaced nor removed by somebody who has not seen it', async () => {
  const { ann, bob, settle } = await startTeam();
  const id = 'hall';
  ann.team.mutate.add({ id, title: 'Hall' });
  await settle();
  bob.replica.goOffline();
  const late = [bob.team.mutate.attach({ id, attachment: { file: 'stage', name: 'Stage' } }), bob.team.mutate.attach({ id, replaces: { file: 'stage', name: 'Stage' } })];
  await ann.team.mutate.attach({ id, attachment: { file: 'plan', name: 'Plan' } }).until('committed');
  bob.replica.goOnline();
  await settle();
  expect(late.map(({ outcome }) => outcome)).toMatchObject(late.map(() => ({ detail: '“Hall” has got the file “Plan” meanwhile.' })));

  await bob.team.mutate.attach({ id, replaces: { file: 'plan', name: 'Plan' } }).until('committed');
  expect(bob.team.query((tx) => tx.job.get(id))).not.toHaveProperty('attachment');
});

test('only an admin frees the job of a removed member, and not once it has a new owner', async () => {
  const server = await testServer({ app, rights: rightsOf });
  onTestFinished(server.close);
  await addMembers(server);
  const teamOf = async (user: string) => (await server.device(user)).open(TEAM);
  const ann = await teamOf('ann');
  const bob = await teamOf('bob');
  const cid = await teamOf('cid');
  const id = 'hall';
  cid.mutate.add({ id, title: 'Hall' });
  await cid.mutate.take({ id }).until('committed');
  await (await server.backend()).transact([PEOPLE], { id: 'removal' }, (tx) => {
    tx.in(PEOPLE).member.update('ann', { role: 'admin' });
    tx.in(PEOPLE).member.delete('cid');
  });

  expect(await bob.mutate.free({ id, owner: 'cid' }).until('decided')).toMatchObject({ code: 'managers-only' });
  await ann.mutate.free({ id, owner: 'cid' }).until('committed');
  await bob.mutate.take({ id }).until('committed');
  expect(await ann.mutate.free({ id, owner: 'cid' }).until('decided')).toMatchObject({ code: 'taken' });
});

test('taking a job twice does not blame somebody else', async () => {
  const { ann } = await startTeam();
  ann.team.mutate.add({ id: 'hall', title: 'Hall' });
  ann.team.mutate.take({ id: 'hall' });
  expect(await ann.team.mutate.take({ id: 'hall' }).until('decided')).toMatchObject({ detail: 'You had already taken “Hall”.' });
});

test('giving a job back twice is no conflict, unless it has got a new owner', async () => {
  const { ann, bob } = await startTeam();
  const id = 'hall';
  ann.team.mutate.add({ id, title: 'Hall' });
  ann.team.mutate.take({ id });
  ann.team.mutate.giveBack({ id });
  expect(await ann.team.mutate.giveBack({ id }).until('decided')).toMatchObject({ kind: 'applied' });

  await bob.team.mutate.take({ id }).until('committed');
  const late = await ann.team.mutate.giveBack({ id }).until('decided');
  expect(late).toMatchObject({ detail: '“Hall” has got a new owner in the meantime.' });
});

test('nobody is said to have removed a job that the server never had, or has lost in a restore', async () => {
  const { ann } = await startTeam();
  const outcome = await ann.team.mutate.take({ id: 'lost' }).until('decided');
  expect(outcome).toMatchObject({ detail: 'The job is not in the list.' });
});

test('the task that announces a job finds it in a space that the backend has not opened', async () => {
  const server = await testServer({ app, rights: rightsOf });
  onTestFinished(server.close);
  await addMembers(server);
  const team = await (await server.device('ann')).open(TEAM);
  for (const id of ['hall', 'cake']) team.mutate.add({ id, title: id });
  await team.mutate.take({ id: 'hall' }).until('decided');

  const log = vi.spyOn(console, 'log');
  onTestFinished(() => log.mockRestore());
  const { announce } = handlersFor(await server.backend());
  for (const id of ['hall', 'cake']) await announce({ space: TEAM, id });
  expect(log.mock.calls).toEqual([[`Announcement: the job "hall" in ${TEAM} is taken.`]]);
});

test('a member changes their own name and nothing else', async () => {
  const { bob } = await startTeam();
  const people = await bob.replica.open(PEOPLE);
  await people.read(() => undefined);
  await people.mutate.setMemberName({ name: 'Robert' }).until('decided');
  expect(people.query((tx) => tx.member.all().map(({ name, role }) => `${name} ${role}`)))
    .toEqual(['ann member', 'Robert member', 'cid member']);
});
