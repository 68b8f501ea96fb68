/** Lost updates return in their old order, and do not wait for what is back already. */
import { defineApp, mutation, table, unchecked, type Replica, type Space } from '@oxbow/sdk/node';
import {
  acceptInvitation, createInvitation, defineWorkspaces, foundWorkspace, homeSpace, workspaceRights, workspaceSpace,
} from '@oxbow/sdk/workspaces';
import { expect, test } from 'vitest';
import { PATIENT, Stage } from '../../shared/stage/stage.js';

const workspaces = defineWorkspaces({ roles: { admin: 'manage', member: 'rw' } });
const app = defineApp({
  name: 'order', version: 1,
  access: { ...workspaces.access, keepOwnUpdatesDays: 1 },
  tables: { ...workspaces.tables, line: table<{ id: string; text: string }>()({ key: 'id' }) },
  mutations: {
    ...workspaces.mutations,
    append: mutation({ args: unchecked<string>(), apply: (tx, text) => tx.line.put({ id: 'a', text: (tx.line.get('a')?.text ?? '') + text }) }),
  },
});
type App = typeof app;

const append = (space: Space<App>, text: string) => space.mutate.append(text).until('decided');
const onServer = (space: Space<App>) => space.read((tx) => tx.line.get('a')?.text, { timeoutMs: PATIENT.timeout });
const untilWaiting = (space: Space<App>) => expect.poll(() => space.health.stalled?.code, PATIENT).toBe('recovery-waits');

async function start() {
  const stage = await Stage.start(app, { rightsOf: (user) => ({ ...workspaceRights(user), team: 'rw' }) });
  const [ann, bob] = [await stage.device('ann'), await stage.device('bob')];
  return { stage, ann, bob, hers: await ann.open('team'), his: await bob.open('team') };
}

async function found(founder: Replica<App>) {
  const { id, receipt } = foundWorkspace(await founder.open(homeSpace('ann')), { name: 'Crew', memberName: 'Ann' });
  await receipt.until('decided');
  const members = await founder.open(workspaceSpace(id));
  const invite = async (guest: Replica<App>, user: string) => {
    const { code, receipt: invited } = createInvitation(members, 'member');
    await invited.until('decided');
    await acceptInvitation(await guest.open(homeSpace(user)), { code, memberName: user }).receipt.until('decided');
  };
  return { id, members, invite, notes: await founder.open(workspaceSpace(id, 'notes')) };
}

test('an update follows a commit that its author never heard of', async () => {
  const { stage, bob, hers, his } = await start();
  await append(his, '1');
  const backup = await stage.backUp();
  bob.goOffline();
  await his.mutate.append('2').until('saved');
  const courier = await stage.device('bob');
  await courier.importUnsynced(await bob.exportUnsynced(), { signedOnly: false });
  await expect.poll(() => onServer(hers), PATIENT).toBe('12');
  await courier.close({ discard: true });
  await append(hers, '3');

  await stage.restore(backup, '--recover');
  await untilWaiting(hers);
  bob.goOnline();
  await expect.poll(() => onServer(hers), PATIENT).toBe('123');
});

test('the order holds although the server has gone on with old data', async () => {
  const { stage, ann, bob, hers, his } = await start();
  await append(hers, '1');
  const snapshot = await stage.copyData();
  await append(his, '2');
  await append(hers, '3');
  ann.goOffline();
  bob.goOffline();

  await stage.restartOn(snapshot);
  const theirs = await (await stage.device('cid')).open('team');
  await onServer(theirs);
  await append(theirs, 'x');
  await stage.accept('--recover');
  ann.goOnline();
  await untilWaiting(hers);
  bob.goOnline();
  await expect.poll(() => onServer(hers), PATIENT).toBe('1x23');
});

test('a second recovery also brings back the work that followed the first', async () => {
  const { stage, ann, hers } = await start();
  const backup = await stage.backUp();
  await append(hers, '1');
  ann.goOffline();
  await stage.restore(backup, '--recover');
  const theirs = await (await stage.device('cid')).open('team');
  await onServer(theirs);
  await append(theirs, 'x');
  ann.goOnline();
  await append(hers, '2');

  await stage.restore(backup, '--recover');
  await expect.poll(() => onServer(hers), PATIENT).toMatch(/^(1x|x1)2$/);
});

test('a member leaves only after their work is back', async () => {
  const { stage, ann, bob } = await start();
  const { id, invite, notes } = await found(ann);
  const backup = await stage.backUp();
  await invite(bob, 'bob');
  await append(await bob.open(workspaceSpace(id, 'notes')), '1');
  await (await bob.open(homeSpace('bob'))).mutate.leaveWorkspace({ workspace: id }).until('decided');
  await append(notes, '2');

  await stage.restore(backup, '--recover');
  await expect.poll(() => onServer(notes), PATIENT).toBe('12');
});

test('what a manager wrote after a removal waits for that removal', async () => {
  const { stage, ann, bob } = await start();
  const { members, invite, notes } = await found(ann);
  await invite(bob, 'bob');
  const backup = await stage.backUp();
  const cid = await stage.device('cid');
  await invite(cid, 'cid');
  cid.goOffline();
  await members.mutate.removeMember({ user: 'bob' }).until('decided');
  await append(notes, 'secret');

  await stage.restore(backup, '--recover');
  await untilWaiting(notes);
  expect(await onServer(notes)).toBeUndefined();
  cid.goOnline();
  await expect.poll(() => onServer(notes), PATIENT).toBe('secret');
});

test("a guest does not wait for the server's own commit that followed the invitation", async () => {
  const { stage, ann, bob } = await start();
  // A restored server follows an update from before a space's first sync with a commit of its own.
  await stage.restore(await stage.backUp());
  const { id, receipt } = foundWorkspace(await ann.open(homeSpace('ann'), { wait: false }), { name: 'Crew', memberName: 'Ann' });
  await receipt.until('decided');
  await append(await ann.open(workspaceSpace(id, 'notes'), { wait: false }), '1');
  const backup = await stage.backUp();
  ann.goOffline();
  const members = await ann.open(workspaceSpace(id));
  const { code, receipt: invited } = createInvitation(members, 'member');
  ann.goOnline();
  await invited.until('decided');
  await acceptInvitation(await bob.open(homeSpace('bob')), { code, memberName: 'Bob' }).receipt.until('decided');
  const countMembers = () => members.read((tx) => tx.member.all().length, { timeoutMs: PATIENT.timeout });
  expect(await countMembers()).toBe(2);

  await stage.restore(backup, '--recover');

  await expect.poll(countMembers, PATIENT).toBe(2);
});
