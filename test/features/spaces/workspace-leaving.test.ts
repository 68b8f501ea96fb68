/** What a member has written before giving up their access reaches the team. */
import { memory } from '@oxbow/sdk';
import { files } from '@oxbow/sdk/files';
import { acceptInvitation, workspaceSpace } from '@oxbow/sdk/workspaces';
import { expect, test } from 'vitest';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { endOf, PATIENT, startSite, UNHURRIED } from './workspace-site.js';

async function team(browser?: MemoryTabs) {
  const site = await startSite();
  const device = { storage: memory(), browser };
  const [ann, bob] = [await site.person('ann'), await site.person('bob', device)];
  const workspace = await ann.found('Party');
  expect(await bob.accept(await ann.invite(workspace, 'admin'))).toBe('applied');
  const space = workspaceSpace(workspace, 'handover');
  /** Writes a note with a file while offline, and closes their space. */
  const handOver = async ({ replica }: typeof bob) => {
    replica.goOffline();
    const notes = await replica.open(space);
    const file = await files(notes).add(new Blob(['Where the keys are']));
    await notes.mutate.write({ id: 'keys', file }).until('saved');
    notes.close();
  };
  const expectArrived = async ({ replica }: typeof bob) => {
    expect(await site.backend.read([space], (tx) => tx.in(space).note.has('keys'), UNHURRIED)).toBe(true);
    expect(site.onDisk('Where the keys are')).toHaveLength(1);
    await expect.poll(() => [replica.health.unsynced, replica.health.files?.unsynced, replica.unfinished], PATIENT).toEqual([0, 0, []]);
  };
  return { site, device, ann, bob, workspace, space, handOver, expectArrived };
}

test.each(['leaveWorkspace', 'deleteWorkspace', 'stepDown'] as const)('%s waits for the updates and files of a closed space, also after a restart', async (name) => {
  const { site, device, bob, workspace, handOver, expectArrived } = await team();
  const members = await bob.members(workspace);
  await handOver(bob);
  await (name === 'stepDown' ? members.mutate.stepDown({ role: 'viewer' }) : bob.home.mutate[name]({ workspace })).until('saved');
  await bob.replica.close({ discard: true });

  const again = await site.person('bob', device);
  const calledIn = name === 'stepDown' ? await again.members(workspace) : again.home;
  await expect.poll(() => calledIn.health.pending, PATIENT).toBe(0);
  await expectArrived(again);
});

test('leaving waits for the work of another tab, in a space that this tab never opens', async () => {
  const { site, device, bob, workspace, handOver, expectArrived } = await team(new MemoryTabs());
  const second = await site.person('bob', device);
  await handOver(bob);
  const left = second.home.mutate.leaveWorkspace({ workspace });
  await left.until('saved');
  bob.replica.goOnline();
  expect(await endOf(left)).toBe('applied');
  await expectArrived(bob);
});

test('leaving waits until the file of a moved row has followed it', async () => {
  const { ann, bob, workspace, space } = await team();
  const to = workspaceSpace(workspace, 'archive');
  const notes = await bob.replica.open(space);
  const file = await files(notes).add(new Blob(['Plan']));
  await Promise.all([notes.mutate.write({ id: 'plan', file }).until('decided'), files(notes).stored(file)]);
  notes.mutate.move({ id: 'plan', to });
  expect(await endOf(bob.home.mutate.leaveWorkspace({ workspace }))).toBe('applied');
  const archive = files(await ann.replica.open(to));
  await expect.poll(() => archive.state(file).server, PATIENT).toBe('stored');
});

test('a guest can join, write and leave while offline', async () => {
  const { site, ann, workspace, handOver, expectArrived } = await team();
  const [code, cid] = [await ann.invite(workspace, 'member'), await site.person('cid')];
  cid.replica.goOffline();
  acceptInvitation(cid.home, { code, memberName: 'Cid' });
  await handOver(cid);
  const left = cid.home.mutate.leaveWorkspace({ workspace });
  cid.replica.goOnline();
  expect(await endOf(left)).toBe('applied');
  await expectArrived(cid);
});

test('stepping down does not wait for the file of an update that follows it', async () => {
  const { bob, workspace, space } = await team();
  const [members, notes] = [await bob.members(workspace), await bob.replica.open(space)];
  bob.replica.goOffline();
  const file = await files(notes).add(new Blob(['Later']));
  members.mutate.stepDown({ role: 'member' });
  notes.mutate.send({ to: members.id });
  const later = notes.mutate.write({ id: 'later', file });
  bob.replica.goOnline();
  expect(await endOf(later)).toBe('applied');
});

test('work that the server refuses does not keep a member from leaving, and is listed as lost', async () => {
  const { ann, bob, workspace, space, handOver } = await team();
  await handOver(bob);
  await files(await bob.replica.open(workspaceSpace(workspace, 'photos'))).add(new Blob(['A photo']));
  const left = bob.home.mutate.leaveWorkspace({ workspace });
  expect(await endOf((await ann.members(workspace)).mutate.setRole({ user: 'bob', role: 'viewer' }))).toBe('applied');
  bob.replica.goOnline();
  expect(await endOf(left)).toBe('applied');
  await expect.poll(() => bob.replica.unfinished?.[0], PATIENT).toMatchObject({ space, pending: 1, files: 1, lost: true });
});
