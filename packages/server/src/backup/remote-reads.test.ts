import { expect, test } from 'vitest';
import { OxbowError } from '@oxbow/sdk/internal';
import type { StateChunk, StateExport } from '../snapshots/state-transfer.js';
import { groupOfBulk } from '../cluster/group-frame.js';
import { RemoteReads, textSource, type ReadSource } from './remote-reads.js';

/** Two nodes with a link. `b` gives these sources. */
function pair(sources: readonly ReadSource[]) {
  const nodes = new Map<string, RemoteReads>();
  const link = { isUp: true, isFull: false };
  const add = (name: string, other: string, given: readonly ReadSource[]): RemoteReads => {
    const reads = new RemoteReads({
      send: (_to, ...parts) => {
        const bulk = groupOfBulk(Buffer.concat(parts));
        if (bulk === undefined) throw new Error('a frame that no group gets');
        const isSent = link.isUp && !link.isFull;
        if (isSent) queueMicrotask(() => nodes.get(other)?.frame(name, bulk.frame));
        return isSent;
      },
      isLinked: () => link.isUp,
      after: (delayMs, task) => void setTimeout(task, delayMs),
      open: () => Promise.resolve(given),
    });
    nodes.set(name, reads);
    return reads;
  };
  return { a: add('a', 'b', []), b: add('b', 'a', sources), link };
}

const read = (source: StateExport, cursor?: Uint8Array): Promise<StateChunk> =>
  new Promise((resolve, reject) => {
    source.read(cursor, 4, (chunk, error) => (chunk === undefined ? reject(error ?? new Error('no chunk')) : resolve(chunk)));
  });

test('a node reads data of another node in chunks, and the other node closes the data when the reader does', async () => {
  let open = 2;
  const given = ['ten bytes.', 'more'].map((text) => ({ ...textSource([text]), close: () => (open -= 1) }));
  const { a } = pair(given);
  const sources = await a.open('b', { what: 'states', groups: [{ group: 1, slot: 9 }, { group: 2, slot: 9 }], withPast: false });
  expect(sources.map(({ head }) => head.bytes)).toEqual([10, 4]);
  const [first] = sources;
  if (first === undefined) throw new Error('nothing was opened');
  let [text, cursor]: [string, Uint8Array | undefined] = ['', undefined];
  do {
    const chunk = await read(first, cursor);
    text += Buffer.from(chunk.bytes).toString();
    cursor = chunk.next;
  } while (cursor !== undefined);
  expect(text).toBe('ten bytes.');
  first.close();
  await Promise.resolve();
  expect(open).toBe(2);
  sources[1]?.close();
  await expect.poll(() => open).toBe(0);
});

test('an answer waits while the link is full, and so does the end of the reading', async () => {
  let isOpen = true;
  const { a, link } = pair([{ ...textSource(['text']), close: () => (isOpen = false) }]);
  const whileFull = async <T>(answer: Promise<T>): Promise<T> => {
    link.isFull = true;
    setTimeout(() => (link.isFull = false), 20);
    return answer;
  };
  const [source] = await whileFull(a.open('b', { what: 'figures', groups: [1] }));
  if (source === undefined) throw new Error('nothing was opened');
  expect(Buffer.from((await whileFull(read(source))).bytes).toString()).toBe('text');
  link.isFull = true;
  source.close();
  link.isFull = false;
  await expect.poll(() => isOpen).toBe(false);
});

test('reading ends with an error when the link is cut, and the other node closes its data', async () => {
  let isOpen = true;
  const { a, b, link } = pair([{ ...textSource(['text']), read: () => undefined, close: () => (isOpen = false) }]);
  const [source] = await a.open('b', { what: 'figures', groups: [1] });
  if (source === undefined) throw new Error('nothing was opened');
  const reading = read(source);
  a.cut('b');
  b.cut('a');
  await expect(reading).rejects.toMatchObject({ code: 'node-unreachable' });
  expect(isOpen).toBe(false);
  await expect(read(source)).rejects.toMatchObject({ code: 'node-unreachable' });
  link.isUp = false;
  await expect(a.open('b', { what: 'figures', groups: [1] })).rejects.toMatchObject({ code: 'node-unreachable' });
});

test('an error of the other node names the node', async () => {
  const damaged = new OxbowError('store-damaged', 'a record is damaged');
  const { a } = pair([{ ...textSource([]), read: (_cursor, _bytes, done) => done(undefined, damaged) }]);
  const [source] = await a.open('b', { what: 'figures', groups: [1] });
  await expect(source && read(source)).rejects.toMatchObject({
    code: 'store-damaged', message: "'b' answers: a record is damaged",
  });
});
