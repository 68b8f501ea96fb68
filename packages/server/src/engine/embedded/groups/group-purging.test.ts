import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { purgeNote } from '../../../drivers/disk/purge-note.js';
import type { HostClock } from '../../../drivers/process/host-clock.js';
import { silentLogger } from '../../../drivers/process/log.js';
import { StateFile, partitionsIn } from '../../../store/lmdb/state-file.js';
import { apply, close, entry, mustLoad, put, space } from '../../../space/testing/store-calls.js';
import { GroupPurging } from './group-purging.js';

const MINUTE = 60_000;
const SPACE = space('team');
const textOf = (group: number): string => `text of group ${group}`;

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'oxbow-purging-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

class Timers {
  #now = 0;
  #timers: { readonly atMs: number; readonly task: () => void }[] = [];
  readonly clock: HostClock = {
    now: () => this.#now, soon: (task) => void setImmediate(task),
    after: (delayMs, task) => {
      const timer = { atMs: this.#now + delayMs, task };
      this.#timers.push(timer);
      return () => (this.#timers = this.#timers.filter((other) => other !== timer));
    },
  };

  pass(ms: number): void {
    this.#now += ms;
    const due = this.#timers.filter(({ atMs }) => atMs <= this.#now);
    this.#timers = this.#timers.filter(({ atMs }) => atMs > this.#now);
    for (const { task } of due) task();
  }
}

/** A node with two groups that leaves the first one. `pass` lets time pass for its timers. */
async function leaving() {
  const states = new StateFile({ kind: 'partitions', path: partitionsIn(folder), applyDelayMs: 1 });
  const [left, kept] = [states.store(1), states.store(2)];
  for (const [at, store] of [left, kept].entries()) {
    const rows = Array.from({ length: 100 }, (_, i) => put(`k${i}`, { text: `${textOf(at + 1)} `.repeat(20) }));
    await apply(store, 1, [{ space: SPACE, entries: [entry(1, { effects: rows })] }]);
  }
  await close(left);
  await new Promise<void>((done) => states.drop(1, () => done()));

  const timers = new Timers();
  const note = purgeNote(folder, 'partitions');
  const purging = new GroupPurging({
    note, store: states, purgeLog: (done) => done(), isSystemAtWork: () => false, logger: silentLogger,
    clock: timers.clock,
  });
  purging.left(1);
  return {
    purging, note,
    pass: (ms: number): void => timers.pass(ms),
    has: (group: number): boolean =>
      readFileSync(join(partitionsIn(folder), 'data.mdb'), 'latin1').includes(textOf(group)),
    end: async (): Promise<void> => {
      expect((await mustLoad(kept, SPACE)).rows).toHaveLength(100);
      await close(kept);
      await new Promise<void>((done) => states.close(done));
    },
  };
}

test('the data of a partition that has moved away is removed from the disk after ten quiet minutes', async () => {
  const { purging, note, pass, has, end } = await leaving();
  pass(9 * MINUTE);
  purging.left(3);
  pass(9 * MINUTE);
  expect([has(1), has(2), note.isDue(), purging.isDue]).toEqual([true, true, true, false]);
  pass(MINUTE);
  expect(purging.isDue).toBe(true);
  await expect.poll(() => purging.isDue).toBe(false);
  expect([has(1), has(2), note.isDue()]).toEqual([false, true, false]);
  await end();
});

test('it is removed earlier if an operator erases something and waits for all nodes', async () => {
  const { purging, note, has, end } = await leaving();
  purging.hurry();
  await expect.poll(() => purging.isDue).toBe(false);
  expect([has(1), has(2), note.isDue()]).toEqual([false, true, false]);
  await end();
});

test('a node that has joined a group renews its log, which may have data that the group has deleted since', () => {
  const timers = new Timers();
  const done: string[] = [];
  const note = purgeNote(folder, 'partitions');
  const purging = new GroupPurging({
    note, clock: timers.clock, logger: silentLogger, isSystemAtWork: () => false,
    store: {
      purge: (then) => {
        done.push('states');
        then();
      },
    },
    purgeLog: (then) => {
      done.push('log');
      then();
    },
  });
  purging.of(1).replacing();
  purging.of(2).replacing();
  purging.of(1).replaced(1, true);
  expect(note.isDue()).toBe(true);
  purging.hurry();
  expect([done, purging.isDue]).toEqual([['log'], false]);
  expect(note.isDue(), 'while group 2 waits for its state').toBe(true);
  purging.of(2).replaced(1, true);
  timers.pass(9 * MINUTE);
  expect([done, note.isDue()]).toEqual([['log'], true]);
  timers.pass(MINUTE);
  expect([done, note.isDue()]).toEqual([['log', 'log'], false]);
  // A partition that has left is in the states, too.
  purging.of(3).replaced(1, true);
  purging.left(4);
  purging.hurry();
  expect([done.slice(2), note.isDue()]).toEqual([['states', 'log'], false]);
});

test('the first erasure rewrites the states at once, and those that follow it closely share a rewrite', () => {
  const timers = new Timers();
  const begunAt: number[] = [];
  const note = purgeNote(folder, 'partitions');
  const purging = new GroupPurging({
    note, clock: timers.clock, logger: silentLogger, isSystemAtWork: () => false, purgeLog: (done) => done(),
    store: {
      purge: (done) => {
        begunAt.push(timers.clock.now());
        timers.clock.after(2_000, done);
      },
    },
  });
  for (let slot = 1; slot <= 15; slot++) {
    purging.of(1).foreseen(slot);
    purging.of(1).applied(slot);
    timers.pass(1_000);
  }
  expect([begunAt, purging.isDue, note.isDue()]).toEqual([[0, 10_000], true, true]);
  for (let second = 0; second < 60; second++) timers.pass(1_000);
  expect([begunAt, purging.isDue, note.isDue()]).toEqual([[0, 10_000, 20_000], false, false]);
});
