/** Files and typing that are still on their way when a row moves on or a member leaves. */
import { files } from '@oxbow/sdk/files';
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk/node';
import { openText, textMutation, textTable } from '@oxbow/sdk/text';
import {
  acceptInvitation, createInvitation, defineWorkspaces, foundWorkspace, homeSpace, workspaceRights, workspaceSpace,
} from '@oxbow/sdk/workspaces';
import { expect, test, type TestContext } from 'vitest';
import { PATIENT, Stage } from '../../shared/stage/stage.js';
import { content } from './device-world.js';

const workspaces = defineWorkspaces({ roles: { admin: 'manage', member: 'rw' } });
interface Note { id: string; file?: string }
const tables = { ...workspaces.tables, note: table<Note>()({ key: 'id' }), body: textTable() };

const app = defineApp({
  name: 'notes', version: 1, access: workspaces.access, files: {},
  tables,
  mutations: {
    ...workspaces.mutations,
    type: textMutation<typeof tables>()({ table: 'body', allow: () => true }),
    write: mutation({ args: unchecked<Note>(), apply: (tx, note) => tx.note.put(note, { overwrite: true }) }),
    move: mutation({
      args: unchecked<{ id: string; to: string }>(), spaces: ({ to }) => [to],
      apply: (tx, { id, to }) => {
        tx.in(to).note.put(tx.note.get(id) ?? { id }, { overwrite: true });
        tx.note.delete(id);
      },
    }),
  },
});
const UNHURRIED = { timeoutMs: PATIENT.timeout };

/** Ann has attached a file to a note. Bob has the note, but not the file, and is offline. */
async function team(context: TestContext) {
  const { onTestFinished } = context;
  const stage = await Stage.start(app, { onTestFinished, rightsOf: (user) => ({ ...workspaceRights(user), 'out/*': 'rw' }) });
  const link = await stage.link();
  const [ann, bob] = [await stage.device('ann'), await stage.device('bob', { link })];
  const { id: workspace, receipt } = foundWorkspace(await ann.open(homeSpace('ann')), { name: 'Party', memberName: 'Ann' });
  await receipt.until('decided');
  const invitation = createInvitation(await ann.open(workspaceSpace(workspace)), 'member');
  await invitation.receipt.until('decided');
  const home = await bob.open(homeSpace('bob'));
  await acceptInvitation(home, { code: invitation.code, memberName: 'Bob' }).receipt.until('decided');
  const hers = await ann.open(workspaceSpace(workspace, 'notes'));
  const file = await files(hers).add(content(60_000));
  await hers.mutate.write({ id: 'plan', file }).until('decided');
  const notes = await bob.open(hers.id);
  await files(notes).stored(file);
  await notes.read(() => undefined, UNHURRIED);
  bob.goOffline();
  async function expectStored(name: string, id = file) {
    await context.expect.poll(() => [bob.health.unsynced, bob.health.files?.unsynced], PATIENT).toEqual([0, 0]);
    const space = await ann.open(name);
    await space.read(() => undefined, UNHURRIED);
    expect(files(space).state(id).server).toBe('stored');
  }
  return { stage, link, bob, home, hers, notes, file, expectStored, leave: () => home.mutate.leaveWorkspace({ workspace }) };
}

test.concurrent('leaving waits for the file of a moved row, however often its download breaks', async (context) => {
  const { stage, link, bob, notes, leave, expectStored } = await team(context);
  notes.mutate.move({ id: 'plan', to: 'out/a' });
  leave();
  link.quality = { cutEveryBytes: 14_000, bytesPerSecond: 200_000 };
  bob.goOnline();
  await context.expect.poll(() => stage.reports.find(({ error }) => error.code.startsWith('file')), PATIENT).toBeDefined();
  expect(bob.health.files?.unsynced).toBe(1);
  link.quality = {};
  await expectStored('out/a');
});

test.concurrent('a file that is not on the device follows a row that moves twice', async (context) => {
  const { bob, notes, expectStored } = await team(context);
  notes.mutate.move({ id: 'plan', to: 'out/a' });
  (await bob.open('out/a')).mutate.move({ id: 'plan', to: 'out/b' });
  bob.goOnline();
  await expectStored('out/b');
});

test.concurrent('a file follows a row that moves out before leaving, and moves on afterwards', async (context) => {
  const { bob, home, notes, leave, expectStored } = await team(context);
  notes.mutate.move({ id: 'plan', to: home.id });
  leave();
  home.mutate.move({ id: 'plan', to: 'out/b' });
  bob.goOnline();
  await expectStored('out/b');
});

test.concurrent('leaving waits for what was just typed', async (context) => {
  const { bob, hers, notes, leave } = await team(context);
  openText(notes, 'type', 'plan').splice(0, 0, 'Bye');
  const left = leave();
  expect(notes.pending()).toHaveLength(1);
  bob.goOnline();
  await left.until('decided');
  await hers.read(() => undefined, UNHURRIED);
  expect(openText(hers, 'type', 'plan').toString()).toBe('Bye');
});

test.concurrent('a file whose id was just pasted cannot be cancelled', async (context) => {
  const { notes } = await team(context);
  const file = await files(notes).add(content(100));
  openText(notes, 'type', 'plan').splice(0, 0, file);
  expect(await files(notes).cancel(file)).toBe(false);
});

test.concurrent.for(['nothing else', 'a lost update'])('leaving waits for a file that a restore has lost, and that %s names', async (what, context) => {
  const { stage, bob, notes, leave, expectStored } = await team(context);
  const backup = await stage.backUp();
  bob.goOnline();
  const fresh = await bob.open(`${notes.id}-2`);
  const file = await files(fresh).add(content(100));
  await files(fresh).stored(file);
  if (what === 'a lost update') await fresh.mutate.write({ id: 'lost', file }).until('decided');
  bob.goOffline();
  fresh.mutate.write({ id: 'keys', file });
  const left = leave();
  await stage.restore(backup);
  bob.goOnline();
  await left.until('decided');
  await expectStored(fresh.id, file);
});
