/**
 * How many frames a write and an idle link cost, and how soon a broken link is noticed. A real
 * server and real replicas run in virtual time.
 */
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { memory, memoryTransport, openReplica, type Transport } from '@oxbow/sdk';
import { server as socketServer } from '@oxbow/sdk/node';
import type { Clock } from '../../../packages/sdk/src/drivers/clock.js';
import { seededEntropy } from '../../../packages/sdk/src/host/testing/manual-clock.js';
import { VirtualClock } from '../../../packages/server/src/app-tests/virtual-clock.js';
import { createVerifier } from '../../../packages/server/src/drivers/tokens/auth.js';
import { servePage, type PageServer } from '../../../packages/server/src/in-page/engine/page-server.js';
import { PageStore, type Done } from '../../../packages/server/src/in-page/engine/page-store.js';
import { SEED } from '../../chance.js';
import { notes as app } from '../../product/e2e/notes-app.js';

const TODAY = socketServer('ws://127.0.0.1/').features;
const RELEASED = ['deflate'];

interface DeviceOptions {
  readonly features?: Transport['features'];
  /** Its timers run only once a minute, as in a tab that Chromium has throttled. */
  readonly isHidden?: boolean;
  /** A proxy closes the link if no frame has passed for this time. */
  readonly proxyIdleMs?: number;
  /** The speed towards the device. A frame that is still on its way ends with the link. */
  readonly charsPerMs?: number;
}

interface Passed {
  readonly atMs: number;
  readonly to: 'client' | 'server';
  readonly kind: string;
  readonly code?: string;
}

const promised = <T>(call: (done: Done<T>) => void): Promise<T> =>
  new Promise((resolve, reject) => call((end) => (end.ok ? resolve(end.value) : reject(end.error))));

async function startWorld() {
  const [clock, entropy] = [new VirtualClock(), seededEntropy(SEED)];
  const store = await promised<PageStore>((done) => PageStore.open(memory(), done));
  await promised<void>((done) => store.begin({ history: 'h' }, done));
  const verifier = createVerifier({ authorize: () => ({ user: 'ann', spaces: { '*': 'rw' }, expiresAtMs: clock.now() + 3_600_000 }) });
  const server = await clock.during(new Promise<PageServer>((resolve, failed) => {
    const started: PageServer = servePage(
      { app, store, clock, verifier, certifier: undefined }, { ready: () => resolve(started), failed, troubled: failed });
  }));
  const frames: Passed[] = [];

  async function pass(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second++) await clock.nextSecond();
  }

  async function device({ features = TODAY, isHidden = false, proxyIdleMs, charsPerMs }: DeviceOptions = {}) {
    const wire = { links: 0, loses: (_frame: Passed): boolean => false };
    const transport = memoryTransport({
      clock, token: 'ann',
      accept: (link) => {
        wire.links += 1;
        let stopProxy = (): void => undefined;
        const carry = (to: Passed['to'], deliver: (text: string) => void) => (text: string): void => {
          const frame: Passed = { ...JSON.parse(text), to, atMs: clock.now() };
          frames.push(frame);
          stopProxy();
          if (proxyIdleMs !== undefined) stopProxy = clock.after(proxyIdleMs, () => link.close());
          if (!wire.loses(frame)) deliver(text);
        };
        let freeAtMs = 0;
        const toClient = (text: string): void => {
          if (charsPerMs === undefined) return link.send(text);
          freeAtMs = Math.max(freeAtMs, clock.now()) + Math.floor(text.length / charsPerMs);
          clock.after(freeAtMs - clock.now(), () => link.send(text));
        };
        const events = server.accept({ send: carry('client', toClient), close: () => link.close() });
        return { opened: () => undefined, closed: events.closed, received: carry('server', events.received) };
      },
    });
    let isThrottled = false;
    const throttled: Clock = {
      now: () => clock.now(),
      soon: (task) => clock.soon(task),
      after: (ms, task) => clock.after(isThrottled ? ms + (60_000 - (clock.now() + ms) % 60_000) : ms, task),
    };
    const replica = await clock.during(openReplica({
      app, user: 'ann', dev: false, storage: memory(), sync: [{ ...transport, features }], onReport: () => undefined,
      virtual: { clock: throttled, entropy },
    }));
    onTestFinished(() => clock.during(replica.close({ discard: true })));
    const space = await clock.during(replica.open('team'));
    await pass(2);
    isThrottled = isHidden;
    let written = 0;
    const write = (text = 'a'): void => void space.mutate.write({ id: `${written++}`, text });
    return { wire, write, count: () => space.query((tx) => tx.note.all().length) };
  }

  return { clock, frames, pass, device };
}

const SECONDS = 240;

/** All frames on the links of a writer and nine readers, for a write every so many seconds. */
async function framesIn(everySeconds: number | undefined, features: Transport['features']): Promise<number> {
  const { frames, pass, device } = await startWorld();
  const writer = await device({ features });
  const readers = [];
  while (readers.length < 9) readers.push(await device({ features }));
  await pass(1);
  frames.length = 0;
  for (let second = 0; second < SECONDS; second++) {
    if (everySeconds !== undefined && second % everySeconds === 0) writer.write();
    await pass(1);
  }
  for (const reader of readers) expect(reader.count()).toBe(SECONDS / (everySeconds ?? Infinity));
  return frames.length;
}

describe('one write with nine readers', () => {
  test.each([1, 3, 5])('costs at most 20 frames, heartbeats included, with a write every %i s', async (seconds) => {
    const perWrite = await framesIn(seconds, TODAY) / (SECONDS / seconds);
    expect(perWrite).toBeLessThanOrEqual(20);
  });

  test.each([10, 60, 240])('adds only its 11 frames with data and one ack to the heartbeats, with a write every %i s', async (seconds) => {
    const added = await framesIn(seconds, TODAY) - await framesIn(undefined, TODAY);
    expect(added / (SECONDS / seconds)).toBe(12);
  });

  test('costs more than 30 frames on links that are not quiet', async () => {
    expect(await framesIn(5, RELEASED) / (SECONDS / 5)).toBeGreaterThan(30);
  });
});

test('a client that does not ask for a quiet link gets no ping, and a confirmation within 10 s', async () => {
  const { frames, pass, device } = await startWorld();
  const { write } = await device({ features: RELEASED });
  frames.length = 0;
  write();
  const kinds = (): string[] => frames.filter(({ to }) => to === 'client').map(({ kind }) => kind);
  await pass(11);
  expect(kinds()).toContain('opened');
  await pass(120);
  expect(kinds()).not.toContain('ping');
});

describe.each([['a visible tab', false], ['a hidden tab', true]])('behind a proxy that closes after 30 idle seconds, %s', (_what, isHidden) => {
  test('keeps its link while nothing happens', async () => {
    const { pass, device } = await startWorld();
    const { wire } = await device({ isHidden, proxyIdleMs: 30_000 });
    await pass(300);
    expect(wire.links).toBe(1);
  });

  test('keeps its link and acknowledges in time, whenever a commit comes', async () => {
    const { pass, device } = await startWorld();
    const [writer, reader] = [await device(), await device({ isHidden, proxyIdleMs: 30_000 })];
    const pauses = [1, 2, 7, 13, 19, 23, 29, 37, 53, 71, 97];
    for (const seconds of pauses) {
      writer.write();
      await pass(seconds);
    }
    expect([reader.wire.links, reader.count()]).toEqual([1, pauses.length]);
  });
});

test('much data is acknowledged within a second', async () => {
  const { frames, pass, device } = await startWorld();
  const [writer] = [await device(), await device()];
  frames.length = 0;
  writer.write('a'.repeat(20_000));
  await pass(2);
  expect(frames.filter(({ kind, to }) => kind === 'ack' && to === 'server')).toHaveLength(2);
});

test.each([40, 60, 100])('a frame that takes %i s on a slow network arrives, and the client stops reconnecting', async (seconds) => {
  const { pass, device } = await startWorld();
  const [writer, reader] = [await device(), await device({ charsPerMs: 2 })];
  await pass(19);
  // The commit has the text twice: in the row, and in the arguments.
  writer.write('a'.repeat(seconds * 1_000));
  await pass(480);
  const { links } = reader.wire;
  await pass(240);
  expect([reader.count(), reader.wire.links]).toEqual([1, links]);
});

describe('on a quiet link that breaks silently', () => {
  test.each([['an idle client', 45, false], ['a client with a pending update', 30, true]])(
    '%s connects again within %i s', async (_who, seconds, writes) => {
      const { pass, device } = await startWorld();
      const { wire, write } = await device();
      await pass(21);
      wire.loses = () => wire.links === 1;
      if (writes) write();
      await pass(seconds + 1);
      expect(wire.links).toBe(2);
    });

  test('a client connects again within 35 s even in the middle of a large update', async () => {
    const { pass, device } = await startWorld();
    const { wire, write } = await device();
    // The code for slices is loaded in the background.
    await vi.dynamicImportSettled();
    wire.loses = () => wire.links === 1;
    write('a'.repeat(900_000));
    await pass(36);
    expect(wire.links).toBe(2);
  });

  test('the server gives up 30 s after a commit that is not acknowledged', async () => {
    const { frames, pass, device } = await startWorld();
    const [writer, reader] = [await device(), await device()];
    reader.wire.loses = ({ to }) => to === 'server' && reader.wire.links === 1;
    writer.write();
    await pass(31);
    expect(frames.filter(({ kind }) => kind === 'fail')).toMatchObject([{ code: 'link-stalled' }]);
  });

  test('the server gives up after 120 s if the client still sends pings, but does not acknowledge a long frame', async () => {
    const { frames, pass, device } = await startWorld();
    const [writer, reader] = [await device(), await device()];
    reader.wire.loses = ({ to, kind }) => to === 'server' && kind === 'ack';
    writer.write('a'.repeat(20_000));
    await pass(119);
    expect(frames.filter(({ kind }) => kind === 'fail')).toEqual([]);
    await pass(2);
    expect(frames.filter(({ kind }) => kind === 'fail')).toMatchObject([{ code: 'link-stalled' }]);
  });

  test('a commit that was lost all the same arrives within 35 s', async () => {
    const { pass, device } = await startWorld();
    const [writer, reader] = [await device(), await device()];
    reader.wire.loses = ({ kind }) => kind === 'commits';
    writer.write();
    await pass(1);
    reader.wire.loses = () => false;
    await pass(34);
    expect(reader.count()).toBe(1);
  });
});
