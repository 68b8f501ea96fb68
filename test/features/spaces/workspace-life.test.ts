/** Leaving, renaming and deleting workspaces, erasing users, rewinds and restores. */
import { deleteSpace, eraseUser, forgetHistory } from '@oxbow/sdk/backend';
import { homeSpace, renameWorkspace, workspaceSpace } from '@oxbow/sdk/workspaces';
import { describe, expect, test } from 'vitest';
import { roles } from './workspace-app.js';
import { BACKEND_TOKEN, endOf, moment, PATIENT, startSite, UNHURRIED } from './workspace-site.js';

async function party(role: keyof typeof roles = 'member') {
  const site = await startSite();
  const [ann, bob] = [await site.person('ann'), await site.person('bob')];
  const workspace = await ann.found('Party');
  expect(await bob.accept(await ann.invite(workspace, role))).toBe('applied');
  return { site, ann, bob, workspace };
}

describe('leaving', () => {
  test('a viewer can leave while offline, and can write nothing else to the members\' space', async () => {
    const { site, bob, workspace } = await party('viewer');
    expect(await endOf(bob.home.mutate.send({ to: workspaceSpace(workspace) }))).toBe('forbidden');
    const notes = await bob.replica.open(workspaceSpace(workspace, 'notes'));
    await expect.poll(() => notes.query((tx) => tx.note.all())).toHaveLength(1);
    bob.replica.goOffline();
    const left = bob.home.mutate.leaveWorkspace({ workspace });
    expect(bob.home.query((tx) => tx.workspace.all())).toEqual([]);
    bob.replica.goOnline();
    expect(await endOf(left)).toBe('applied');
    expect([await site.membersOf(workspace), await bob.listed(), await bob.notices()]).toEqual([['ann admin'], [], []]);
    await expect.poll(() => notes.query((tx) => tx.note.all())).toEqual([]);
  });

  test('of two managers who give up their role at once, one must stay', async () => {
    const { site, ann, bob, workspace } = await party('admin');
    const [annsLink, members] = [await ann.invite(workspace, 'admin'), await ann.members(workspace)];
    expect(() => members.mutate.stepDown({ role: 'admin' })).toThrow(expect.objectContaining({ code: 'args-invalid' }));
    bob.replica.goOffline();
    const left = bob.home.mutate.leaveWorkspace({ workspace });
    expect(await endOf(members.mutate.stepDown({ role: 'viewer' }))).toBe('applied');
    bob.replica.goOnline();
    expect([await endOf(left), await bob.listed()]).toEqual(['last-manager', ['Party']]);
    expect(await endOf((await bob.members(workspace)).mutate.stepDown({ role: 'member' }))).toBe('last-manager');
    expect(await site.membersOf(workspace)).toEqual(['ann viewer', 'bob admin']);
    expect(await (await site.person('cid')).accept(annsLink)).toBe('forbidden');
  });

  test('a removed member finds a notice in the home, until it is dismissed or they join again', async () => {
    const { ann, bob, workspace } = await party();
    const remove = async () => endOf((await ann.members(workspace)).mutate.removeMember({ user: 'bob' }));
    await remove();
    expect(await bob.notices()).toEqual([{ reason: 'removed', name: 'Party' }]);
    await bob.accept(await ann.invite(workspace, 'member'));
    expect(await bob.notices()).toEqual([]);
    await remove();
    await endOf(bob.home.mutate.dismissNotice({ workspace }));
    expect(await bob.notices()).toEqual([]);
  });
});

describe('renaming', () => {
  test('the name reaches more homes than one update can write, and only managers change it', async () => {
    const { site, ann, bob, workspace } = await party();
    const space = workspaceSpace(workspace);
    await site.backend.transact([space], { id: 'crowd' }, (tx) => {
      for (let at = 10; at < 80; at++) tx.in(space).member.put({ user: `u${at}`, name: 'U', role: 'viewer' });
    });
    const members = await ann.members(workspace);
    await expect.poll(() => members.query((tx) => tx.member.all().length)).toBe(72);
    expect(await endOf(renameWorkspace(members, 'Feast'))).toBe('applied');
    await expect.poll((await site.person('u79')).listed).toEqual(['Feast']);
    expect(await endOf(renameWorkspace(await bob.members(workspace), 'Mine'))).toBe('managers-only');
    expect([await ann.listed(), await bob.listed()]).toEqual([['Feast'], ['Feast']]);
    const eve = await site.person('eve');
    await ann.invite(workspace, 'member');
    expect(await endOf(eve.home.mutate.refreshHomes({ workspace, homes: [bob.home.id] }))).toBe('forbidden');
  });

  test('the backend brings the name to a member who joined while the manager was offline', async () => {
    const { site, ann, workspace } = await party();
    site.maintain();
    const [link, cid] = [await ann.invite(workspace, 'member'), await site.person('cid')];
    ann.replica.goOffline();
    renameWorkspace(await ann.members(workspace), 'Feast');
    await cid.accept(link);
    ann.replica.goOnline();
    await expect.poll(cid.listed, PATIENT).toEqual(['Feast']);
  });
});

describe('deleting', () => {
  test('all rights end at once, and the backend erases spaces and files and updates the homes', async () => {
    const { site, ann, bob, workspace } = await party();
    await ann.found('Trip');
    const link = await ann.invite(workspace, 'admin');
    const notes = await bob.replica.open(workspaceSpace(workspace, 'notes'));
    await expect.poll(() => notes.query((tx) => tx.note.all())).toHaveLength(1);
    expect(await endOf(bob.home.mutate.deleteWorkspace({ workspace }))).toBe('managers-only');
    expect(await endOf(ann.home.mutate.deleteWorkspace({ workspace }))).toBe('applied');
    await expect.poll(() => notes.health.stalled?.code).toBe('access-ended');
    expect(await (await site.person('cid')).accept(link)).toBe('forbidden');

    const texts = ['Note of Party', 'File of Party', 'Name of bob', 'Note of Trip', 'File of Trip'];
    expect(site.onDisk(...texts)).toEqual(texts);
    site.maintain();
    await expect.poll(() => site.onDisk(...texts), PATIENT).toEqual(['Note of Trip', 'File of Trip']);
    expect((await site.backend.spaces(`${workspaceSpace(workspace)}*`, UNHURRIED)).names).toEqual([]);
    expect([await ann.listed(), await ann.notices()]).toEqual([['Trip'], []]);
    expect([await bob.listed(), await bob.notices()]).toEqual([[], [{ reason: 'deleted', name: 'Party' }]]);
    expect(site.reports.filter((message) => message.includes('threw'))).toEqual([]);
  });

  test('a backend that still has the rows of an erased workspace updates the homes without a failure', async () => {
    const { site, bob, workspace } = await party();
    const members = await site.backend.open(workspaceSpace(workspace));
    members.close();
    await deleteSpace(site.access, workspaceSpace(workspace));
    site.maintain();

    await expect.poll(bob.listed, PATIENT).toEqual([]);
    expect(site.reports.filter((message) => message.includes('threw'))).toEqual([]);
  });

  test('a workspace whose deletion was rewound before the backend ran is not erased', async () => {
    const { site, ann, workspace } = await party();
    const before = await moment();
    await endOf(ann.home.mutate.deleteWorkspace({ workspace }));
    await site.rewind(workspaceSpace(workspace), before, '--with-rights');
    site.maintain();
    await expect.poll(ann.listed, PATIENT).toEqual(['Party']);
    expect(await site.membersOf(workspace)).toEqual(['ann admin', 'bob member']);
  });

  test('several backends can erase the same space at once', async () => {
    const { site, workspace } = await party();
    const notes = workspaceSpace(workspace, 'notes');
    await Promise.all([forgetHistory, deleteSpace, deleteSpace, forgetHistory].map(async (erase) => {
      for (let round = 0; round < 3; round++) await erase(site.access, notes);
    }));
    await expect.poll(() => site.onDisk('Note of Party', 'File of Party'), PATIENT).toEqual([]);
  });

  test('only backends and operators can erase a space, and the token of backends opens no other route', async () => {
    const { site, ann } = await party();
    const [{ url }, token] = [site.access, BACKEND_TOKEN];
    await expect(deleteSpace({ url, token: 'ann' }, ann.home.id)).rejects.toMatchObject({ code: 'admin-unauthorized' });
    await expect(deleteSpace(site.access, 'home/*')).rejects.toMatchObject({ code: 'bad-space' });
    await expect(forgetHistory({ url: 'nowhere', token }, 'a')).rejects.toMatchObject({ code: 'bad-argument' });
    const backup = await fetch(new URL('/cluster/backup', url.replace('ws', 'http')), { headers: { authorization: `Bearer ${token}` } });
    expect([backup.status, await ann.listed()]).toEqual([401, ['Party']]);
    for (let round = 0; round < 2; round++) await deleteSpace({ url, token }, ann.home.id);
    expect(await ann.listed()).toEqual([]);
  });
});

describe('erasing a user', () => {
  test('it erases their name, home and own workspaces, and keeps what others share', async () => {
    const { site, ann, bob, workspace } = await party('admin');
    site.maintain();
    const [left, removed] = [await ann.found('Trip'), await ann.found('Choir')];
    for (const id of [left, removed]) await bob.accept(await ann.invite(id, 'member'));
    await endOf(bob.home.mutate.leaveWorkspace({ workspace: left }));
    await endOf((await ann.members(removed)).mutate.removeMember({ user: 'bob' }));
    await bob.found('Diary');
    const bobsLink = await bob.invite(workspace, 'admin');

    await eraseUser(site.backend, 'bob', { ...site.access, roles });
    await expect.poll(() => site.onDisk('Name of bob', 'Diary', 'Name of ann', 'File of Party'), PATIENT)
      .toEqual(['Name of ann', 'File of Party']);
    expect([await site.membersOf(workspace), await ann.listed()]).toEqual([['ann admin'], ['Choir', 'Party', 'Trip']]);
    expect(await (await site.person('cid')).accept(bobsLink)).toBe('forbidden');
    expect((await site.backend.spaces('home/b*', UNHURRIED)).names).toEqual([]);
  });

  test('it changes nothing if other members would be left without a manager', async () => {
    const { site, ann } = await party();
    await ann.found('Diary');
    await expect(eraseUser(site.backend, 'ann', { ...site.access, roles }))
      .rejects.toMatchObject({ code: 'last-manager', message: expect.stringContaining('“Party”') });
    expect(await ann.listed()).toEqual(['Diary', 'Party']);
  });
});

describe('after a rewind or a restore', () => {
  test('a rewind revives no used or revoked link, and ends those of a manager whose role it takes back', async () => {
    const { site, ann, bob, workspace } = await party();
    const [members, eve] = [await ann.members(workspace), await site.person('eve')];
    const revoked = await ann.invite(workspace, 'admin');
    const [{ id } = { id: '' }] = members.query((tx) => tx.invitation.all());
    const [used, open] = [await ann.invite(workspace, 'admin'), await ann.invite(workspace, 'viewer')];
    const before = await moment();
    await eve.accept(used);
    members.mutate.revokeInvitation({ id });
    await endOf(members.mutate.setRole({ user: 'bob', role: 'admin' }));
    const bobs = await bob.invite(workspace, 'admin');
    await site.rewind(`${workspaceSpace(workspace)}*`, before, '--with-rights');

    for (const link of [used, revoked, bobs]) expect(await eve.accept(link)).toBe('forbidden');
    // Her home still lists the workspace, and she can correct that without a backend.
    expect(await endOf(eve.home.mutate.leaveWorkspace({ workspace }))).toBe('applied');
    expect(await eve.listed()).toEqual([]);
    expect(await eve.accept(open)).toBe('applied');
  });

  test('a restore ends the links that were open in the backup', async () => {
    const { site, ann, workspace } = await party();
    const link = await ann.invite(workspace, 'admin');
    await site.backUp();
    await (await site.person('eve')).accept(link);
    await site.restore();
    const eve = await site.person('eve');
    expect(await eve.accept(link)).toBe('forbidden');
    expect(await eve.accept(await (await site.person('ann')).invite(workspace, 'member'))).toBe('applied');
  });

  test('a plain rewind changes neither the members nor the homes', async () => {
    const { site, ann, bob, workspace } = await party();
    const before = await moment();
    await endOf((await ann.members(workspace)).mutate.removeMember({ user: 'bob' }));
    await site.rewind('*', before);
    expect([await bob.listed(), await site.membersOf(workspace)]).toEqual([[], ['ann admin']]);
    expect(await bob.home.read((tx) => tx.formerWorkspace.has(workspace))).toBe(true);
  });

  test('any link of the workspace puts it back into the home of a member', async () => {
    const { site, ann, bob, workspace } = await party('viewer');
    const before = await moment();
    await endOf((await ann.members(workspace)).mutate.removeMember({ user: 'bob' }));
    await site.rewind(workspaceSpace(workspace), before, '--with-rights');
    expect(await bob.accept(await ann.invite(workspace, 'admin'))).toBe('applied');
    expect([await bob.listed(), await site.membersOf(workspace)]).toEqual([['Party'], ['ann admin', 'bob viewer']]);
  });

  test('the backend repairs the homes when the members or a home are rewound', async () => {
    const { site, ann, bob, workspace } = await party();
    site.maintain();
    const cid = await site.person('cid');
    const before = await moment();
    await endOf((await ann.members(workspace)).mutate.removeMember({ user: 'bob' }));
    await cid.accept(await ann.invite(workspace, 'member'));
    const between = await moment();
    await site.rewind(workspaceSpace(workspace), before, '--with-rights');
    const homes = async () => [await bob.listed(), await cid.listed()];
    await expect.poll(homes, PATIENT).toEqual([['Party'], []]);
    await site.rewind('home/*', between, '--with-rights');
    await expect.poll(homes, PATIENT).toEqual([['Party'], []]);
  });
});

test('users whose ids cannot be part of a name get homes of their own', async () => {
  const site = await startSite();
  const ann = await site.person('ann');
  const workspace = await ann.found('Party');
  const users = ['Zoë Müller', 'Zoe Muller', '日本', 'x'.repeat(256)];
  for (const user of users) {
    const guest = await site.person(user);
    expect([await guest.accept(await ann.invite(workspace, 'member')), await guest.listed()]).toEqual(['applied', ['Party']]);
    await endOf((await ann.members(workspace)).mutate.removeMember({ user }));
    expect(await guest.listed()).toEqual([]);
  }
  const imitations = users.map((user) => homeSpace(user).slice('home/'.length));
  expect(new Set([...users, ...imitations].map(homeSpace)).size).toBe(8);
  expect(homeSpace('auth0|ann@example.com')).toBe('home/auth0|ann@example.com');
});
