/** A rejection reaches a program that awaits its update, syncs, or closes a replica in memory. */
import { file, type Space } from '@oxbow/sdk/node';
import { undoStack } from '@oxbow/sdk/undo';
import { describe, expect, test } from 'vitest';
import { Stage, type DeviceOptions } from '../../shared/stage/stage.js';
import { addTasks, app, idsOnServer, type Tasks } from './task-app.js';

const TAKEN = { kind: 'rejected', code: 'taken' };
const rejectedMilk = { space: 'home', name: 'add', args: { id: 'milk' }, outcome: TAKEN };
const forMilk = { code: 'update-rejected', outcome: TAKEN, rejected: [rejectedMilk] };

/** Ann's device doesn't know yet that the server has a task `milk`. */
async function start(optionsOf: (stage: Stage<Tasks>) => DeviceOptions<Tasks> = () => ({})) {
  const stage = await Stage.start(app, { rightsOf: () => ({ home: 'rw', work: 'rw' }) });
  const bob = await stage.device('bob');
  await addTasks(bob, 'home', 'milk');
  await bob.sync();
  const ann = await stage.device('ann', { offline: true, ...optionsOf(stage) });
  const home = await ann.open('home');
  return { stage, ann, home };
}

/** Waits without looking at any outcome. */
const untilNothingPends = (space: Space<Tasks>) => expect.poll(() => space.health.pending).toBe(0);

describe('waiting for a receipt', () => {
  test('until `committed` throws a rejection, both before and after it has arrived', async () => {
    const { ann, home } = await start();
    const milk = home.mutate.add({ id: 'milk' });
    const tea = home.mutate.add({ id: 'tea' });
    ann.goOnline();

    const error = { code: 'update-rejected', message: "'add' was rejected: taken.", outcome: TAKEN };
    await expect(milk.until('committed')).rejects.toMatchObject(error);
    await expect(milk.until('committed')).rejects.toMatchObject(error);
    expect(await tea.until('committed')).toEqual({ kind: 'applied' });
  });

  test('until `decided` or an earlier stage resolves to a rejection', async () => {
    const { ann, home } = await start();
    const milk = home.mutate.add({ id: 'milk' });
    ann.goOnline();

    expect(await milk.until('decided')).toEqual(TAKEN);
    expect(await milk.until('shared')).toEqual(TAKEN);
  });

  test('refuses a stage that does not exist', async () => {
    const { home } = await start();
    const receipt = home.mutate.add({ id: 'tea' });
    // @ts-expect-error: only TypeScript notices the spelling.
    expect(() => receipt.until('comitted')).toThrow(expect.objectContaining({ code: 'bad-argument' }));
  });
});

describe('sync', () => {
  test('finishes the other work before it throws a rejection', async () => {
    const { stage, ann, home } = await start();
    home.mutate.add({ id: 'milk' });
    await addTasks(ann, 'work', 'report');
    ann.goOnline();

    await expect(ann.sync()).rejects.toMatchObject(forMilk);

    expect(await idsOnServer(stage, 'work')).toEqual(['report']);
    await ann.close();
  });

  test('lists the rejections so far when it gives up', async () => {
    const { ann, home } = await start();
    home.mutate.add({ id: 'milk' });
    await addTasks(ann, 'secret', 'plan');
    ann.goOnline();

    await expect(ann.sync()).rejects
      .toMatchObject({ code: 'sync-incomplete', unconfirmed: { updates: 1, files: 0 }, rejected: [rejectedMilk] });
  });

  test('throws the rejection of an imported update', async () => {
    const { stage, ann, home } = await start();
    home.mutate.add({ id: 'milk' });
    home.mutate.add({ id: 'tea' });
    const laptop = await stage.device('ann', { offline: true });
    await laptop.importUnsynced(await ann.exportUnsynced(), { signedOnly: false });
    laptop.goOnline();

    await expect(laptop.sync()).rejects.toMatchObject(forMilk);
  });
});

describe('closing a replica in memory', () => {
  test('throws a rejection that arrives while it delivers', async () => {
    const { ann, home } = await start();
    home.mutate.add({ id: 'milk' });
    ann.goOnline();
    await expect(ann.close()).rejects.toMatchObject(forMilk);
    await expect(ann.open('home')).rejects.toMatchObject({ code: 'replica-closed' });
  });

  test('throws a rejection from before a sync, which only an undo stack has seen', async () => {
    const { ann, home } = await start();
    undoStack(home);
    const milk = home.mutate.add({ id: 'milk' });
    ann.goOnline();
    await untilNothingPends(home);
    await milk.until('saved');
    await ann.sync();

    await expect(ann.close()).rejects.toMatchObject(forMilk);
  });

  test.each([
    ['throws an unread', false], ['is quiet about a read', true],
  ])('%s rejection in a space that has left the memory', async (_, isRead) => {
    const { ann, home } = await start();
    home.mutate.add({ id: 'milk' });
    ann.goOnline();
    await untilNothingPends(home);
    if (isRead) expect(home.conflicts).toHaveLength(1);
    home.close();
    await expect.poll(() => home.health.csn).toBe(0);

    if (isRead) await ann.close();
    else await expect(ann.close()).rejects.toMatchObject(forMilk);
  });

  test.each(['committed', 'decided', 'outcome', 'conflicts'] as const)('throws only the rejection that `%s` has not shown', async (way) => {
    const { ann, home } = await start();
    const seen = home.mutate.add({ id: 'milk' });
    ann.goOnline();
    await untilNothingPends(home);
    if (way === 'committed') await expect(seen.until(way)).rejects.toThrow();
    if (way === 'decided') await seen.until(way);
    if (way === 'outcome') expect(seen.outcome).toEqual(TAKEN);
    if (way === 'conflicts') expect(home.conflicts).toHaveLength(1);
    const unseen = home.mutate.add({ id: 'milk' });

    await expect(ann.close()).rejects.toMatchObject({ rejected: [{ id: unseen.id }] });
  });

  test('lists its unread rejections along with the unsent work', async () => {
    const { ann, home } = await start();
    home.mutate.add({ id: 'milk' });
    ann.goOnline();
    await untilNothingPends(home);
    ann.goOffline();
    home.mutate.add({ id: 'tea' });

    await expect(ann.close()).rejects
      .toMatchObject({ code: 'close-unsaved', unconfirmed: { updates: 1 }, rejected: [rejectedMilk] });
  });
});

test('closing a replica on a disk is quiet, because the disk keeps work and rejections', async () => {
  const { stage, ann, home } = await start((on) => ({ storage: file(on.path('ann')) }));
  home.mutate.add({ id: 'milk' });
  ann.goOnline();
  await untilNothingPends(home);
  ann.goOffline();
  home.mutate.add({ id: 'tea' });

  await ann.close();

  const again = await stage.device('ann', { storage: file(stage.path('ann')), offline: true });
  const { conflicts, health } = await again.open('home');
  expect([conflicts.length, health.pending]).toEqual([1, 1]);
});
