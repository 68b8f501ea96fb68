/**
 * Runs the recipes for streams, pastes and selections as the manual prints them, with a real
 * server. test/product/e2e/fast-changes.browser.long.test.ts runs the recipe for drags.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { undoStack } from '@oxbow/sdk/undo';
import { afterAll, describe, expect, it } from 'vitest';
import { PATIENT, Stage } from '../../shared/stage/stage.js';
import { exampleFilesOf, writeExamples } from './app-guides.js';

const folder = writeExamples(exampleFilesOf('examples/fast-changes'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const [chat, { stream }, grid, selection] = await Promise.all(['chat', 'stream', 'grid', 'selection']
  .map((name) => import(join(folder, `${name}.ts`))));

/** One space on a device of each user. The apps of the manual have no types here. */
async function spacesOf({ app }: typeof chat, users: readonly string[], limits = {}) {
  const stage = await Stage.start(app, {
    server: { limits }, rightsOf: (user) => ({ '*': ({ robot: 'all', reader: 'r' } as const)[user] ?? 'rw' }),
  });
  return Promise.all(users.map(async (user) => Object(await (await stage.device(user, { dev: false })).open('s'))));
}

describe('a streamed answer', () => {
  async function asked() {
    const [ann, robot] = await spacesOf(chat, ['ann', 'robot'], { userUpdatesPerHourMax: 2 });
    await ann.mutate.ask('a').until('decided');
    const start = (first: string) => {
      const tokens = new PassThrough({ objectMode: true });
      tokens.write(first);
      return { tokens, done: stream(robot, 'a', tokens) };
    };
    const shows = (text: string) => expect.poll(() => ann.query((tx: unknown) => chat.answerOf(tx, 'a')), PATIENT).toBe(text);
    const rows = () => ann.read((tx: typeof ann) => [...tx.answer.all(), ...tx.part.all()], { timeoutMs: PATIENT.timeout });
    return { ann, robot, start, shows, rows };
  }

  it('is shown while the model pauses, takes few updates, and ends as one row despite the quota', async () => {
    const { ann, start, shows, rows } = await asked();
    const { tokens, done } = start('Hi \ud83d');
    await shows('Hi \ud83d');
    const rest = ['\ude00', ...Array.from({ length: 4_000 }, (_, at) => ` ${at}`)];
    for (const token of rest) tokens.write(token);
    tokens.end();
    await done;
    expect(await rows()).toMatchObject([{ text: `Hi \ud83d${rest.join('')}`, isOpen: false }]);
    expect(ann.summary().csn).toBeLessThan(10);
  });

  it('keeps its text when the user stops it, and the backend stops reading', async () => {
    const { ann, robot, start, shows } = await asked();
    const { tokens, done } = start('One');
    await shows('One');
    await ann.mutate.stop('a').until('decided');
    const endless = setInterval(() => tokens.write(' more'), 10);
    await done.finally(() => clearInterval(endless));
    await shows('One');
    expect([tokens.destroyed, robot.conflicts]).toEqual([true, []]);
  });

  it('has only the text of the last attempt, if one has failed and another is still running', async () => {
    const { robot, start, shows, rows } = await asked();
    const failing = start('One');
    await shows('One');
    failing.tokens.destroy(new Error('overloaded'));
    await expect(failing.done).rejects.toThrow('overloaded');
    const stale = start('Two');
    await shows('Two');
    const last = start('Three');
    await shows('Three');
    stale.tokens.end('?');
    await expect(stale.done).rejects.toThrow('replaced');
    const lateStart = robot.mutate.append({ id: 'a', run: 'late', n: 0, text: '', isLast: false });
    expect(await lateStart.until('decided')).toMatchObject({ code: 'replaced' });
    last.tokens.end('!');
    await last.done;
    expect(await rows()).toMatchObject([{ text: 'Three!', isOpen: false }]);
  });

  it('cannot be written by a user', async () => {
    const { ann } = await asked();
    await expect(stream(ann, 'a', ['Fake'])).rejects.toThrow('was rejected');
  });
});

describe('a large paste', () => {
  const rowsOf = (length: number, cell: string) => Array.from({ length }, (_, at) => ({ id: `${1e6 + at}`, cells: [cell] }));
  const all = (tx: typeof grid): unknown => tx.row.all();

  it('is undone and redone as one step, even if the rows that it overwrites are far larger', async () => {
    const [ann, bob] = await spacesOf(grid, ['ann', 'bob']);
    const history = undoStack(ann);
    const [large, small] = [rowsOf(300, '"'.repeat(5_000)), rowsOf(20_000, '1')];
    const steps = [
      [() => grid.paste(ann, history, large), large], [() => grid.paste(ann, history, small), small],
      [() => history.undo(), large], [() => history.redo(), small],
    ] as const;
    for (const [act, rows] of steps) {
      act();
      expect(ann.health.pending).toBeLessThan(40);
      await expect.poll(() => ann.health.pending, PATIENT).toBe(0);
      expect(await bob.read(all, { timeoutMs: PATIENT.timeout })).toEqual(rows);
    }
    expect(ann.conflicts).toEqual([]);
  });

  it('changes nothing if its last row is too long', async () => {
    const [ann] = await spacesOf(grid, ['ann']);
    expect(() => grid.paste(ann, undoStack(ann), [...rowsOf(5_000, '1'), ...rowsOf(1, 'x'.repeat(2e6))])).toThrow('Row too long');
    expect(ann.query(all)).toEqual([]);
  });
});

it('a selection of any size reaches the others and leaves with its user, and a reader shares its start', async () => {
  const [ann, bob, reader] = await spacesOf(selection, ['ann', 'bob', 'reader']);
  const ids = Array.from({ length: 20_000 }, (_, at) => `${at}`.padStart(40, '0'));
  const seen = () => expect.poll(() => selection.selections(bob), PATIENT);
  for (const count of [20_000, 20, 21]) {
    selection.select(ann, ids.slice(0, count));
    await seen().toEqual([{ user: 'ann', ids: ids.slice(0, count) }]);
  }
  await ann.close();
  await expect.poll(() => reader.right, PATIENT).toBe('r');
  selection.select(reader, ids);
  await seen().toEqual([{ user: 'reader', ids: ids.slice(0, 20) }]);
  expect(reader.pending()).toEqual([]);
});
