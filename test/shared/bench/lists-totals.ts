/**
 * The second half of `npm run bench -- lists`: a dashboard shows the number of time entries and the
 * sum of their minutes for each of 47 projects, over 100,000 rows.
 */
import { setImmediate as turn } from 'node:timers/promises';
import type { ReadTx, Replica } from '@oxbow/sdk/node';
import { spaceCollection } from '@oxbow/sdk/tanstack';
import { count, createCollection, createLiveQueryCollection, sum, type Collection } from '@tanstack/db';
import type { app, Booked } from './lists-app.js';
import { alone } from './lists-tanstack.js';
import { ownMs } from './processor-time.js';
import { median } from './statistics.js';

interface Line {
  readonly project: string;
  readonly rows: number;
  readonly minutes: number;
}

interface Dashboard {
  change(row: Booked): unknown;
  /** The minutes that it shows for the project `p0`. */
  minutes(): number | undefined;
  close(): unknown;
}

const PROJECTS = 47;

const byIndex = (tx: ReadTx<typeof app>): Line[] => {
  const byProject = tx.booked.index('byProject');
  return byProject.groups().map((project) => {
    const booked = byProject.get(project);
    return { project, rows: booked.count(), minutes: booked.sum('minutes') };
  });
};

function byLoop(tx: ReadTx<typeof app>): Line[] {
  const lines = new Map<string, { project: string; rows: number; minutes: number }>();
  for (const { project, minutes } of tx.booked.scan()) {
    const line = lines.get(project) ?? { project, rows: 0, minutes: 0 };
    line.rows += 1;
    line.minutes += minutes;
    lines.set(project, line);
  }
  return [...lines.values()];
}

const minutesIn = (lines: readonly Line[]): number | undefined => lines.find(({ project }) => project === 'p0')?.minutes;

export async function measureTotals(replica: Replica<typeof app>, isQuick: boolean): Promise<Record<string, number>> {
  const size = isQuick ? 5_000 : 100_000;
  const rows = Array.from({ length: size }, (_, at): Booked =>
    ({ id: `b${String(at).padStart(6, '0')}`, project: `p${at % PROJECTS}`, minutes: at % 90 }));
  const react = await loadReact();
  const figures: Record<string, number> = {};

  async function measure(name: string, open: () => Dashboard | Promise<Dashboard>): Promise<void> {
    globalThis.gc?.();
    const start = ownMs();
    const dashboard = await open();
    figures[`totals.${name}.first_ms`] = ownMs() - start;
    const times: number[] = [];
    let expected = rows.reduce((all, { project, minutes }) => all + (project === 'p0' ? minutes : 0), 0);
    const end = ownMs() + (isQuick ? 20 : 1_500);
    for (const [at, old] of rows.entries()) {
      if (old.project !== 'p0') continue;
      if (times.length >= 15 && ownMs() > end) break;
      const row = { ...old, minutes: old.minutes + 1 };
      rows[at] = row;
      const since = ownMs();
      dashboard.change(row);
      await turn();
      const shown = dashboard.minutes();
      times.push(ownMs() - since);
      if (shown !== ++expected) throw new Error(`${name} shows ${shown} minutes instead of ${expected}`);
    }
    figures[`totals.${name}.change_ms`] = median(times);
    await dashboard.close();
  }

  replica.goOnline();
  const writer = await replica.open('totals');
  for (let at = 0; at < size; at += 5_000) await writer.mutate.book(rows.slice(at, at + 5_000)).until('committed');
  await writer.close();

  /** The first result includes opening the space, as TanStack DB's includes filling it. */
  async function inSpace(name: string, open: (space: typeof writer) => Dashboard | Promise<Dashboard>) {
    replica.goOffline();
    let space: typeof writer | undefined;
    await measure(name, async () => open(space = await replica.open('totals')));
    replica.goOnline();
    await replica.sync();
    await space?.close();
  }

  for (const [name, query] of Object.entries({ index: byIndex, loop: byLoop })) {
    await inSpace(name, (space) => {
      const live = space.live(query);
      live.subscribe(() => undefined);
      live.get();
      return { change: (row) => space.mutate.book([row]), minutes: () => minutesIn(live.get()), close: () => live.close() };
    });
  }
  await inSpace('index_react', (space) =>
    ({ change: (row) => space.mutate.book([row]), ...react.render(() => react.useLive(space, byIndex, [])) }));
  await inSpace('table', async (space) => {
    const { lines, close } = await inTanStack(spaceCollection({ space, table: 'booked' }));
    return { change: (row) => space.mutate.book([row]), minutes: () => minutesIn(lines()), close };
  });

  replica.goOffline();
  let write = (_: Booked): void => undefined;
  const filled = () => inTanStack(alone<Booked>(rows, (its) => (write = its)));
  await measure('tanstack', async () => {
    const { lines, close } = await filled();
    return { change: (row) => write(row), minutes: () => minutesIn(lines()), close };
  });
  await measure('tanstack_react', async () => {
    const { lines, subscribe, close } = await filled();
    const page = react.render(() => react.useSyncExternalStore(subscribe, lines));
    return { change: (row) => write(row), minutes: page.minutes, close: () => (page.close(), close()) };
  });
  await react.close();
  return figures;
}

async function inTanStack(config: object) {
  // reason: the two kinds of configuration have the same rows.
  const booked = createCollection(config as never) as unknown as Collection<Booked, string>;
  const query = createLiveQueryCollection((q) => q.from({ row: booked }).groupBy(({ row }) => row.project)
    .select(({ row }) => ({ project: row.project, rows: count(row.id), minutes: sum(row.minutes) })));
  await query.preload();
  let lines: readonly Line[] | undefined;
  let onChange = (): void => undefined;
  const subscription = query.subscribeChanges(() => {
    lines = undefined;
    onChange();
  }, { includeInitialState: true });
  return {
    lines: (): readonly Line[] => (lines ??= query.toArray),
    subscribe: (listener: () => void) => {
      onChange = listener;
      return () => undefined;
    },
    close: async () => {
      subscription.unsubscribe();
      for (const one of [query, booked]) await one.cleanup();
    },
  };
}

/** React's build for production, on a DOM in Node. */
async function loadReact() {
  process.env['NODE_ENV'] = 'production';
  const { Window } = await import('happy-dom');
  const { createElement, useSyncExternalStore } = await import('react');
  const { flushSync } = await import('react-dom');
  const { createRoot } = await import('react-dom/client');
  const { useLive } = await import('@oxbow/sdk/react');
  const window = new Window();

  function render(useLines: () => readonly Line[]): Omit<Dashboard, 'change'> {
    const List = () => useLines().map(({ project, rows, minutes }) =>
      createElement('p', { key: project, id: project }, `${minutes} minutes in ${rows} rows`));
    Object.assign(globalThis, { window });
    const element = window.document.createElement('div');
    // reason: happy-dom's elements have their own types.
    const root = createRoot(element as unknown as Element);
    flushSync(() => root.render(createElement(List)));
    const shown = element.querySelector('#p0');
    return {
      minutes: () => Number.parseInt(shown?.textContent ?? ''),
      close: async () => {
        root.unmount();
        // React's scheduler still reads `window` in its next task.
        await turn();
        Reflect.deleteProperty(globalThis, 'window');
      },
    };
  }
  return { render, useLive, useSyncExternalStore, close: () => window.happyDOM.close() };
}
