/** A copy of a device reaches the server first, with the numbers of updates that others saw. */
import { assert, describe, expect, it } from 'vitest';
import { takeUnsynced, unsyncedIn } from '../../../packages/sdk/src/features/export/rescued-space.js';
import { defineApp, mutation, table, unchecked, type AppDefinition } from '../../../packages/sdk/src/model/index.js';
import { spaceOf } from '../../../packages/server/src/group/testing/test-server.js';
import { World, type Member } from './world.js';

const shop = defineApp({
  name: 'test', version: 1,
  tables: { order: table<{ id: string }>()({ key: 'id' }), payment: table<{ id: string }>()({ key: 'id' }) },
  mutations: {
    order: mutation({
      args: unchecked<string>(), check: (tx, id) => !tx.order.has(id), apply: (tx, id) => tx.order.put({ id }, { overwrite: true }),
    }),
    pay: mutation({
      args: unchecked<string>(), spaces: () => ['other'], ifNeededIsRefused: 'reject',
      check: (tx, id) => tx.in('other').order.has(id), apply: (tx, id) => tx.payment.put({ id }, { overwrite: true }),
    }),
  },
});

function scene(app?: AppDefinition) {
  const world = new World(undefined, app, app);
  const join = (user: string, keysOf = user): Member => {
    const member = world.member(user, undefined, 0, undefined, keysOf);
    member.open('other');
    member.online();
    world.pass(1);
    member.offline();
    world.pass(3);
    return member;
  };
  const write = (member: Member, name: string, args: unknown, home = 'team') => {
    const receipt = member.open(home).mutate(name, args, world.server.now);
    world.pass(1);
    return receipt;
  };
  const comeBack = (...members: Member[]): void => {
    for (const member of world.members) member.leavePeers();
    for (const member of members) {
      member.online();
      world.pass(70);
    }
  };
  const book = (member: Member, id: string, room: string) => write(member, 'book', { id, room, hour: 9 });
  return { world, join, write, book, comeBack, ann: join('ann'), copy: join('ann') };
}

const conflictsOf = (member: Member) => member.open('team').conflicts()
  .map(({ name, outcome, changed }) => `${name} ${outcome.kind === 'rejected' ? outcome.code : changed}`);

const roomOf = (member: Member, id: string) =>
  member.open('team').query((tx) => tx.booking.get(id)?.room, { view: 'committed' });

const rowsIn = (world: World, table: string) => (world.server.store.stored(spaceOf('team'))?.entries ?? [])
  .flatMap(({ effects }) => effects.filter((effect) => effect.table === table));

describe('an update that a peer has seen, and whose number a copy has used', () => {
  it.each([
    { annsEarlier: 0, bobsEarlier: 0 },
    { annsEarlier: 2, bobsEarlier: 0 },
    { annsEarlier: 0, bobsEarlier: 2 },
  ])('does not overwrite the edit of the peer, with other updates before them: %j', ({ annsEarlier, bobsEarlier }) => {
    const { world, join, write, book, comeBack, ann, copy } = scene();
    const bob = join('bob');
    world.connect(ann, bob);
    for (let i = 0; i < annsEarlier; i++) write(ann, 'add', { id: 'ann', by: 1 });
    book(ann, 'party', 'red');
    for (let i = 0; i < bobsEarlier; i++) book(bob, `bob ${i}`, `bob's ${i}`);
    book(bob, 'party', 'blue');
    for (let i = 0; i <= 2 * annsEarlier; i++) write(copy, 'add', { id: 'copy', by: 1 });

    comeBack(copy, bob, ann);

    expect(roomOf(ann, 'party')).toBe('blue');
    expect(conflictsOf(ann)).toEqual(['book too-late']);
    expect(conflictsOf(bob)).toEqual([]);
  });

  it('is a conflict if it changes a row that the peer has read', () => {
    const { world, join, write, book, comeBack, ann, copy } = scene();
    const bob = join('bob');
    world.connect(ann, bob);
    write(ann, 'add', { id: 'c', by: 1 });
    write(bob, 'add', { id: 'c', by: 10 });
    book(copy, 'lunch', 'green');

    comeBack(copy, bob, ann);

    expect(ann.total('committed')).toBe(11);
    expect(conflictsOf(ann)).toEqual(['add order']);
  });

  it('is no conflict if the two share no row', () => {
    const { world, join, write, book, comeBack, ann, copy } = scene();
    const bob = join('bob');
    world.connect(ann, bob);
    write(ann, 'add', { id: 'c', by: 1 });
    write(bob, 'add', { id: 'another', by: 10 });
    book(copy, 'lunch', 'green');

    comeBack(copy, bob, ann);

    expect(ann.total('committed')).toBe(1);
    expect([ann, bob, copy].flatMap(conflictsOf)).toEqual([]);
  });

  it('gives the peer a conflict if that has used its row from another home', () => {
    const { world, join, write, comeBack, ann, copy } = scene();
    const bob = join('bob');
    world.connect(ann, bob);
    write(ann, 'setMoney', { other: 1 }, 'other');
    write(bob, 'setMoney', { other: 2 });
    write(copy, 'add', { id: 'c', by: 1 }, 'other');

    comeBack(copy, bob, ann);

    expect(conflictsOf(bob)).toEqual(['setMoney order']);
  });

  it('gives the peer that conflict even if the commit of the copy reaches it before it sends', () => {
    const { world, join, write, comeBack, ann, copy } = scene();
    const bob = join('bob');
    world.connect(ann, bob);
    write(ann, 'setMoney', { other: 1 }, 'other');
    write(bob, 'setMoney', { other: 2 });
    write(copy, 'add', { id: 'c', by: 1 }, 'other');
    comeBack(copy);
    const resume = bob.machine.joint?.order.hold('all');
    assert(resume);
    comeBack(bob);

    resume();
    comeBack(bob, ann);

    expect(conflictsOf(bob)).toEqual(['setMoney order']);
  });

  it.each([
    ['before', false], ['after', true],
  ])('takes along an update of another home that needs it and is sent %s its rejection arrives', (_, isHeld) => {
    const { world, join, write, comeBack, ann, copy } = scene(shop);
    const bob = join('bob');
    world.connect(ann, bob);
    write(ann, 'order', 'a', 'other');
    write(bob, 'pay', 'a');
    write(copy, 'order', 'a', 'other');
    comeBack(copy, ann);
    const resume = isHeld ? bob.machine.joint?.order.hold('all') : undefined;
    comeBack(bob);

    resume?.();
    comeBack(bob);

    expect(conflictsOf(bob)).toEqual(['pay dependency-unknown']);
  });
});

it('an imported update whose number a copy has used does not overwrite what was made on top of it', () => {
  const { join, book, comeBack, ann, copy } = scene();
  const desktop = join('ann', 'desktop');
  book(ann, 'party', 'red');
  const file = unsyncedIn(spaceOf('team'), ann.open('team'));
  assert(file);
  takeUnsynced(file, desktop.open('team'));
  book(desktop, 'party', 'blue');
  book(copy, 'lunch', 'green');

  comeBack(copy, desktop);

  expect(roomOf(desktop, 'party')).toBe('blue');
  expect(conflictsOf(desktop)).toEqual(['book too-late']);
});

describe('a peer who has seen the updates of a device, and those of its copy under new ids', () => {
  function sceneWithBoth(copysUpdates: number) {
    const { world, join, write, comeBack, ann, copy } = scene();
    const bob = join('bob');
    const desktop = join('ann', 'desktop');
    write(ann, 'setMoney', { team: 1 }, 'other');
    for (let i = 0; i < copysUpdates; i++) write(copy, 'setMoney', { team: 2 }, 'other');
    world.connect(ann, desktop);
    const file = unsyncedIn(spaceOf('other'), copy.open('other'));
    assert(file);
    takeUnsynced(file, desktop.open('other'));
    world.pass(1);
    world.connect(ann, bob);
    world.connect(desktop, bob);
    write(bob, 'setMoney', { team: 3 });
    return { comeBack, ann, copy, bob };
  }

  it('gets a conflict if its edit from another home runs after only those of the copy', () => {
    const { comeBack, ann, copy, bob } = sceneWithBoth(2);

    comeBack(copy, bob, ann);

    expect(conflictsOf(bob)).toEqual(['setMoney order']);
  });

  it('names only the last update of each, however many there are', () => {
    const { bob } = sceneWithBoth(5);

    const follows = bob.open('team').tentative.at(-1)?.order?.follows;

    expect(follows?.map(({ seq }) => seq).sort()).toEqual([1, 5]);
  });
});

function importOther(from: Member, into: Member): void {
  const file = unsyncedIn(spaceOf('other'), from.open('other'));
  assert(file);
  takeUnsynced(file, into.open('other'));
}

const moneyOf = (member: Member) =>
  member.open('team').query((tx) => tx.counter.get('money')?.total, { view: 'committed' });

describe('a peer who has seen two updates, of which only the second is committed at first, under a new id', () => {
  /** The desktop takes the first update for settled, because it gets rows instead of commits. */
  function sceneWithSecondImported(name: string, args: unknown) {
    const { world, join, write, comeBack, ann, copy } = scene();
    const bob = join('bob');
    world.connect(ann, bob);
    write(ann, 'setMoney', { team: 1 }, 'other');
    write(ann, 'setMoney', { team: 2 }, 'other');
    write(bob, name, args);
    write(copy, 'add', { id: 'c', by: 1 }, 'other');
    write(copy, 'add', { id: 'c', by: 1 }, 'other');
    comeBack(copy);
    const laptop = join('ann', 'laptop');
    const cleo = join('cleo');
    for (let i = 0; i < 2_100; i++) cleo.add(1, 'other');
    comeBack(cleo);
    const desktop = join('ann', 'desktop');
    importOther(ann, desktop);
    expect(desktop.open('other').tentative).toHaveLength(1);
    comeBack(desktop);
    const importFirst = (): void => {
      importOther(ann, laptop);
      comeBack(laptop);
    };
    return { comeBack, importFirst, bob };
  }

  it.each([
    ['before', false], ['after', true],
  ])('gets a conflict if its edit from another home is sent %s that commit arrives', (_, isHeld) => {
    const { comeBack, importFirst, bob } = sceneWithSecondImported('setMoney', { team: 3 });
    const resume = isHeld ? bob.machine.joint?.order.hold('all') : undefined;
    comeBack(bob);

    resume?.();
    comeBack(bob);
    importFirst();

    expect(moneyOf(bob)).toBe(1);
    expect(conflictsOf(bob)).toEqual(['setMoney order']);
  });

  it('gets no conflict if its edit shares no row with them', () => {
    const { comeBack, importFirst, bob } = sceneWithSecondImported('add', { id: 'c', by: 1 });

    comeBack(bob);
    importFirst();

    expect(conflictsOf(bob)).toEqual([]);
  });
});

it('an edit from another home follows the imported updates of both a device and its copy', () => {
  const { world, join, write, comeBack, ann, copy } = scene();
  const desktop = join('ann', 'desktop');
  const importSigned = (): void => {
    world.connect(ann, desktop);
    desktop.leavePeers();
    importOther(ann, desktop);
  };
  // The copy's file lacks this update, so its next one waits for some seconds.
  write(copy, 'add', { id: 'c', by: 1 });
  write(copy, 'setMoney', { team: 1 }, 'other');
  write(ann, 'setMoney', { team: 2 }, 'other');
  importSigned();
  importOther(copy, desktop);
  for (let i = 0; i < 4; i++) write(ann, 'setMoney', { team: 2 }, 'other');
  importSigned();
  write(desktop, 'setMoney', { team: 3 });

  comeBack(desktop);

  expect(moneyOf(desktop)).toBe(3);
  expect(conflictsOf(desktop)).toEqual([]);
});

it('without a copy, the server records nothing about the updates that peers have seen', () => {
  const { world, join, write, comeBack, ann } = scene();
  const bob = join('bob');
  world.connect(ann, bob);
  write(ann, 'add', { id: 'c', by: 1 });
  bob.leavePeers();
  write(bob, 'add', { id: 'c', by: 10 });
  write(ann, 'add', { id: 'c', by: 100 });

  comeBack(ann, bob);

  expect(bob.total('committed')).toBe(111);
  expect(rowsIn(world, '.overtaken')).toEqual([]);
});
