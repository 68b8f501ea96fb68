/**
 * Finds out on which tentative updates an update depends: those that wrote rows which it has read
 * or overwritten. This is worked out only when somebody asks, from what each run has recorded
 * anyway, because the answer is rarely needed.
 */
import { neededBy } from '../../model/index.js';
import { needing } from '../../model/run/needs.js';
import type { ReadSet } from '../../model/index.js';
import { OxbowError, updateKey } from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';
import { needsMax } from '../../protocol/data/limits.js';
import type { Effect, Needs, ReplicaId, UpdateId } from '../../protocol/index.js';
import { originOf } from '../identity/naming.js';
import type { LogEntry } from '../log/log.js';
import { isWithin } from '../log/index-keys.js';
import type { Layers } from '../log/layers.js';
import type { TentativeRow } from '../log/version.js';

/** What one run has read and written. */
interface Met {
  readonly reads: ReadSet;
  readonly effects: readonly Effect[];
}

/**
 * The tentative updates that a run has depended on, each once, in the order in which they run.
 * `rank`: position in that order of the update that ran.
 */
export const builtOn = (layers: Layers, met: Met, rank: number): LogEntry[] =>
  writersOf(layers, met, rank).filter(({ isPart }) => !isPart);

/** The same, together with the parts of updates that were made in other spaces. */
export function writersOf(layers: Layers, { reads, effects }: Met, rank: number): LogEntry[] {
  const { overlay } = layers;
  const found = new Set<LogEntry>();
  const meet = (table: string, key: string): void => {
    const version = overlay.written(table, key)?.below(rank);
    if (version !== undefined) found.add(version.entry);
  };
  for (const [table, keys] of reads.keys) for (const key of keys) meet(table, key);
  for (const { table, key } of effects) meet(table, key);
  for (const range of reads.ranges) {
    for (const row of overlay.tentative(range.table)) {
      const entry = writerWithin(layers, range, row, rank);
      if (entry !== undefined) found.add(entry);
    }
  }
  return [...found].sort((a, b) => a.rank - b.rank);
}

/**
 * The updates that an update in the log depends on: those recorded when it was made, and those
 * whose rows its latest run has used.
 */
export function allBuiltOn(layers: Layers, id: UpdateId): readonly UpdateId[] {
  const entry = layers.log.get(id);
  if (entry === undefined) return [];
  const met = builtOn(layers, entry.execution, entry.rank).map(({ update }) => update.id);
  const { needs } = entry.update;
  if (needs === undefined) return met;
  const known = new Set(met.map(updateKey));
  return [...[...neededBy(needs)].filter((of) => !known.has(updateKey(of))), ...met];
}

/** The update that put the row into the range, or took it out. */
function writerWithin(
  { runner: { app }, overlay }: Layers, range: ReadSet['ranges'][number],
  written: TentativeRow, rank: number,
): LogEntry | undefined {
  const version = written.below(rank);
  if (version === undefined) return undefined;
  const { key } = written;
  const below = overlay.rowBelow(range.table, key, version.entry.rank);
  const isIn = isWithin(app, range, version.row, key) || isWithin(app, range, below, key);
  return isIn ? version.entry : undefined;
}

/** An update that the user undoes. */
export interface Undone {
  readonly id: UpdateId;
  /** Its log entry, if it is not committed yet. */
  readonly entry?: LogEntry;
  /** True if the server must check that it has applied the update, although there is no `entry`. */
  readonly isNeeded?: boolean;
  /** Its first id and its time, which older versions did not store. An `entry` has them too. */
  readonly origin?: Needs['undone'];
}

/**
 * Creates the list of updates that an update depends on. It is sent with the update. `undoes`: the
 * update to undo, which is always in the list. Errors: `too-many-needed`.
 */
export function needsOf(
  entries: readonly LogEntry[], policy: Needs['policy'], undoes?: Undone,
): Needs | undefined {
  const needed = new Set(undoes === undefined ? entries : entries.slice(1 - needsMax));
  if (undoes?.entry !== undefined) needed.add(undoes.entry);
  if (needed.size === 0 && undoes === undefined) return undefined;
  if (needed.size > needsMax) {
    throw new OxbowError(
      'too-many-needed',
      explain(() => `This depends on ${needed.size} updates that are not committed yet. The limit is ` +
        `${needsMax}. Sync first.`),
    );
  }
  const seqs: Record<ReplicaId, number[]> = {};
  for (const { update: { id } } of needed) (seqs[id.replica] ??= []).push(id.seq);
  for (const of of Object.values(seqs)) of.sort((a, b) => a - b);
  if (undoes === undefined) return { policy, seqs };
  const undoneAs = undoes.entry?.execution.outcome;
  const undone = undoes.entry ? originOf(undoes.entry) : undoes.origin;
  const needs = { policy, seqs, undoes: undoes.id, undone };
  if (undoes.isNeeded) return needing(needs, undoes.id);
  return undoneAs && undoneAs.kind !== 'applied' ? { ...needs, undoneAs } : needs;
}
