/**
 * Finds the earlier updates of this device that must be committed before an update is sent. The
 * record of an update (predecessors.ts) is not enough in two cases:
 *
 * - A tab can only record the updates that it knows, and only the leader tab knows all of them.
 * - An update that ends the user's access, such as leaving a workspace, must wait for the outcomes
 *   of all earlier work there, because the server tells a former member nothing.
 *
 * Tabs share a clock, so the time of a call shows its order. The clock may be set back, though, so
 * what the updates have recorded counts first. That also keeps them from waiting for each other.
 */
import { byReplica, type Predecessor, type SpaceId, type UpdateId } from '../../../protocol/index.js';
import type { LogEntry } from '../../../replica/log/log.js';
import { accessEndedBy, isOverSpaces, laneOf, spacesOf, type Placed } from './placed.js';

type RecordOf = (entry: LogEntry) => readonly Predecessor[];

/** For each of the waiting updates, those whose outcomes it must wait for. Most have none. */
export function awaitedOutcomes(
  waiting: readonly Placed[], recordOf: RecordOf, hasTabs: boolean,
): WeakMap<LogEntry, readonly Placed[]> {
  const awaited = new WeakMap<LogEntry, readonly Placed[]>();
  const matters = (one: Placed): boolean =>
    (hasTabs && isOverSpaces(one.entry)) || accessEndedBy(one) !== undefined;
  if (!waiting.some(matters)) return awaited;

  const ordered = inCallOrder(waiting, recordOf);
  const lastIn = new Map<SpaceId, Placed>();
  ordered.forEach((placed, position) => {
    const { home, entry } = placed;
    const isEnded = accessEndedBy(placed);
    const earlier = isEnded === undefined ? []
      : lastOfEachLane(ordered.slice(0, position)
        .filter((one) => one.home !== home && spacesOf(one).some(isEnded)));
    for (const space of hasTabs && entry.own ? spacesOf(placed) : []) {
      const last = lastIn.get(space);
      lastIn.set(space, placed);
      if (last === undefined || last.home === home) continue;
      const key = keyOf(last.home, last.entry.firstId);
      if (!recordOf(entry).some((one) => keyOf(one.space, one) === key)) earlier.push(last);
    }
    if (earlier.length > 0) awaited.set(entry, earlier);
  });
  return awaited;
}

/** A topological sort. It uses no recursion, because a chain can be as long as the log. */
function inCallOrder(waiting: readonly Placed[], recordOf: RecordOf): readonly Placed[] {
  const byId = new Map<string, Placed>();
  for (const one of waiting) {
    byId.set(keyOf(one.home, one.entry.firstId), one);
    byId.set(keyOf(one.home, one.entry.update.id), one);
  }
  const followedBy = ({ home, entry, entry: { update: { id, context } } }: Placed): Placed[] => [
    keyOf(home, { replica: id.replica, seq: id.seq - 1 }),
    ...byReplica(context.vector).map(([replica, seq]) => keyOf(home, { replica, seq })),
    ...recordOf(entry).map((one) => keyOf(one.space, one)),
  ].flatMap((key) => byId.get(key) ?? []);

  // Within one millisecond, it is safer to give up access last.
  const timeOf = (one: Placed): number => one.entry.update.at + (accessEndedBy(one) ? 0.5 : 0);
  const stack = [...waiting].sort((a, b) => timeOf(a) - timeOf(b)).reverse();
  const visited = new Set<Placed>();
  const ordered = new Set<Placed>();
  for (let next = stack.pop(); next !== undefined; next = stack.pop()) {
    if (visited.has(next)) ordered.add(next);
    else {
      visited.add(next);
      stack.push(next, ...followedBy(next).filter((one) => !visited.has(one)));
    }
  }
  return [...ordered];
}

const lastOfEachLane = (updates: readonly Placed[]): Placed[] =>
  [...new Map(updates.map((one) => [laneOf(one.home, one.entry.update.id.replica), one])).values()];

const keyOf = (home: SpaceId, { replica, seq }: UpdateId): string =>
  `${seq} ${laneOf(home, replica)}`;
