/** After a restore without a recovery, a user retries the lost commits without a silent loss. */
import { defineApp, mutation, table, type Receipt, type Space } from '@oxbow/sdk';
import { file } from '@oxbow/sdk/node';
import { undoStack } from '@oxbow/sdk/undo';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import * as z from 'zod';
import { PATIENT, Stage, type StageOptions } from '../../shared/stage/stage.js';

const tables = { tool: table<{ id: string; shelf: string; movedAt: number; serial?: string }>()({ key: 'id' }) };
const define = mutation<typeof tables>();

/** Release 2 adds the serial number. */
const appOf = (version: 1 | 2) => defineApp({
  name: 'tools',
  version,
  tables,
  mutations: {
    add: define({
      args: z.object({ id: z.string(), ...(version === 2 && { serial: z.string().optional() }) }) as z.ZodType<{ id: string; serial?: string }>,
      apply: (tx, tool) => tx.tool.insert({ ...tool, shelf: '', movedAt: tx.now }),
      inverse: ({ id }) => ({ name: 'remove', args: { id } }),
    }),
    remove: define({
      args: z.object({ id: z.string() }),
      apply: (tx, { id }) => tx.tool.delete(id),
      inverse: ({ id }) => ({ name: 'add', args: { id } }),
    }),
    lend: define({
      args: z.string(),
      spaces: (space) => [space],
      apply(tx, space) {
        const { shelf = '' } = tx.in(space).tool.get('lent') ?? {};
        tx.in(space).tool.put({ id: 'lent', shelf: `${shelf}+`, movedAt: tx.now });
      },
    }),
    clearShelf: define({
      args: z.string(),
      apply(tx, shelf) {
        for (const tool of tx.tool.all()) if (tool.shelf === shelf) tx.tool.delete(tool.id);
      },
    }),
    shelve: define({
      args: z.object({ space: z.string(), id: z.string(), shelf: z.string() }),
      spaces: ({ space }) => [space],
      apply: (tx, { space, id, shelf }) => tx.in(space).tool.update(id, { shelf, movedAt: tx.now }),
    }),
  },
});
const app = appOf(1);

type Team = Space<typeof app>;
const committed = (receipt: Receipt) => receipt.until('committed');
const shelve = (from: Team, id: string, shelf: string) => from.mutate.shelve({ space: 'team', id, shelf });
const toolsIn = (team: Team) => team.read((tx) => tx.tool.all());

/** The backup has a drill and a saw. */
async function begin(options: StageOptions = {}) {
  const stage = await Stage.start(app, options);
  const device = await stage.device('ann');
  const team = await device.open('team');
  await committed(team.mutate.add({ id: 'drill' }));
  await committed(team.mutate.add({ id: 'saw' }));
  const backup = await stage.backUp();
  return { stage, device, team, restore: () => stage.restore(backup) };
}

async function sendAgain(space: Team, count: number): Promise<void> {
  await expect.poll(() => space.conflicts, PATIENT).toHaveLength(count);
  for (const conflict of space.conflicts) await conflict.retry().until('decided');
}

describe.each([
  ['a single server', 'team'], ['a single server', 'home'], ['partitions', 'home'], ['partitions', 'home-2'],
] as const)('on %s, the retry of a lost commit from the space %s', (kind, homeId) => {
  test("is listed only if it changes a row of a teammate's newer work", async () => {
    const { stage, device, restore } = await begin({ kind });
    const home = await device.open(homeId);
    await committed(shelve(home, 'saw', 'first'));
    await committed(shelve(home, 'saw', 'second'));
    await committed(shelve(home, 'drill', 'old'));
    await restore();
    await committed(shelve(await (await stage.device('ben')).open('team'), 'drill', 'new'));
    await sendAgain(home, 3);

    expect(home.conflicts).toMatchObject([{ args: { id: 'drill' }, changed: 'order' }]);
  });

  test('makes an older one from another space a conflict if that is retried after it', async () => {
    const { device, restore } = await begin({ kind });
    const home = await device.open(homeId);
    const other = await device.open('other');
    // Both calls usually get the same time, and their commits the same date.
    await Promise.all([shelve(other, 'saw', 'old'), shelve(home, 'saw', 'new')].map(committed));
    await restore();
    await sendAgain(home, 1);
    await sendAgain(other, 1);

    expect(other.conflicts).toMatchObject([{ args: { shelf: 'old' }, changed: 'order' }]);
  });
});

test('the retry of a lost commit is listed if it replaces a newer edit of the same device', async () => {
  const { device, team, restore } = await begin();
  await committed(shelve(team, 'drill', 'old'));
  device.goOffline();
  const newer = shelve(team, 'drill', 'new');
  await restore();
  device.goOnline();
  await committed(newer);
  await sendAgain(team, 1);

  expect(team.conflicts).toMatchObject([{ args: { shelf: 'old' }, changed: 'order' }]);
});

test('the retry of a lost commit is listed if later work of the same device has missed its rows', async () => {
  const { device, team, restore } = await begin();
  await committed(shelve(team, 'drill', 'broken'));
  device.goOffline();
  const clearing = team.mutate.clearShelf('broken');
  await restore();
  device.goOnline();
  await committed(clearing);
  await sendAgain(team, 1);

  expect(team.conflicts).toMatchObject([{ name: 'shelve', changed: 'order' }]);
});

test('the retry of a lost deletion is listed if its row is not back yet', async () => {
  const { device, team, restore } = await begin();
  const home = await device.open('home');
  await committed(shelve(home, 'drill', 'broken'));
  await committed(team.mutate.clearShelf('broken'));
  await restore();
  await sendAgain(team, 1);

  expect(team.conflicts).toMatchObject([{ name: 'clearShelf', changed: 'result', effects: [] }]);
});

test("the retry of a lost commit is listed if it changes newer work in a space that its device hasn't opened", async () => {
  const { stage, team, restore } = await begin();
  const home = await (await stage.device('ben')).open('home');
  await committed(shelve(home, 'drill', 'old'));
  await restore();
  await committed(shelve(team, 'drill', 'new'));
  await sendAgain(home, 1);

  expect(home.conflicts).toMatchObject([{ args: { shelf: 'old' }, changed: 'order' }]);
});

test('the retry of a lost commit has the same `tx.now`, even if another space has used that millisecond', async () => {
  const { device, team, restore } = await begin();
  const home = await device.open('home');
  await committed(home.mutate.add({ id: 'file' }));
  await committed(home.mutate.add({ id: 'rasp' }));
  const now = vi.spyOn(Date, 'now').mockReturnValue(Date.now());
  onTestFinished(() => now.mockRestore());
  home.mutate.add({ id: 'awl' });
  const receipt = team.mutate.add({ id: 'plane' });
  now.mockRestore();
  await committed(receipt);
  const tools = await toolsIn(team);
  await restore();
  await sendAgain(team, 1);

  expect(await toolsIn(team)).toEqual(tools);
});

test("an older release doesn't retry a newer one's change without a part of its arguments", async () => {
  const { stage, restore } = await begin();
  await stage.restart({ app: appOf(2) });
  const open = (version: 1 | 2) => stage.device('ben', { app: appOf(version), storage: file(stage.path('ben')) });
  const newer = await open(2);
  const bens = await newer.open('team');
  await committed(bens.mutate.add({ id: 'awl' }));
  await committed(bens.mutate.add({ id: 'plane', serial: 'P-1' }));
  await newer.close();
  await restore();
  const team = await (await open(1)).open('team');
  await expect.poll(() => team.conflicts, PATIENT).toHaveLength(2);
  const [plain, withSerial] = team.conflicts;

  await committed(plain?.retry() ?? expect.unreachable());
  expect(() => withSerial?.retry()).toThrow(expect.objectContaining({ code: 'app-outdated' }));
  expect(team.conflicts).toMatchObject([{ args: { serial: 'P-1' } }]);
});

test('the retry of an undo is no new step of an undo stack', async () => {
  const { team, restore } = await begin();
  const history = undoStack(team);
  team.mutate.add({ id: 'awl' });
  team.mutate.remove({ id: 'saw' });
  await Promise.all(history.undo()?.receipts.map(committed) ?? []);
  await restore();
  await sendAgain(team, 3);
  history.undo();

  expect(team.query((tx) => tx.tool.all().map(({ id }) => id))).toEqual(['drill', 'saw']);
});

test('a retry edits the row that an earlier one has made in another space', async () => {
  const { device, team, restore } = await begin();
  const home = await device.open('home');
  await committed(home.mutate.lend('team'));
  await committed(home.mutate.lend('team'));
  await restore();
  await sendAgain(home, 2);

  expect(home.conflicts).toEqual([]);
  expect(await team.read((tx) => tx.tool.get('lent')?.shelf)).toBe('++');
});
