/** `oxbow space log`: answers who has changed a row, from the commits that the server keeps. */
import type { SpaceId } from '@oxbow/sdk/internal';
import type { CommitLine, LogStart, WrittenRow } from '../backup/commit-lines.js';
import type { Lines } from '../backup/space-figures.js';
import { table } from './table.js';

export interface LogFilter {
  /** `table/key`, or only a table. */
  readonly row?: string;
  readonly user?: string;
}

/** Returns the lines of commit-lines.ts. Undefined: there is no such space. */
export type ReadLog = (space: SpaceId) => Promise<Lines | undefined>;

export interface SpaceLog {
  readonly start: LogStart;
  readonly commits: readonly CommitLine[];
  /** How many commits may match, but come from a space that no longer keeps their author. */
  readonly authorless: number;
}

const ROWS_SHOWN_MAX = 3;

/** Undefined: there is no such space. Errors: those of `read`. */
export async function findCommits(
  read: ReadLog, space: SpaceId, { row, user }: LogFilter,
): Promise<SpaceLog | undefined> {
  const found: CommitLine[] = [];
  const start = await readLog(read, space, (commit) => {
    const rows = row === undefined ? commit.rows : commit.rows.filter((one) => isNamed(one, row));
    if (row === undefined || rows.length > 0) found.push({ ...commit, rows });
  });
  if (start === undefined) return undefined;
  const commits = await withAuthors(read, found);
  return {
    start,
    commits: commits.filter((commit) => user === undefined || commit.user === user),
    authorless: commits.filter(isAuthorless).length,
  };
}

const isNamed = ({ table, key }: WrittenRow, name: string): boolean =>
  name === table || name === `${table}/${key}`;

const isAuthorless = ({ from, mutation }: CommitLine): boolean =>
  from !== undefined && mutation === null;

async function readLog(
  read: ReadLog, space: SpaceId, take: (commit: CommitLine) => void,
): Promise<LogStart | undefined> {
  const lines = await read(space);
  if (lines === undefined) return undefined;
  let start: LogStart | undefined;
  for await (const line of linesIn(lines)) {
    // reason: these are the lines of commit-lines.ts.
    if (start === undefined) start = JSON.parse(line) as LogStart;
    else take(JSON.parse(line) as CommitLine);
  }
  return start;
}

/** `readline` would also end a line at U+2028, which a user's text may contain. */
async function* linesIn(parts: Lines): AsyncGenerator<string> {
  const decoder = new TextDecoder();
  let rest = '';
  for await (const part of parts) {
    const text = typeof part === 'string' ? part : decoder.decode(part, { stream: true });
    const [first = '', ...others] = text.split('\n');
    const lines = [rest + first, ...others];
    rest = lines.pop() ?? '';
    yield* lines;
  }
}

/** Looks up the user and the mutation of the updates that were made in other spaces. */
async function withAuthors(read: ReadLog, commits: readonly CommitLine[]): Promise<CommitLine[]> {
  type Author = Pick<CommitLine, 'user' | 'mutation'>;
  const homes = new Map<SpaceId, Map<number, Author>>();
  for (const { from } of commits) {
    if (from === undefined) continue;
    const authors = homes.get(from.space) ?? new Map<number, Author>();
    homes.set(from.space, authors.set(from.csn, { user: null, mutation: null }));
  }
  for (const [home, authors] of homes) {
    await readLog(read, home, ({ csn, user, mutation }) => {
      if (authors.has(csn)) authors.set(csn, { user, mutation });
    });
  }
  return commits.map((commit) =>
    ({ ...commit, ...(commit.from && homes.get(commit.from.space)?.get(commit.from.csn)) }));
}

/** Says what the log can see, because an empty result must not pass for "nobody did". */
export function reachOf({ start: { space, since, earlier }, authorless }: SpaceLog): string {
  if (since === null) return `The server keeps no commits of '${space}'.`;
  const before = {
    none: 'That is its whole history.',
    dropped: 'Earlier commits are no longer kept.',
    erased: 'Earlier commits were erased.',
  }[earlier];
  const reach = `The log of '${space}' goes back to commit ${since.csn} at ${since.at}. ${before}`;
  if (authorless === 0) return reach;
  return `${reach}\nFor ${authorless} of the commits, the author is unknown, because the space in which the update was made no longer keeps it.`;
}

/** With `row`, each line also shows what was written. */
export function logText({ commits }: SpaceLog, { row }: LogFilter): string {
  if (commits.length === 0) return 'None of these commits matches.';
  return table(['commit', 'time', 'user', 'mutation', 'outcome', 'rows'], commits.map((commit) => {
    const { csn, at, mutation, outcome, code, from, rows } = commit;
    const name = mutation === null ? '(unknown)' : quoted(mutation);
    const shown = rows.slice(0, ROWS_SHOWN_MAX).map((one) => rowText(one, row !== undefined));
    if (rows.length > shown.length) shown.push(`and ${rows.length - shown.length} more`);
    return [
      String(csn), at, authorOf(commit), from ? `${name} in ${quoted(from.space)}` : name,
      code === undefined ? outcome : `${outcome}: ${quoted(code)}`, shown.join(', '),
    ];
  }));
}

function authorOf(commit: CommitLine): string {
  if (commit.user !== null) return quoted(commit.user);
  if (isAuthorless(commit)) return '(unknown)';
  return commit.mutation?.startsWith('.') === true ? '(server)' : '(anonymous)';
}

function rowText({ table, key, row }: WrittenRow, withValue: boolean): string {
  const name = quoted(`${table}/${key}`);
  if (row === null) return `${name} (deleted)`;
  return withValue ? `${name} ${JSON.stringify(row)}` : name;
}

/** Users choose these texts, and must not be able to imitate another column or `(server)`. */
const quoted = (text: string): string =>
  (/^[\w.@:/|+-]+$/u.test(text) ? text : JSON.stringify(text));
