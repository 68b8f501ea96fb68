/**
 * An issue tracker with 500 people in 50 teams, cut into spaces as docs/build/spaces.md shows. The
 * server makes the rows itself, because sending them would take longer than all measurements.
 */
import { report } from '@oxbow/sdk/backend';
import { defineApp, mutation, table, unchecked, words, type ReadTx } from '@oxbow/sdk/internal';
import { query } from '@oxbow/sdk/queries';

export const [PEOPLE, TEAMS, ROOT] = [500, 50, '{acme}'];
export const YEARS = [2026, 2025, 2024];
export const openOf = (team: number): string => `${ROOT}/open/t${team}`;
export const doneOf = (team: number, year: number): string => `${ROOT}/done/t${team}/${year}`;
export const TALK = `${ROOT}/talk/t0/2024-1`;
export const teamsOf = (user: number): number[] => [user, user * 7 + 11, user * 13 + 29].map((team) => team % TEAMS);
const isPrivate = (team: number): boolean => team % 5 === 4;
export const visibleTo = (user: number): number[] =>
  Array.from({ length: TEAMS }, (_, team) => team).filter((team) => !isPrivate(team) || teamsOf(user).includes(team));
export const idOf = (team: number, number: number): string =>
  `${String(team).padStart(8, '0')}-0000-4000-8000-${String(number).padStart(12, '0')}`;

/** 20,000 made-up words. The first ones are short and common. */
export const wordOf = (rank: number): string => (rank * 7_919 + 400).toString(26).replace(/\d/g, (digit) => 'qrstuvwxyz'[Number(digit)] ?? '');
const textOf = (random: () => number, count: number): string =>
  Array.from({ length: count }, () => wordOf(Math.floor(20_000 ** random()))).join(' ');

interface Issue {
  readonly id: string;
  readonly number: number;
  readonly title: string;
  readonly assignee: string;
  readonly creator: string;
  readonly priority: number;
  readonly labels: readonly string[];
  readonly created: number;
  readonly updated: number;
}

const tables = {
  member: table<{ readonly id: string }>()({ key: 'id' }),
  issue: table<Issue>()({ key: 'id', indexes: { byAssignee: ['assignee', 'updated'], byWord: [words('title')] } }),
  body: table<{ readonly id: string; readonly text: string }>()({ key: 'id' }),
  comment: table<{ readonly id: string; readonly issue: string; readonly at: number; readonly text: string }>()({
    key: 'id', indexes: { byIssue: ['issue', 'at'] },
  }),
};
type Tx = ReadTx<typeof tables>;

const newest = (a: readonly Issue[], b: readonly Issue[] = []): Issue[] =>
  [...a, ...b].sort((one, other) => other.updated - one.updated).slice(0, 50);
const titled = (tx: Tx, text: string): Issue[] => newest(tx.issue.index('byWord').search(text).limit(500).all());

export interface Batch {
  readonly team: number;
  readonly from: number;
  readonly to: number;
}

export default defineApp({
  name: 'tracker', version: 1, tables,
  mutations: {
    people: mutation({
      apply: (tx) => {
        for (let user = 0; user < PEOPLE; user++) for (const team of teamsOf(user)) tx.member.put({ id: `t${team}/u${user}` }, { overwrite: true });
      },
      server: { authorize: () => true },
    }),
    issues: mutation({
      args: unchecked<Batch>(),
      apply: () => undefined,
      server: {
        after: (tx, { team, from, to }) => {
          const someone = (): string => `u${team + TEAMS * Math.floor(tx.random() * PEOPLE / TEAMS)}`;
          for (let number = from; number < to; number++) {
            const created = 1_704_067_200_000 + number * 5e6;
            tx.issue.put({
              id: idOf(team, number), number, title: textOf(() => tx.random(), 8), assignee: someone(), creator: someone(),
              priority: number % 5, labels: [`l${number % 40}`], created, updated: created + Math.floor(1e9 * tx.random()),
            });
          }
        },
      },
    }),
    talk: mutation({
      args: unchecked<Batch>(),
      apply: () => undefined,
      server: {
        after: (tx, { team, from, to }) => {
          for (let number = from; number < to; number++) {
            const issue = idOf(team, number);
            tx.body.put({ id: issue, text: textOf(() => tx.random(), 50) });
            for (let at = 0; at < 5; at++) tx.comment.put({ id: tx.id(), issue, at, text: textOf(() => tx.random(), 25) });
          }
        },
      },
    }),
    retitle: mutation({
      args: unchecked<{ readonly id: string; readonly title: string }>(),
      apply: () => undefined,
      server: { after: (tx, { id, title }) => tx.issue.update(id, { title }) },
    }),
  },
  access: {
    tables: ['member'],
    from: () => ROOT,
    right: (tx, user, space) => {
      const team = space.split('/')[2];
      return team === undefined || !isPrivate(Number(team.slice(1))) || tx.member.has(`${team}/${user}`) ? 'rw' : undefined;
    },
  },
  queries: {
    search: query({ args: unchecked<string>(), run: (tx, text) => titled(tx, text), reduce: newest }),
    issue: query({ args: unchecked<string>(), run: (tx, id) => tx.issue.get(id) }),
    thread: query({
      args: unchecked<string>(),
      run: (tx, id) => ({ body: tx.body.get(id), comments: tx.comment.index('byIssue').get(id).all() }),
    }),
    inbox: query({
      run: (tx, _args, { user }) => tx.issue.index('byAssignee').get(user ?? '').reverse().limit(20).all(), reduce: newest,
    }),
  },
  reports: {
    search: report({
      args: unchecked<string>(),
      map: (tx, text, emit) => emit('', titled(tx, text)),
      reduce: (a: Issue[], b: Issue[]) => newest(a, b),
    }),
  },
});
