import { describe, expect, it } from 'vitest';
import type { Update } from '@oxbow/sdk/internal';
import { TestGroups } from './testing/test-groups.js';
import { replicaOf, spaceOf } from './testing/test-server.js';

const ADD = { id: 'c', by: 1 };

/** Makes an update follow the first update of `r1` in the space `first`. */
const following = (isNeeded = false): Partial<Update> => ({
  order: { follows: [{ space: spaceOf('first'), replica: replicaOf('r1'), seq: 1, at: 5, isNeeded }] },
  ...(isNeeded && { needs: { policy: 'reject', seqs: {} } }),
});

function scene(spaces = [['first'], ['second']]) {
  const groups = new TestGroups(spaces);
  const second = groups.of('second').client('r2', 'ann').open('second');
  const bringFirst = (name = 'add') => {
    const first = groups.of('first').client('r1', 'ann').open('first');
    first.bring('first', first.update(name, ADD));
  };
  return { groups, second, bringFirst };
}

describe('an update with a predecessor in another group', () => {
  it('waits until that group has committed the predecessor, also if the first answer is lost', () => {
    const { groups, second, bringFirst } = scene();
    second.bring('second', second.update('add', ADD, following()));
    groups.settle(1_000);
    expect([second.entries('second'), second.fails]).toEqual([[], []]);
    let answers = 0;
    groups.lets = ({ kind }) => kind !== 'settled' || ++answers > 1;
    bringFirst();
    groups.settle(1_000);
    expect(second.entries('second')).toMatchObject([{ outcome: { kind: 'applied' } }]);
    expect(answers).toBe(2);
  });

  it('goes back to its sender if the predecessor does not come, and stops no other update', () => {
    const { groups, second } = scene([['first'], ['second', 'third']]);
    second.open('third');
    second.bring('second', second.update('add', ADD, following()));
    second.bring('third', second.update('add', ADD, { id: { replica: second.replica, seq: 1 } }));
    groups.settle();
    expect([second.fails, second.entries('second').length, second.entries('third').length]).toEqual([['update-waits'], 0, 1]);
  });

  it('goes back to its sender even if each of its links is shorter than the wait', () => {
    const { groups } = scene();
    const fails = [1, 2, 3].map(() => {
      const client = groups.of('second').client('r2', 'ann').open('second');
      client.bring('second', client.update('add', ADD, following()));
      groups.settle(2_000);
      return [...client.fails];
    });
    expect(fails.at(-1)).toEqual(['update-waits']);
  });

  it('is executed if the leader of the predecessor was killed after its commit', () => {
    const { groups, second, bringFirst } = scene();
    bringFirst();
    groups.settle();
    groups.kill('first');
    second.bring('second', second.update('add', ADD, following()));
    groups.settle();
    expect(second.entries('second')).toHaveLength(1);
  });
});

describe.each([
  ['the same group', [['first', 'second']]], ['another group', [['first'], ['second']]],
])('an update that needs its predecessor in %s', (_, spaces) => {
  it.each([['add', { kind: 'applied' }], ['throws', { code: 'dependency-refused' }]])('shares the fate of `%s`', (name, outcome) => {
    const { groups, second, bringFirst } = scene(spaces);
    bringFirst(name);
    second.bring('second', second.update('add', ADD, following(true)));
    groups.settle();
    expect(second.entries('second')).toMatchObject([{ outcome }]);
  });

  it('learns nothing of a space that its author may not read', () => {
    const { groups, bringFirst } = scene(spaces);
    bringFirst();
    groups.settle();
    const eve = groups.of('second').client('r3', 'eve', { spaces: { second: 'rw', first: 'w' } }).open('second');
    eve.bring('second', eve.update('add', ADD, following(true)));
    groups.settle();
    expect([eve.fails, eve.entries('second'), groups.arrived]).toEqual([['update-waits'], [], []]);
  });
});

describe.each([
  ['the same group', [['first', 'second']]], ['another group', [['first'], ['second']]],
])("an update that follows an absent peer's update in %s", (_, spaces) => {
  const ofPeer = (seq: number) =>
    ({ space: spaceOf('first'), replica: replicaOf('r1'), seq, at: 5, ofPeer: 'used' as const });

  /** Ann's app runs for a moment, and sends her first update that is not committed. */
  function visit(groups: TestGroups, updates: readonly Partial<Update>[]): number {
    const server = groups.of('second');
    const committed = () => server.store.stored(spaceOf('second'))?.head.csn ?? 0;
    const client = server.client('r2', 'ann').open('second');
    const seq = committed() + 1;
    const id = { replica: client.replica, seq };
    client.bring('second', client.update('add', ADD, { ...updates[seq - 1], id, lamport: seq }));
    groups.settle(7_000);
    return committed();
  }

  function visitsFor(groups: TestGroups, updates: readonly Partial<Update>[]): number {
    let visits = 1;
    while (visit(groups, updates) < updates.length && visits < 50) visits++;
    return visits;
  }

  const madeAt = (csn: number, ...follows: ReturnType<typeof ofPeer>[]): Partial<Update> =>
    ({ context: { csn, vector: {} }, order: { follows } });

  it('goes ahead after a few visits, however short they are', () => {
    expect(visitsFor(new TestGroups(spaces), [madeAt(0, ofPeer(1))])).toBe(6);
  });

  it('shares its wait with the updates that were pending behind it', () => {
    const updates = [1, 2, 3].map((seq) => madeAt(0, ofPeer(seq)));

    expect(visitsFor(new TestGroups(spaces), updates)).toBe(6 + 2);
  });

  it('leaves a whole wait to an update that is made afterwards', () => {
    const updates = [madeAt(0, ofPeer(1)), madeAt(1, ofPeer(2))];

    expect(visitsFor(new TestGroups(spaces), updates)).toBe(6 + 6);
  });

  it('does not give up an earlier update of its own author', () => {
    expect(visitsFor(new TestGroups(spaces), [following()])).toBe(50);
  });
});
