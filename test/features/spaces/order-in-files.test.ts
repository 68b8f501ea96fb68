/** An import keeps the order of a file's updates across spaces, even if one of the spaces fails. */
import { tabs } from '@oxbow/sdk';
import { defineApp, memory, mutation, table, unchecked, type Replica, type Storage } from '@oxbow/sdk/node';
import { describe, expect, it } from 'vitest';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { packCharsMax, persistOpsTarget, windowChars } from '../../../packages/sdk/src/protocol/data/limits.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';

const app = defineApp({
  name: 'signs',
  version: 1,
  tables: { sign: table<{ id: string; text: string }>()({ key: 'id' }) },
  mutations: {
    append: mutation({
      args: unchecked<{ to: string; text: string; padding?: string }>(),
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
    await space.mutate.append({ to: name, text: '' }).until('decided');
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
      signedOnly: false, timeoutMs: 5, onFailed: (space, error) => errors.set(space, error),
    });

    expect(Object.keys(first)).toEqual(['notes']);
    expect(new Set(errors.keys())).toEqual(new Set(homes));
    expect(errors.get('hall')).toMatchObject({
      code: 'bundle-gap', message: expect.stringContaining("they follow those of 'rooms'"),
    });
    expect((await phone.open('hall')).pending()).toEqual([]);

    phone.goOnline();
    const second = await phone.importUnsynced(file, { signedOnly: false });
    for (const receipt of Object.values(second).flat()) await receipt.until('decided');
    expect(await textAt(phone, 'lobby')).toBe([...homes.keys()].join(''));
  }, 120_000);

  it('the spaces that come before it are imported', async () => {
    const { phone, file } = await exported('hall', 'rooms');

    const imported = await phone.importUnsynced(file, { signedOnly: false, timeoutMs: 5, onFailed: () => undefined });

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

  const imported = await tablet.importUnsynced(file, { signedOnly: false, timeoutMs: 5, onFailed: () => undefined });

  expect(Object.keys(imported).sort()).toEqual(['hall', 'notes']);
}, 120_000);

type Opened = Parameters<Storage['open']>[0];

/** Keeps nothing after the first write that has updates, as if the process had died there. */
function dyingAfterFirstUpdates(storage: Storage): Storage {
  let isDead = false;
  const dying = (done: Opened): Opened => (opened) => {
    if (!opened.ok) return done(opened);
    const store = opened.value;
    const write = store.write.bind(store);
    store.write = (ops, ...rest) => {
      write(isDead ? [] : ops, ...rest);
      isDead ||= ops.some(({ collection }) => collection === 'updates');
    };
    done(opened);
  };
  return {
    ...storage,
    open: (done) => storage.open(dying(done)),
    share: (done) => storage.share?.(dying(done)),
  };
}

it('a crash during a large import keeps no space without the updates that it follows', async () => {
  const stage = await Stage.start(app);
  const storage = memory();
  const laptop = await stage.device('ann');
  const phone = await stage.device('ann', { storage: dyingAfterFirstUpdates(storage) });
  const hall = await laptop.open('hall');
  const rooms = await laptop.open('rooms');
  await hall.mutate.append({ to: 'hall', text: '' }).until('decided');
  await rooms.mutate.append({ to: 'rooms', text: '' }).until('decided');
  await textAt(phone, 'hall');
  await textAt(phone, 'rooms');
  await stage.stop();
  hall.mutate.append({ to: 'lobby', text: '0' });
  rooms.mutate.append({ to: 'lobby', text: '1' });
  hall.mutate.append({ to: 'lobby', text: '2' });
  // Each of these gets a record of its own, so that 'hall' fills a whole write.
  const padding = 'x'.repeat(packCharsMax);
  for (let count = 0; count < persistOpsTarget; count++) hall.mutate.append({ to: 'hall', text: '', padding });

  await phone.importUnsynced(await laptop.exportUnsynced(), { signedOnly: false });
  await phone.close({ discard: true });

  const restarted = await stage.device('ann', { storage });
  expect((await restarted.open('hall')).pending().length).toBe(persistOpsTarget + 2);
  expect((await restarted.open('rooms')).pending()).toHaveLength(1);
}, 120_000);

it('a crash during an import in a second tab keeps no update without its predecessor', async () => {
  const stage = await Stage.start(app);
  const storage = memory();
  const dying = dyingAfterFirstUpdates(storage);
  const browser = new MemoryTabs();
  const newTab = () => stage.device('ann', {
    storage: dying, sync: [tabs({ driver: browser.tab((task) => void setTimeout(task)) })],
  });
  const laptop = await stage.device('ann');
  const first = await newTab();
  const second = await newTab();
  const hall = await laptop.open('hall');
  const rooms = await laptop.open('rooms');
  await hall.mutate.append({ to: 'hall', text: '' }).until('decided');
  await rooms.mutate.append({ to: 'rooms', text: '' }).until('decided');
  await textAt(second, 'hall');
  await textAt(second, 'rooms');
  await stage.stop();
  hall.mutate.append({ to: 'lobby', text: '0' });
  // These fill the link between the tabs, so that the update behind them arrives last.
  const padding = 'x'.repeat(packCharsMax);
  const padded = 2 * windowChars / packCharsMax;
  for (let count = 0; count < padded; count++) rooms.mutate.append({ to: 'rooms', text: '', padding });
  rooms.mutate.append({ to: 'lobby', text: '1' });
  hall.mutate.append({ to: 'lobby', text: '2' });

  await second.importUnsynced(await laptop.exportUnsynced(), { signedOnly: false });
  for (const name of ['hall', 'rooms']) {
    const space = await first.open(name);
    await expect.poll(() => space.pending().length, PATIENT).toBeGreaterThan(0);
  }
  await second.close({ discard: true });
  await first.close({ discard: true });

  const restarted = await stage.device('ann', { storage });
  expect((await restarted.open('hall')).pending()).toHaveLength(2);
  expect((await restarted.open('rooms')).pending().length).toBe(padded + 1);
}, 120_000);
