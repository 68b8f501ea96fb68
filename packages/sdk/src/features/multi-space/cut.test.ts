/** A restore numbers the commits anew, so the heads from before it must not become a cut. */
import { describe, expect, test } from 'vitest';
import type { AppDefinition } from '../../model/index.js';
import type { CommitEntry, SpaceId } from '../../protocol/index.js';
import type { SpaceReplica } from '../../replica/space/space.js';
import { cutOf, type Heads } from './cut.js';

// reason: both are valid names of spaces.
const A = 'a' as SpaceId;
const B = 'b' as SpaceId;

type Commit = Pick<CommitEntry, 'csn' | 'timestampUs' | 'parts'>;

/** A replica that keeps all commits of the history `present`. */
function replicaWith(commits: readonly Commit[]): SpaceReplica<AppDefinition> {
  const csn = commits.length;
  const since = (after: number) => commits.slice(after).map((entry) => ({ entry, before: [] }));
  const summary = () => ({ history: 'present', csn });
  const replica = { csn, summary, insides: { state: { kept: { since } } } };
  // reason: `cutOf` uses no other member.
  return replica as unknown as SpaceReplica<AppDefinition>;
}

const headsIn = (history: string, inA: number, inB: number): Heads =>
  new Map([[A, { history, csn: inA }], [B, { history, csn: inB }]]);

describe('a read of two spaces that were empty at the first answer', () => {
  const empty = headsIn('', 0, 0);
  const onlyAChanged = new Map([
    [A, replicaWith([{ csn: 1 }, { csn: 2 }])],
    [B, replicaWith([])],
  ]);

  test('shows the commits of the second answer if only one space has changed', () => {
    const cut = cutOf(onlyAChanged, empty, headsIn('present', 1, 0), false);
    expect(cut).toEqual(new Map([[A, 1], [B, 0]]));
  });

  test('asks again if the server was restored after the second answer', () => {
    expect(cutOf(onlyAChanged, empty, headsIn('former', 1, 10), false)).toBeUndefined();
  });

  test('does not show half an update whose other part has not arrived since a restore', () => {
    const replicas = new Map([
      [A, replicaWith([{ csn: 1, timestampUs: 20, parts: { [B]: 2 } }])],
      [B, replicaWith([{ csn: 1, timestampUs: 10 }])],
    ]);
    expect(cutOf(replicas, empty, headsIn('former', 1, 10), true)).toBeUndefined();
  });
});
