/**
 * Finds a consistent cut through several spaces that keep changing: for each space a commit, such
 * that all spaces were at these commits at one moment. The replica has asked the server up to three
 * times for the newest commits, and has received them each time.
 *
 * - If nothing has come since the last time, the present commits are such a cut.
 * - If only one space has changed since the first time, the commits of the second time are one: the
 *   other spaces stood still around it.
 * - Otherwise the timestamps decide. The cut ends with the latest commit that had come by the
 *   second time. Each commit that was known before that one was made has a lower timestamp, and is
 *   here. Between partitions this holds only while the servers know the time.
 */
import type { AppDefinition, Tables } from '../../model/index.js';
import { isSpaceId, type CommitEntry, type SpaceId, type Summary } from '../../protocol/index.js';
import type { SpaceReplica } from '../../replica/space/space.js';

type Replicas<A extends AppDefinition> = ReadonlyMap<SpaceId, SpaceReplica<A>>;

/** The last commit of each space after one answer of the server. */
export type Heads = ReadonlyMap<SpaceId, Pick<Summary, 'history' | 'csn'>>;

export const headsOf = <A extends AppDefinition>(replicas: Replicas<A>): Heads =>
  new Map(Array.from(replicas, ([space, replica]) => [space, replica.summary()]));

/**
 * Call it after an answer of the server. `first` and `second`: the heads after the two answers
 * before. `isTimed`: the servers knew the time at all three. Undefined if the server must be asked
 * again.
 */
export function cutOf<A extends AppDefinition>(
  replicas: Replicas<A>, first: Heads | undefined, second: Heads, isTimed: boolean,
): ReadonlyMap<SpaceId, number> | undefined {
  // After a restore, the spaces get the new history one after the other.
  const histories = [...headsOf(replicas).values()].flatMap(({ history }) => history || []);
  if (new Set(histories).size > 1) return undefined;
  if (haveStood(replicas, second)) return csnsOf(headsOf(replicas));
  if (first === undefined) return undefined;
  const cut = csnsOf(second);
  const changes = new Map<SpaceId, readonly CommitEntry[]>();
  for (const [space, replica] of replicas) {
    // A restore numbers the commits anew. A space without commits may not know its history yet.
    const known = ['', replica.summary().history];
    const earlier = [first, second].map((heads) => heads.get(space)?.history ?? '');
    if (!earlier.every((history) => known.includes(history))) return undefined;
    const csn = first.get(space)?.csn ?? 0;
    const since = replica.insides.state.kept.since(csn);
    // If the server has sent all rows at once, commits cannot be taken back.
    const isKept = since.length === replica.csn - csn && since.every(({ before }) => before);
    if (!isKept) return undefined;
    if (since.length > 0) changes.set(space, since.map(({ entry }) => entry));
  }
  if (changes.size === 1) return cut;
  return isTimed ? cutByTime(cut, changes) : undefined;
}

/** `second`: the csns of the second time. `changes`: the commits since the first time. */
function cutByTime(
  second: ReadonlyMap<SpaceId, number>, changes: ReadonlyMap<SpaceId, readonly CommitEntry[]>,
): ReadonlyMap<SpaceId, number> | undefined {
  let endUs = -Infinity;
  for (const [space, entries] of changes) {
    for (const { csn, timestampUs } of entries) {
      // A commit may have been stored without a timestamp.
      if (timestampUs === undefined) return undefined;
      if (csn <= (second.get(space) ?? 0)) endUs = Math.max(endUs, timestampUs);
    }
  }
  const cut = new Map(second);
  const inside: CommitEntry[] = [];
  for (const [space, entries] of changes) {
    for (const entry of entries) {
      if ((entry.timestampUs ?? Infinity) > endUs) break;
      cut.set(space, Math.max(entry.csn, cut.get(space) ?? 0));
      inside.push(entry);
    }
  }
  // An update must be whole in the cut even if the clocks of the servers are wrong.
  const isInside = (space: string, csn: number): boolean =>
    !isSpaceId(space) || csn <= (cut.get(space) ?? Infinity);
  const isWhole = inside.every(({ parts = {}, of }) =>
    (of === undefined || isInside(of.space, of.csn))
    && Object.entries(parts).every(([space, csn]) => isInside(space, csn)));
  return isWhole ? cut : undefined;
}

/** The committed rows as they were after this commit, which `cutOf` has returned. */
export function rowsAt<A extends AppDefinition>(replica: SpaceReplica<A>, csn: number): Tables {
  if (csn === replica.csn) return replica.base;
  const rows = replica.base.clone();
  for (const { entry, before } of [...replica.insides.state.kept.since(csn)].reverse()) {
    const undone = entry.effects.map(({ table, key }, i) =>
      ({ table, key, row: before?.[i] ?? null }));
    rows.apply(undone.reverse());
  }
  return rows;
}

const csnsOf = (heads: Heads): Map<SpaceId, number> =>
  new Map(Array.from(heads, ([space, { csn }]) => [space, csn]));

const haveStood = <A extends AppDefinition>(replicas: Replicas<A>, heads: Heads): boolean =>
  [...headsOf(replicas)].every(([space, { history, csn }]) =>
    heads.get(space)?.history === history && heads.get(space)?.csn === csn);
