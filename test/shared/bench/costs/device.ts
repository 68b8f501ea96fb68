/**
 * The work of costs.ts, in one process and only through the public API, so that it also runs with
 * an earlier SDK. It answers the name of a kind of work with the main thread's processor time.
 */
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { defineApp, memory, mutation, openReplica, table, unchecked, type Space } from '@oxbow/sdk';
import { limits } from '@oxbow/sdk/internal';
import { openText, textMutation, textTable } from '@oxbow/sdk/text';
import { eventOf, type Event } from '../client/document.js';
import { Origin } from '../client/origin.js';
import { processorTime } from '../processor-time.js';
import { median } from '../statistics.js';

type Task = { id: string; parent: string; isDone: boolean };
type Order = ReturnType<typeof orderOf>;

const ORDERS = 5_000;
const EVENTS = 2_000;
const PENDING = 1_000;
/** As many scans before these are not counted, because the first ones freeze the rows. */
const SCANS = 3;

const list = <T>(length: number, of: (n: number) => T): T[] => Array.from({ length }, (_, n) => of(n));

const orderOf = (n: number) => ({
  id: `o${n}`, customer: `c${n % 500}`, total: n, placed: new Date(n), due: new Date(n), address: { city: 'Ulm', zip: n },
  lines: list(10, (line) => ({ sku: `s${line}`, count: line, cents: n + line })),
});

const tables = {
  event: table<Event>()({ key: 'id', indexes: { byStart: ['start'] } }),
  order: table<Order>()({ key: 'id' }),
  task: table<Task>()({ key: 'id', indexes: { byParent: ['parent'] } }),
  body: textTable(),
};

const app = defineApp({
  name: 'costs', version: 1, tables,
  mutations: {
    put: mutation({ args: unchecked<Event>(), apply: (tx, event) => tx.event.put(event, { overwrite: true }) }),
    retitle: mutation({
      args: unchecked<{ id: string; title: string }>(),
      apply: (tx, { id, title }) => tx.event.update(id, { title }),
    }),
    addOrders: mutation({ args: unchecked<Order[]>(), apply: (tx, orders) => orders.forEach((order) => tx.order.put(order, { overwrite: true })) }),
    checkOrders: mutation({ check: (tx) => tx.order.all().every(({ total }) => total >= 0), apply: () => undefined }),
    addTasks: mutation({ args: unchecked<Task[]>(), apply: (tx, tasks) => tasks.forEach((task) => tx.task.put(task, { overwrite: true })) }),
    finish: mutation({
      args: unchecked<string[]>(),
      apply: (tx, ids) => ids.forEach((id) => tx.task.update(id, { isDone: true })),
    }),
    write: textMutation<typeof tables>()({ table: 'body', allow: () => true }),
  },
});

type Team = Space<typeof app>;

function mainMs(): number {
  // The kernel updates a thread's time when the clock of its process is read.
  process.cpuUsage();
  return processorTime(process.pid).mainUs / 1_000;
}

/** Includes the end of the turn, in which live queries run and changes are saved. */
async function timed(work: () => unknown): Promise<number> {
  const startMs = mainMs();
  await work();
  await nextTurn();
  return mainMs() - startMs;
}

/** A device saves what it has received only after a timer. The wait costs no processor time. */
const untilReceivedIsSaved = (): Promise<void> => sleep(3 * limits.receivedSaveMs);

/**
 * An app keeps its replica. If ours were collected, V8 would discard the optimized code that refers
 * to it, and every run would measure how long compiling that again takes.
 */
const keptAlive: unknown[] = [];

/** Runs `work` on a new device. It is offline, unless it has `events` to load first. */
async function inSpace(
  work: (space: Team, origin: Origin) => Promise<number>, { events = 0 } = {},
): Promise<number> {
  const origin = new Origin('team');
  const replica = await openReplica({
    app, storage: memory(), dev: false, offline: true, sync: [origin.transport],
  });
  const space = await replica.open('team');
  if (events > 0) {
    origin.prepareBase(list(events, eventOf));
    replica.goOnline();
    while (space.summary().csn < 1) await nextTurn();
    await untilReceivedIsSaved();
  }
  keptAlive.push(replica, space, origin);
  globalThis.gc?.();
  const result = await work(space, origin);
  replica.goOffline();
  await replica.close({ discard: true });
  return result;
}

function check(isRight: boolean, what: string): void {
  if (!isRight) throw new Error(`The result of ${what} is wrong.`);
}

async function scan(space: Team): Promise<number> {
  for (let from = 0; from < ORDERS; from += 500) {
    await space.mutate.addOrders(list(500, (n) => orderOf(from + n))).until('saved');
  }
  const times: number[] = [];
  while (times.length < 2 * SCANS) {
    times.push(await timed(() => check(space.mutate.checkOrders().outcome.kind === 'applied', 'the scan')));
  }
  return median(times.slice(SCANS));
}

/** Each row of the grid has a live query for itself, and one that counts its subtasks. */
async function finishGrid(space: Team, rows: number): Promise<number> {
  const ids = list(rows, (n) => `t${n}`);
  await space.mutate.addTasks(ids.map((id, n) => ({ id, parent: `t${n >> 2}`, isDone: false }))).until('saved');
  const cells = ids.map((id) => space.live((tx) => tx.task.get(id)));
  const counts = ids.map((id) => space.live((tx) => tx.task.index('byParent').get(id).count()));
  for (const live of [...cells, ...counts]) live.subscribe(() => undefined);
  const ms = await timed(() => space.mutate.finish(ids));
  check(cells.every((cell) => cell.get()?.isDone), 'the grid');
  return ms;
}

/** Returns the mean time of a step in µs. */
async function eachUs(steps: number, step: (n: number) => unknown): Promise<number> {
  const ms = await timed(async () => {
    for (let n = 0; n < steps; n++) {
      step(n);
      await nextTurn();
    }
  });
  return 1_000 * ms / steps;
}

function write(space: Team): Promise<number> {
  const events = list(2_000, eventOf);
  space.live((tx) => tx.event.index('byStart').reverse().limit(50).all()).subscribe(() => undefined);
  return eachUs(events.length, (n) => space.mutate.put(events[n] ?? eventOf(n)));
}

async function type(space: Team): Promise<number> {
  const text = openText(space, 'write', 'page');
  text.splice(0, 0, 'Some words. '.repeat(1_000));
  const us = await eachUs(500, (n) => {
    text.splice((n >> 3) * 70 + n % 8, 0, 'x');
    text.flush();
  });
  text.close();
  return us;
}

/** A teammate's commits have changed each row that a pending update has changed. */
async function rebase(space: Team, origin: Origin): Promise<number> {
  const events = list(PENDING, eventOf);
  const receipts = events.map(({ id }) => space.mutate.retitle({ id, title: 'Mine' }));
  await receipts.at(-1)?.until('saved');
  const frames = origin.prepareCommits(events.map((event) => ({ ...event, room: 'Theirs' })), 1);
  // Otherwise the garbage of these preparations decides whether a collection falls into the rebase.
  globalThis.gc?.();
  const ms = await timed(async () => {
    origin.say(frames);
    while (space.summary().csn <= PENDING) await nextTurn();
    await untilReceivedIsSaved();
  });
  const last = space.query((tx) => tx.event.get(eventOf(PENDING - 1).id));
  check(last?.title === 'Mine' && last.room === 'Theirs', 'the rebase');
  return ms;
}

const WORK = {
  write_us: () => inSpace(write),
  key_us: () => inSpace(type),
  rebase_ms: () => inSpace(rebase, { events: EVENTS }),
  scan_ms: () => inSpace(scan),
  grid_200_ms: () => inSpace((space) => finishGrid(space, 200)),
  grid_2000_ms: () => inSpace((space) => finishGrid(space, 2_000)),
};

export type Work = keyof typeof WORK;

process.on('message', async (work: Work) => process.send?.(await WORK[work]()));
