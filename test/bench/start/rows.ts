/** An app with 50,000 rows: issues, people, and 18 tables whose rows belong to issues. */
import { commentOf, issueOf, prose, type Comment, type Issue } from '../large/tracker.js';

export type Person = { id: string; name: string };
export type AppRow = Issue | Person | Comment;

export const ISSUES = 5_000;
/** The user whose issues the first screen counts. */
export const USER = 'user120';
export const LISTED = 50;

const CHILD_ROWS = [15_000, 10_000, 5_000, 4_000, 3_000, 2_000, 1_500, 1_000, 1_000, 800, 500, 300, 200, 200, 100, 100, 50, 50];
export const CHILDREN = CHILD_ROWS.map((_, at) => `child${at}`);

export const SIZES: Readonly<Record<string, number>> = {
  issue: ISSUES, person: 200, ...Object.fromEntries(CHILD_ROWS.map((size, at) => [`child${at}`, size])),
};

export function rowOf(table: string, n: number): AppRow {
  if (table === 'issue') return issueOf(n);
  if (table === 'person') return { id: `user${100 + n}`, name: prose(n, 2) };
  return commentOf(n + 20_000 * CHILDREN.indexOf(table));
}

export const rowsOf = (table: string): AppRow[] => Array.from({ length: SIZES[table] ?? 0 }, (_, n) => rowOf(table, n));

/** The newest issues with the names of their assignees, and the number of the user's own issues. */
export const screenOf = (issues: readonly Issue[], people: readonly (Person | undefined)[], own: number): string =>
  [...issues.map(({ id }, at) => `${id} ${people[at]?.name}`), own].join();
