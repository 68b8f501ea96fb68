/** Steps that are larger than what a device or a server remembers are undone whole, or refused. */
import { defineApp, limits, mutation, table, unchecked } from '@oxbow/sdk/internal';
import type { Receipt, Space } from '@oxbow/sdk/node';
import { undoStack } from '@oxbow/sdk/undo';
import { expect, test } from 'vitest';
import { runs, seeds } from '../../chance.js';
import { Random } from '../../shared/sim/world/random.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';

interface Cell {
  readonly id: string;
  readonly value: number;
  readonly text?: string;
}

const app = defineApp({
  name: 'sheet', version: 1,
  tables: { cell: table<Cell>()({ key: 'id' }), noise: table<{ id: string; text: string }>()({ key: 'id' }) },
  mutations: {
    /** A string deletes the cell with that id. */
    write: mutation({
      args: unchecked<(Cell | string)[]>(),
      apply: (tx, cells) => cells.forEach((cell) => (typeof cell === 'string' ? tx.cell.delete(cell) : tx.cell.put(cell, { overwrite: true }))),
      inverse: (cells, { before }) => ({
        name: 'write',
        args: cells.map((cell) => (typeof cell === 'string' ? cell : cell.id)).map((id) => before.cell.get(id) ?? id),
      }),
    }),
    /** The total shows every update that is undone twice, or not at all. */
    count: mutation({
      args: unchecked<number>(),
      apply: (tx, by) => tx.cell.put({ id: 'total', value: (tx.cell.get('total')?.value ?? 0) + by }),
      inverse: (by) => ({ name: 'count', args: -by }),
    }),
    claim: mutation({
      args: unchecked<string>(), alternatives: (id) => [`${id} too`],
      check: (tx, id) => !tx.cell.has(id), apply: (tx, id) => tx.cell.put({ id, value: 0 }, { overwrite: true }),
      inverse: (id) => ({ name: 'write', args: [id] }),
    }),
    noise: mutation({ args: unchecked<number>(), apply: (tx, n) => tx.noise.put({ id: 'x', text: `${n}`.repeat(900_000) }, { overwrite: true }) }),
  },
});

type Sheet = Space<typeof app>;
const cellsOf = (sheet: Sheet): string => JSON.stringify(sheet.query((tx) => tx.cell.all()));
const times = <T>(length: number, make: (at: number) => T): T[] => Array.from({ length }, (_, at) => make(at));

/** Waits as long as there is progress, because a busy machine needs minutes for 40,000 updates. */
async function synced({ health }: Sheet): Promise<void> {
  while (health.pending > 0) await expect.poll(() => health.pending, PATIENT).toBeLessThan(health.pending);
}

async function office() {
  const stage = await Stage.start(app);
  const link = await stage.link();
  const ann = await stage.device('ann', { link, dev: false });
  const [sheet, bens] = [await ann.open('sheet'), await (await stage.device('ben')).open('sheet')];
  await sheet.mutate.count(0).until('decided');

  /** Ann's first updates are committed, but the server has dropped them before she hears of it. */
  async function acrossSnapshot(write: () => readonly Receipt[], meanwhile?: () => Promise<unknown>): Promise<void> {
    await sheet.read(() => 0, { timeoutMs: PATIENT.timeout });
    link.holdsAnswers = true;
    await meanwhile?.();
    await onServer();
    const { csn } = bens.summary();
    const [first] = write();
    await expect.poll(() => bens.summary().csn, PATIENT).toBeGreaterThan(csn);
    ann.goOffline();
    link.cut();
    for (let n = 0; n < 8; n++) await bens.mutate.noise(n).until('decided');
    link.holdsAnswers = false;
    ann.goOnline();
    await first?.until('decided');
    expect(first?.timestamp, 'the commit was skipped').toBeUndefined();
  }
  const onServer = () => bens.read((tx) => JSON.stringify(tx.cell.all()), { timeoutMs: PATIENT.timeout });
  return { stage, ann, sheet, bens, acrossSnapshot, onServer };
}

const WAYS = ['online', 'offline', 'across a snapshot'] as const;

test.for(seeds(Math.max(3, runs(12))).map((seed, run) => ({ seed, run })))(
  'a random step is undone and redone whole, or refused without a change, with the seed $seed',
  { timeout: 900_000 },
  async ({ seed, run }, { annotate }) => {
    const random = new Random(seed).fork('undo');
    const size = [20_000, 1][run] ?? Math.ceil(20_000 ** Math.sqrt(random.int(0, 1_000) / 1_000));
    const hasHugeInverse = run % 5 === 2;
    const { ann, sheet, acrossSnapshot, onServer } = await office();
    const large = times(hasHugeInverse ? 3 : 0, (at) => `large ${at}`);
    for (const id of large) sheet.mutate.write([{ id, value: 0, text: 'x'.repeat(400_000) }]);
    await sheet.mutate.write(times(500, (at) => ({ id: `${at}`, value: -1 }))).until('decided');
    const history = undoStack(sheet);
    const ways: string[] = [];

    async function inSomeWay(write: () => readonly Receipt[], way = random.pick(WAYS)): Promise<void> {
      ways.push(way);
      ann[way === 'offline' ? 'goOffline' : 'goOnline']();
      if (way === 'across a snapshot') await synced(sheet).then(() => acrossSnapshot(write));
      else write();
      if (way !== 'offline' && random.chance(0.7)) await synced(sheet);
    }

    const [before, hugeAt] = [cellsOf(sheet), hasHugeInverse ? random.int(0, size) : -1];
    await inSomeWay(() => history.group('step', () => times(size, (at) => {
      const id = `${random.int(0, size)}`;
      if (at === hugeAt) return sheet.mutate.write(large);
      return random.chance(0.1) ? sheet.mutate.count(1) : sheet.mutate.write([random.chance(0.2) ? id : { id, value: at }]);
    })), WAYS[(seed + 1) % WAYS.length]);
    const after = cellsOf(sheet);
    let expected = after;
    expect(history.canUndo).toBe(!hasHugeInverse);
    if (hasHugeInverse) expect(() => history.undo()).toThrow(/too large to be undone/);
    for (const key of hasHugeInverse ? [] : ['undo', 'redo'] as const) {
      await inSomeWay(() => history[key]()?.receipts ?? []);
      expected = key === 'undo' ? before : after;
      expect(cellsOf(sheet) === expected, `${key} of ${size} updates, ${ways}`).toBe(true);
    }
    ann.goOnline();
    await synced(sheet);
    expect([cellsOf(sheet) === expected, await onServer() === expected, sheet.conflicts.length]).toEqual([true, true, 0]);
    await annotate(`${size} updates: ${ways.join(', ')}`);
  },
);

test('rows that an undo has restored offline stay on the screen during a sync with a snapshot', async () => {
  const { ann, sheet, bens, onServer } = await office();
  const cells = times(2_500, (at) => ({ id: `${at}`, value: at }));
  await sheet.mutate.write(cells).until('decided');
  const [history, before] = [undoStack(sheet), cellsOf(sheet)];
  ann.goOffline();
  const deletions = history.group('Delete', () => cells.map(({ id }) => sheet.mutate.write([id])));
  history.undo();
  const shown = new Set<number>();
  sheet.subscribe(() => shown.add(sheet.query((tx) => tx.cell.scan().count())));
  ann.goOnline();
  await deletions[0]?.until('decided');
  ann.goOffline();
  for (let n = 0; n < 8; n++) await bens.mutate.noise(n).until('decided');
  ann.goOnline();
  await synced(sheet);
  expect([[...shown], await onServer() === before]).toEqual([[2_501], true]);
  // A snapshot doesn't show whether Ben's commits came before the deletions that it skips, or which
  // rows they wrote. So Ann is told of each of these deletions, and of no other.
  const skipped = deletions.filter(({ timestamp }) => timestamp === undefined);
  expect(sheet.conflicts.map(({ id, changed, overwritten }) => ({ id, changed, overwritten })))
    .toEqual(skipped.map(({ id }) => ({ id, changed: 'undo', overwritten: undefined })));
});

test('a step is refused if a skipped commit had another outcome than the user saw', async () => {
  const { sheet, bens, acrossSnapshot } = await office();
  const history = undoStack(sheet);
  const offered: boolean[] = [];
  history.subscribe(() => offered.push(history.canUndo));
  await acrossSnapshot(
    () => history.group('Claim', () => [sheet.mutate.claim('seat'), sheet.mutate.count(1)]),
    () => bens.mutate.claim('seat').until('decided'),
  );
  await synced(sheet);
  expect(offered).toEqual([true, true, false]);
  expect(() => history.undo()).toThrow(expect.objectContaining({ code: 'undo-unknown' }));
  expect(sheet.pending()).toEqual([]);
});

test('a step is refused after a part of its history was erased', async () => {
  const { stage, sheet } = await office();
  const history = undoStack(sheet);
  let isOffered = false;
  history.subscribe(() => (isOffered = history.canUndo));
  history.begin('Drag');
  await sheet.mutate.count(1).until('decided');
  expect(isOffered).toBe(true);
  await stage.forgetHistory('sheet');
  await expect.poll(() => isOffered, PATIENT).toBe(false);
  await sheet.mutate.count(1).until('decided');
  expect(() => history.undo()).toThrow(expect.objectContaining({ code: 'undo-unknown' }));
  expect(sheet.pending()).toEqual([]);
});

test('a full stack drops its oldest step whole, and refuses a step that is too large alone', async () => {
  const { ann, sheet } = await office();
  ann.goOffline();
  const history = undoStack(sheet);
  const step = (size: number) => history.group(`${size}`, () => times(size, () => sheet.mutate.count(1)));
  [limits.undoStackUpdatesMax - 3, 2, 3].forEach(step);
  expect(times(3, () => history.undo()?.receipts.length)).toEqual([3, 2, undefined]);
  step(limits.undoStackUpdatesMax + 2);
  const before = cellsOf(sheet);
  expect(history.canUndo).toBe(false);
  expect(() => history.undo()).toThrow(/more than 100000 updates/);
  expect(cellsOf(sheet)).toBe(before);
});
