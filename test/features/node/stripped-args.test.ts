/** A field that a mutation's schema strips is neither saved nor sent. */
import { defineApp, memory, mutation, openReplica, table, unchecked } from '@oxbow/sdk/node';
import { expect, onTestFinished, test } from 'vitest';
import * as z from 'zod';

const User = z.object({ id: z.string(), name: z.string().trim() });
const Circle = z.object({ kind: z.literal('circle'), size: z.number() });
const Dot = z.object({ kind: z.literal('dot') });

const app = defineApp({
  name: 'people', version: 1,
  tables: { person: table<{ id: string; name: string; colour?: string }>()({ key: 'id' }) },
  mutations: {
    save: mutation({ args: z.object({ user: User }), apply: (tx, { user }) => tx.person.put(user, { overwrite: true }) }),
    rename: mutation({
      args: z.object({ login: z.string() }).transform(({ login }) => ({ id: login, name: login })),
      apply: (tx, user) => tx.person.put(user, { overwrite: true }),
    }),
    draw: mutation({ args: z.discriminatedUnion('kind', [Circle, Dot]).array(), apply: () => undefined }),
    saveAsNewer: mutation({ args: unchecked<{ id: string; name: string; colour: string }>(), apply: (tx, user) => tx.person.put(user, { overwrite: true }) }),
  },
});

async function device() {
  const replica = await openReplica({ app, storage: memory() });
  onTestFinished(() => replica.close({ discard: true }));
  const team = await replica.open('team');
  const lastArgs = () => team.pending().at(-1)?.args;
  return { replica, mutate: team.mutate, lastArgs };
}

test('a stripped field is taken out of the update, and the other arguments stay as they were given', async () => {
  const { replica, mutate, lastArgs } = await device();
  const user = { id: 'ann', name: ' Ann ', password: 'hunter2' };
  mutate.save({ user });
  expect(lastArgs()).toEqual({ user: { id: 'ann', name: ' Ann ' } });
  expect(await new Response(await replica.exportUnsynced()).text()).not.toContain('hunter2');
  expect(user.password).toBe('hunter2');
});

test('a field that the schema renames stays, while a surplus one beside it goes', async () => {
  const { mutate, lastArgs } = await device();
  const form = { login: 'ann', password: 'hunter2' };
  expect(mutate.rename(form).outcome).toEqual({ kind: 'applied' });
  expect(lastArgs()).toEqual({ login: 'ann' });
});

test('in a list, a field goes only from the items whose variant lacks it', async () => {
  const { mutate, lastArgs } = await device();
  const shapes = [{ kind: 'circle', size: 1 }, { kind: 'dot', size: 2 }] as const;
  mutate.draw([...shapes]);
  expect(lastArgs()).toEqual([{ kind: 'circle', size: 1 }, { kind: 'dot' }]);
});

test("a field of a newer release is sent back with its row, so that the server doesn't erase it", async () => {
  const { mutate, lastArgs } = await device();
  const stored = { id: 'ann', name: 'Ann', colour: 'red' };
  mutate.saveAsNewer(stored);
  const user = { ...stored, name: 'Anna', password: 'hunter2' };
  mutate.save({ user });
  expect(lastArgs()).toEqual({ user: { id: 'ann', name: 'Anna', colour: 'red' } });
});
