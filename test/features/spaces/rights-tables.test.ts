/** The tables in `access.tables` can't be changed without a rule, however a mutation writes. */
import { defineApp, mutation, table, unchecked, type Tx } from '@oxbow/sdk/node';
import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import { PATIENT, Stage } from '../../shared/stage/stage.js';

const tables = {
  member: table<{ id: string }>()({ key: 'id' }),
  note: table<{ id: string }>()({ key: 'id' }),
};
const define = mutation<typeof tables>();
const args = unchecked<string>();

function remove(tx: Tx<typeof tables>, id: string): void {
  tx.note.put({ id: 'removed' }, { overwrite: true });
  tx.member.delete(id);
}

const app = defineApp({
  name: 'club', version: 1, tables,
  access: { tables: ['member'], from: (space) => space, right: (tx, user) => (tx.member.has(user) ? 'rw' : undefined) },
  mutations: {
    inApply: define({ description: 'Removes a member.', args: z.string(), apply: remove }),
    inMerge: define({ args, check: () => false, apply: () => undefined, merge: remove }),
    inAlternative: define({ args, check: (_tx, id) => id !== '', alternatives: () => ['owner'], apply: remove }),
    inAfter: define({ args, apply: () => undefined, server: { check: () => true, after: remove } }),
    inUndo: define({ apply: (tx) => tx.note.insert({ id: 'undone' }), inverse: () => ({ name: 'inApply', args: 'owner' }) }),
    reads: define({ args, check: (tx, id) => tx.member.has(id), apply: (tx, id) => tx.note.insert({ id }) }),
    byOwner: define({ args, apply: remove, server: { authorize: (tx) => tx.user === 'owner' } }),
  },
});

const UNGUARDED = { kind: 'rejected', code: 'mutation-failed', detail: { code: 'authorize-missing' } };
const rightsOf = (user: string) => ({ club: user === 'backend' ? 'all' : 'ask' }) as const;

async function club() {
  const stage = await Stage.start(app, { rightsOf, server: { calls: true } });
  const backend = await stage.device('backend');
  await backend.transact(['club'], { id: 'found' }, (tx) => {
    for (const id of ['owner', 'temp']) tx.in('club').member.put({ id });
  });
  const open = async (user: string) => (await stage.device(user)).open('club');
  const rows = () => backend.read(['club'], (tx) => {
    const { member, note } = tx.in('club');
    return [member, note].map((one) => one.all().map(({ id }) => id));
  });
  return { stage, open, rows };
}

describe('a mutation without `server.authorize`', () => {
  test('changes no member in apply, merge, an alternative or server.after, and the log says why', async () => {
    const { stage, open, rows } = await club();
    const { mutate } = await open('temp');
    const receipts = [mutate.inApply('owner'), mutate.inMerge('owner'), mutate.inAlternative(''), mutate.inAfter('owner')];
    for (const receipt of receipts) expect(await receipt.until('decided')).toMatchObject(UNGUARDED);
    expect(await rows()).toEqual([['owner', 'temp'], []]);
    expect(stage.log).toContainEqual(expect.objectContaining({
      event: 'app-code-failed',
      fields: expect.objectContaining({ name: 'inMerge', error: expect.objectContaining({ code: 'authorize-missing' }) as object }) as object,
    }));
  });

  test('changes no member as an undo or over HTTP', async () => {
    const { stage, open, rows } = await club();
    const receipt = (await open('temp')).mutate.inUndo();
    await receipt.until('committed');
    expect(await receipt.undo().until('decided')).toMatchObject(UNGUARDED);
    const response = await fetch(`http://127.0.0.1:${stage.port}/sync/call/inApply`, {
      method: 'POST',
      headers: { 'authorization': 'Bearer temp', 'content-type': 'application/json' },
      body: JSON.stringify({ space: 'club', args: 'owner' }),
    });
    expect(await response.json()).toMatchObject({ outcome: UNGUARDED });
    expect(await rows()).toEqual([['owner', 'temp'], ['undone']]);
  });

  test('may read the members, and change them for a backend', async () => {
    const { open, rows } = await club();
    await (await open('temp')).mutate.reads('owner').until('committed');
    await (await open('backend')).mutate.inApply('temp').until('committed');
    expect(await rows()).toEqual([['owner'], ['owner', 'removed']]);
  });
});

test('a mutation with `server.authorize` changes the members for those whom it allows', async () => {
  const { open, rows } = await club();
  expect(await (await open('temp')).mutate.byOwner('owner').until('decided')).toMatchObject({ code: 'forbidden' });
  await (await open('owner')).mutate.byOwner('temp').until('committed');
  expect(await rows()).toEqual([['owner'], ['removed']]);
});

test.each(['by key', 'in a scan'])('a rule that reads a table outside `access.tables` %s gives no right', async (how) => {
  const unnamed: string[] = [];
  const stage = await Stage.start(defineApp({
    name: 'club', version: 1, tables, mutations: {},
    access: {
      tables: unnamed,
      from: (space) => space,
      right: ({ note }, user) => ((how === 'by key' ? !note.has(user) : note.scan().none()) ? 'rw' : undefined),
    },
  }), { rightsOf });
  const space = await (await stage.device('temp')).open('club', { wait: false });
  await expect.poll(() => space.health.stalled?.code, PATIENT).toBe('access-failed');
  expect(JSON.stringify(stage.log)).toContain("has read the table 'note'");
});
