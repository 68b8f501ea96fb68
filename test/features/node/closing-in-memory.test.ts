/** A replica in memory delivers its work when it is closed, or says how much is lost. */
import { files } from '@oxbow/sdk/files';
import { memory, openReplica, OxbowError, server, type Clock, type Storage } from '@oxbow/sdk/node';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { systemClock } from '../../../packages/sdk/src/drivers/system-clock.js';
import { systemEntropy } from '../../../packages/sdk/src/drivers/system-entropy.js';
import { Stage } from '../../shared/stage/stage.js';
import { addTasks, app, idsOnServer } from './task-app.js';

const lost = (updates: number, cause: string) =>
  ({ code: 'close-unsaved', unconfirmed: { updates, files: 0 }, cause: { code: cause } });

/** No timer of a quarter of a second or more ever ends, so a `close` that needs one would hang. */
const withoutLongTimers: Clock = {
  ...systemClock, after: (ms, task) => (ms < 250 ? systemClock.after(ms, task) : () => undefined),
};
const impatient = { virtual: { clock: withoutLongTimers, entropy: systemEntropy } };

describe('closing a replica in memory', () => {
  test('delivers the updates and files of closed spaces over a connection that is still being made', async () => {
    const stage = await Stage.start(app);
    const ann = await stage.device('ann', { link: await stage.link({ roundTripMs: 100 }) });
    await addTasks(ann, 'home', 'milk', 'tea');
    const work = await ann.open('work', { wait: false });
    const photo = await files(work).add(new Blob(['a photo']));
    const receipt = work.mutate.add({ id: 'report', photo });
    const closed = ann.close();
    expect(() => work.mutate.add({ id: 'late' })).toThrow('closed');
    await closed;
    expect(receipt.stage).toBe('committed');
    expect(stage.reports).toEqual([]);
    expect(await idsOnServer(stage, 'home')).toEqual(['milk', 'tea']);
    const bobs = await (await stage.device('bob')).open('work');
    await bobs.read(() => undefined);
    expect(files(bobs).state(photo).server).toBe('stored');
  });

  test('goes on over a link that breaks again and again', async () => {
    const stage = await Stage.start(app);
    const link = await stage.link({ cutEveryBytes: 30_000 });
    const ann = await stage.device('ann', { link });
    await addTasks(ann, 'home', ...Array.from({ length: 300 }, () => crypto.randomUUID()));
    await ann.close();
    expect(link.cuts).toBeGreaterThan(0);
    expect(await idsOnServer(stage, 'home')).toHaveLength(300);
  });

  test('fails with the count without waiting if the server is down', async () => {
    const stage = await Stage.start(app);
    await stage.stop();
    const ann = await stage.device('ann', impatient);
    await addTasks(ann, 'home', 'milk', 'tea');
    await expect(ann.close()).rejects
      .toMatchObject({ ...lost(2, 'not-connected'), message: expect.stringMatching(/2 updates.*ECONNREFUSED/) });
  });

  test('fails with the count without waiting if the server refuses the token', async () => {
    const stage = await Stage.start(app, { server: { auth: { authorize: () => undefined } } });
    const ann = await stage.device('ann', impatient);
    await addTasks(ann, 'home', 'milk');
    await expect(ann.close()).rejects.toMatchObject(lost(1, 'token-invalid'));
  });

  test('delivers what it may, and fails for the work in a forbidden space', async () => {
    const stage = await Stage.start(app, { rightsOf: () => ({ home: 'rw' }) });
    const ann = await stage.device('ann');
    await addTasks(ann, 'secret', 'plan');
    await addTasks(ann, 'home', 'milk');
    await expect(ann.close()).rejects.toMatchObject(lost(1, 'forbidden'));
    expect(await idsOnServer(stage, 'home')).toEqual(['milk']);
  });

  test("gives up on a server that doesn't answer, even while the commits of others arrive", async () => {
    const stage = await Stage.start(app);
    const bobs = await (await stage.device('bob')).open('home');
    const plain = server(stage.url, { token: 'ann' });
    const ann = await openReplica({
      app, storage: memory(),
      sync: [{
        ...plain,
        connect: (events, address) => plain.connect({
          ...events,
          opened: (link) => events.opened({
            ...link, send: (frame) => void (frame.startsWith('{"kind":"updates"') || link.send(frame)),
          }),
        }, address),
      }],
    });
    await addTasks(ann, 'home', 'milk');
    const writing = setInterval(() => bobs.mutate.add({ id: crypto.randomUUID() }), 100);
    await expect(ann.close().finally(() => clearInterval(writing))).rejects
      .toMatchObject({ code: 'close-unsaved', unconfirmed: { updates: 1 } });
  });

  test('gives up in real time while a test fakes the timers', async () => {
    const sync = [server('ws://127.0.0.1:1/sync', { token: () => new Promise<string>(() => undefined) })];
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const ann = await openReplica({ app, storage: memory(), sync });
    (await ann.open('home', { wait: false })).mutate.add({ id: 'milk' });

    await expect(ann.close()).rejects.toMatchObject({ code: 'close-unsaved', unconfirmed: { updates: 1 } });
  });

  test('fails after goOffline without waiting, and still closes the store', async () => {
    const stage = await Stage.start(app);
    const storage = memory();
    const ann = await stage.device('ann', { storage, ...impatient });
    ann.goOffline();
    await addTasks(ann, 'home', 'milk');

    await expect(ann.close()).rejects.toMatchObject(lost(1, 'offline'));

    await expect(ann.close()).rejects.toMatchObject({ code: 'close-unsaved' });
    await ann.close({ discard: true });
    await stage.device('ann', { storage, offline: true });
    expect(await idsOnServer(stage, 'home')).toEqual([]);
  });

  test('with `discard` delivers what it may, and gives up the rest', async () => {
    const stage = await Stage.start(app, { rightsOf: () => ({ home: 'rw' }) });
    const ann = await stage.device('ann');
    await addTasks(ann, 'secret', 'plan');
    await addTasks(ann, 'home', 'milk', 'milk');

    await ann.close({ discard: true });

    await ann.close();
    expect(await idsOnServer(stage, 'home')).toEqual(['milk']);
  });

  test('is quiet if the replica has nobody to send its work to', async () => {
    const alone = await openReplica({ app, storage: memory(), ...impatient });
    await addTasks(alone, 'home', 'milk', 'milk');
    await expect(alone.close()).resolves.toBeUndefined();
  });

  test('fails even without a server if memory has only replaced a disk', async () => {
    const storage: Storage = {
      open: (done) => queueMicrotask(() => done({ ok: false, error: new OxbowError('store-unavailable', 'No disk.') })),
    };
    const alone = await openReplica({ app, storage, onReport() {} });
    await addTasks(alone, 'home', 'milk');
    await expect(alone.close()).rejects.toMatchObject(lost(1, 'not-connected'));
  });
});
