/**
 * `npm run bench -- lists`: a list shows the newest 50 open issues of 50,000, each with its
 * assignee and project. A figure is the median processor time from one change until the list is
 * current.
 */
import { setImmediate as turn } from 'node:timers/promises';
import { memory, openReplica, server, type LiveQuery, type ReadTx, type Space } from '@oxbow/sdk/node';
import { spaceCollection } from '@oxbow/sdk/tanstack';
import { BTreeIndex, createCollection, createLiveQueryCollection, eq, type Collection } from '@tanstack/db';
import { app, type Issue, type Named } from './lists-app.js';
import { alone } from './lists-tanstack.js';
import { measureTotals } from './lists-totals.js';
import { withServer } from './own-server.js';
import { heapBytes, ownMs } from './processor-time.js';
import { median } from './statistics.js';

type Figures = Record<string, number>;
type Tx = ReadTx<typeof app>;
type TableName = 'issue' | 'person' | 'project';

/** One way to keep a result current. */
interface Shown {
  change(row: Issue): void;
  /** Undefined if the result is no list of issues. */
  issues?(): readonly Issue[];
  close(): unknown;
}

const named = (prefix: string, length: number): Named[] =>
  Array.from({ length }, (_, at) => ({ id: `${prefix}${at}`, name: `Name ${at}` }));

export function measureLists({ isQuick }: { readonly isQuick: boolean }): Promise<Figures> {
  const size = isQuick ? 6_000 : 50_000;
  const issueAt = (at: number, modified = (at * 7_919) % size): Issue => ({
    id: `i${String(at).padStart(6, '0')}`, title: `Issue number ${at} has a title of usual length`, modified,
    status: ['open', 'done', 'later'][at % 3] ?? '', label: `l${at % 101}`, assignee: `u${at % 199}`, project: `p${at % 47}`,
  });
  const rows = { issue: Array.from({ length: size }, (_, at) => issueAt(at)), person: named('u', 199), project: named('p', 47) };
  const figures: Figures = {};
  let [clock, entered] = [size, 0];

  async function measure(name: string, open: () => Shown | Promise<Shown>, kinds = ['shown', 'enters', 'other']): Promise<void> {
    const [heap, start] = [heapBytes(), ownMs()];
    const shown = await open();
    figures[`${name}.first_ms`] = ownMs() - start;
    figures[`${name}.mib`] = Math.max(0, heapBytes() - heap) / 2 ** 20;
    for (const kind of kinds) {
      const times: number[] = [];
      for (const end = ownMs() + (isQuick ? 20 : 900); times.length < 300 && (times.length < 15 || ownMs() < end);) {
        const title = `t${++clock}`;
        const listed = kind === 'shown' ? shown.issues?.()[times.length % 50] : undefined;
        const base = kind === 'enters' ? issueAt(3 * (entered++ % Math.floor(size / 3)), clock) : issueAt(1 + 303 * (times.length % 15), 5);
        const row = { ...listed ? issueAt(Number(listed.id.slice(1)), listed.modified) : base, title };
        const since = ownMs();
        shown.change(row);
        await turn();
        times.push(ownMs() - since);
        if (kind !== 'other' && shown.issues?.().some((issue) => issue.title === title) === false) throw new Error(`${name} misses a change`);
      }
      figures[`${name}.${kind}_ms`] = median(times);
    }
    await shown.close();
  }

  return withServer(new URL('lists-app.ts', import.meta.url), async ({ url }) => {
    const replica = await openReplica({ app, storage: memory(), dev: false, sync: [server(url, { token: 'dev:ann' })] });
    const space = await replica.open('s');
    space.mutate.name({ person: rows.person, project: rows.project });
    for (let at = 0; at < size; at += 2_500) await space.mutate.put(rows.issue.slice(at, at + 2_500)).until('decided');
    replica.goOffline();
    const change = (row: Issue): unknown => space.mutate.put([row]);

    for (let round = 0; round < 2; round++) await measure('write', () => ({ change, close: () => undefined }), ['shown']);
    await measure('filter', () => live(space, (tx) => {
      const found = [];
      for (const issue of tx.issue.index('byModified').reverse()) if (issue.label === 'l0' && found.push(joined(tx, issue)) === 50) break;
      return found;
    }), ['shown']);
    await measure('index', () => live(space, (tx) =>
      tx.issue.index('byStatus').get('open').reverse().limit(50).all().map((issue) => joined(tx, issue))));
    await measure('scan', () => live(space, (tx) => tx.issue.all().filter(({ status }) => status === 'open')
      .sort((a, b) => b.modified - a.modified).slice(0, 50).map((issue) => joined(tx, issue))));

    let write = (_: Issue): void => undefined;
    const sources: Record<string, readonly [(table: TableName) => object, Shown['change']]> = {
      tanstack: [(table) => alone<Issue>(rows[table], (its) => table === 'issue' && (write = its)), (row) => write(row)],
      query: [(table) => spaceCollection({ space, query: (tx): readonly { id: string }[] => tx[table].all(), getKey: ({ id }) => id }), change],
      table: [(table) => spaceCollection({ space, table }), change],
    };
    for (const [name, [configOf, its]] of Object.entries(sources)) {
      await measure(name, () => inTanStack(configOf, its));
    }
    Object.assign(figures, await measureTotals(replica, isQuick));
    await replica.close({ discard: true });
    return figures;
  });
}

const joined = (tx: Tx, issue: Issue) => ({ issue, person: tx.person.get(issue.assignee), project: tx.project.get(issue.project) });

function live(space: Space<typeof app>, list: (tx: Tx) => readonly { issue: Issue }[]): Shown {
  const query: LiveQuery<readonly { issue: Issue }[]> = space.live(list);
  query.subscribe(() => undefined);
  return { change: (row) => space.mutate.put([row]), issues: () => query.get().map(({ issue }) => issue), close: () => query.close() };
}

async function inTanStack(configOf: (table: TableName) => object, change: Shown['change']): Promise<Shown> {
  const collection = <R extends object>(table: TableName): Collection<R, string> =>
    createCollection({ ...configOf(table), autoIndex: 'eager', defaultIndexType: BTreeIndex } as never) as unknown as Collection<R, string>;
  const [issues, people, projects] = [collection<Issue>('issue'), collection<Named>('person'), collection<Named>('project')];
  const query = createLiveQueryCollection((q) => q.from({ issue: issues }).where(({ issue }) => eq(issue.status, 'open'))
    .leftJoin({ person: people }, ({ issue, person }) => eq(issue.assignee, person.id))
    .leftJoin({ project: projects }, ({ issue, project }) => eq(issue.project, project.id))
    .orderBy(({ issue }) => issue.modified, 'desc').limit(50)) as unknown as Collection;
  await query.preload();
  const subscription = query.subscribeChanges(() => undefined);
  return {
    change, issues: () => query.toArray.map((row) => row['issue'] as Issue),
    close: async () => {
      subscription.unsubscribe();
      for (const one of [query, issues, people, projects]) await one.cleanup();
    },
  };
}
