/** `@oxbow/sdk/workspaces` on a real server. */
import { defineApp, mutation, table, unchecked, type Receipt } from '@oxbow/sdk/node';
import {
  acceptInvitation, createInvitation, defineWorkspaces, foundWorkspace, homeSpace, workspaceRights, workspaceSpace,
} from '@oxbow/sdk/workspaces';
import { testServer } from '@oxbow/server/testing';
import { expect, onTestFinished, test, vi } from 'vitest';

const roles = { viewer: 'r', admin: 'manage', member: 'rw' } as const;
const FORBIDDEN = { kind: 'rejected', code: 'forbidden' };
const APPLIED = { kind: 'applied' };
const outcomeOf = (receipt: Receipt) => receipt.until('decided');
const DAY_MS = 86_400_000;

/** A mutation reads the clock when it is called, so only the device sees the wrong time. */
function withClockOff<R>(offMs: number, call: () => R): R {
  const wrong = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + offMs);
  try {
    return call();
  } finally {
    wrong.mockRestore();
  }
}

/** Ann has founded a workspace and written a note, both offline. */
async function founded(invitationDays = 7) {
  const workspaces = defineWorkspaces({ roles, invitationDays });
  const app = defineApp({
    name: 'notes', version: 1, access: workspaces.access,
    tables: { ...workspaces.tables, note: table<{ id: string }>()({ key: 'id' }) },
    mutations: {
      ...workspaces.mutations,
      write: mutation({ args: unchecked<{ id: string }>(), apply: (tx, note) => tx.note.put(note, { overwrite: true }) }),
      send: mutation({
        args: unchecked<{ to: string }>(), spaces: ({ to }) => [to], apply: (tx, { to }) => tx.in(to).note.put({ id: 'sent' }, { overwrite: true }),
      }),
    },
  });
  const server = await testServer({ app, rights: workspaceRights });
  onTestFinished(server.close);
  const founder = await server.device('ann', { offline: true, onReport: () => undefined });
  const { id, receipt } = foundWorkspace(await founder.open(homeSpace('ann')), { name: 'Party', memberName: 'Ann' });

  async function opened(user: string, replica?: typeof founder) {
    replica ??= await server.device(user, { onReport: () => undefined });
    const [home, members, notes] = await Promise.all([
      replica.open(homeSpace(user)), replica.open(workspaceSpace(id)), replica.open(workspaceSpace(id, 'notes')),
    ]);
    return {
      replica, home, members, notes,
      accept: (code: string) => outcomeOf(acceptInvitation(home, { code, memberName: user }).receipt),
      async invite(role: keyof typeof roles) {
        const { code, receipt } = createInvitation(members, role);
        expect(await outcomeOf(receipt)).toEqual(APPLIED);
        return code;
      },
      sees: () => [
        home.query((tx) => tx.workspace.all().map(({ name }) => name)),
        members.query((tx) => tx.member.all().map(({ user, role }) => `${user} ${role}`)),
        notes.query((tx) => tx.note.all().map(({ id }) => id)),
      ],
    };
  }
  const ann = await opened('ann', founder);
  const written = ann.notes.mutate.write({ id: 'cake' });
  expect(ann.sees()).toEqual([['Party'], ['ann admin'], ['cake']]);
  founder.goOnline();
  expect([await outcomeOf(receipt), await outcomeOf(written)]).toEqual([APPLIED, APPLIED]);
  return { ann, opened, server };
}
const NOTHING = [[], [], []];

test('a link lets one guest join, also if two use it at once, and no member can read its secret', async () => {
  const { ann, opened, server } = await founded();
  const code = await ann.invite('member');
  expect(JSON.stringify(ann.members.query((tx) => tx.invitation.all()))).not.toContain(code.split('.')[1]);
  expect(await ann.accept(code)).toEqual(APPLIED);
  const guests = [await opened('bob'), await opened('cid')];
  const outcomes = await Promise.all(guests.map((guest) => guest.accept(code)));
  expect(outcomes.map(({ kind }) => kind).sort()).toEqual(['applied', 'rejected']);
  if (outcomes[0]?.kind === 'rejected') guests.reverse();
  await expect.poll(() => guests[0]?.sees()).toEqual([['Party'], ['ann admin', expect.stringContaining(' member')], ['cake']]);
  await server.settle();
  expect(guests[1]?.sees()).toEqual(NOTHING);
});

test('while an invitation is open, a stranger reads nothing, and changes neither members nor content', async () => {
  const { ann, opened, server } = await founded();
  const code = await ann.invite('admin');
  const eve = await opened('eve');
  expect(await eve.accept(`${code}0`)).toMatchObject(FORBIDDEN);
  expect(await outcomeOf(eve.home.mutate.send({ to: ann.notes.id }))).toMatchObject(FORBIDDEN);
  expect(await outcomeOf(eve.home.mutate.removeMember({ user: 'ann' }))).toMatchObject({ code: 'managers-only' });
  // The same arguments give another user another workspace.
  const args = { nonce: 'once', name: 'Trip', memberName: 'Ann' };
  expect(await outcomeOf(ann.home.mutate.foundWorkspace(args))).toEqual(APPLIED);
  expect(await outcomeOf(eve.home.mutate.foundWorkspace(args))).toEqual(APPLIED);
  expect(await outcomeOf(ann.home.mutate.foundWorkspace(args))).toMatchObject({ code: 'workspace-exists' });
  expect(await outcomeOf(ann.notes.mutate.foundWorkspace(args))).toMatchObject({ code: 'home-only' });
  await server.settle();
  expect([eve.sees(), ann.sees().slice(1)]).toEqual([[['Trip'], [], []], [['ann admin'], ['cake']]]);
});

test('a reader whom the app adds with `??` keeps the members while an invitation is open', async () => {
  const { tables, mutations, access } = defineWorkspaces({ roles });
  const right: typeof access.right = (tx, user, ...rest) =>
    access.right(tx, user, ...rest) ?? (user === 'vic' ? 'r' : undefined);
  const app = defineApp({ name: 'notes', version: 1, tables, mutations, access: { ...access, right } });
  const server = await testServer({ app, rights: workspaceRights });
  onTestFinished(server.close);
  const ann = await server.device('ann');
  const { id } = foundWorkspace(await ann.open(homeSpace('ann')), { name: 'Trip', memberName: 'Ann' });
  await outcomeOf(createInvitation(await ann.open(workspaceSpace(id)), 'member').receipt);

  const seen = await (await server.device('vic')).open(workspaceSpace(id));
  await expect.poll(() => seen.query((tx) => tx.member.all().length), { timeout: 20_000 }).toBe(1);
});

test('only managers change members, and `setRole` and `removeMember` never change their own author', async () => {
  const { ann, opened } = await founded();
  const bob = await opened('bob');
  await bob.accept(await ann.invite('member'));
  const { mutate } = bob.members;
  for (const receipt of [
    createInvitation(bob.members, 'admin').receipt, mutate.revokeInvitation({ id: 'any' }),
    mutate.setRole({ user: 'ann', role: 'viewer' }), mutate.removeMember({ user: 'ann' }),
  ]) expect(await outcomeOf(receipt)).toMatchObject({ code: 'managers-only' });
  expect(await outcomeOf(mutate.setRole({ user: 'bob', role: 'admin' }))).toMatchObject({ code: 'own-membership' });
  expect(await outcomeOf(ann.members.mutate.removeMember({ user: 'ann' }))).toMatchObject({ code: 'own-membership' });
  expect(await outcomeOf(ann.members.mutate.setRole({ user: 'eve', role: 'admin' }))).toMatchObject({ code: 'no-such-member' });
  ann.members.mutate.setRole({ user: 'bob', role: 'viewer' });
  await expect.poll(() => bob.notes.right).toBe('r');
});

test.each([false, true])('a manager who is removed while offline loses rows and links (another link is open: %s)', async (isOpen) => {
  const { ann, opened } = await founded();
  const bob = await opened('bob');
  await bob.accept(await ann.invite('admin'));
  const kept = await bob.invite('admin');
  await expect.poll(bob.sees).toEqual([['Party'], ['ann admin', 'bob admin'], ['cake']]);
  if (isOpen) await ann.invite('viewer');
  bob.replica.goOffline();
  await outcomeOf(ann.members.mutate.removeMember({ user: 'bob' }));
  bob.replica.goOnline();
  await expect.poll(bob.sees).toEqual(NOTHING);
  expect(await bob.accept(kept)).toMatchObject(FORBIDDEN);
});

test('a link that is revoked or has expired lets nobody join', async () => {
  const { ann, opened } = await founded();
  const code = await ann.invite('member');
  const [{ id } = { id: '' }] = ann.members.query((tx) => tx.invitation.all());
  await outcomeOf(ann.members.mutate.revokeInvitation({ id }));
  expect(await (await opened('bob')).accept(code)).toMatchObject(FORBIDDEN);

  const brief = await founded(1 / 86_400_000);
  const expired = await brief.ann.invite('member');
  await new Promise((resolve) => setTimeout(resolve, 20));
  expect(await (await brief.opened('bob')).accept(expired)).toMatchObject(FORBIDDEN);
});

test('the links of a manager who is demoted let nobody join, and those of other managers stay', async () => {
  const { ann, opened } = await founded();
  const bob = await opened('bob');
  await bob.accept(await ann.invite('admin'));
  const [ofBob, ofAnn] = [await bob.invite('admin'), await ann.invite('viewer')];
  expect(await outcomeOf(ann.members.mutate.setRole({ user: 'bob', role: 'member' }))).toEqual(APPLIED);
  const cid = await opened('cid');
  expect(await cid.accept(ofBob)).toMatchObject(FORBIDDEN);
  expect(await cid.accept(ofAnn)).toEqual(APPLIED);
});

test("the server's clock decides when a link expires, not that of the manager or the guest", async () => {
  const { ann, opened } = await founded();
  const bob = await opened('bob');
  const code = await withClockOff(-30 * DAY_MS, () => ann.invite('member'));
  expect(await withClockOff(30 * DAY_MS, () => bob.accept(code))).toEqual(APPLIED);

  const brief = await founded(1 / DAY_MS);
  const expired = await withClockOff(DAY_MS, () => brief.ann.invite('member'));
  const cid = await brief.opened('cid');
  await new Promise((resolve) => setTimeout(resolve, 20));
  expect(await withClockOff(-DAY_MS, () => cid.accept(expired))).toMatchObject(FORBIDDEN);
});

test('bad input is refused, and open invitations are limited', async () => {
  const { ann } = await founded();
  expect(() => defineWorkspaces({ roles: { member: 'rw' } })).toThrow("at least one 'manage'");
  expect(() => ann.accept('cut-off')).toThrow('Copy the whole link');
  expect(() => foundWorkspace(ann.home, { name: ' ', memberName: 'Ann' })).toThrow(expect.objectContaining({ code: 'args-invalid' }));
  expect(() => createInvitation(ann.members, 'constructor' as 'admin')).toThrow(expect.objectContaining({ code: 'args-invalid' }));
  const outcomes = await Promise.all(Array.from({ length: 101 }, () => outcomeOf(createInvitation(ann.members, 'member').receipt)));
  expect(outcomes.slice(99)).toMatchObject([APPLIED, { code: 'too-many-invitations' }]);
});
