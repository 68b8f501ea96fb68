/** What an app's own mutations and queries can do in the homes and workspaces of other users. */
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk/node';
import { fetchQuery, query } from '@oxbow/sdk/queries';
import {
  createInvitation, defineInvitations, defineWorkspaces, foundWorkspace, homeSpace, invitationTable,
  workspaceRights, workspaceSpace,
} from '@oxbow/sdk/workspaces';
import { testServer } from '@oxbow/server/testing';
import { describe, expect, onTestFinished, test } from 'vitest';
import * as z from 'zod';
import { Stage, type ServerKind } from '../../shared/stage/stage.js';
import { endOf } from './workspace-site.js';

const roles = { admin: 'manage', member: 'rw' } as const;
const workspaces = defineWorkspaces({ roles, reachHomes: ['notify'] });
const tables = { ...workspaces.tables, note: table<{ id: string }>()({ key: 'id' }) };
const define = mutation<typeof tables>();

const send = define({
  args: unchecked<string>(),
  spaces: (to) => [to],
  apply: (tx, to) => tx.in(to).note.put({ id: 'sent' }, { overwrite: true }),
});

const app = defineApp({
  name: 'notes', version: 1, tables, access: workspaces.access,
  mutations: {
    ...workspaces.mutations,
    send,
    notify: send,
    write: define({ args: unchecked<string>(), apply: (tx, id) => tx.note.insert({ id }) }),
    copy: define({
      description: 'Copies the notes and the names of the members of a space.',
      args: z.object({ from: z.string(), orElse: z.string().optional() }),
      spaces: ({ from }) => [from],
      check: (_tx, { orElse }) => orElse === undefined,
      alternatives: ({ orElse = '' }) => [{ from: orElse }],
      apply(tx, { from }) {
        const { note, member } = tx.in(from);
        const ids = [...note.all().map(({ id }) => id), ...member.all().map(({ user }) => user)];
        for (const id of ids) tx.note.put({ id }, { overwrite: true });
      },
      // A rule about the caller says nothing about whose space that is.
      server: { authorize: (tx) => tx.user !== null },
    }),
  },
  queries: {
    notes: query({ run: (tx) => tx.note.all(), server: { authorize: () => true } }),
  },
});

/** Bob has a note in his home, and a workspace with an open invitation. */
async function scene(kind: ServerKind) {
  const stage = await Stage.start(app, {
    kind, server: { calls: true },
    rightsOf: (user) => (user === 'backend' ? { '*': 'all' } : workspaceRights(user)),
  });
  const bob = await stage.device('bob');
  const bobsHome = await bob.open(homeSpace('bob'));
  bobsHome.mutate.write('private');
  const { id } = foundWorkspace(bobsHome, { name: 'Party', memberName: 'Bob' });
  await bob.sync();
  const members = await bob.open(workspaceSpace(id));
  await createInvitation(members, 'member').receipt.until('committed');
  const eve = await stage.device('eve');
  return { stage, bobsHome, members, eve, evesHome: await eve.open(homeSpace('eve')) };
}

describe.each(['a single server', 'partitions'] as const)('on %s', (kind) => {
  test("an app's mutations and queries reach neither a stranger's home nor their members", async () => {
    const { stage, bobsHome, members, eve, evesHome } = await scene(kind);
    const unfounded = workspaceSpace('0'.repeat(32));
    for (const space of [bobsHome.id, members.id, unfounded]) {
      expect(await endOf(evesHome.mutate.copy({ from: space }))).toBe('forbidden');
      expect(await endOf(evesHome.mutate.send(space))).toBe('forbidden');
      // The server skips an alternative that its author may not choose.
      expect(await endOf(evesHome.mutate.copy({ from: evesHome.id, orElse: space }))).toBe('check-failed');
      await expect(fetchQuery(eve, 'notes', { spaces: [space] })).rejects.toMatchObject({ code: 'forbidden' });
      const response = await fetch(`http://127.0.0.1:${stage.port}/sync/call/copy`, {
        method: 'POST',
        headers: { 'authorization': 'Bearer eve', 'content-type': 'application/json' },
        body: JSON.stringify({ space: evesHome.id, args: { from: space } }),
      });
      expect(await response.json()).toMatchObject({ outcome: { code: 'forbidden', detail: { space } } });
    }
    expect(await evesHome.read((tx) => tx.note.all())).toEqual([]);
    expect(await bobsHome.read((tx) => tx.note.all())).toEqual([{ id: 'private' }]);
  });

  test('owners and backends reach these spaces, and a mutation in `reachHomes` only the homes', async () => {
    const { stage, bobsHome, members, evesHome } = await scene(kind);
    expect(await endOf(members.mutate.copy({ from: bobsHome.id }))).toBe('applied');
    expect(await endOf(evesHome.mutate.notify(members.id))).toBe('forbidden');
    expect(await endOf(evesHome.mutate.notify(bobsHome.id))).toBe('applied');
    const office = await (await stage.device('backend')).open('office');
    expect(await endOf(office.mutate.copy({ from: bobsHome.id }))).toBe('applied');
    expect(await office.read((tx) => tx.note.all())).toEqual([{ id: 'private' }, { id: 'sent' }]);
  });
});

describe('an app with invitations and tables of its own', () => {
  const links = defineInvitations({ roles, reachHomes: ['notify'], join: () => undefined });
  const ownApp = defineApp({
    name: 'notes', version: 1,
    tables: { ...tables, invitation: invitationTable<keyof typeof roles>() },
    mutations: { ...links.mutations, send, notify: send },
    access: {
      tables: ['invitation'],
      from: (space) => space,
      right: (tx, _user, space, via) => links.guestRight(tx, space, via),
    },
  });

  test('opens the homes only to `reachHomes`, and the members only to a guest who accepts', async () => {
    const server = await testServer({ app: ownApp, rights: workspaceRights });
    onTestFinished(server.close);
    await (await server.backend()).transact(['{site}'], { id: 'invite' }, (tx) =>
      tx.in('{site}').invitation.put({ id: 'link', role: 'member', by: 'bob', endsAt: Number.MAX_SAFE_INTEGER }));
    const { mutate } = await (await server.device('eve')).open(homeSpace('eve'));
    expect(await endOf(mutate.send('{site}'))).toBe('forbidden');
    expect(await endOf(mutate.send(homeSpace('bob')))).toBe('forbidden');
    expect(await endOf(mutate.notify(homeSpace('bob')))).toBe('applied');
  });

  test('is told if its rule does not pass the name of the mutation on', () => {
    // @ts-expect-error: the third argument is missing.
    expect(() => links.guestRight({ invitation: undefined as never }, '{site}')).toThrow('guestRight(tx, space, via)');
  });
});
