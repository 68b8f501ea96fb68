/**
 * Checks what clients have seen of updates over several spaces. There must be one order of all
 * updates, and everything must look as if they had been executed one after the other in this order.
 * The timestamps of the commits must give this order, because snapshots rely on that.
 */
import { updateKey, type CommitEntry, type SpaceId } from '@oxbow/sdk/internal';
import type { Seen } from './seen-app.js';
import type { Order } from './test-leader.js';

export interface Submitted extends Order {
  readonly sinceMs: number;
  /** When the author was told that the update is committed. Undefined: never. */
  toldMs: number | undefined;
}

/** A read that includes everything that was committed before it began. */
export interface Read {
  readonly sinceMs: number;
  /** The number of the last commit that the read included, for each space. */
  readonly csns: ReadonlyMap<SpaceId, number>;
}

export interface History {
  readonly commits: ReadonlyMap<SpaceId, readonly CommitEntry[]>;
  readonly updates: readonly Submitted[];
  readonly reads: readonly Read[];
}

interface Committed {
  readonly submitted: Submitted;
  readonly entry: CommitEntry;
  /** The number of the update's commit in each space, the home included. */
  readonly places: ReadonlyMap<SpaceId, number>;
}

/** Describes the first thing that is wrong. Undefined: nothing. */
export function faultIn(history: History): string | undefined {
  const committed: Committed[] = [];
  for (const submitted of history.updates) {
    const found = committedOf(history, submitted);
    if (typeof found === 'string') return found;
    if (found !== undefined) committed.push(found);
  }
  committed.sort((a, b) => a.entry.at - b.entry.at);
  return faultInTimes(history) ?? faultInOrder(committed) ?? faultInSeen(committed) ??
    faultInReads(history, committed);
}

/** An update is once in each of its spaces, or nowhere. Then this returns undefined. */
function committedOf({ commits }: History, submitted: Submitted): Committed | string | undefined {
  const { home, toldMs, update: { id, args: { writes } } } = submitted;
  const places = new Map<SpaceId, number>();
  let entry: CommitEntry | undefined;
  for (const [space, entries] of commits) {
    for (const one of entries) {
      if (updateKey(one.of?.id ?? one.id) !== updateKey(id)) continue;
      if (places.has(space)) return `an update is committed once: ${id.seq} is in ${space} twice`;
      places.set(space, one.csn);
      if (space === home) entry = one;
    }
  }
  if (entry === undefined) {
    if (places.size > 0) return `an update happens in all its spaces or in none: ${id.seq} is in ${[...places.keys()].join()}, but not in its home`;
    return toldMs === undefined ? undefined : `${id.seq} was acknowledged and is lost`;
  }
  const isWritten = entry.outcome.kind === 'applied';
  const due = new Set(isWritten ? [home, ...writes] : [home]);
  const [is, must] = [[...places.keys()], [...due]].map((spaces) => spaces.sort().join());
  if (is !== must) return `an update happens in all its spaces or in none: ${id.seq} is in ${is} instead of ${must}`;
  for (const [space, csn] of places) {
    const part = commits.get(space)?.[csn - 1];
    if (part?.at !== entry.at) return `the commits of ${id.seq} have different timestamps`;
    const isNamed = space === home || (part.of?.csn === entry.csn && entry.parts?.[space] === csn);
    if (!isNamed) return `the commits of an update name each other: the commits of ${id.seq} in ${home} and ${space} do not name each other`;
  }
  return { submitted, entry, places };
}

function faultInTimes({ commits }: History): string | undefined {
  for (const [space, entries] of commits) {
    for (const [i, { at }] of entries.entries()) {
      if (at <= (entries[i - 1]?.at ?? 0)) return `the timestamps of a space rise: the timestamps in ${space} do not rise at commit ${i + 1}`;
    }
  }
  return undefined;
}

/** If an author was told of A before B was made anywhere, the timestamp of A is lower. */
function faultInOrder(committed: readonly Committed[]): string | undefined {
  for (const { submitted: { toldMs = Infinity, update: { id } }, entry } of committed) {
    const early = committed.find((other) =>
      other.submitted.sinceMs > toldMs && other.entry.at <= entry.at);
    if (early !== undefined) return `${early.entry.id.seq} was made after ${id.seq}, but has no later timestamp`;
  }
  return undefined;
}

/** Executes all updates again, in the order of their timestamps. Each must see the same. */
function faultInSeen(committed: readonly Committed[]): string | undefined {
  const lasts = new Map<string, string>();
  const counts = new Map<string, number>();
  for (const { entry, submitted: { update: { id, args: { id: item, key, how, writes, reads } } } } of committed) {
    const seen = seenIn(entry);
    for (const space of how === 'post' ? [] : [...writes, ...reads]) {
      const place = `${space} ${key}`;
      const due = how === 'append' ? lasts.get(place) ?? '' : counts.get(place) ?? 0;
      if (seen[space] !== due) return `updates are serializable: ${id.seq} saw ${seen[space]} in ${space} instead of ${due}`;
    }
    if (entry.outcome.kind !== 'applied') continue;
    for (const space of writes) {
      const place = `${space} ${key}`;
      if (how === 'append') lasts.set(place, item);
      else counts.set(place, (counts.get(place) ?? 0) + 1);
    }
  }
  return undefined;
}

function seenIn({ outcome, effects }: CommitEntry): Seen {
  const seen = outcome.kind === 'rejected' ? outcome.detail
    : effects.find(({ table }) => table === 'seen')?.row?.['seen'];
  // reason: the mutation writes what it has seen into this row, or into the rejection.
  return seen as Seen;
}

function faultInReads({ reads }: History, committed: readonly Committed[]): string | undefined {
  for (const { sinceMs, csns } of reads) {
    const spaces = [...csns.keys()].join();
    const missed = committed.filter(({ places }) =>
      [...csns].some(([space, csn]) => (places.get(space) ?? 0) > csn));
    const included = committed.filter(({ places }) =>
      [...csns].some(([space, csn]) => (places.get(space) ?? Infinity) <= csn));
    for (const one of missed) {
      const { submitted: { toldMs = Infinity, update: { id } } } = one;
      if (toldMs < sinceMs) return `a read of ${spaces} lacks ${id.seq}, which was acknowledged before`;
      if (included.includes(one)) return `a read shows one moment: a read of ${spaces} has only a part of ${id.seq}`;
      const later = included.find(({ submitted }) => submitted.sinceMs > toldMs);
      if (later !== undefined) return `a read of ${spaces} has ${later.entry.id.seq}, but lacks ${id.seq}, which was acknowledged before that was made`;
    }
  }
  return undefined;
}
