/** The server's compression of busy spaces, read by the client's two kinds of inflater. */
import { deflateRawSync, deflateSync } from 'node:zlib';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { server as pageServer } from '@oxbow/sdk';
import { testServer } from '@oxbow/server/testing';
import { defineApp, mutation, reject, table, unchecked } from '@oxbow/sdk/internal';
import { forgetHistory } from '@oxbow/sdk/backend';
import { WebSocket } from 'ws';
import { zlibReader } from '../../../packages/sdk/src/drivers/transport/inflate-node.js';
import { streamReader } from '../../../packages/sdk/src/drivers/transport/inflate.js';
import { socketTransport } from '../../../packages/sdk/src/drivers/transport/transport-websocket.js';
import { busySpacesMax } from '../../../packages/sdk/src/protocol/data/limits.js';
import { BusySpaces, DEFLATIONS_MAX, PASTS_MAX } from '../../../packages/server/src/drivers/client-links/busy-spaces.js';
import { bytesFrom, randomFor, runs } from '../../chance.js';

vi.mock('node:zlib', { spy: true });

const PATIENT = { timeout: 30_000 };

const commit = (space: string, text: string): string =>
  JSON.stringify({ kind: 'commits', space, history: 'h', entries: [{ effects: [text] }] });

class Link {
  readonly binary: Buffer[] = [];

  constructor(readonly busy = new BusySpaces()) {}

  sendBinary(bytes: string): void {
    this.binary.push(Buffer.from(bytes, 'latin1'));
  }

  /** Returns the binary frame, or undefined if the text goes as it is. */
  send(text: string, nowMs = 0): Buffer | undefined {
    return this.busy.send(this, text, nowMs) ? this.binary.at(-1) : undefined;
  }

  /** Makes the space busy. */
  warm(space: string): this {
    for (const text of ['a', 'b', 'c']) this.send(commit(space, text));
    return this;
  }
}

describe('a space on a link', () => {
  test.each([[700, 15], [2_000, 0]])('with a commit every %i ms has %i of 20 frames compressed', (gapMs, count) => {
    const link = new Link();
    const compressed = Array.from({ length: 20 }, (_, n) => n * gapMs).filter((nowMs) => {
      link.busy.sweep(nowMs);
      return link.send(commit('a', `${nowMs}`), nowMs) !== undefined;
    });
    expect(compressed).toHaveLength(count);
  });

  test('is compressed while it has three frames within a second, and keeps its past until it is calm for five', () => {
    const link = new Link();
    const isCompressed = (nowMs: number): boolean => {
      link.busy.sweep(nowMs);
      return link.send(commit('a', `${nowMs}`), nowMs) !== undefined;
    };
    expect([0, 600, 1_200, 1_500, 6_000, 11_000].map(isCompressed)).toEqual([false, false, false, true, false, false]);
    expect(link.binary.at(-1)).toEqual(Buffer.of(0));
  });

  test('costs no memory once it is calm, or the link has closed', () => {
    const busy = new BusySpaces();
    const [closed, once] = [new Link(busy).warm('a'), new Link(busy)];
    new Link(busy).warm('b');
    once.send(commit('a', 'only'));
    busy.forget(closed);
    expect(closed.binary.at(-1)).toEqual(Buffer.of(0));
    busy.sweep(4_000);
    expect(busy.isEmpty).toBe(false);
    busy.sweep(5_000);
    expect(busy.isEmpty).toBe(true);
  });

  test('has frames whose lengths do not depend on what other spaces, queries or tokens contain', () => {
    const guess = 'the password is swordfish';
    const lengthsBeside = (secret: string): unknown[] => {
      const link = new Link();
      return Array.from({ length: 10 }, (_, at) => {
        link.send(commit('private', secret));
        link.send(JSON.stringify({ kind: 'answer', space: 'public', secret }));
        link.send(JSON.stringify({ kind: 'barrier-at', space: 'public', past: secret }));
        return link.send(commit('public', at === 9 ? guess : `${at}`))?.length;
      });
    };
    expect(lengthsBeside(guess)).toEqual(lengthsBeside('something else'));
    expect(lengthsBeside(guess).at(-1)).toBeTypeOf('number');
  });

  test.each([
    ['an ended right', JSON.stringify({ kind: 'fail', space: 'a', code: 'access-ended' })],
    ['all rows after a restore or an erasure', JSON.stringify({ kind: 'transfer', space: 'a' })],
    ['a new leader', JSON.stringify({ kind: 'open', space: 'a' })],
    ['a signed erasure', JSON.stringify({ kind: 'signed-commits', space: 'a', entries: ['{"name":".erase"}'] })],
    ['an erasure in a large frame', JSON.stringify({ kind: 'commits', space: 'a', name: '.erase', more: 'x'.repeat(9_000) })],
  ])('loses its past on both sides with %s', (_what, frame) => {
    const link = new Link().warm('b').warm('a');
    expect(link.send(frame)).toBeUndefined();
    expect(link.binary.at(-1)).toEqual(Buffer.of(1));
    expect(link.send(commit('b', 'goes on'))).toBeDefined();
    expect(link.warm('a').binary.at(-1)).toEqual(new Link().warm('b').warm('a').binary.at(-1));
  });

  test('goes uncompressed while other busy spaces have all slots', () => {
    const link = new Link();
    for (let at = 0; at <= busySpacesMax; at++) link.warm(`s${at}`);
    expect(link.binary.map(([slot]) => slot)).toEqual(Array.from({ length: busySpacesMax }, (_, at) => at));
    link.send(JSON.stringify({ kind: 'leave', space: 's3' }));
    expect(link.send(commit(`s${busySpacesMax}`, 'd'))?.[0]).toBe(3);
  });
});

describe('a server', () => {
  test('compresses a frame once for all readers with the same past', () => {
    const busy = new BusySpaces();
    const links = Array.from({ length: 100 }, () => new Link(busy));
    vi.mocked(deflateSync).mockClear();
    for (let at = 0; at < 12; at++) for (const link of links) link.send(commit('a', `${at}`));
    expect(deflateSync).toHaveBeenCalledTimes(10);
  });

  test('bounds the pasts of all links together', () => {
    const busy = new BusySpaces();
    const links = Array.from({ length: PASTS_MAX + 5 }, () => new Link(busy).warm('a'));
    expect(links.filter(({ binary }) => binary.length > 0)).toHaveLength(PASTS_MAX);
  });

  test('sends plain frames when it has compressed too many, and goes on with the same past later', () => {
    const link = new Link().warm('a');
    for (let at = 0; at < DEFLATIONS_MAX + 5; at++) link.send(commit('a', `${at}`));
    expect(link.binary).toHaveLength(DEFLATIONS_MAX);
    link.busy.sweep(1_000);
    link.send(commit('a', 'later'), 1_000);
    const read = zlibReader();
    expect(link.binary.map((frame) => read(frame)).at(-1)).toBe(commit('a', 'later'));
  });
});

describe.each([['zlib', zlibReader], ['DecompressionStream', streamReader]])('a client with %s', (name, newReader) => {
  test('reads random frames of several spaces, wherever their pasts are cut', async () => {
    const [random, link, read] = [randomFor(name), new Link(), newReader()];
    const letters = ['a', 'ж', '€', '😀', '\ufeff', '"'];
    let [nowMs, compressed] = [0, 0];
    for (let at = 0; at < runs(3_000); at++) {
      nowMs += random.chance(0.01) ? 6_000 : 10;
      link.busy.sweep(nowMs);
      const text = commit(random.pick(['a', 'b']), Array.from({ length: random.int(0, 1_500) }, () => random.pick(letters)).join(''));
      const isCompressed = link.send(text, nowMs) !== undefined;
      const texts = [];
      for (const frame of link.binary.splice(0)) texts.push(await read(frame));
      expect(texts.filter((one) => one !== undefined)).toEqual(isCompressed ? [text] : []);
      compressed += Number(isCompressed);
    }
    expect(compressed).toBeGreaterThan(runs(3_000) / 2);
  });

  test('never takes a damaged frame, or one for another past, for another text', async () => {
    const random = randomFor(`damage ${name}`);
    const [link, text] = [new Link().warm('a'), commit('a', 'the true text')];
    link.send(text);
    const [first = Buffer.of(), whole = Buffer.of()] = link.binary;
    let refused = 0;
    for (let run = 0; run < runs(2_000); run++) {
      const read = newReader();
      await read(first);
      const flipped = random.int(0, whole.length);
      const frame = random.pick([
        whole.map((byte, at) => (at === flipped ? byte ^ (1 << random.int(0, 8)) : byte)),
        whole.subarray(0, random.pick([0, random.int(2, whole.length)])),
        Buffer.concat([Buffer.of(random.int(0, 20)), bytesFrom(random, random.int(1, 60))]),
      ]);
      // A flipped bit may be one that only fills a byte.
      const result = await (async () => read(frame))().catch(() => 'refused');
      expect([text, 'refused']).toContain(result);
      refused += Number(result === 'refused');
    }
    expect(refused).toBeGreaterThan(0.9 * runs(2_000));
  });

  test('refuses a frame that inflates beyond the limit', async () => {
    const frame = Buffer.concat([Buffer.of(0), deflateRawSync(Buffer.alloc(64 * 2 ** 20)), Buffer.alloc(4)]);
    await expect((async () => newReader()(frame))()).rejects.toThrow(/too large|larger than/);
  });
});

describe('on a real link', () => {
  const app = defineApp({
    name: 'notes', version: 1,
    tables: { note: table<{ id: string }>()({ key: 'id' }) },
    mutations: {
      put: mutation({
        args: unchecked<{ id: string }>(),
        apply: (tx, note) => tx.note.put(note, { overwrite: true }),
        server: { check: (_tx, { id }) => id !== 'refused' || reject('no', 'only for the author') },
      }),
    },
  });

  /** A device whose space has a past, and the frames that it gets from then on. */
  async function busyDevice() {
    const backend = await testServer({ app, rights: () => ({ '*': 'rw' }) });
    onTestFinished(backend.close);
    const frames: (string | Uint8Array)[] = [];
    const open = (to: string, protocol: string): WebSocket => new WebSocket(to, protocol)
      .on('message', (data: Buffer | ArrayBuffer, isBinary) => frames.push(isBinary ? new Uint8Array(data) : String(data)));
    const sync = [socketTransport(backend.url, { token: backend.backendToken }, open, zlibReader)];
    const device = await openReplica({ app, storage: memory(), sync });
    onTestFinished(() => device.close({ discard: true }));
    const space = await device.open('notes');
    const isCompressed = async (): Promise<boolean> => {
      await space.mutate.put({ id: `${frames.length}` }).until('decided');
      return frames.some((frame) => typeof frame !== 'string');
    };
    await expect.poll(isCompressed, { ...PATIENT, interval: 1 }).toBe(true);
    frames.length = 0;
    return { backend, space, frames };
  }

  test('the detail of a rejection does not enter a past', async () => {
    const { space, frames } = await busyDevice();
    await space.mutate.put({ id: 'refused' }).until('decided');
    expect(frames).toContainEqual(expect.stringContaining('only for the author'));
  });

  test('a past ends before the commit that erases the history', async () => {
    const { backend, frames } = await busyDevice();
    await forgetHistory({ url: backend.url, token: backend.backendToken }, 'notes');
    await expect.poll(() => frames, PATIENT).toContainEqual(expect.stringContaining('.erase'));
    const before = frames.findIndex((frame) => typeof frame === 'string' && frame.includes('.erase'));
    expect(frames.slice(0, before)).toContainEqual(Uint8Array.of(0));
  });
});

test('a page asks for compressed frames only where it has `DecompressionStream`', () => {
  expect(pageServer('ws://127.0.0.1/').features).toEqual(server('ws://127.0.0.1/').features);
  vi.stubGlobal('DecompressionStream', undefined);
  onTestFinished(() => void vi.unstubAllGlobals());
  expect(pageServer('ws://127.0.0.1/').features).toEqual(['quiet', 'slices']);
});
