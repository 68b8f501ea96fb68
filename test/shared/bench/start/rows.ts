/** An app with 50,000 rows: issues, notices, and 18 tables whose rows belong to issues. */
import { commentOf, issueId, issueOf, listOf, pick, renamedIssues, type Comment, type Issue } from '../large/tracker.js';

export type Notice = { id: string; user: string; issue: string; isRead: boolean; at: Date };
export type AppRow = Issue | Notice | Comment;
export type Listed = { id: string; title?: string };

export const ISSUES = 4_000;
export const NOTICES = 10_000;
/** The user whose notices the first screen shows. */
export const USER = 'user107';
export const LISTED_ISSUES = 50;
export const LISTED_NOTICES = 20;
/** A used store has seen so many commits after its first load. Half of them add a row. */
export const LATER_COMMITS = 3_500;
export const FIRST_ADDED = 500_000;

const CHILD_ROWS = [15_000, 5_000, 4_000, 3_000, 2_000, 1_500, 1_200, 1_000, 1_000, 800, 500, 300, 200, 200, 100, 100, 50, 50];
export const CHILDREN = CHILD_ROWS.map((_, at) => `child${at}`);

export const SIZES: Readonly<Record<string, number>> = {
  issue: ISSUES, notice: NOTICES, ...Object.fromEntries(CHILD_ROWS.map((size, at) => [`child${at}`, size])),
};

export const noticeOf = (n: number): Notice => ({
  id: issueId(1_000_000 + n), user: `user${100 + pick(n, 20)}`, issue: issueId(n % ISSUES), isRead: n < 9_000,
  at: new Date(1.7e12 + n * 1e5),
});

export function rowOf(table: string, n: number): AppRow {
  if (table === 'issue') return issueOf(n);
  if (table === 'notice') return noticeOf(n);
  return commentOf(n + 20_000 * CHILDREN.indexOf(table));
}

/** Returns what this space has of a row. `team` has all, and `lists` and `texts` divide it. */
export function partOf(space: string, table: string, n: number): object | undefined {
  if (space === 'team') return rowOf(table, n);
  if (table !== 'issue') return (table === 'notice') === (space === 'lists') ? rowOf(table, n) : undefined;
  const { body, ...listed } = issueOf(n);
  return space === 'lists' ? listed : { id: listed.id, body };
}

export const rowsOf = (table: string): AppRow[] => Array.from({ length: SIZES[table] ?? 0 }, (_, n) => rowOf(table, n));

/** The rows that the later commits have written, by table. */
export const laterRows = (): [table: string, rows: AppRow[]][] => [
  ['issue', renamedIssues(ISSUES, LATER_COMMITS)],
  ['child0', Array.from({ length: LATER_COMMITS / 2 }, (_, n) => rowOf('child0', FIRST_ADDED + n))],
];

/** The newest issues, and the user's newest notices. */
export const screenOf = (issues: readonly Listed[], notices: readonly Listed[]): string =>
  listOf([...issues, ...notices]);
