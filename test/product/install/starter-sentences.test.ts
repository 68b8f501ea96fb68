/** What the starter's notices say about a change that was refused, or can no longer be sent. */
import { defineApp, type MutationName, type Space } from '@oxbow/sdk';
import { files } from '@oxbow/sdk/files';
import { watchRefusals, type Refusal } from '@oxbow/sdk/forms';
import { openText, textOf } from '@oxbow/sdk/text';
import { acceptInvitation, createInvitation, foundWorkspace, homeSpace, workspaceSpace } from '@oxbow/sdk/workspaces';
import type { Authorized } from '@oxbow/server';
import { expect, onTestFinished, test } from 'vitest';
import app from '../../../packages/create-oxbow/template/src/app/app.js';
import { base, rightsOf, teamSpace } from '../../../packages/create-oxbow/template/src/app/base.js';
import { ALL_SENTENCES, namesWith } from '../../../packages/create-oxbow/template/src/frame/sentences.js';
import { reasonOf, whyNotLoaded } from '../../../packages/create-oxbow/template/src/kit/reasons.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';

type Starter = Space<typeof app>;
type UsersMutation = Exclude<MutationName<typeof app>, `oxbow${string}`>;

const PHOTO = new Uint8Array([1, 2, 3]);
const ANN = 'user-1';
const BOB = 'user-2';
const id = 'job-1';

function type(team: Starter, words: string): void {
  const text = openText(team, 'describe', id);
  for (const [at, char] of [...words].entries()) {
    text.splice(at, 0, char);
    text.flush();
  }
  text.close();
}

/** Ann and Bob are the admins of "Party". Ann is offline, and watches her refusals. */
async function start() {
  const rights: { ofAnn: Authorized['spaces'] } = { ofAnn: rightsOf(ANN) };
  const stage = await Stage.start(app, { rightsOf: (user) => (user === ANN ? rights.ofAnn : rightsOf(user)) });
  const bobs = await stage.device(BOB);
  const { id: workspace } = foundWorkspace(await bobs.open(homeSpace(BOB)), { name: 'Party', memberName: 'Bob' });
  const bob = { people: await bobs.open(workspaceSpace(workspace)), team: await bobs.open(teamSpace(workspace)) };
  bob.team.mutate.add({ id, title: 'Hall' });
  bob.team.mutate.add({ id: 'job-2', title: 'Cake' });
  await bob.team.mutate.addShift({ id: 'shift-1', job: id, hours: 1, days: ['Mon'] }).until('committed');
  const { code, receipt } = createInvitation(bob.people, 'admin');
  await receipt.until('committed');

  const replica = await stage.device(ANN);
  const home = await replica.open(homeSpace(ANN));
  await acceptInvitation(home, { code, memberName: 'Ann' }).receipt.until('committed');
  const people = await replica.open(workspaceSpace(workspace));
  const team = await replica.open(teamSpace(workspace));
  for (const space of [people, team]) await space.read(() => undefined);
  replica.goOffline();

  const nameOf = namesWith(people.query((tx) => tx.member.all()));
  function watch(space: Starter) {
    const refusals = watchRefusals(replica, space, { sentences: ALL_SENTENCES, nameOf });
    onTestFinished(refusals.subscribe(refusals.get));
    return refusals;
  }
  const refusals = { home: watch(home), people: watch(people), team: watch(team) };
  const list = () => Object.values(refusals).flatMap((one) => one.get().list);
  const file = await files(team).add(PHOTO);
  return { stage, rights, bob, replica, workspace, home, people, team, file, refusals, list };
}

type Scene = Awaited<ReturnType<typeof start>>;

/** A call of each mutation, and what its notice must say. */
const CHANGES: Record<UsersMutation, [call: (scene: Scene) => unknown, shown: string]> = {
  add: [({ team }) => team.mutate.add({ id: 'job-3', title: 'Music' }), 'Add “Music”.'],
  edit: [
    ({ team }) => team.mutate.edit({ id: 'job-3', from: { title: 'Music' }, to: { title: 'Band', due: '2030-05-01', helper: BOB } }),
    'Rename “Music” to “Band”. Have “Music” done by 2030-05-01. Let Bob help with “Music”.',
  ],
  take: [({ team }) => team.mutate.take({ id }), 'Take “Hall”.'],
  giveBack: [({ team }) => team.mutate.giveBack({ id }), 'Give “Hall” back.'],
  free: [({ team }) => team.mutate.free({ id, owner: BOB }), 'Take “Hall” away from Bob.'],
  remove: [({ team }) => team.mutate.remove({ id }), 'Remove “Hall”.'],
  restore: [({ team }) => team.mutate.restore({ id }), 'Bring “Hall” back.'],
  move: [({ team }) => team.mutate.move({ id: 'job-2', before: id }), 'Move “Cake” above “Hall”.'],
  addShift: [
    ({ team }) => team.mutate.addShift({ id: 'shift-2', job: id, hours: 2, days: ['Sat', 'Sun'] }),
    'Add a shift of 2 h on Sat, Sun to “Hall”.',
  ],
  deleteShift: [({ team }) => team.mutate.deleteShift({ id: 'shift-1' }), 'Delete a shift of “Hall”.'],
  describe: [({ team }) => type(team, 'With lemonade'), 'Change the description of “Hall”. With lemonade'],
  attach: [({ team, file }) => team.mutate.attach({ id, attachment: { file, name: 'hall.jpg' } }), 'Attach a file to “Hall”. hall.jpg'],
  setDone: [({ team }) => team.mutate.setDone({ id, isDone: true }), 'Finish “Hall”.'],

  renameWorkspace: [({ people }) => people.mutate.renameWorkspace({ name: 'Fair' }), 'Rename the workspace to “Fair”.'],
  refreshHomes: [
    ({ people, workspace }) => people.mutate.refreshHomes({ workspace, homes: [homeSpace(BOB)] }),
    'Show the members the workspace’s new name.',
  ],
  setMemberName: [({ people }) => people.mutate.setMemberName({ name: 'Anna' }), 'Call yourself “Anna”.'],
  createInvitation: [({ people }) => createInvitation(people, 'viewer'), 'Invite a new viewer.'],
  revokeInvitation: [({ people }) => people.mutate.revokeInvitation({ id: 'invitation-1' }), 'Revoke an invitation.'],
  createShareLink: [({ people }) => people.mutate.createShareLink({ id: 'link-1' }), 'Make a link for sharing.'],
  revokeShareLink: [({ people }) => people.mutate.revokeShareLink({ id: 'link-1' }), 'Revoke a link for sharing.'],
  setRole: [({ people }) => people.mutate.setRole({ user: BOB, role: 'admin' }), 'Make Bob an admin.'],
  removeMember: [({ people }) => people.mutate.removeMember({ user: BOB }), 'Remove Bob from the workspace.'],
  stepDown: [({ people }) => people.mutate.stepDown({ role: 'member' }), 'Step down to be a member.'],

  foundWorkspace: [({ home }) => foundWorkspace(home, { name: 'Choir', memberName: 'Ann' }), 'Create “Choir”.'],
  acceptInvitation: [({ home }) => acceptInvitation(home, { code: 'other.secret', memberName: 'Ann' }), 'Accept an invitation.'],
  dismissNotice: [({ home }) => home.mutate.dismissNotice({ workspace: 'other' }), 'Close the notice about a former workspace.'],
  deleteWorkspace: [({ home, workspace }) => home.mutate.deleteWorkspace({ workspace }), 'Delete “Party”.'],
  leaveWorkspace: [({ home, workspace }) => home.mutate.leaveWorkspace({ workspace }), 'Leave “Party”.'],
};

/** A release of the starter whose server refuses every change. */
function refusingApp() {
  const refusing = [...app.definitions].map(([name, definition]) => [name, () => ({ ...definition, server: { authorize: () => false } })]);
  return defineApp({ ...base, version: 1, tables: app.tables, mutations: Object.fromEntries(refusing) });
}

const shown = ({ sentence, words, files: attached }: Refusal): string =>
  [sentence, words, ...attached.map(({ name }) => name)].filter(Boolean).join(' ');

test('each mutation that a user can call has a sentence, and a case in this file', () => {
  const ofUsers = [...app.definitions.keys()].filter((name) => !/^(oxbow[A-Z]|\.)/.test(name)).sort();
  expect(Object.keys(ALL_SENTENCES).sort()).toEqual(ofUsers);
  expect(Object.keys(CHANGES).sort()).toEqual(ofUsers);
});

test.each(['rejected', 'unsendable'])('a change that is %s shows no ID, hash or field name', async (kind) => {
  const scene = await start();
  const { stage, rights, bob, replica, team, file, list } = scene;
  for (const [call] of Object.values(CHANGES)) call(scene);
  if (kind === 'unsendable') {
    await bob.people.mutate.removeMember({ user: ANN }).until('committed');
    rights.ofAnn = { other: 'r' };
  }
  await stage.restart({ app: kind === 'rejected' ? refusingApp() : app });
  replica.goOnline();

  const expected = Object.fromEntries(Object.entries(CHANGES).map(([name, [, words]]) => [name, `${kind}: ${words}`]));
  await expect.poll(() => Object.fromEntries(list().map((one) => [one.name, `${one.kind}: ${shown(one)}`])), PATIENT).toEqual(expected);
  expect(list()).toHaveLength(Object.keys(CHANGES).length);
  for (const { rejection } of list()) {
    expect(rejection ? reasonOf(rejection) : '').not.toMatch(/\w-\w|:|\d/);
  }
  expect(await files(team).bytes(file)).toEqual(PHOTO);
});

test('a refused description is one change with its words, and trying it again saves all of them', async () => {
  const { bob, replica, team, refusals } = await start();
  type(team, 'Bring lemonade');
  await bob.team.mutate.setDone({ id, isDone: true }).until('committed');
  replica.goOnline();
  await expect.poll(() => team.conflicts.length, PATIENT).toBe('Bring lemonade'.length);
  const { list, retry } = refusals.team.get();
  expect(list).toMatchObject([{ kind: 'rejected', words: 'Bring lemonade', rejection: { code: 'locked' }, canRetry: true }]);

  await team.mutate.setDone({ id, isDone: false }).until('committed');
  retry(list);
  await expect.poll(() => bob.team.query((tx) => textOf(tx.description, id)), PATIENT).toBe('Bring lemonade');
  expect(refusals.team.get().list).toEqual([]);
});

test('discarding a refused description discards all of its edits', async () => {
  const { bob, replica, team, refusals } = await start();
  type(team, 'Ice');
  await bob.team.mutate.remove({ id }).until('committed');
  replica.goOnline();
  await expect.poll(() => team.conflicts.length, PATIENT).toBe(3);
  const { list, dismiss } = refusals.team.get();
  dismiss(list);
  expect(team.conflicts).toEqual([]);
});

test('a refused removal of a file names that file', async () => {
  const { bob, replica, team, file, list } = await start();
  team.mutate.attach({ id, replaces: { file, name: 'hall.jpg' } });
  await bob.team.mutate.remove({ id }).until('committed');
  replica.goOnline();
  await expect.poll(() => list().map(shown), PATIENT).toEqual(['Remove the file from “Hall”. hall.jpg']);
});

test('a person whose name the device has lost is not called a former member', () => {
  expect(ALL_SENTENCES.free({ id, owner: BOB }, () => undefined)).toBe('Take a job away from somebody.');
});

test('a space that does not load blames the connection only if there is none', async () => {
  function right(): never {
    throw new Error('The rule has a bug.');
  }
  const access = { ...base.access, right };
  const broken = defineApp({ ...base, version: 1, tables: base.tables, access });
  const stage = await Stage.start(broken, { rightsOf });
  const replica = await stage.device(ANN, { offline: true });
  const { health } = await replica.open(workspaceSpace('party'));
  expect(whyNotLoaded('This link', health)).toBe('This link will load when you are online.');

  await stage.stop();
  replica.goOnline();
  await expect.poll(() => health.links[0]?.reason, PATIENT).toBeDefined();
  expect(whyNotLoaded('This link', health)).toBe('This link will load when you are online.');

  await stage.restart();
  replica.wake();
  await expect.poll(() => health.stalled?.code, PATIENT).toBe('access-failed');
  expect(whyNotLoaded('This link', health)).toBe('This link cannot be loaded right now. This page will keep trying.');
});
