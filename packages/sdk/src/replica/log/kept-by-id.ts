/**
 * Finds the kept commits of a space by an update's id. Callers ask about thousands of updates in a
 * row, so they share an index, which lasts until the space gets its next commit.
 */
import { updateKey, type CommitEntry, type UpdateId } from '../../protocol/index.js';
import type { RecentLog } from './recent-log.js';

interface KeepsCommits {
  readonly kept: RecentLog;
  readonly history: string;
  readonly csn: number;
}

type ById = ReadonlyMap<string, readonly CommitEntry[]>;

const indexes = new WeakMap<KeepsCommits, { readonly at: string; readonly byId: ById }>();

/** The kept commits whose present or first id is `id`. They may be of different updates. */
export const keptCommitsWith = (id: UpdateId, state: KeepsCommits): readonly CommitEntry[] =>
  indexOf(state).get(updateKey(id)) ?? [];

function indexOf(state: KeepsCommits): ById {
  const at = `${state.csn} ${state.history}`;
  const known = indexes.get(state);
  if (known?.at === at) return known.byId;
  const byId = new Map<string, CommitEntry[]>();
  for (const entry of state.kept.entries()) {
    const { id, body: { formerly } = {} } = entry;
    for (const key of (formerly ? [id, formerly] : [id]).map(updateKey)) {
      byId.set(key, [...byId.get(key) ?? [], entry]);
    }
  }
  indexes.set(state, { at, byId });
  return byId;
}
