/**
 * The starter's copy of a guest's work, stopped at each of its steps. guest-life.ts does the same
 * in a browser, where a test cannot choose the step.
 */
import 'fake-indexeddb/auto';
import { join } from 'node:path';
import { indexedDb, openReplica } from '@oxbow/sdk';
import { files } from '@oxbow/sdk/files';
import { openText, textOf } from '@oxbow/sdk/text';
import { foundWorkspace, homeSpace, workspaceSpace } from '@oxbow/sdk/workspaces';
import { expect, onTestFinished, test, vi } from 'vitest';
import app from '../../../packages/create-oxbow/template/src/app/app.js';
import { rightsOf, teamSpace } from '../../../packages/create-oxbow/template/src/app/base.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';

// The types of these modules need packages that only an app from the template has.
const GUEST = join(import.meta.dirname, '../../../packages/create-oxbow/template/src/guest');
const { keepGuestWork } = await import(join(GUEST, 'keep-work.ts'));
const { storedGuest, storeGuest } = await import(join(GUEST, 'guest.ts'));

const PHOTO = new TextEncoder().encode('a photo of the hall');
const NOTES = 'For 40 people. ';
const USER = { id: 'ann', name: 'Ann' };
const storage = () => indexedDb(`${app.name}-guest`);

/** Ann has an account, and has also worked as a guest on this device. */
async function start(changeMore = async (_guest: Awaited<ReturnType<typeof openGuest>>) => {}) {
  const items = new Map<string, string>();
  vi.stubGlobal('window', globalThis);
  vi.stubGlobal('localStorage', {
    getItem: (key: string) => items.get(key) ?? null, setItem: items.set.bind(items), removeItem: items.delete.bind(items),
  });
  onTestFinished(() => void vi.unstubAllGlobals());
  vi.stubGlobal('reportError', (error: unknown) => expect.unreachable(String(error)));
  vi.stubGlobal('indexedDB', new IDBFactory());
  storeGuest({ id: 'guest', secret: '' });
  const guest = await openGuest();
  const { id } = foundWorkspace(await guest.open(homeSpace('guest')), { name: 'Party', memberName: 'Guest' });
  const team = await guest.open(teamSpace(id));
  for (const job of ['hall', 'mistake', 'cake']) team.mutate.add({ id: job, title: job });
  team.mutate.remove({ id: 'mistake' });
  team.mutate.move({ id: 'cake', before: 'hall' });
  team.mutate.take({ id: 'hall' });
  team.mutate.attach({ id: 'hall', attachment: { file: await files(team).add(PHOTO), name: 'hall.jpg' } });
  for (const job of ['cake', 'hall']) {
    const text = openText(team, 'describe', job);
    text.splice(0, 0, NOTES);
    text.close();
  }
  team.mutate.edit({ id: 'hall', from: {}, to: { due: '2030-05-01', helper: 'guest' } });
  team.mutate.addShift({ id: 'early', job: 'hall', hours: 2, days: ['Sat'] });
  team.mutate.setDone({ id: 'hall', isDone: true });
  await changeMore(guest);
  await guest.close({ discard: true });
  const stage = await Stage.start(app, { rightsOf });
  const replica = await stage.device('ann');
  return { stage, session: { user: USER, replica, home: await replica.open(homeSpace('ann')) } };
}

const openGuest = () => openReplica({ app, user: 'guest', storage: storage() });
const guestsStores = async () => (await indexedDB.databases()).filter(({ name }) => name?.startsWith(`oxbow/${app.name}-guest`));

test('a copy that is stopped again and again is finished later, and adds each part once', async () => {
  const { stage, session } = await start();
  const { replica } = session;
  // The first attempt stops at its first mutation, and each later one at its second.
  let callsLeft = 0;
  const open = replica.open.bind(replica);
  vi.spyOn(replica, 'open').mockImplementation(async (name) => {
    const space = await open(name);
    const mutate = Object.entries(space.mutate).map(([mutation, call]) => [mutation, (args: never) => {
      if (callsLeft-- === 0) throw new Error('The page is closed.');
      return call(args);
    }]);
    return new Proxy(space, {
      get: (target, key) => (key === 'mutate' ? Object.fromEntries(mutate) : bound(target, key)),
    });
  });
  let failures = 0;
  while (storedGuest() !== null) {
    callsLeft = Math.min(failures, 1);
    await keepGuestWork(session).catch(async (error: Error) => {
      expect([error.message, (await guestsStores()).length > 0]).toEqual(['The page is closed.', true]);
      failures++;
    });
  }
  expect(failures).toBeGreaterThanOrEqual(4);
  expect(await guestsStores()).toEqual([]);

  await expect.poll(() => replica.health.files?.unsynced, PATIENT).toBe(0);
  const laptop = await stage.device('ann');
  const workspaces = await (await laptop.open(homeSpace('ann'))).read((tx) => tx.workspace.all());
  expect(workspaces).toMatchObject([{ name: 'Party (from guest)' }]);
  const team = await laptop.open(teamSpace(workspaces[0]?.id ?? ''));
  const jobs = await team.read((tx) => tx.job.index('byRank').all().map((job) => ({ ...job, text: textOf(tx.description, job.id) })));
  expect(jobs).toMatchObject([{ id: 'cake', owner: null, text: NOTES }, { id: 'hall', owner: 'ann', text: NOTES }]);
  expect(jobs[1]).toMatchObject({ due: '2030-05-01', helper: 'ann', isDone: true });
  expect(team.query((tx) => tx.shift.all())).toEqual([{ id: 'early', job: 'hall', hours: 2, days: ['Sat'] }]);
  expect(await files(team).bytes(jobs[1]?.attachment?.file ?? '')).toEqual(PHOTO);
});

function bound(target: object, key: string | symbol): unknown {
  const value: unknown = Reflect.get(target, key);
  return typeof value === 'function' ? value.bind(target) : value;
}

test('the guest keeps their store if it has rows that the copy would leave out', async () => {
  const { session } = await start(async (guest) => {
    (await guest.open(homeSpace('guest'))).mutate.add({ id: 'diary', title: 'Not in a workspace' });
  });
  await expect(keepGuestWork(session)).rejects.toThrow('does not copy the table “job”');
  expect([storedGuest()?.id, session.home.pending()]).toEqual(['guest', []]);
  expect(await guestsStores()).not.toEqual([]);
});

test('the guest keeps their store if the copy still has their ID', async () => {
  const { session } = await start(async (guest) => {
    const [workspace] = (await guest.open(homeSpace('guest'))).query((tx) => tx.workspace.all());
    // The copy takes titles as they are, like a field that somebody has forgotten to translate.
    (await guest.open(teamSpace(workspace?.id ?? ''))).mutate.add({ id: 'paid', title: 'guest' });
  });
  await expect(keepGuestWork(session)).rejects.toThrow('leaves the guest’s ID in the table “job”');
  expect(await guestsStores()).not.toEqual([]);
});

test('the copy waits for a tab that still has the store of the guest', async () => {
  const { session } = await start();
  const tab = await openGuest();
  await expect(keepGuestWork(session)).rejects.toMatchObject({ code: 'store-in-use' });
  await tab.close({ discard: true });
  await keepGuestWork(session);
  expect(storedGuest()).toBe(null);
});

test('a guest who has signed up gets their name, even if the list of members has not arrived yet', async () => {
  const { stage, session } = await start();
  storeGuest({ id: 'ann', secret: '' });
  const laptop = await stage.device('ann');
  const { id, receipt } = foundWorkspace(await laptop.open(homeSpace('ann')), { name: 'Party', memberName: 'Guest' });
  await receipt.until('decided');
  await session.home.read(() => undefined);
  await keepGuestWork(session);
  const people = await laptop.open(workspaceSpace(id));
  await expect.poll(() => people.query((tx) => tx.member.get('ann')?.name), PATIENT).toBe('Ann');
});
