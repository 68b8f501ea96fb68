/** Peers pass files to each other, in virtual time. Machines, keys and hashes are real. */
import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { FileMachine } from '../../../packages/sdk/src/features/files/machine/file-machine.js';
import type { Bytes, FileOutputs } from '../../../packages/sdk/src/features/files/machine/outputs.js';
import type { Done } from '../../../packages/sdk/src/features/files/machine/task.js';
import { newPeerFiles } from '../../../packages/sdk/src/features/files/with-peers.js';
import { fileSliceBytes, fileSlicesMax } from '../../../packages/sdk/src/protocol/data/limits.js';
import {
  decodePeerMessage, encodePeerMessage, fileIdOf, isPeerFrame,
  type FileAsk, type FileId, type FileSlice,
} from '../../../packages/sdk/src/protocol/internal.js';
import type { Claims } from '../../../packages/server/src/clients/outputs.js';
import { spaceOf } from '../../../packages/server/src/group/testing/test-server.js';
import { Random } from '../../shared/sim/world/random.js';
import { World, type Member } from './world.js';

const TEAM = spaceOf('team');
/** Three slices and a bit. */
const CHUNK = 3 * fileSliceBytes + 100;
const PING = '{"kind":"ping"}';

const content = (size: number, seed = 0): Buffer =>
  createHash('shake256', { outputLength: size }).update(String(seed)).digest();

const sliceIn = (frame: string): FileSlice | undefined => {
  const message = isPeerFrame(frame) ? decodePeerMessage(frame) : undefined;
  return message?.kind === 'file-slice' ? message : undefined;
};

/** Each lie changes the frames with slices. The peer answers pings, so its link stays. */
const LIES = {
  'flips a bit': (slice) => ({ ...slice, text: (slice.text?.[0] === 'A' ? 'B' : 'A') + slice.text?.slice(1) }),
  'sends too little': (slice) => ({ ...slice, text: 'AAAA' }),
  'sends no base64': (slice) => ({ ...slice, text: '!?' }),
  'sends too much': (slice) => ({ ...slice, text: 'A'.repeat(2 * fileSliceBytes) }),
  'answers other questions': (slice) => ({ ...slice, serial: slice.serial + 1 }),
  'is silent': () => undefined,
} satisfies Record<string, (slice: FileSlice) => FileSlice | undefined>;

const lying = (lie: (slice: FileSlice) => FileSlice | undefined) => (frame: string): string => {
  const slice = sliceIn(frame);
  if (slice?.text === undefined) return frame;
  const told = lie(slice);
  return told === undefined ? PING : encodePeerMessage(told);
};

interface Device {
  readonly member: Member;
  readonly files: FileMachine;
  readonly reports: string[];
  /** The pieces in its store. */
  readonly pieces: Map<string, Bytes>;
}

class PhotoWorld extends World {
  readonly #timers = new Set<{ readonly atMs: number; readonly task: () => void }>();
  #ids = 0;

  device(user: string, spaces?: Claims['spaces']): Device {
    const member = this.member(user, spaces);
    const reports: string[] = [];
    const pieces = new Map<string, Bytes>();
    const soon = <T>(done: Done<T>, value: T): void =>
      void this.#after(0, () => done({ ok: true, value }));
    const unused = (): never => { throw new Error('the server is away'); };
    const out: FileOutputs = {
      store: {
        notes: (done) => soon(done, []),
        note: (_place, _text, done) => soon(done, undefined),
        get: (place, piece, done) => soon(done, pieces.get(`${place} ${piece}`)),
        put: (place, piece, bytes, done) => soon(done, void pieces.set(`${place} ${piece}`, bytes)),
        remove: (_place, done) => soon(done, undefined),
      },
      sha256: (bytes, done) => soon(done, createHash('sha256').update(bytes).digest()),
      http: unused, hmac: unused, want: unused,
      tabNumber: 0, post: () => undefined, isLeaderTab: () => true, isVolatile: () => false,
      unsent: () => undefined, newId: () => `id${++this.#ids}`,
      wallNow: () => this.server.now, now: () => this.server.now,
      after: (delayMs, task) => this.#after(delayMs, task),
      report: ({ code }) => reports.push(code),
    };
    const rules = { bytesMax: Infinity, chunkBytes: CHUNK };
    const files = new FileMachine(member.machine, { ...out, newPeerFiles }, rules, { keeps: new Map() });
    member.machine.extend('files', files);
    return { member, files, reports, pieces };
  }

  add({ files }: Device, bytes: Buffer, space = TEAM): FileId {
    let id: FileId | undefined;
    files.add(space, {
      size: bytes.length,
      read: (from, to, done) => done({ ok: true, value: new Uint8Array(bytes.subarray(from, to)) }),
    }, (added) => { if (added.ok) id = added.value; });
    this.settle();
    if (id === undefined) throw new Error('the file was not added');
    return id;
  }

  /** The result is set when the read ends: the hash of the chunk, or the code of the error. */
  read({ files }: Device, id: FileId, piece = 0): { result?: string } {
    const reading: { result?: string } = {};
    files.read({ space: TEAM, id, piece }, 0, (got) => {
      reading.result = got.ok ? hashOf(got.value) : got.error.code;
    });
    return reading;
  }

  /** Sends questions as a program of its own would, and returns the answers. */
  ask(from: Device, to: Device, asks: readonly (Partial<FileAsk> & Pick<FileAsk, 'id'>)[]): FileSlice[] {
    const answers: FileSlice[] = [];
    to.member.lie = (frame) => {
      answers.push(...[sliceIn(frame) ?? []].flat());
      return frame;
    };
    for (const link of from.member.links) {
      asks.forEach((ask, serial) => from.member.peers.members.send(
        link, { kind: 'file-ask', space: TEAM, serial, piece: 0, from: 0, ...ask }));
    }
    this.settle();
    return answers;
  }

  override settle(): void {
    for (let isBusy = true; isBusy;) {
      super.settle();
      const due = [...this.#timers].filter(({ atMs }) => atMs <= this.server.now);
      for (const timer of due) if (this.#timers.delete(timer)) timer.task();
      isBusy = due.length > 0;
    }
  }

  #after(delayMs: number, task: () => void): () => void {
    const timer = { atMs: this.server.now + delayMs, task };
    this.#timers.add(timer);
    return () => this.#timers.delete(timer);
  }
}

const hashOf = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');
const isWhole = ({ files }: Device, id: FileId): boolean =>
  files.state(TEAM, id).hereBytes === files.state(TEAM, id).bytes;

describe('files between peers', () => {
  it('a kept file goes from device to device, although many kept files are nowhere', () => {
    const world = new PhotoWorld();
    const [ann, bob, cal] = [world.device('ann'), world.device('bob'), world.device('cal')];
    const bytes = content(2 * CHUNK + 5);
    const id = world.add(ann, bytes);
    const nowhere = Array.from({ length: 20 }, (_, at) => fileIdOf(9, content(32, at)));
    for (const { files } of [cal, bob]) files.keep(TEAM, [...nowhere, id]);
    world.connect(bob.member, cal.member);
    world.connect(ann.member, bob.member);
    world.pass(4);
    expect([isWhole(bob, id), isWhole(cal, id)]).toEqual([true, true]);
    const [last, absent] = [world.read(cal, id, 2), world.read(cal, nowhere[0] ?? id)];
    world.settle();
    expect([last.result, absent.result]).toEqual([hashOf(bytes.subarray(2 * CHUNK)), 'files-unavailable']);
    expect([ann, bob, cal].flatMap(({ reports }) => reports)).toEqual([]);
  });

  it('an update finds at most two slices ahead of it, however many files are read', () => {
    const world = new PhotoWorld();
    const [ann, bob] = [world.device('ann'), world.device('bob')];
    const ids = [1, 2, 3, 4].map((seed) => world.add(ann, content(CHUNK, seed)));
    world.connect(ann.member, bob.member);
    const sent: string[] = [];
    let mostAhead = 0;
    ann.member.lie = (frame) => {
      sent.push(sliceIn(frame) ? 'slice' : frame.includes('signed-updates') ? 'update' : '');
      return frame;
    };
    bob.member.lie = (frame) => {
      mostAhead = Math.max(mostAhead, bob.member.framesOf('file-ask') - ann.member.framesOf('file-slice'));
      if (frame.includes('file-ask') && bob.member.framesOf('file-ask') === 7) ann.member.add(1);
      return frame;
    };
    const readings = ids.map((id) => world.read(bob, id));
    world.settle();
    expect(readings.map(({ result }) => result)).toEqual([1, 2, 3, 4].map((seed) => hashOf(content(CHUNK, seed))));
    expect([mostAhead, bob.member.total()]).toEqual([fileSlicesMax, 1]);
    expect(sent.filter(Boolean).indexOf('update')).toBeLessThan(7 + 2 * fileSlicesMax);
  });

  it.each(Object.entries(LIES))('if a peer %s, another one is asked, and the next file does not wait', (name, lie) => {
    const world = new PhotoWorld();
    const [eve, ann, bob] = [world.device('eve'), world.device('ann'), world.device('bob')];
    const [first, second] = [content(CHUNK, 1), content(CHUNK, 2)];
    const [firstId, secondId] = [world.add(eve, first), world.add(eve, second)];
    for (const bytes of [first, second]) world.add(ann, bytes);
    world.connect(eve.member, bob.member);
    world.connect(ann.member, bob.member);
    eve.member.lie = lying(lie);
    const reading = world.read(bob, firstId);
    world.pass(16);
    expect(reading.result).toBe(hashOf(first));
    expect(eve.member.framesOf('file-slice')).toBeGreaterThan(0);
    const next = world.read(bob, secondId);
    world.settle();
    expect(next.result).toBe(hashOf(second));
    expect(bob.reports).toEqual(name === 'flips a bit' ? ['file-hash-wrong'] : []);
  });

  it('a read does not wait for a peer whose link has ended', () => {
    const world = new PhotoWorld();
    const [ann, bob] = [world.device('ann'), world.device('bob')];
    const id = world.add(ann, content(10));
    world.connect(ann.member, bob.member);
    ann.member.lie = lying(LIES['is silent']);
    const reading = world.read(bob, id);
    world.settle();
    expect(reading.result).toBeUndefined();
    ann.member.leavePeers();
    world.settle();
    expect(reading.result).toBe('files-unavailable');
  });

  it('only a member that may read the space gets bytes, and only of files in that space', () => {
    const world = new PhotoWorld();
    const ann = world.device('ann');
    ann.member.open('secret');
    ann.member.online();
    world.settle();
    ann.member.offline();
    const [id, secret] = [world.add(ann, content(10)), world.add(ann, content(11), spaceOf('secret'))];
    const given = (device: Device): boolean[] => [{ id }, { id: secret }, { id: secret, space: spaceOf('secret') }]
      .flatMap((ask) => world.ask(device, ann, [ask])).map(({ text }) => text !== undefined);
    for (const [right, mayRead] of [['w', false], ['r', true]] as const) {
      const device = world.device(`user-${right}`, { team: right });
      world.connect(ann.member, device.member);
      expect(given(device)).toEqual([mayRead, false, false]);
      device.member.leavePeers();
    }
    const late = world.device('bob');
    ann.member.clockAheadMs = 1e12;
    world.connect(ann.member, late.member);
    expect(given(late)).toEqual([false, false, false]);
  });

  it('a flood of questions gets two slices, and questions beyond the end of a file do it no harm', () => {
    const world = new PhotoWorld();
    const [ann, eve] = [world.device('ann'), world.device('eve')];
    const id = world.add(ann, content(CHUNK));
    world.connect(ann.member, eve.member);
    const answers = world.ask(eve, ann, Array.from({ length: 50 }, () => ({ id })));
    expect([answers.length, answers.filter(({ text }) => text).length]).toEqual([50, fileSlicesMax]);
    const beyond = world.ask(eve, ann, [{ id, piece: 1 }, { id, from: CHUNK }]);
    expect(beyond.map(({ text }) => text)).toEqual([undefined, undefined]);
    expect([isWhole(ann, id), ann.reports]).toEqual([true, []]);
  });

  it('a peer does not pass on a chunk that its disk has damaged', () => {
    const world = new PhotoWorld();
    const [ann, bob] = [world.device('ann'), world.device('bob')];
    const id = world.add(ann, content(100));
    for (const [key, bytes] of ann.pieces) if (key.endsWith(' 0')) bytes.fill(0);
    world.connect(ann.member, bob.member);
    const reading = world.read(bob, id);
    world.settle();
    expect([reading.result, ann.reports, bob.reports]).toEqual(['files-unavailable', ['file-damaged'], []]);
  });

  it('a peer that has not announced files is never asked', () => {
    const world = new PhotoWorld();
    const [old, bob] = [world.member('old'), world.device('bob')];
    world.connect(old, bob.member);
    const reading = world.read(bob, fileIdOf(9, content(32)));
    old.add(1);
    world.settle();
    expect([reading.result, bob.member.framesOf('file-ask'), bob.member.total()]).toEqual(['files-unavailable', 0, 1]);
  });

  it.each([1, 2])('among liars and cut links, all get the right bytes in the end (seed %i)', (seed) => {
    const random = new Random(seed);
    const world = new PhotoWorld();
    const honest = ['ann', 'bob', 'cal'].map((user) => world.device(user));
    const liars = ['eve', 'mal'].map((user) => world.device(user));
    const devices = [...honest, ...liars];
    const photos = [1, 2, 3].map((at) => {
      const bytes = content(random.int(1, 2 * CHUNK), at);
      for (const liar of liars) world.add(liar, bytes);
      return { bytes, id: world.add(random.pick(honest), bytes) };
    });
    for (const { files } of honest) files.keep(TEAM, photos.map(({ id }) => id));
    for (const { member } of liars) {
      member.lie = lying((slice) => (random.chance(0.7) ? slice : random.pick(Object.values(LIES))(slice)));
    }
    const readings: [{ result?: string }, string][] = [];
    for (let step = 0; step < 12; step++) {
      const { id, bytes } = random.pick(photos);
      world.connect(random.pick(honest).member, random.pick(step < 6 ? liars : devices).member);
      readings.push([world.read(random.pick(honest), id), hashOf(bytes.subarray(0, CHUNK))]);
      world.pass(random.int(0, 3));
      if (random.chance(0.3)) random.pick(devices).member.leavePeers();
    }
    for (const a of honest) for (const b of honest) world.connect(a.member, b.member);
    world.pass(50);
    for (const [{ result }, hash] of readings) expect([hash, 'files-unavailable']).toContain(result);
    for (const device of honest) {
      for (const { id, bytes } of photos) {
        const chunks = bytes.length > CHUNK ? [0, 1] : [0];
        expect(isWhole(device, id)).toBe(true);
        const all = chunks.map((chunk) => world.read(device, id, chunk));
        world.settle();
        expect(all.map(({ result }) => result))
          .toEqual(chunks.map((chunk) => hashOf(bytes.subarray(chunk * CHUNK, (chunk + 1) * CHUNK))));
      }
    }
  });
});
