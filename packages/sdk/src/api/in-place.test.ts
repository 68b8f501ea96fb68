/** In production, nothing that a page changes in place is stored, sent or read by a mutation. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../drivers/system-clock.js';
import { memoryTransport } from '../drivers/transport/transport-memory.js';
import { TestServer } from '../host/testing/test-server.js';
import { defineApp, memory, mutation, openReplica, table, unchecked, type Receipt, type Space } from '../index.js';
import { watch } from '../entries/watch.js';

const dinner = () => ({ id: 'e', title: 'Dinner', guests: ['ann'], at: new Date(0) });
type Event = ReturnType<typeof dinner>;

const app = defineApp({
  name: 'events', version: 1,
  tables: { event: table<Event>()({ key: 'id' }) },
  mutations: {
    save: mutation({ args: unchecked<Event>(), apply: (tx, event) => tx.event.put(event) }),
    ask: mutation({ args: unchecked<Event>(), apply: (tx, event) => tx.event.put(event), server: { check: () => false } }),
    copy: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.event.put({ ...tx.event.get('e') as Event, id }) }),
  },
});
type Team = Space<typeof app>;

function spoil(value: unknown): void {
  const event = value as Event;
  event.title = 'Supper';
  event.guests.push('bob');
  event.at.setTime(1);
}

async function openTeam(storage = memory(), server = new TestServer(app)) {
  const sync = [memoryTransport({ clock: systemClock, accept: server.accept })];
  const replica = await openReplica({ app, dev: false, storage, sync });
  onTestFinished(() => replica.close({ discard: true }));
  return { replica, team: await replica.open('team') };
}

const rowsIn = (team: Team): Event[] => team.query((tx) => tx.event.all());

test.each<[string, (team: Team) => unknown]>([
  ['a row of a query', (team) => rowsIn(team)[0]],
  ['the result of a live query', (team) => team.live((tx) => ({ ...tx.event.get('e') })).get()],
  ['a watched row', (team) => Object(watch(team, 'event').take()).rows[0]],
])('a page in production fails if it changes %s', async (_, valueOf) => {
  const { team } = await openTeam();
  team.mutate.save(dinner());
  expect(() => spoil(valueOf(team))).toThrow(TypeError);
  await team.mutate.copy('f').until('decided');
  expect(() => spoil(valueOf(team))).toThrow(TypeError);
  expect(rowsIn(team)[0]).toEqual(dinner());
});

describe('a page in production changes', () => {
  test.each<[string, (team: Team, receipt: Receipt) => unknown]>([
    ['the arguments of a receipt', (_, receipt) => receipt.args],
    ['the arguments of a pending update', (team) => team.pending()[0]?.args],
    ['the row of a pending update', (team) => team.pending()[0]?.effects[0]?.row],
  ])('%s, which reaches no mutation, server or disk', async (_, valueOf) => {
    const storage = memory();
    const server = new TestServer(app);
    const { replica, team } = await openTeam(storage, server);
    spoil(valueOf(team, team.mutate.save(dinner())));
    const copied = team.mutate.copy('f');
    expect(rowsIn(team)[1]).toEqual({ ...dinner(), id: 'f' });
    await copied.until('decided');
    await replica.close({ discard: true });

    for (const disk of [storage, memory()]) {
      const { team: later } = await openTeam(disk, server);
      await expect.poll(() => rowsIn(later)).toEqual([dinner(), { ...dinner(), id: 'f' }]);
    }
  });

  test('the arguments of a conflict, and a plain retry still repeats the original call', async () => {
    const { team } = await openTeam();
    await team.mutate.ask(dinner()).until('decided');
    const [conflict] = team.conflicts;
    spoil(conflict?.args);
    expect(conflict?.retry().args).toEqual(dinner());
  });
});

test('in production, a row is the same object for queries and watches until it is written', async () => {
  const { team } = await openTeam();
  team.mutate.save(dinner());
  const [first] = rowsIn(team);
  const watched = watch(team, 'event');
  expect(Object(watched.take()).rows[0]).toBe(first);
  await team.mutate.copy('f').until('decided');
  expect(rowsIn(team)[0]).toBe(first);

  team.mutate.save({ ...dinner(), title: 'Lunch' });
  const change = Object(watched.take()).changes.find(({ key }: { key: string }) => key === 'e');
  expect(change.before).toBe(first);
  expect(change.now).toBe(rowsIn(team)[0]);
});
