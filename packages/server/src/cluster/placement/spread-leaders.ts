/**
 * Chooses the first node of each partition, which should lead it, so that all nodes lead about
 * equally many partitions. A change of leader moves no data, but pauses the partition for a moment.
 * So as few leaders change as possible.
 *
 * A node that leads too many partitions cannot always hand one to a node that leads too few,
 * because they may have no partition in common. It then hands one to a third node, and that node
 * hands another one on. This file searches the shortest chain of such steps.
 */

type Sets = readonly (readonly string[])[];

/** A partition that changes its leader. */
interface Step {
  readonly partition: number;
  readonly to: string;
}

/** Returns the same sets, with other first nodes. */
export function spreadLeaders(sets: Sets): Sets {
  const leaders = sets.map(([first]) => first);
  const counts = new Map(sets.flat().map((name) => [name, 0]));
  const add = (name: string | undefined, by: number): void => {
    if (name !== undefined) counts.set(name, (counts.get(name) ?? 0) + by);
  };
  for (const leader of leaders) add(leader, 1);
  /** Nodes that can hand no partition on. */
  const stuck = new Set<string>();
  for (;;) {
    const [first] = [...counts].filter(([name]) => !stuck.has(name)).sort(([, a], [, b]) => b - a);
    const [from] = first ?? [];
    if (from === undefined) break;
    const way = wayFrom(from, sets, leaders, counts);
    if (way === undefined) stuck.add(from);
    for (const { partition, to } of way ?? []) {
      add(leaders[partition], -1);
      leaders[partition] = to;
      add(to, 1);
    }
  }
  return sets.map((set, partition) => {
    const leader = leaders[partition];
    return leader === undefined ? set : [leader, ...set.filter((name) => name !== leader)];
  });
}

/** The shortest chain of steps from a node to one that leads at least two partitions less. */
function wayFrom(
  from: string, sets: Sets, leaders: readonly (string | undefined)[],
  counts: ReadonlyMap<string, number>,
): readonly Step[] | undefined {
  const ledBy = new Map<string | undefined, number[]>();
  for (const [partition, leader] of leaders.entries()) {
    const led = ledBy.get(leader);
    if (led === undefined) ledBy.set(leader, [partition]);
    else led.push(partition);
  }
  const most = (counts.get(from) ?? 0) - 2;
  const ways = new Map<string, readonly Step[]>([[from, []]]);
  // The loop also visits the nodes that it adds to `ways`.
  for (const [name, way] of ways) {
    for (const partition of ledBy.get(name) ?? []) {
      for (const to of sets[partition] ?? []) {
        if (ways.has(to)) continue;
        const longer = [...way, { partition, to }];
        if ((counts.get(to) ?? 0) <= most) return longer;
        ways.set(to, longer);
      }
    }
  }
  return undefined;
}
