import { describe, expect, it } from 'vitest';
import type { ReplicaId, SpaceId } from '../../protocol/index.js';
import { defineApp, execute, mutation, reject, table, Tables, unchecked } from '../index.js';
import type { Execution, Invocation } from '../index.js';
import { OtherSpaces } from './other-spaces.js';

interface Meeting {
  readonly id: string;
  readonly people: readonly string[];
  readonly hour: number;
  readonly orElse?: readonly (readonly string[])[];
}
const homes = ({ people }: Meeting): string[] => people.map((person) => `home/${person}`);

const app = defineApp({
  name: 'test',
  version: 1,
  tables: {
    meeting: table<{ readonly id: string; readonly hour: number }>()({
      key: 'id', indexes: { byHour: ['hour'] },
    }),
  },
  mutations: {
    invite: mutation({
      args: unchecked<Meeting>(),
      spaces: homes,
      check: (tx, { people, hour }) => {
        const busy = people.filter((person) =>
          !tx.in(`home/${person}`).meeting.index('byHour').get(hour).none());
        return busy.length === 0 || reject('busy', { people: busy });
      },
      apply: (tx, meeting) => {
        const { id, hour } = meeting;
        for (const space of homes(meeting)) tx.in(space).meeting.put({ id, hour });
      },
      alternatives: (meeting) => (meeting.orElse ?? []).map((people) => ({ ...meeting, people })),
    }),
    stray: mutation({
      args: unchecked<undefined>(),
      spaces: () => ['home/bob'],
      apply: (tx) => tx.in('home/eve').meeting.put({ id: 'm', hour: 1 }),
    }),
    late: mutation({
      args: unchecked<undefined>(),
      spaces: () => ['home/bob'],
      apply: (tx) => {
        tx.in('home/bob').meeting.put({ id: 'm', hour: 1 });
        return reject('too-late');
      },
    }),
    ids: mutation({
      args: unchecked<undefined>(),
      spaces: () => ['home/bob'],
      apply: (tx) => {
        tx.meeting.put({ id: tx.id(), hour: 1 });
        tx.in('home/bob').meeting.put({ id: tx.in('home/bob').id(), hour: 1 });
      },
    }),
  },
});

// reason: tests name their own spaces and replicas.
const HOME = 'home/ann' as SpaceId;
const BOB = 'home/bob' as SpaceId;
const CAL = 'home/cal' as SpaceId;
const id = { replica: 'r1' as ReplicaId, seq: 1 };

/** The open spaces with their rows, by name. All other spaces are not open. */
type Open = ReadonlyMap<string, Tables>;
const openSpaces = (...spaces: readonly string[]): Open =>
  new Map(spaces.map((space) => [space, new Tables(app)]));

function run(name: string, args: unknown, open: Open, more: Partial<Invocation> = {}): Execution {
  const update = { id, name, version: 1, args, at: 1000 };
  const home = open.get(HOME) ?? new Tables(app);
  const others = new OtherSpaces({ home: HOME, rowsOf: (space) => open.get(space) });
  return execute(app, home, { update, user: 'ann', side: 'client', dev: true, others, ...more });
}

const meet = (...people: string[]): Meeting => ({ id: 'm1', people, hour: 9 });
const written = { table: 'meeting', key: 'm1', row: { id: 'm1', hour: 9 } };
const isBusy = (open: Open, space: string): void =>
  open.get(space)?.apply([{ table: 'meeting', key: 'old', row: { id: 'old', hour: 9 } }]);

describe('a mutation over several spaces', () => {
  it('writes to the space in which it was called and to the others', () => {
    const done = run('invite', meet('ann', 'bob', 'cal'), openSpaces(HOME, BOB, CAL));
    expect(done).toMatchObject({ outcome: { kind: 'applied' }, effects: [written] });
    expect([...(done.parts ?? [])].map(([space, { effects }]) => [space, effects]))
      .toEqual([[BOB, [written]], [CAL, [written]]]);
  });

  it('writes nothing in any space if its check fails in one of them, and still records what it has read', () => {
    const open = openSpaces(HOME, BOB, CAL);
    isBusy(open, CAL);
    const done = run('invite', meet('ann', 'bob', 'cal'), open);
    expect(done.outcome).toEqual({ kind: 'rejected', code: 'busy', detail: { people: ['cal'] } });
    expect(done.effects).toEqual([]);
    for (const part of done.parts?.values() ?? []) {
      expect(part).toMatchObject({ effects: [], reads: { ranges: [{ table: 'meeting', index: 'byHour' }] } });
    }
    expect(done.parts?.size).toBe(2);
  });

  it('drops what it has written to another space when it rejects afterwards', () => {
    const done = run('late', undefined, openSpaces(HOME, BOB));
    expect(done.outcome).toMatchObject({ code: 'too-late' });
    expect(done.parts?.get(BOB)?.effects).toEqual([]);
  });

  it('reports which of its spaces must be opened first, also those of an alternative', () => {
    expect(run('invite', meet('ann', 'bob', 'cal'), openSpaces(HOME)).missing).toEqual([BOB, CAL]);
    const open = openSpaces(HOME, BOB);
    isBusy(open, BOB);
    const asked = { ...meet('bob'), orElse: [['cal']] };
    expect(run('invite', asked, open).missing).toEqual([CAL]);
    const all = openSpaces(HOME, BOB, CAL);
    isBusy(all, BOB);
    const done = run('invite', asked, all);
    expect(done.outcome).toEqual({ kind: 'alternative', index: 0 });
    expect(done.parts?.get(CAL)?.effects).toEqual([written]);
    expect(done.parts?.get(BOB)?.effects).toEqual([]);
  });

  it('fails if it uses a space that it does not name', () => {
    const done = run('stray', undefined, openSpaces(HOME, BOB, 'home/eve'), { dev: false });
    expect(done.outcome).toMatchObject({
      code: 'mutation-failed', detail: { code: 'space-not-named' },
    });
  });

  it('gets different ids in each space, and the same ids at each execution', () => {
    const drawn = (): unknown[] => {
      const { effects, parts } = run('ids', undefined, openSpaces(HOME, BOB));
      return [effects[0]?.key, parts?.get(BOB)?.effects[0]?.key];
    };
    const [first, second] = drawn();
    expect(first).not.toBe(second);
    expect(drawn()).toEqual([first, second]);
  });

  it('is rejected if it names too many spaces', () => {
    const people = Array.from({ length: 33 }, (_, i) => `p${i}`);
    expect(run('invite', meet(...people), openSpaces(HOME)).outcome)
      .toMatchObject({ code: 'limit-exceeded' });
  });
});
