import { expect, test } from 'vitest';
import type { Database } from '../database.js';
import { MemoryDatabase } from '../testing/memory-database.js';
import { databaseLaws, tryLaws, type Verdict } from './laws.js';

type Fault = (database: Database) => Partial<Database>;

async function brokenLaws(fault: Fault = () => ({}), laws = databaseLaws): Promise<Verdict[]> {
  let nowMs = 1_700_000_000_000;
  const tasks: { atMs: number; task: () => void }[] = [];
  const after = (delayMs: number, task: () => void): void => {
    tasks.push({ atMs: nowMs + delayMs, task });
    // The laws go on between two tasks.
    setImmediate(() => {
      const next = tasks.sort((a, b) => a.atMs - b.atMs).shift();
      nowMs = next?.atMs ?? nowMs;
      next?.task();
    });
  };
  const memory = new MemoryDatabase({ clock: { now: () => nowMs, after }, pageRows: 500 });
  const connect = (): Database => {
    const database = memory.connect();
    return { ...database, ...fault(database) };
  };
  const broken: Verdict[] = [];
  for await (const verdict of tryLaws([connect(), connect(), connect()], laws)) {
    if (verdict.failure !== undefined) broken.push(verdict);
  }
  return broken;
}

test('the database of the simulation keeps all laws', async () => {
  expect(await brokenLaws()).toEqual([]);
});

test.each<[string, Fault, string]>([
  ['ignores the timeline', (database) => ({
    write: (fencing, ...rest) => database.write({ ...fencing, timeline: undefined }, ...rest),
  }), 'a batch writes nothing if'],
  ['ignores the fences of loans', (database) => ({
    write: (fencing, batch, done) => database.write({ ...fencing, loans: [] }, batch, done),
  }), 'a lender that takes a loan back reads'],
  ['closes a fence whatever its number is', (database) => ({
    closeOwn: (term, _batch, done) => database.settle(term, (answer) =>
      database.closeOwn(term, answer.kind === 'done' ? answer.value ?? 0 : 0, done)),
  }), 'of a batch and a take-over'],
  ['leaves the users in an erased space', (database) => ({
    write: (fencing, { erasure, ...batch }, done) =>
      database.write(fencing, { ...batch, erasure: erasure && { ...erasure, what: 'history' } }, done),
  }), 'erasing a space'],
])('a law fails for a database that %s', async (_what, fault, start) => {
  const laws = Object.entries(databaseLaws).filter(([law]) => law.startsWith(start));
  expect(await brokenLaws(fault, Object.fromEntries(laws))).toHaveLength(1);
});
