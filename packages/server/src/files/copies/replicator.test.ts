/** Real replicators on stores in memory, in virtual time. The test plays the leader and the map. */
import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import {
  FILE_TABLE, fileKey, hashOfChunk, type CommitEntry, type FileRow, type SpaceId,
} from '@oxbow/sdk/internal';
import { diagnoseFiles } from '../../admin/files-doctor.js';
import { cutFile, type CutFile } from '../../drivers/testing/file-client.js';
import { folderKey } from '../chunk-store.js';
import type { PlacedFile } from '../file-copies.js';
import { MemoryChunkStore } from '../testing/memory-chunk-store.js';
import { FileReplicator } from './replicator.js';
import { decodeFrame, encodeHead, type Head } from './message.js';
import type { NodeCopies } from './removal.js';
import { copyLimits } from './surroundings.js';

const space = 'team' as SpaceId;
const CHUNK = 4;
const NAMES = ['a', 'b', 'c', 'd'] as const;
type Name = (typeof NAMES)[number];
type File = PlacedFile & CutFile;

class Cluster {
  readonly rows = new Map<string, FileRow>();
  /** The space of each file. */
  readonly #spaces = new Map<string, SpaceId>();
  /** Who votes, as each node believes. */
  readonly views = new Map<string, readonly string[]>();
  readonly diskMs = { a: 1, b: 1, c: 1, d: 1 };
  readonly fetched: unknown[] = [];
  readonly #nodes = new Map<string, { replicator: FileReplicator; store: MemoryChunkStore }>();
  #tasks: { readonly atMs: number; readonly run: () => void }[] = [];
  #now = 0;

  constructor(limits: Partial<typeof copyLimits> = {}) {
    this.vote('a', 'b', 'c');
    for (const name of NAMES) this.#add(name, { ...copyLimits, ...limits });
    for (const name of NAMES) this.link(name, true);
  }

  #add(name: Name, limits: typeof copyLimits): void {
    const voters = (): readonly string[] => this.views.get(name) ?? [];
    const store = new MemoryChunkStore((task) => void this.#after(this.diskMs[name], task));
    const replicator = new FileReplicator({
      name, store, limits, rules: { bytesMax: 1_000, chunkBytes: CHUNK },
      isLeaderOf: () => voters()[0] === name,
      clock: { now: () => this.#now, after: (delayMs, task) => this.#after(delayMs, task) },
      sha256: (bytes) => createHash('sha256').update(bytes).digest('hex'),
      log: (_, event, { file }) => void (event === 'file-fetched' && this.fetched.push(file)),
      ask: (_, request, done) => void this.#after(1, () => {
        const files = [...this.rows.values()];
        if (request.kind === 'set') this.commit({ ...request, user: null, ...(request.state === 'coming' && { isLost: true }) });
        if (request.kind !== 'unused') return done({ files: 'after' in request && request.after ? [] : files });
        done({ files: [], places: request.places.filter((place) => !files.some((row) => row.place === place)) });
      }),
      engine: {
        nodes: NAMES, hasPartitions: false,
        get arrangement() { return voters().join(); },
        holdersOf: () => ({ voters: voters(), isMember: voters().includes(name) }),
        send: (to, ...parts) => Boolean(this.#after(1, () => this.replicator(to).frame(name, Buffer.concat(parts)))),
        readTable: ({ space: asked, key }, done) => void this.#after(1, () => {
          const rows = [...this.rows.values()].filter(({ id }) => this.#spaces.get(id) === asked);
          done(rows.filter(({ id }) => (key ?? fileKey(id)) === fileKey(id)));
        }),
        spacesWith: (_, done) => void this.#after(1, () =>
          done([...new Set([space, ...this.#spaces.values()])], true)),
      },
    });
    this.#nodes.set(name, { replicator, store });
    replicator.start();
  }

  #node(name: string): { replicator: FileReplicator; store: MemoryChunkStore } {
    const node = this.#nodes.get(name);
    if (node === undefined) throw new Error(`no node ${name}`);
    return node;
  }

  replicator = (name: string): FileReplicator => this.#node(name).replicator;
  store = (name: string): MemoryChunkStore => this.#node(name).store;

  vote(...voters: readonly Name[]): void {
    for (const name of NAMES) this.views.set(name, voters);
  }

  link(name: Name, isUp: boolean): void {
    for (const other of NAMES.filter((one) => one !== name)) {
      this.replicator(name)[isUp ? 'linked' : 'cut'](other);
      this.replicator(other)[isUp ? 'linked' : 'cut'](name);
    }
  }

  commit(row: FileRow): void {
    this.rows.set(row.id, row);
    const home = this.#spaces.get(row.id) ?? space;
    const entry = { effects: [{ table: FILE_TABLE, key: fileKey(row.id), row }] } as unknown as CommitEntry;
    for (const name of NAMES) {
      if (this.views.get(name)?.includes(name)) this.replicator(name).saved([{ space: home, entries: [entry] }]);
    }
  }

  /** A stored file that only these nodes have. No commit tells the replicators of it. */
  file(text: string, ...holders: readonly Name[]): File {
    return this.fileIn(space, text, ...holders);
  }

  fileIn(home: SpaceId, text: string, ...holders: readonly Name[]): File {
    const place = `${this.rows.size + 1}-0`;
    const file = { ...cutFile(Buffer.from(text), CHUNK), space: home, place };
    this.#spaces.set(file.id, home);
    this.rows.set(file.id, { id: file.id, place: file.place, user: null, state: 'stored' });
    for (const name of holders) {
      for (const [piece, bytes] of [['list', file.list], ...file.chunks.entries()] as const) {
        this.store(name).bytes.set(`${folderKey(file)}/${piece}`, bytes);
      }
    }
    return file;
  }

  flip(name: Name, file: File): void {
    this.store(name).bytes.set(`${folderKey(file)}/0`, Buffer.from('oops'));
  }

  holders(file: File): string {
    return NAMES.filter((name) => file.chunks.every((chunk, at) =>
      chunk.equals(this.store(name).bytes.get(`${folderKey(file)}/${at}`) ?? Buffer.alloc(0)))).join('');
  }

  /** Passes time until `ask` has got its answer. */
  answer<T extends unknown[]>(ask: (done: (...answer: T) => void) => void): T {
    const answers: T[] = [];
    ask((...answer) => answers.push(answer));
    for (let ms = 0; answers.length === 0 && ms < 60_000; ms += 10) this.pass(10);
    expect(answers).toHaveLength(1);
    return answers[0] as T;
  }

  findings(): string[] {
    const [nodes] = this.answer<[readonly NodeCopies[]]>((done) => this.replicator('a').statusOfAll(done));
    return diagnoseFiles(nodes).map(({ code }) => code);
  }

  pass(ms: number): void {
    const end = this.#now + ms;
    for (let [next] = this.#tasks; next !== undefined && next.atMs <= end; [next] = this.#tasks) {
      this.#tasks.shift();
      this.#now = next.atMs;
      next.run();
    }
    this.#now = end;
  }

  #after(delayMs: number, run: () => void): () => void {
    const task = { atMs: this.#now + delayMs, run };
    this.#tasks.splice(this.#tasks.findLastIndex(({ atMs }) => atMs <= task.atMs) + 1, 0, task);
    return () => void (this.#tasks = this.#tasks.filter((other) => other !== task));
  }
}

const codeOfPut = (cluster: Cluster, file: File, chunk = 0): unknown =>
  cluster.answer<[{ code: string }?]>((done) =>
    cluster.replicator('d').put(file, chunk, file.chunks[chunk] ?? Buffer.alloc(0), done))[0]?.code;

test('a put through a node outside the group needs a majority, and says why it has none', () => {
  const cluster = new Cluster();
  const file = cluster.file('four');
  cluster.link('a', false);
  expect(codeOfPut(cluster, file)).toBeUndefined();
  expect(cluster.holders(file)).toBe('bc');
  cluster.store('b').failure = 'files-disk-full';
  expect(codeOfPut(cluster, file)).toBe('files-disk-full');
  cluster.link('b', false);
  expect(codeOfPut(cluster, file)).toBe('files-unavailable');
});

test('a slow disk gets the right bytes although the caller overwrites them after the put', () => {
  const cluster = new Cluster();
  cluster.pass(1_000);
  const file = cluster.file('four');
  const bytes = Buffer.from('four');
  cluster.diskMs.a = 500;
  cluster.answer((done) => cluster.replicator('a').put(file, 0, bytes, done));
  bytes.fill(0);
  cluster.pass(600);
  expect(cluster.holders(file)).toBe('abc');
});

test('a slow disk delays no upload and gets only a few chunks, and its node fetches the rest', () => {
  const cluster = new Cluster();
  const file = cluster.file('abcd'.repeat(30));
  cluster.rows.clear();
  cluster.pass(1_000);
  const row = { id: file.id, place: file.place, user: null };
  cluster.commit({ ...row, state: 'coming' });
  cluster.diskMs.c = 5_000;
  cluster.answer((done) => cluster.replicator('d').put(file, 'list', file.list, done));
  for (const chunk of file.chunks.keys()) expect(codeOfPut(cluster, file, chunk)).toBeUndefined();
  expect(cluster.answer((done) => cluster.replicator('d').missing(file, done))).toEqual([[]]);
  expect(cluster.store('c').bytes.size).toBe(0);
  cluster.pass(10_000);
  expect(cluster.store('c').bytes.size).toBe(8);
  cluster.diskMs.c = 1;
  cluster.commit({ ...row, state: 'stored' });
  cluster.pass(10_000);
  expect(cluster.holders(file)).toBe('abc');
});

test('files with the fewest copies are fetched first', () => {
  const cluster = new Cluster();
  cluster.store('b').failure = 'files-disk-full';
  const common = Array.from({ length: 12 }, (_, at) => cluster.file(`file ${at}`, 'a', 'b'));
  const rare = cluster.file('rare', 'a');
  cluster.pass(3_000);
  expect(cluster.fetched.indexOf(rare.id)).toBeLessThan(4);
  expect(common.map((file) => cluster.holders(file))).toEqual(common.map(() => 'abc'));
});

test('more files than may wait are all counted as missing, and all come back', () => {
  const cluster = new Cluster({ waitingMax: 4 });
  cluster.store('c').failure = 'files-disk-full';
  const files = Array.from({ length: 11 }, (_, at) => cluster.file(`file ${at}`, 'a', 'b'));
  cluster.pass(3_000);
  expect(cluster.replicator('c').status()).toMatchObject({ missing: 11, isChecked: true });
  cluster.store('c').failure = undefined;
  cluster.pass(20_000);
  expect(files.map((file) => cluster.holders(file))).toEqual(files.map(() => 'abc'));
  expect(cluster.findings()).toEqual(['files']);
});

test.each(['team', 'other'])('lost files do not hold up a repair in space %s', (home) => {
  const cluster = new Cluster({ waitingMax: 4 });
  const lost = Array.from({ length: 11 }, (_, at) => cluster.file(`lost ${at}`));
  const file = cluster.fileIn(home as SpaceId, 'last', 'a');
  cluster.pass(60_000);
  expect(lost.map(({ id }) => cluster.rows.get(id)?.state)).toEqual(lost.map(() => 'coming'));
  expect(cluster.holders(file)).toBe('abc');
});

test('a folder that is put back is found although lost files fill the queue', () => {
  const cluster = new Cluster({ waitingMax: 4, roundTicks: 10 });
  for (let at = 0; at < 11; at++) cluster.file(`lost ${at}`);
  cluster.file('back', 'a', 'b', 'c');
  for (const row of cluster.rows.values()) {
    cluster.rows.set(row.id, { ...row, state: 'coming', isLost: true });
  }
  cluster.pass(60_000);
  expect([...cluster.rows.values()].at(-1)?.state).toBe('stored');
});

test('the scrub reads all files of a slice, even if they are more than may wait', () => {
  const cluster = new Cluster({ waitingMax: 4, roundTicks: 10, scrubRounds: 1 });
  const text = 'abcd'.repeat(30);
  for (let at = 0; at < 11; at++) cluster.file(`${text} ${at}`, 'a', 'b', 'c');
  const file = cluster.file('last', 'a', 'b', 'c');
  cluster.flip('b', file);
  cluster.pass(30_000);
  expect(cluster.holders(file)).toBe('abc');
});

test('the scrub finds damage in files that nobody reads, a slice in each round', () => {
  const cluster = new Cluster({ roundTicks: 10, scrubRounds: 7 });
  const files = Array.from({ length: 20 }, (_, at) => cluster.file(`file ${at}`, 'a', 'b', 'c'));
  for (const file of files) cluster.flip('b', file);
  const mended = (): number => files.filter((file) => cluster.holders(file) === 'abc').length;
  cluster.pass(4_000);
  expect(mended()).toBeLessThan(10);
  cluster.pass(30_000);
  expect(mended()).toBe(20);
});

test('a file is lost only when all nodes have said that they lack it', () => {
  const cluster = new Cluster();
  const file = cluster.file('gone');
  const read = (): unknown[] =>
    cluster.answer((done) => cluster.replicator('a').get(file, 0, hashOfChunk(file.list, 0), done));
  cluster.link('d', false);
  cluster.pass(10_000);
  expect(read()).toMatchObject([undefined, { code: 'files-unavailable' }]);
  expect(cluster.findings()).toEqual(['files-missing', 'files-missing', 'files-missing']);
  cluster.link('d', true);
  cluster.pass(3_000);
  expect(read()).toEqual([undefined, undefined]);
  expect(cluster.rows.get(file.id)?.state).toBe('coming');
  expect(cluster.findings()).toEqual(['file-lost']);
});

test('a node that has left keeps a file until a majority has right copies, and cannot be removed before', () => {
  const cluster = new Cluster();
  const file = cluster.file('moving', 'a', 'b', 'd');
  const refusal = (): unknown => cluster.answer((done) => cluster.replicator('a').mayRemove('d', false, done))[0];
  for (const name of ['a', 'b'] as const) cluster.flip(name, file);
  for (const name of ['b', 'c']) cluster.store(name).failure = 'files-disk-full';
  cluster.pass(10_000);
  expect(cluster.holders(file)).toBe('ad');
  expect(cluster.findings()).toContain('files-moving');
  expect(refusal()).toMatchObject({ code: 'node-not-empty', message: expect.stringContaining('handing over 1 file') });
  for (const name of ['b', 'c']) cluster.store(name).failure = undefined;
  cluster.pass(70_000);
  expect(cluster.holders(file)).toBe('abc');
  expect(refusal()).toBeUndefined();
});

test('a running member cannot be removed while another one still fetches files, but a dead one can', () => {
  const cluster = new Cluster();
  cluster.file('only twice', 'a', 'b');
  cluster.store('c').failure = 'files-disk-full';
  const refusal = (name: Name, isUp = false): unknown =>
    cluster.answer((done) => cluster.replicator('a').mayRemove(name, isUp, done))[0];
  expect(refusal('b')).toMatchObject({ message: expect.stringContaining("'c' is fetching 1 file.") });
  expect(refusal('c')).toBeUndefined();
  cluster.link('b', false);
  expect(refusal('b', true)).toMatchObject({ message: expect.stringContaining("'b' has not answered.") });
  expect(refusal('b')).toBeUndefined();
});

test('a dead node cannot be removed while it has the only copy of a file', () => {
  const cluster = new Cluster();
  const file = cluster.file('only once', 'd');
  const refusal = (): unknown => cluster.answer((done) => cluster.replicator('a').mayRemove('d', false, done))[0];
  for (const name of ['a', 'b', 'c']) cluster.store(name).failure = 'files-disk-full';
  cluster.pass(70_000);
  cluster.link('d', false);
  expect(refusal()).toMatchObject({ code: 'node-not-empty', message: expect.stringContaining('1 file on no running node') });
  cluster.store('a').failure = undefined;
  cluster.link('d', true);
  cluster.pass(10_000);
  cluster.link('d', false);
  expect([refusal(), cluster.holders(file)]).toEqual([undefined, 'ad']);
});

test('a node that stops while a removal waits does not let the only copy of a file go', () => {
  const cluster = new Cluster();
  cluster.file('only once', 'd');
  cluster.link('d', false);
  const replicator = cluster.replicator('a');
  const [refusal] = cluster.answer((done) => {
    replicator.mayRemove('d', false, done);
    cluster.pass(copyLimits.tickMs / 2);
    replicator.stop();
  });
  expect(refusal).toMatchObject({ code: 'node-not-empty', message: expect.stringContaining("'a' has not answered.") });
});

test('two nodes that each take the other for the only member both keep their copies', () => {
  const cluster = new Cluster();
  const file = cluster.file('between', 'a', 'b');
  cluster.vote('a');
  cluster.views.set('a', ['b']);
  cluster.pass(10_000);
  expect(cluster.holders(file)).toBe('ab');
});

test('a piece that arrives after its row was deleted does not stay', () => {
  const cluster = new Cluster();
  const file = cluster.file('late');
  cluster.rows.clear();
  cluster.pass(1_000);
  codeOfPut(cluster, file);
  expect(cluster.holders(file)).toBe('abc');
  cluster.pass(2_000);
  expect(cluster.holders(file)).toBe('');
});

test('frames come back as they were sent, and a changed one never names a path outside the folder', () => {
  const { id } = cutFile(Buffer.from('x'));
  const file = { space, id, place: '12-ab' };
  const heads: Head[] = [
    { number: 1, question: { kind: 'put', file, piece: 10 } },
    { number: 2, question: { kind: 'check', file, pieces: ['list', 3] } },
    { number: 3, answer: { failure: { isFull: true, message: "no room in '/dätä/😀'" }, isMember: false } },
  ];
  for (const head of heads) {
    const frame = Buffer.concat([encodeHead(head), Buffer.from('bytes')]);
    expect(decodeFrame(frame)).toEqual({ head, bytes: Buffer.from('bytes') });
    for (const at of frame.keys()) {
      decodeFrame(frame.subarray(0, at));
      for (const byte of [0, 255, ...Buffer.from('./-"{[9')]) {
        const changed = decodeFrame(frame.map((old, index) => (index === at ? byte : old)))?.head;
        const question = changed && 'question' in changed ? changed.question : undefined;
        if (question?.kind !== 'put') continue;
        expect(`${folderKey(question.file)}/${question.piece}`).toMatch(/^[a-z2-7]+\/\d+-[\da-f]+\/\d+$/);
      }
    }
  }
});
