/** An import keeps the order of a file's updates across spaces, even if one of the spaces fails. */
import { defineApp, mutation, table, unchecked, type Replica } from '@oxbow/sdk/node';
import { describe, expect, it } from 'vitest';
import { PATIENT, Stage } from '../stage/stage.js';

const app = defineApp({
  name: 'signs',
  version: 1,
  tables: { sign: table<{ id: string; text: string }>()({ key: 'id' }) },
  mutations: {
    append: mutation({
      args: unchecked<{ to: string; text: string }>(),
      spaces: ({ to }) => [to],
      apply: (tx, { to, text }) => {
        const { sign } = tx.in(to);
        sign.put({ id: 'door', text: (sign.get('door')?.text ?? '') + text });
      },
    }),
  },
});

type Device = Replica<typeof app>;
const READ = { timeoutMs: PATIENT.timeout };

async function textAt(device: Device, space: string): Promise<string | undefined> {
  const opened = await device.open(space);
  return opened.read((tx) => tx.sign.get('door')?.text, READ);
}

/**
 * Ann's laptop appends a digit to the sign in 'lobby' from each of `homes`, and exports that. Her
 * phone is offline, and has loaded all spaces except for 'rooms'.
 */
async function exported(...homes: string[]) {
  const rights: Record<string, 'rw'> = { rooms: 'rw', hall: 'rw', yard: 'rw', lobby: 'rw', notes: 'rw' };
  const stage = await Stage.start(app, { rightsOf: () => ({ ...rights }) });
  const laptop = await stage.device('ann');
  const phone = await stage.device('ann');
  for (const name of new Set([...homes, 'notes'])) {
    const space = await laptop.open(name);
    await space.mutate.append({ to: name, text: '' }).until('committed');
    if (name !== 'rooms') await textAt(phone, name);
  }
  laptop.goOffline();
  phone.goOffline();
  for (const [index, name] of homes.entries()) {
    const space = await laptop.open(name);
    space.mutate.append({ to: 'lobby', text: String(index) });
  }
  const notes = await laptop.open('notes');
  notes.mutate.append({ to: 'notes', text: 'unrelated' });
  return { stage, rights, phone, file: await laptop.exportUnsynced() };
}

describe('if a space of a file lacks its data', () => {
  it.each([
    ['directly', ['rooms', 'hall']],
    ['through another space', ['rooms', 'hall', 'yard']],
    ['in turns', ['hall', 'rooms', 'hall', 'rooms']],
  ])('the spaces that follow it %s wait for the next import', async (_, homes) => {
    const { phone, file } = await exported(...homes);
    const errors = new Map<string, unknown>();

    const first = await phone.importUnsynced(file, {
      timeoutMs: 5, onFailed: (space, error) => errors.set(space, error),
    });

    expect(Object.keys(first)).toEqual(['notes']);
    expect(new Set(errors.keys())).toEqual(new Set(homes));
    expect(errors.get('hall')).toMatchObject({
      code: 'bundle-gap', message: expect.stringContaining("they follow those of 'rooms'"),
    });
    expect((await phone.open('hall')).pending()).toEqual([]);

    phone.goOnline();
    const second = await phone.importUnsynced(file);
    for (const receipt of Object.values(second).flat()) await receipt.until('committed');
    expect(await textAt(phone, 'lobby')).toBe([...homes.keys()].join(''));
  }, 120_000);

  it('the spaces that come before it are imported', async () => {
    const { phone, file } = await exported('hall', 'rooms');

    const imported = await phone.importUnsynced(file, { timeoutMs: 5, onFailed: () => undefined });

    expect(Object.keys(imported).sort()).toEqual(['hall', 'notes']);
  }, 120_000);
});

it('a space to which the user has lost the right does not keep the others out', async () => {
  const { stage, rights, file } = await exported('rooms', 'hall');
  delete rights['rooms'];
  const tablet = await stage.device('ann');
  for (const name of ['hall', 'notes']) await textAt(tablet, name);
  const { health } = await tablet.open('rooms');
  await expect.poll(() => health.stalled?.code, PATIENT).toBe('forbidden');

  const imported = await tablet.importUnsynced(file, { timeoutMs: 5, onFailed: () => undefined });

  expect(Object.keys(imported).sort()).toEqual(['hall', 'notes']);
}, 120_000);
