/**
 * The rows of an issue tracker: as many comments as issues, with random keys and about 420 bytes
 * each. Each row has a date, and one text in 50 has an emoji. Every fourth issue has four comments.
 */
export type Issue = {
  id: string; number: number; title: string; body: string; state: string; assignee: string; votes: number; modified: number;
  created: Date;
};
export type Comment = { id: string; issue: string; by: string; at: number; text: string; created: Date };

function mix(seed: number): number {
  let n = Math.imul(seed ^ seed >>> 16, 0x85ebca6b);
  n = Math.imul(n ^ n >>> 13, 0xc2b2ae35);
  return (n ^ n >>> 16) >>> 0;
}

export const pick = (seed: number, below: number): number => mix(seed + 0x9e3779b9) % below;

const idOf = (seed: number): string => [1, 2, 3].map((part) => mix(4 * seed + part).toString(36).padStart(7, '0').slice(1)).join('');
export const issueId = (n: number): string => idOf(2 * n);

const LETTERS = 'eeettaaooinnsshrdlucmwfgyp';
const WORDS = Array.from({ length: 8_000 }, (_, rank) =>
  Array.from({ length: 2 + Math.log(rank + 1) * 0.7 }, (_, at) => LETTERS[pick(rank * 16 + at, LETTERS.length)]).join(''));

/** Short words are frequent, so that a text compresses much like English. */
const BAG = Array.from({ length: 65_536 }, (_, at) => WORDS[Math.floor(WORDS.length ** (at / 65_536)) - 1]);

export function prose(seed: number, length: number): string {
  const words = [];
  for (let at = 0; at < length; at++) words.push(BAG[pick(seed * 64 + at, BAG.length)]);
  if (pick(seed, 50) === 0) words.push('😀');
  return words.join(' ');
}

const RECENT = 1_000;
const STATES = ['backlog', 'todo', 'doing', 'dropped'];
const timeOf = (n: number): number => 1.7e12 + n * 1e5;
const userOf = (seed: number): string => `user${100 + pick(seed, 200)}`;

export const issueOf = (n: number): Issue => ({
  id: issueId(n), number: n, title: prose(3 * n, 8), body: prose(3 * n + 1, 35), state: STATES[pick(n, 8)] ?? 'done',
  assignee: userOf(n + 1), votes: 0, modified: timeOf(n) + pick(n, 1e8), created: new Date(timeOf(n)),
});

/** What the team does after the first load: every second commit renames a recent issue. */
export const renamesOf = (issues: number, commits: number): { id: string; title: string }[] =>
  Array.from({ length: commits / 2 }, (_, n) => ({ id: issueId(issues - 1 - pick(n, RECENT)), title: prose(n, 8) }));

/** The recent issues that these commits have renamed, as they are afterwards. */
export function renamedIssues(issues: number, commits: number): Issue[] {
  const titles = new Map(renamesOf(issues, commits).map(({ id, title }) => [id, title]));
  return Array.from({ length: RECENT }, (_, n) => issueOf(issues - 1 - n)).flatMap((issue) => {
    const title = titles.get(issue.id);
    return title === undefined ? [] : { ...issue, title };
  });
}

/** The 50 issues that were modified last. Of two with the same id, the later one counts. */
export const newestOf = (issues: readonly Issue[]): Issue[] =>
  [...new Map(issues.map((issue) => [issue.id, issue])).values()].sort((a, b) => b.modified - a.modified).slice(0, 50);

/** What a list shows of its rows. */
export const listOf = (rows: readonly { id: string; title?: string }[]): string =>
  rows.map(({ id, title = '' }) => id + title).join();

export const commentOf = (n: number): Comment =>
  ({ id: idOf(2 * n + 1), issue: issueId(n - n % 4), by: userOf(n + 2), at: timeOf(n), text: prose(3 * n + 2, 30), created: new Date(timeOf(n)) });
