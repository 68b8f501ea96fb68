/** A replica in memory delivers its work when it is closed, or says how much is lost. */
import { files } from '@oxbow/sdk/files';
import { memory, openReplica, server, type Clock, type OxbowError } from '@oxbow/sdk/node';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { systemClock } from '../../../packages/sdk/src/drivers/system-clock.js';
import { systemEntropy } from '../../../packages/sdk/src/drivers/system-entropy.js';
import { Stage } from '../../shared/stage/stage.js';
import { addTasks, app, idsOnServer, type Tasks } from './task-app.js';

const losses = (stage: Stage<Tasks>): OxbowError[] =>
  stage.reports.map(({ error }) => error).filter(({ code }) => code === 'close-unsaved');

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
    const work = await ann.open('work');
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
    expect(losses(stage)).toEqual([]);
    expect(await idsOnServer(stage, 'home')).toHaveLength(300);
  });

  test('reports the count without waiting if the server is down', async () => {
    const stage = await Stage.start(app);
    await stage.stop();
    const ann = await stage.device('ann', impatient);
    await addTasks(ann, 'home', 'milk', 'tea');
    await ann.close();
    expect(losses(stage)).toMatchObject([
      { message: expect.stringMatching(/2 updates.*ECONNREFUSED/), cause: { code: 'not-connected' } },
    ]);
  });

  test('reports the count without waiting if the server refuses the token', async () => {
    const stage = await Stage.start(app, { server: { auth: { authorize: () => undefined } } });
    const ann = await stage.device('ann', impatient);
    await addTasks(ann, 'home', 'milk');
    await ann.close();
    expect(losses(stage)).toMatchObject([{ cause: { code: 'token-invalid' } }]);
  });

  test('delivers what it may, and reports the work in a forbidden space', async () => {
    const stage = await Stage.start(app, { rightsOf: () => ({ home: 'rw' }) });
    const ann = await stage.device('ann');
    await addTasks(ann, 'secret', 'plan');
    await addTasks(ann, 'home', 'milk');
    await ann.close();
    expect(losses(stage)).toMatchObject([
      { message: expect.stringContaining('1 update.'), cause: { code: 'forbidden' } },
    ]);
    expect(await idsOnServer(stage, 'home')).toEqual(['milk']);
  });

  test("gives up on a server that doesn't answer, even while the commits of others arrive", async () => {
    const stage = await Stage.start(app);
    const bobs = await (await stage.device('bob')).open('home');
    const plain = server(stage.url, { token: 'ann' });
    const reports: OxbowError[] = [];
    const ann = await openReplica({
      app, storage: memory(), onReport: (error) => reports.push(error),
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
    await ann.close().finally(() => clearInterval(writing));
    expect(reports).toMatchObject([{ code: 'close-unsaved', message: expect.stringContaining('1 update.') }]);
  });

  test('gives up in real time while a test fakes the timers', async () => {
    const reports: OxbowError[] = [];
    const sync = [server('ws://127.0.0.1:1/sync', { token: () => new Promise<string>(() => undefined) })];
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const ann = await openReplica({ app, storage: memory(), sync, onReport: (error) => reports.push(error) });
    (await ann.open('home')).mutate.add({ id: 'milk' });

    await ann.close();

    expect(reports).toMatchObject([{ code: 'close-unsaved', message: expect.stringContaining('1 update.') }]);
  });

  test('is quiet without a server and after goOffline', async () => {
    const stage = await Stage.start(app);
    const onReport = (error: OxbowError) => stage.reports.push({ user: 'ann', error });
    const alone = await openReplica({ app, storage: memory(), onReport, ...impatient });
    const offline = await stage.device('ann', impatient);
    offline.goOffline();
    for (const replica of [alone, offline]) {
      await addTasks(replica, 'home', 'milk');
      await replica.close();
    }
    expect(stage.reports).toEqual([]);
    expect(await idsOnServer(stage, 'home')).toEqual([]);
  });
});
