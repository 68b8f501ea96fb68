/** `replica.sync`, with a real server. */
import { files } from '@oxbow/sdk/files';
import { file, memory, openReplica, OxbowError, server, tabs, type Transport } from '@oxbow/sdk/node';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { systemClock } from '../../../packages/sdk/src/drivers/system-clock.js';
import { systemEntropy } from '../../../packages/sdk/src/drivers/system-entropy.js';
import { Obstacles } from '../../../packages/sdk/src/features/stored-spaces/sync-obstacles.js';
import { Backoff } from '../../../packages/sdk/src/protocol/data/backoff.js';
import { Reads } from '../../../packages/sdk/src/replica/links/reads.js';
import { Session } from '../../../packages/sdk/src/replica/links/session.js';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { app as cards } from '../spaces/cards-app.js';
import { Stage } from '../../shared/stage/stage.js';
import { addTasks, app, idsOnServer, type Tasks } from './task-app.js';

const incomplete = (code: string, message = '') =>
  ({ code: 'sync-incomplete', cause: { code }, message: expect.stringContaining(message) });

describe('sync', () => {
  test('sends the updates and files of an earlier run in closed spaces, and throws the rejections', async () => {
    const stage = await Stage.start(app);
    const bob = await stage.device('bob');
    await addTasks(bob, 'home', 'milk');
    await bob.sync();
    const storage = file(stage.path('ann'));
    const earlier = await stage.device('ann', { storage, offline: true });
    await addTasks(earlier, 'home', 'milk', 'tea');
    const work = await earlier.open('work');
    const photo = await files(work).add(new Blob(['a photo']));
    work.mutate.add({ id: 'report', photo });
    await earlier.close();

    const ann = await stage.device('ann', { storage });
    await expect(ann.sync()).rejects.toMatchObject({
      code: 'update-rejected',
      rejected: [{ space: 'home', name: 'add', args: { id: 'milk' }, outcome: { kind: 'rejected', code: 'taken' } }],
    });
    await ann.sync();
    await ann.close();
    expect(await idsOnServer(stage, 'home')).toEqual(['milk', 'tea']);
    expect(files(await bob.open('work', { wait: false })).state(photo).server).toBe('missing');
    await bob.sync();
    expect(files(await bob.open('work')).state(photo).server).toBe('stored');
  });

  test('ends although the program keeps writing', async () => {
    const stage = await Stage.start(app);
    const ann = await stage.device('ann', { link: await stage.link({ roundTripMs: 40 }) });
    const home = await ann.open('home');
    const first = home.mutate.add({ id: 'first' });
    const writing = setInterval(() => home.mutate.add({ id: crypto.randomUUID() }), 2);
    await ann.sync().finally(() => clearInterval(writing));
    expect(first.stage).toBe('committed');
  });

  test('fails with the reason while the server is down, and connects at once when it is back', async () => {
    const stage = await Stage.start(app);
    await stage.stop();
    const ann = await stage.device('ann');
    await addTasks(ann, 'home', 'milk', 'tea');
    await expect(ann.sync()).rejects.toMatchObject(incomplete('not-connected', '2 updates'));
    await expect(ann.sync({ timeoutMs: 300 })).rejects.toMatchObject(incomplete('not-connected', 'ECONNREFUSED'));
    await stage.restart();
    await ann.sync();
    expect(await idsOnServer(stage, 'home')).toEqual(['milk', 'tea']);
  });

  test('with a timeout waits for a server that starts later', async () => {
    const stage = await Stage.start(app);
    await stage.stop();
    const ann = await stage.device('ann');
    await addTasks(ann, 'home', 'milk');
    const synced = ann.sync({ timeoutMs: 120_000 });
    await expect(ann.sync()).rejects.toMatchObject(incomplete('not-connected'));
    await stage.restart();
    await synced;
  });

  test('waits for a server that asks it to come back later', async () => {
    const stage = await Stage.start(app);
    const plain = server(stage.url, { token: 'ann' });
    let refusals = 0;
    const busyOnce: Transport = {
      ...plain,
      connect: (events, address) => plain.connect({
        ...events,
        received: (frame) => events.received(
          refusals++ > 0 ? frame : JSON.stringify({ kind: 'fail', code: 'busy', message: 'Later.', retryMs: 50 })),
      }, address),
    };
    const ann = await openReplica({ app, storage: memory(), sync: [busyOnce], offline: true });
    onTestFinished(() => ann.close({ discard: true }));
    await addTasks(ann, 'home', 'milk');
    ann.goOnline();
    await ann.sync();
    expect(refusals).toBeGreaterThan(1);
  });

  test('waits for a server that closes a connection because it is still starting', async () => {
    const stage = await Stage.start(app);
    const plain = server(stage.url, { token: 'ann' });
    let attempts = 0;
    const startingOnce: Transport = {
      ...plain,
      connect(events, address) {
        if (attempts++ > 0) return plain.connect(events, address);
        const timer = setTimeout(() => events.closed('code 4000: server-starting'), 300);
        return () => clearTimeout(timer);
      },
    };
    const ann = await openReplica({ app, storage: memory(), sync: [startingOnce], offline: true });
    onTestFinished(() => ann.close({ discard: true }));
    await addTasks(ann, 'home', 'milk');
    ann.goOnline();
    await ann.sync();
    expect(attempts).toBeGreaterThan(1);
  });

  test('names a refused token, and succeeds as soon as the server accepts it', async () => {
    let isKnown = false;
    const authorize = (user = '') => (isKnown ? { user, spaces: ['home'] } : undefined);
    const stage = await Stage.start(app, { server: { auth: { authorize } } });
    const ann = await stage.device('ann');
    await addTasks(ann, 'home', 'milk');
    await expect(ann.sync()).rejects.toMatchObject(incomplete('token-invalid', '1 update.'));
    isKnown = true;
    await ann.sync();
  });

  test('names a missing right after it has sent the work of the other spaces', async () => {
    const stage = await Stage.start(app, { rightsOf: () => ({ home: 'rw' }) });
    const ann = await stage.device('ann');
    await addTasks(ann, 'secret', 'plan');
    await addTasks(ann, 'home', 'milk');
    await expect(ann.sync()).rejects.toMatchObject(incomplete('forbidden', '1 update.'));
    expect(await idsOnServer(stage, 'home')).toEqual(['milk']);
  });

  test('goes on until a file that may not follow its row is reported', async () => {
    const stage = await Stage.start(cards, { rightsOf: () => ({ home: 'rw', inbox: 'w' }) });
    const ann = await stage.device('ann');
    const home = await ann.open('home');
    home.mutate.put({ id: 'report', title: await files(home).add(new Blob(['a photo'])) });
    await ann.sync();
    home.mutate.move({ id: 'report', to: 'inbox' });
    await ann.sync();
    expect(stage.reports.map(({ error }) => error.code)).toContain('file-not-moved');
  });

  test('ends with its signal, its timeout or the replica while the server does not answer', async () => {
    const stage = await Stage.start(app);
    const link = await stage.link();
    const ann = await stage.device('ann', { link, storage: file(stage.path('ann')) });
    await ann.open('home');
    await ann.sync();
    link.holdsAnswers = true;
    const untilClosed = expect(ann.sync()).rejects.toMatchObject({ code: 'replica-closed' });
    await expect(ann.sync({ signal: AbortSignal.timeout(20) })).rejects.toMatchObject({ name: 'TimeoutError' });
    await expect(ann.sync({ timeoutMs: 20 })).rejects.toMatchObject(incomplete('no-progress'));
    await ann.close();
    await untilClosed;
  });

  test('fails without a server, after goOffline, and with a timeout that is no number', async () => {
    const stage = await Stage.start(app);
    const alone = await openReplica({ app, storage: memory() });
    onTestFinished(() => alone.close({ discard: true }));
    const offline = await stage.device('ann', { offline: true });
    for (const replica of [alone, offline]) await addTasks(replica, 'home', 'milk');
    await expect(alone.sync({ timeoutMs: 1e9 })).rejects.toMatchObject(incomplete('not-connected', 'has no server'));
    await expect(offline.sync({ timeoutMs: 1e9 })).rejects.toMatchObject(incomplete('offline'));
    await expect(offline.sync({ timeoutMs: NaN })).rejects.toMatchObject({ code: 'bad-argument' });
  });

  test("in a tab that isn't the leader covers the work of the other tabs", async () => {
    const stage = await Stage.start(app);
    const bob = await stage.device('bob');
    await addTasks(bob, 'home', 'milk');
    await bob.close({ discard: true });
    await stage.stop();
    const storage = memory();
    const browser = new MemoryTabs();
    const newTab = () => stage.device('ann', { storage, sync: [tabs({ driver: browser.tab(setImmediate) })] });
    const leader = await newTab();
    const follower = await newTab();
    await (await leader.open('home')).mutate.add({ id: 'milk' }).until('saved');
    await addTasks(follower, 'work', 'report');
    await expect(follower.sync()).rejects.toMatchObject(incomplete('not-connected', '2 updates'));

    const synced = expect(follower.sync({ timeoutMs: 120_000 })).rejects
      .toMatchObject({ code: 'update-rejected', rejected: [{ space: 'home', args: { id: 'milk' } }] });
    await stage.restart();
    await synced;
    expect(await idsOnServer(stage, 'work')).toEqual(['report']);
  });
});

describe('many calls of sync', () => {
  /** A replica whose questions about the newest commit are counted. */
  async function counted(stage: Stage<Tasks>, options = {}) {
    const plain = server(stage.url, { token: 'ann' });
    const counts = { questions: 0 };
    const counting: Transport = {
      ...plain,
      connect(events, address) {
        return plain.connect({
          ...events,
          opened: (link) => events.opened({
            ...link,
            send(frame) {
              if (frame.startsWith('{"kind":"barrier"')) counts.questions += 1;
              link.send(frame);
            },
          }),
        }, address);
      },
    };
    const ann = await openReplica({ app, storage: memory(), sync: [counting], onReport() {}, ...options });
    onTestFinished(() => {
      ann.goOffline();
      return ann.close({ discard: true });
    });
    return { ann, counts };
  }

  test('share their questions to the server, and each ends after its own commit', async () => {
    const { ann, counts } = await counted(await Stage.start(app));
    const spaces = await Promise.all(Array.from({ length: 50 }, (_, n) => ann.open(`customer-${n}`)));
    await ann.sync();
    counts.questions = 0;

    const stages = await Promise.all(Array.from({ length: 250 }, async (_, n) => {
      const receipt = spaces[n % 50]?.mutate.add({ id: `task-${n}` });
      await ann.sync();
      return receipt?.stage;
    }));

    expect(new Set(stages)).toEqual(new Set(['committed']));
    expect(counts.questions).toBeLessThanOrEqual(2 * 50);
  });

  test('do not share an answer that the server gave before the call', async () => {
    const stage = await Stage.start(app);
    const link = await stage.link();
    const ann = await stage.device('ann', { link });
    const home = await ann.open('home');
    const bobs = await (await stage.device('bob')).open('home');
    await ann.sync();
    link.holdsAnswers = true;
    const { up } = link.bytes;
    const early = ann.sync();
    await expect.poll(() => link.bytes.up).toBeGreaterThan(up);
    await bobs.mutate.add({ id: 'milk' }).until('decided');
    const asked = vi.spyOn(Reads.prototype, 'ask');
    onTestFinished(() => asked.mockRestore());

    const late = ann.sync();
    link.holdsAnswers = false;
    await Promise.all([early, late]);

    expect(asked).toHaveBeenCalledTimes(1);
    expect(home.query((tx) => tx.task.has('milk'))).toBe(true);
  });

  test('do not make an earlier call wait for the work of a later one', async () => {
    const stage = await Stage.start(app, { rightsOf: () => ({ home: 'rw' }) });
    const link = await stage.link();
    const ann = await stage.device('ann', { link });
    await ann.open('home');
    await ann.sync();
    link.holdsAnswers = true;
    const { up } = link.bytes;
    const early = ann.sync();
    await expect.poll(() => link.bytes.up).toBeGreaterThan(up);
    await addTasks(ann, 'secret', 'plan');
    const late = expect(ann.sync()).rejects.toMatchObject(incomplete('forbidden', '1 update.'));

    link.holdsAnswers = false;

    await early;
    await late;
  });

  test('leave nothing behind if they cannot ask the server', async () => {
    const { ann } = await counted(await Stage.start(app));
    const home = await ann.open('home');
    await ann.sync();
    const full = vi.spyOn(Reads.prototype, 'add').mockImplementation(() => {
      throw new OxbowError('too-many-reads', 'Too many.');
    });
    onTestFinished(() => full.mockRestore());
    await expect(ann.sync()).rejects.toMatchObject(incomplete('too-many-reads'));
    full.mockRestore();
    const looks = vi.spyOn(Obstacles.prototype, 'failedConnection');
    onTestFinished(() => looks.mockRestore());

    await home.mutate.add({ id: 'milk' }).until('decided');

    expect(looks).not.toHaveBeenCalled();
    await ann.sync();
  });

  test('share their attempts to connect, and let the pauses grow during an outage', async () => {
    const stage = await Stage.start(app);
    await stage.stop();
    // The date stands still, so all calls come at the same moment however slow this machine is.
    const clock = { ...systemClock, now: () => 1_800_000_000_000 };
    const { ann } = await counted(stage, { virtual: { clock, entropy: systemEntropy } });
    await (await ann.open('home')).mutate.add({ id: 'milk' }).until('saved');
    const hurries = vi.spyOn(Session.prototype, 'hurry');
    const pauses = vi.spyOn(Backoff.prototype, 'nextMs');
    const resets = vi.spyOn(Backoff.prototype, 'succeeded');
    onTestFinished(() => void vi.restoreAllMocks());
    const fail = () => expect(ann.sync({ timeoutMs: 5 })).rejects.toMatchObject({ code: 'sync-incomplete' });

    for (let call = 0; call < 20; call++) await fail();
    expect(hurries).toHaveBeenCalledTimes(1);

    await expect.poll(() => pauses.mock.contexts.length, { timeout: 30_000 }).toBeGreaterThan(0);
    resets.mockClear();
    clock.now = () => 1_800_000_002_000;
    await fail();
    expect(hurries).toHaveBeenCalledTimes(2);
    expect(resets.mock.contexts).not.toContain(pauses.mock.contexts[0]);
  });
});
