/**
 * Relates a change to what the database has of its space. After a restore of Oxbow, rows differ
 * from their records because they are older, and while a recovery replays work, they pass through
 * versions that the team has seen before. Neither is a change. So a space that may have gone back
 * has *caught up* only if each row that differs from its record does so because of new work.
 */
import type { CommitEntry, ReceivedBase } from '../../../../protocol/index.js';
import type { AnyChange } from '../../../backend/feed/change.js';
import { authorOf, SERVER, type Commit, type CommitLog } from './commit-log.js';
import type { SpaceRecord } from './records.js';

export interface Progress {
  /** It lacks any repeated commits, and has all rows if the space may have gone back. */
  readonly change: AnyChange;
  /** The commits that the server still has, of those that have led to the change. */
  readonly commits: readonly Commit[];
  /** True: `commits` has all since the space's record. */
  readonly isComplete: boolean;
  /** The last commit that the mirror has missed and the server no longer has, or 0. */
  readonly gapCsn: number;
  /** True: an operator has deleted the space since its record. */
  readonly isErased: boolean;
  /** Set if the space may have gone back. */
  readonly restore?: {
    /** Until the last copied update is back, new work may have built on an old row. */
    readonly isBack: boolean;
    /** The rows, by `textOf`, whose last write is not a replay. */
    readonly newWork: ReadonlySet<string>;
  };
  /** What the space's record says once the change is written. */
  readonly place: Omit<SpaceRecord, 'tables' | 'requests'>;
}

/** Replays of earlier authors are still held back for as long as any row differs. */
const AUTHORS_MAX = 100;

export interface Arrival {
  readonly change: AnyChange;
  /** The entries behind a change of the kind `commits`. */
  readonly entries: readonly CommitEntry[];
  readonly before: SpaceRecord | undefined;
  /** True: the space was behind at its last change. */
  readonly isHeld: boolean;
  /** True: the space has no record, but an earlier mirror may have copied it. */
  readonly isInherited: boolean;
}

export async function progressOf(log: CommitLog, arrival: Arrival): Promise<Progress> {
  const { change, before, isHeld } = arrival;
  const { space, history, csn } = change;
  const isNew = (commit: { csn: number; at: number }): boolean =>
    before === undefined || commit.csn > before.csn || commit.at > before.at;
  if (before !== undefined) {
    const isOlder = change.kind === 'rows' && csn < before.csn;
    if (isHeld || isOlder || before.history !== history) return afterRestore(log, space, before);
  }
  const read = change.kind === 'rows' && csn !== before?.csn
    ? await log.read(space, before?.csn ?? 0) : { kind: 'commits', entries: arrival.entries } as const;
  const base = read.kind === 'rows' ? read.base : undefined;
  // The newest commits still explain their rows, even if earlier ones are trimmed.
  const kept = read.kind === 'commits' ? read.entries
    : base && (before || arrival.isInherited) ? await log.allKept(space, csn) : [];
  const entries = kept.filter((entry) => isNew(entry) && entry.csn <= csn);
  const commits = await log.commitsOf(space, entries);
  if (before !== undefined && commits.some((commit) => isReplay(commit, before))) {
    return afterRestore(log, space, before);
  }
  if (read.kind !== 'commits') {
    const lines = [...base?.ledger ?? []].sort((a, b) => (a.lamport ?? 0) - (b.lamport ?? 0))
      .map(({ replica, seq }) => ({ author: authorOf(space, replica), seq }));
    const place = placeAfter(history, { csn, at: base?.at ?? 0 }, undefined, commits);
    return {
      change, commits, isComplete: false, gapCsn: csn - entries.length,
      isErased: wasDeleted(base, before, csn),
      place: { ...place, seen: seenAfter(before, [...lines, ...commits]) },
    };
  }
  return {
    change: change.kind === 'rows' ? change : { ...change, commits: change.commits.filter(isNew) },
    commits, isComplete: before !== undefined, gapCsn: 0, isErased: false,
    place: placeAfter(history, entries.at(-1) ?? before ?? { csn, at: 0 }, before, commits),
  };
}

async function afterRestore(log: CommitLog, space: string, before: SpaceRecord): Promise<Progress> {
  const { change, base } = await log.whole(space);
  const entries = base.at <= before.at ? [] : await log.allKept(space, base.csn);
  const commits = await log.commitsOf(space, entries.filter(({ at }) => at > before.at));
  const place = placeAfter(base.history, base, before, commits);
  const { last } = before;
  const hasLastCommit = [base, ...entries]
    .some(({ csn, at }) => csn === before.csn && at === before.at)
    || (last !== undefined && await isCommitted(log, last));
  const gapCsn = (entries[0] ?? base).at > before.at ? base.csn - entries.length : 0;
  const isErased = hasLastCommit && wasDeleted(base, before, base.csn);
  const progress = { change, commits, place, gapCsn, isErased, isComplete: false };
  const replays = commits.filter((commit) => isReplay(commit, before));
  if (hasLastCommit && replays.length === 0 && before.history !== base.history) return progress;

  const isBack = hasLastCommit
    || replays.some(({ author, seq }) => author === last?.author && seq === before.seen[author]);
  const newWork = new Set<string>();
  for (const commit of commits.filter(({ isMigration }) => !isMigration)) {
    for (const row of commit.rows.keys()) {
      if (isReplay(commit, before)) newWork.delete(row);
      else newWork.add(row);
    }
  }
  return { ...progress, restore: { isBack, newWork } };
}

function wasDeleted(
  base: ReceivedBase | undefined, before: SpaceRecord | undefined, head: number,
): boolean {
  const csn = base?.deletedCsn ?? 0;
  return before !== undefined && csn > before.csn && csn <= head;
}

/** A device that has lost commits goes on under another ID, so no other update has this one. */
async function isCommitted(
  log: CommitLog, { home, id }: NonNullable<SpaceRecord['last']>,
): Promise<boolean> {
  const read = await log.read(home);
  return read.kind === 'rows'
    && read.base.ledger.some(({ replica, seq }) => replica === id.replica && seq >= id.seq);
}

const isReplay = ({ isReissued, author, seq }: Commit, { seen }: SpaceRecord): boolean =>
  isReissued && seq <= (seen[author] ?? 0);

function placeAfter(
  history: string, { csn, at }: { readonly csn: number; readonly at: number },
  before: SpaceRecord | undefined, commits: readonly Commit[],
): Progress['place'] {
  const newest = commits.findLast(({ isMigration }) => !isMigration) ?? before?.last;
  const last = newest === undefined || newest.id.replica === SERVER
    ? undefined : { home: newest.home, id: newest.id, author: newest.author };
  return { history, csn, at, last, seen: seenAfter(before, commits) };
}

export function seenAfter(
  before: SpaceRecord | undefined, updates: readonly Pick<Commit, 'author' | 'seq'>[],
): SpaceRecord['seen'] {
  const seen = new Map(Object.entries(before?.seen ?? {}));
  for (const { author, seq } of updates) {
    const highest = Math.max(seq, seen.get(author) ?? 0);
    seen.delete(author);
    seen.set(author, highest);
  }
  return Object.fromEntries([...seen].slice(-AUTHORS_MAX));
}
