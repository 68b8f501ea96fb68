/**
 * A regrouping makes one new group from slots of other groups, its *sources*. Its *intention* in
 * the map says how far it has come, so that any leader of group 0 can go on with it. This file
 * decides when the next step begins. resharding/regrouper.ts tells the whole story.
 *
 *     intend ──► copying ── close ──► sealing ── name ──► beginning ── end ──►
 *                 │   ▲                  │
 *        ◄── end ─┘   └───── reopen ─────┘
 */
import type { Member } from '../../paxos/data/configuration.js';
import type { Intention, PartitionMapRows, PartitionRow } from './partition-map.js';

/** What a node of the new group tells the leader of group 0. */
export interface Progress {
  readonly group: number;
  /** How many spaces each source has on this node. Missing: not counted yet. */
  readonly counts?: readonly number[] | undefined;
  /** True if the node has an early copy that lacks only the newest commits. */
  readonly isPrepared: boolean;
  /** All sources have chosen a seal with at least this number. */
  readonly seal: number;
  /** True if the node's member of the new group has started. */
  readonly hasBegun: boolean;
}

export interface IntentionView {
  /** What the linked nodes have told about this regrouping, by their names. */
  readonly progress: ReadonlyMap<string, Progress>;
  readonly isLinked: (node: string) => boolean;
  readonly isLed: (group: number) => boolean;
  /** The members of group 0. A node that has lost its disk may be there twice, the new id last. */
  readonly members: readonly Member[];
  /** For how long this node has seen the present step. */
  readonly forMs: number;
}

/** A call of a mutation of the map (map-app.ts). */
export type NextStep =
  | { readonly name: 'count'; readonly args: Named & { readonly counts: readonly number[] } }
  | { readonly name: 'close' | 'reopen' | 'end'; readonly args: Named }
  | { readonly name: 'name'; readonly args: Named & { readonly voters: readonly Member[] } };

/** An intention as the leader has seen it. The map refuses a step if it has changed since. */
export type Named = Pick<Intention, 'group' | 'step' | 'seal'>;

/**
 * If a seal is missing after this time, the spaces are opened again. A source may have lost its
 * majority, or wait for the decision of a group that has.
 */
export const CLOSED_MS = 5_000;
/** How long they then stay open before the next attempt. */
const OPEN_MS = 10_000;
/** A majority waits this long for a slower node, which otherwise needs a snapshot. */
const SLOWER_MS = 60_000;

/** Undefined: wait. */
export function nextStep(intention: Intention, view: IntentionView): NextStep | undefined {
  const { group, step, seal, sources, wish } = intention;
  const { progress, isLinked, isLed, members, forMs } = view;
  const args = { group, step, seal };
  const told = wish.flatMap((name) => progress.get(name) ?? []);
  const voters = wish.flatMap((name) => members.findLast((one) => one.name === name) ?? []);
  const haveAll = (has: (one: Progress) => boolean): boolean =>
    forMs >= SLOWER_MS || told.filter(has).length >= wish.filter(isLinked).length;
  switch (step) {
    case 'copying': {
      // The sources must get another member first.
      if (voters.length < wish.length) return { name: 'end', args };
      if (intention.counts === null) {
        const all = told.flatMap(({ counts }) => (counts === undefined ? [] : [counts]));
        const counts = sources.map((_, at) => Math.max(...all.map((one) => one[at] ?? 0)));
        return all.length > wish.length / 2 ? { name: 'count', args: { ...args, counts } } : undefined;
      }
      const isPrepared = (one: Progress): boolean => one.isPrepared;
      const isReady = told.filter(isPrepared).length > wish.length / 2 && haveAll(isPrepared) &&
        sources.every(isLed) && (intention.reopened === 0 || forMs >= OPEN_MS);
      return isReady ? { name: 'close', args } : undefined;
    }
    case 'sealing':
      if (told.some((one) => one.seal >= seal)) return { name: 'name', args: { ...args, voters } };
      return forMs >= CLOSED_MS ? { name: 'reopen', args } : undefined;
    case 'beginning':
      // Members start only with their copies. So a leader shows that a majority has them on disk.
      return isLed(group) && haveAll((one) => one.hasBegun) ? { name: 'end', args } : undefined;
  }
}

/** The sources and the new groups of all regroupings. They must not move. */
export const busyGroups = (
  { intentions = [] }: Pick<PartitionMapRows, 'intentions'>,
): ReadonlySet<number> => new Set(intentions.flatMap(({ group, sources }) => [group, ...sources]));

/** The rows of all groups that run, also of those that have just given their last slot away. */
export const runningRows = ({ rows, intentions = [] }: PartitionMapRows): readonly PartitionRow[] =>
  [...rows, ...intentions.flatMap(({ emptied }) => emptied)];
