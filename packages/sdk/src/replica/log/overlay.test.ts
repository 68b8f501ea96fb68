/**
 * Updates that are not committed yet form a log, and keep the rows that they have written in an
 * overlay. These tests compare index scans in the overlay with a simple solution that filters and
 * sorts all rows.
 */
import * as fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import { runs } from '../../../../../test/chance.js';
import { ALL, keyText, indexKeyOf, prefixText, Tables } from '../../model/index.js';
import type { Hits } from '../../model/index.js';
import { app } from '../../model/testing/item-app.js';
import type { ReplicaId, Row } from '../../protocol/index.js';
import { LogEntry } from './log.js';
import { Overlay } from './overlay.js';
import { TentativeRow } from './version.js';

const ENTRIES = 30;
const ROOMS = ['Ada', 'Babbage', 'Curie', 'Dijkstra', 'Euler', 'Fermat', 'Gauss', 'Hopper'];
const SLOT = { name: 'bySlot', fields: ['room', 'start'] };

function entries(length: number): LogEntry[] {
  return Array.from({ length }, (_, rank) => {
    // reason: test data may use any text as an id.
    const id = { replica: 'r1' as ReplicaId, seq: rank + 1 };
    const context = { csn: 0, vector: {} };
    const entry = new LogEntry({ id, lamport: rank, context, name: 'put', version: 1, args: 0, at: 0 }, true, null);
    entry.rank = rank;
    return entry;
  });
}

function idsOf(hits: Hits): unknown[] {
  const ids: unknown[] = [];
  for (let hit = hits.take(); hit !== undefined; hit = hits.take()) ids.push(hit.row['id']);
  return ids;
}

const write = fc.record({
  id: fc.nat(12), by: fc.nat(ENTRIES - 1), room: fc.nat(7), start: fc.nat(5), kind: fc.nat(4),
});
/** A step in which every update of the log moves the same row. */
const drag = fc.record({ id: fc.nat(12), room: fc.nat(7), step: fc.nat(5) });
const scan = fc.record({
  room: fc.nat(7), from: fc.nat(5), length: fc.nat(5), reverse: fc.boolean(),
  rank: fc.oneof(fc.nat(ENTRIES), fc.constant(Infinity)),
  isWhole: fc.integer({ min: 0, max: 20 }).map((n) => n === 20),
});

test('an update in the middle of the log finds only rows that earlier updates have written, and committed rows', async () => {
  const step = fc.oneof(write, drag, scan, scan);
  await fc.assert(fc.property(fc.array(step, { size: 'max', maxLength: 80 }), (steps) => {
    const log = entries(ENTRIES);
    const base = new Tables(app);
    const overlay = new Overlay(app, () => base);
    /** For each row its versions, by the position in the log of the update that wrote them. */
    const written = new Map<number, Map<number, Row | null>>();
    const put = (id: number, entry: LogEntry, row: Row | null | undefined): void => {
      const versions = written.get(id) ?? new Map<number, Row | null>();
      written.set(id, versions);
      if (row === undefined) {
        overlay.remove('item', keyText(id), entry);
        versions.delete(entry.rank);
      } else {
        overlay.put({ table: 'item', key: keyText(id), row }, entry);
        versions.set(entry.rank, row);
      }
    };
    for (const step of steps) {
      if ('by' in step) {
        const { id, by, room, start, kind } = step;
        const row = kind === 1 ? null : { id, room: ROOMS[room], start };
        for (const entry of log.slice(by, by + 1)) put(id, entry, kind === 0 ? undefined : row);
        continue;
      }
      if ('step' in step) {
        const { id, room, step: by } = step;
        log.forEach((entry, i) => put(id, entry, { id, room: ROOMS[room], start: (i * by) % 6 }));
        continue;
      }
      const prefix = prefixText([ROOMS[step.room]]);
      const range = step.isWhole
        ? { from: '', to: undefined }
        : { from: `${prefix}\u0000${keyText(step.from)}`, to: `${prefix}\u0000${keyText(step.from + step.length)}` };
      const seen = [...written.values()].flatMap((versions) => {
        const below = [...versions.keys()].filter((rank) => rank < step.rank);
        const row = versions.get(Math.max(...below));
        return row ? [row] : [];
      });
      const keyed = seen.map((row) => ({ row, indexKey: indexKeyOf(SLOT, row, keyText(row['id'])) }));
      const truth = keyed
        .filter(({ indexKey }) => indexKey >= range.from && (range.to === undefined || indexKey < range.to))
        .sort((a, b) => (a.indexKey < b.indexKey ? -1 : 1))
        .map(({ row }) => row['id']);
      const hits = overlay.readerAt(step.rank).scan('item', 'bySlot', range, step.reverse);
      expect(idsOf(hits)).toEqual(step.reverse ? truth.reverse() : truth);
    }
  }), { numRuns: runs(500) });
});

test('a query that runs while another query is still reading does not change what that one finds', () => {
  const overlay = new Overlay(app, () => new Tables(app));
  entries(8).forEach((entry, id) => {
    const row = { id, room: id < 4 ? 'Ada' : 'Babbage', start: id };
    overlay.put({ table: 'item', key: keyText(id), row }, entry);
  });
  const ofRoom = (room: string): Hits => overlay.top.scan(
    'item', 'bySlot', { from: prefixText([room]), to: `${prefixText([room])}\u0001` }, false,
  );
  const outer = ofRoom('Babbage');
  const first = outer.take()?.row['id'];
  expect(idsOf(ofRoom('Ada'))).toEqual([0, 1, 2, 3]);
  expect([first, ...idsOf(outer)]).toEqual([4, 5, 6, 7]);
});

/**
 * Many updates move one row. Counts how often its index key is computed, and how often it is read.
 */
function dragged(moves: number) {
  const log = entries(moves);
  const overlay = new Overlay(app, () => new Tables(app));
  const looks = vi.spyOn(TentativeRow.prototype, 'below');
  onTestFinished(() => { looks.mockRestore(); });
  const work = { indexKeys: 0, looks };
  const move = (entry: LogEntry, start: number): void => {
    const row = { id: 1, start, get room() { work.indexKeys += 1; return 'Ada'; } };
    overlay.put({ table: 'item', key: keyText(1), row }, entry);
  };
  return { log, overlay, work, move };
}

const MOVES = 500;

test('the first query after a row was changed many times does not look at each of these changes', () => {
  const { log, overlay, work, move } = dragged(MOVES);
  for (const entry of log) move(entry, entry.rank);
  expect(idsOf(overlay.top.scan('item', 'bySlot', ALL, false))).toEqual([1]);
  expect(work.indexKeys).toBeLessThan(5);
  expect(work.looks.mock.calls.length).toBeLessThan(5);
});

test('a query does not get slower when a row that it finds was changed many times before', () => {
  const { log, overlay, work, move } = dragged(MOVES);
  for (const entry of log) {
    move(entry, entry.rank);
    expect(idsOf(overlay.top.scan('item', 'bySlot', ALL, false))).toEqual([1]);
  }
  expect(work.indexKeys).toBeLessThan(5 * MOVES);
  expect(work.looks.mock.calls.length).toBeLessThan(100 * MOVES);
});

test('when many updates run again, their scans do not look at every former version of a row', () => {
  const { log, overlay, work, move } = dragged(MOVES);
  for (const entry of log) move(entry, entry.rank);
  for (const entry of log) {
    const [from, to] = [entry.rank, entry.rank + 1].map((start) => prefixText(['Ada', start]));
    const range = { from: from ?? '', to };
    expect(idsOf(overlay.readerAt(entry.rank).scan('item', 'bySlot', range, false))).toEqual([]);
    move(entry, entry.rank + 0.5);
  }
  expect(work.indexKeys).toBeLessThan(20 * MOVES);
});
