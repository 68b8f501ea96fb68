/** An update follows the updates of peers that its author saw, also if they have other homes. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { Patience } from '../../../packages/sdk/src/features/multi-space/machine/patience.js';
import { PeerUpdates } from '../../../packages/sdk/src/features/multi-space/machine/peer-updates.js';
import { needsMax } from '../../../packages/sdk/src/protocol/data/limits.js';
import { decodeUpdate, type SignedUpdate, type Update } from '../../../packages/sdk/src/protocol/index.js';
import { JointLog } from '../../../packages/sdk/src/features/multi-space/machine/joint-log.js';
import { spaceOf } from '../../../packages/server/src/group/testing/test-server.js';
import { KeepWorld } from '../../servers/keep/world.js';
import { World, type Member } from './world.js';

/** A member who has these spaces besides 'team', and has lost the server. */
function join(world: World, user: string, ...spaces: string[]): Member {
  const member = world.member(user);
  for (const space of spaces) member.open(space);
  member.online();
  world.pass(1);
  member.offline();
  world.pass(3);
  return member;
}

/** Overwrites the money in `space` without reading it, by an update of `home`. */
const set = (member: Member, home: string, space: string, total: number) =>
  member.open(home).mutate('setMoney', { [space]: total }, 1);

/** Searches the bookings of the space, and adds one. */
const book = (member: Member, space = 'team', id = 'lunch') =>
  member.open(space).mutate('book', { id, room: 'blue', hour: 12 }, 1);

const conflictsOf = (member: Member, space: string) =>
  member.open(space).conflicts().map(({ name, changed }) => `${name} ${changed}`);

const recordOf = (member: Member, home: string) => member.open(home).tentative.at(-1)?.order;

function returnAlone(world: World, member: Member, seconds: number): void {
  for (const one of world.members) one.leavePeers();
  member.online();
  world.pass(seconds);
}

describe('an edit of a row that a peer has written', () => {
  const homes = [
    ['other', 'team', 'team'], ['team', 'other', 'team'],
    ['team', 'other', 'other'], ['other', 'team', 'other'],
    ['other', 'team', 'third'], ['team', 'other', 'third'],
  ] as const;

  it.each(homes)('wins if the peer wrote from %s and stays away, and the edit goes from %s to %s', (annsHome, bobsHome, space) => {
    const world = new World();
    const ann = join(world, 'ann', 'other', 'third');
    const bob = join(world, 'bob', 'other', 'third');
    world.connect(ann, bob);
    set(ann, annsHome, space, 1);
    world.settle();
    expect(bob.money(space)).toBe(1);
    const edit = set(bob, bobsHome, space, 2);

    returnAlone(world, bob, 5);

    expect(edit.stage).toBe('committed');
    expect(bob.open(annsHome).tentative).toEqual([]);
    expect(bob.money(space, 'committed')).toBe(2);
    expect(conflictsOf(bob, bobsHome)).toEqual([]);
  });

  it('wins in a space that is closed on both devices', () => {
    const world = new World();
    const ann = join(world, 'ann', 'other');
    const bob = join(world, 'bob', 'other');
    world.connect(ann, bob);
    set(ann, 'other', 'closed', 1);
    world.settle();
    set(bob, 'team', 'closed', 2);

    returnAlone(world, bob, 5);
    bob.open('closed');
    world.pass(1);

    expect(bob.money('closed', 'committed')).toBe(2);
  });

  it('keeps its place in a chain of three devices, of which only the last returns', () => {
    const world = new World();
    const ann = join(world, 'ann', 'other', 'third');
    const bob = join(world, 'bob', 'other', 'third');
    const cleo = join(world, 'cleo', 'other', 'third');
    world.connect(ann, bob);
    world.connect(bob, cleo);
    const shown: number[] = [];
    for (const [member, home, total] of [[ann, 'third', 1], [bob, 'other', 2], [cleo, 'team', 3]] as const) {
      set(member, home, 'team', total);
      world.settle();
      shown.push(cleo.money('team'));
    }

    returnAlone(world, cleo, 5);

    const committed = world.server.store.stored(spaceOf('team'))?.entries.map(({ effects }) => effects[0]?.row?.['total']);
    expect(shown).toEqual([1, 2, 3]);
    expect(committed).toEqual([1, 2, 3]);
  });

  it('waits as long as a slow link needs for what the peer has written before', () => {
    const world = new World();
    const ann = join(world, 'ann', 'other');
    const bob = join(world, 'bob', 'other');
    world.connect(ann, bob);
    for (let i = 0; i < 100; i++) ann.open('other').mutate('add', { id: 'x'.repeat(20_000), by: 1 }, 1);
    set(ann, 'other', 'team', 1);
    world.settle();
    const edit = set(bob, 'team', 'team', 2);

    returnAlone(world, bob, 0);
    bob.cut();
    const { now: startMs } = world.server;
    while (edit.stage !== 'committed') {
      bob.isServerSilent = true;
      world.pass(2);
      bob.isServerSilent = false;
      bob.step('send');
      world.server.settle();
      while (bob.step('receive'));
    }

    expect(world.server.now - startMs).toBeGreaterThan(45_000);
    world.pass(2);
    expect(bob.money('team', 'committed')).toBe(2);
    expect(conflictsOf(bob, 'team')).toEqual([]);
  });

  it('wins if the nodes keep both updates, and commit them without the devices', () => {
    const world = new KeepWorld();
    const ann = world.keeping(join(world, 'ann', 'other'));
    const bob = world.keeping(join(world, 'bob', 'other'));
    set(ann, 'other', 'team', 1);
    world.pass(3);
    expect(bob.money('team')).toBe(1);
    set(bob, 'team', 'team', 2);
    world.pass(3);

    ann.isFrozen = true;
    bob.isFrozen = true;
    world.hasLeader = true;
    world.pass(20);

    const committed = world.server.store.stored(spaceOf('team'))?.entries.map(({ effects }) => effects[0]?.row?.['total']);
    expect(committed).toEqual([1, 2]);
  });
});

describe('an edit whose predecessor only its absent author can bring', () => {
  /** Ann's update in 'team' follows one in her own space, which Bob lacks. */
  function scene() {
    const world = new World();
    const ann = join(world, 'ann', 'other', 'anns');
    const bob = join(world, 'bob', 'other');
    world.connect(ann, bob);
    set(ann, 'anns', 'other', 0);
    set(ann, 'other', 'team', 1);
    world.settle();
    return { world, ann, bob };
  }

  it('waits for an author who returns a little later', () => {
    const { world, ann, bob } = scene();
    const edit = set(bob, 'team', 'team', 2);

    returnAlone(world, bob, 20);
    expect(edit.stage).toBe('saved');
    ann.online();
    world.pass(5);

    expect(bob.money('team', 'committed')).toBe(2);
    expect(conflictsOf(bob, 'team')).toEqual([]);
  });

  it('goes on in the end, and is a conflict of its author, unlike edits of other rows', () => {
    const { world, bob } = scene();
    bob.add(1);
    set(bob, 'team', 'team', 2);
    set(bob, 'team', 'team', 3);
    bob.add(1);

    returnAlone(world, bob, 40);

    expect(bob.open('team').tentative).toEqual([]);
    expect(bob.money('team', 'committed')).toBe(3);
    expect(conflictsOf(bob, 'team')).toEqual(['setMoney order', 'setMoney order']);
  });

  it('is no conflict if it has searched only a table in which the peer has not written', () => {
    const { world, bob } = scene();
    const booking = book(bob);

    returnAlone(world, bob, 40);

    expect([booking.stage, conflictsOf(bob, 'team')]).toEqual(['committed', []]);
  });

  it('is a conflict if it has searched a table in which the peer has written', () => {
    const world = new World();
    const ann = join(world, 'ann', 'other', 'anns', 'home/bob');
    const bob = join(world, 'bob', 'other', 'home/bob');
    world.connect(ann, bob);
    set(ann, 'anns', 'other', 0);
    ann.open('other').mutate('invite', { id: 'talk', people: ['bob'], hour: 9 }, 1);
    world.settle();
    book(bob, 'home/bob');

    returnAlone(world, bob, 40);

    expect(conflictsOf(bob, 'home/bob')).toEqual(['book order']);
  });

  it('does not count the time without a server as waiting', () => {
    const { world, ann, bob } = scene();
    set(bob, 'team', 'team', 2);
    returnAlone(world, bob, 5);
    bob.offline();
    world.pass(120);

    bob.online();
    world.pass(8);
    ann.online();
    world.pass(40);

    expect(bob.money('team', 'committed')).toBe(2);
    expect(conflictsOf(bob, 'team')).toEqual([]);
  });

  it('is a conflict if both have one home, and meet in another space', () => {
    const { world, bob } = scene();
    set(bob, 'other', 'team', 2);

    returnAlone(world, bob, 130);

    expect(bob.money('team', 'committed')).toBe(2);
    expect(conflictsOf(bob, 'other')).toEqual(['setMoney order']);
  });
});

describe('a user whose visits are short', () => {
  // A device forgets with each run how long it has waited. The simulation really restarts it.
  beforeEach(() => void vi.spyOn(Patience.prototype, 'hasRunOut').mockReturnValue(false));
  afterEach(() => vi.restoreAllMocks());

  /** Bob is online for five seconds. Returns how many of his updates are still pending. */
  function visit(world: World, bob: Member, pauseMs: number): number {
    returnAlone(world, bob, 5);
    const { awaitedCount } = bob.open('team');
    bob.offline();
    world.server.pass(pauseMs);
    world.pass(1);
    return awaitedCount;
  }

  it.each([
    ['another home', 'other'], ['the same home', 'team'],
  ])('gets past an absent peer who wrote from %s, although the space leaves the memory', (_, annsHome) => {
    const world = new World();
    const ann = join(world, 'ann', 'other', 'anns');
    const bob = join(world, 'bob', 'other');
    world.connect(ann, bob);
    set(ann, 'anns', annsHome, 0);
    set(ann, annsHome, 'team', 1);
    world.settle();
    set(bob, 'team', 'team', 2);

    const pending = Array.from({ length: 5 }, () => visit(world, bob, 3_600_000));

    expect([pending.at(0), pending.at(-1)]).toEqual([1, 0]);
    expect(bob.money('team', 'committed')).toBe(2);
  });

  it('gets past an update that the device cannot bring', () => {
    const world = new World();
    const ann = join(world, 'ann', 'other');
    const bob = join(world, 'bob', 'other');
    world.connect(ann, bob);
    set(ann, 'other', 'team', 1);
    world.settle();
    set(bob, 'team', 'team', 2);
    world.server.tokens.set('bob', { user: 'bob', spaces: { team: 'rw' } });

    const pending = Array.from({ length: 5 }, () => visit(world, bob, 1_000));

    expect([pending.at(0), pending.at(-1)]).toEqual([1, 0]);
    expect(conflictsOf(bob, 'team')).toEqual(['setMoney order']);
  });
});

describe('a user without the right to the home of the earlier update', () => {
  it('is not shown that update', () => {
    const world = new World();
    const ann = join(world, 'ann', 'other');
    const bob = world.member('bob', { team: 'rw' });
    world.connect(ann, bob);
    set(ann, 'other', 'team', 1);
    world.pass(3);

    expect(ann.money('team')).toBe(1);
    expect(bob.money('team')).toBe(10);
  });

  it('gets a conflict if the right has ended after the update was shown', () => {
    const world = new World();
    const ann = join(world, 'ann', 'other');
    const bob = join(world, 'bob', 'other');
    world.connect(ann, bob);
    set(ann, 'other', 'team', 1);
    world.settle();
    const edit = set(bob, 'team', 'team', 2);
    world.server.tokens.set('bob', { user: 'bob', spaces: { team: 'rw' } });

    returnAlone(world, bob, 40);

    expect(edit.stage).toBe('committed');
    expect(conflictsOf(bob, 'team')).toEqual(['setMoney order']);
  });
});

describe('a peer who lies about what its updates follow', () => {
  /** Mallory signs each update of 'team' again, with these predecessors. */
  function lie(mallory: Member, follows: (update: Update) => NonNullable<Update['order']>['follows']): void {
    mallory.lie = (frame) => {
      const message = JSON.parse(frame);
      if (message.kind !== 'signed-updates' || message.space !== 'team') return frame;
      const updates = message.updates.map((signed: SignedUpdate) => {
        const update = decodeUpdate(signed.text);
        return mallory.resigned(signed, { ...update, order: { follows: follows(update) } });
      });
      return JSON.stringify({ ...message, updates });
    };
  }

  it.each(['an update that does not exist', 'the edit that answers it'])('cannot hold up work for good by naming %s', (what) => {
    const world = new World();
    const mallory = join(world, 'mallory', 'other');
    const bob = join(world, 'bob', 'other');
    const replica = what.startsWith('an') ? mallory.machine.replica : bob.machine.replica;
    lie(mallory, () => [{ space: spaceOf('other'), replica, seq: 1, at: 1 }]);
    world.connect(mallory, bob);
    set(mallory, 'team', 'other', 1);
    world.settle();
    expect(bob.money('other')).toBe(1);
    const edits = Array.from({ length: 20 }, (_, total) => set(bob, 'other', 'other', total));

    returnAlone(world, bob, 70);

    expect(new Set(edits.map(({ stage }) => stage))).toEqual(new Set(['committed']));
  });
});

describe('the record of an update', () => {
  function withPending(count: number) {
    const world = new World();
    const ann = join(world, 'ann', 'other');
    const bob = join(world, 'bob', 'other');
    for (let i = 0; i < count; i++) ann.open('other').mutate('give', { to: 'team', amount: 0.001 }, 1);
    world.connect(ann, bob);
    return { world, ann, bob };
  }

  it('names the last update of a peer once, and again only if it uses its rows', () => {
    const { bob } = withPending(3);
    const named = () => recordOf(bob, 'team')?.follows.map(({ space, seq, ofPeer }) => `${space} ${seq} ${ofPeer}`);

    bob.add(1);
    expect(named()).toEqual(['other 3 seen']);
    bob.add(1);
    expect(named()).toBeUndefined();
    set(bob, 'team', 'team', 2);
    expect(named()).toEqual(['other 3 used']);
  });

  it('is made without reading the logs again, however many updates of peers arrive', () => {
    const { world, ann, bob } = withPending(50);
    bob.add(1);
    ann.open('other').mutate('give', { to: 'team', amount: 0.001 }, 1);
    world.settle();
    const reads = vi.spyOn(JointLog.prototype, 'entries', 'get');
    const { log } = bob.open('other').insides.state.layers;

    set(bob, 'team', 'team', 2);

    expect(reads.mock.contexts).not.toContain(log);
    expect(recordOf(bob, 'team')?.follows).toMatchObject([{ seq: 51, ofPeer: 'used' }]);
    reads.mockRestore();
  });

  it('names a peer whose update writes to the searched table only since it has run again', () => {
    const world = new World();
    const ann = join(world, 'ann', 'other', 'home/bob');
    const bob = join(world, 'bob', 'other', 'home/bob');
    const cleo = join(world, 'cleo', 'home/bob');
    // Cleo's two updates have the lowest stamps, so they come before Ann's wherever they arrive.
    const placeTalk = (hour: number) => cleo.open('home/bob').mutate('book', { id: 'talk', room: '', hour }, 1);
    placeTalk(9);
    for (let i = 0; i < 3; i++) ann.add(1, 'other');
    ann.open('other').mutate('invite', { id: 'chat', people: ['bob'], hour: 9 }, 1);
    world.connect(cleo, bob);
    cleo.leavePeers();
    world.connect(ann, bob);
    bob.add(1);
    expect(bob.bookings('home/bob')).toEqual(['talk']);

    placeTalk(10);
    world.connect(cleo, bob);
    expect(bob.bookings('home/bob')).toEqual(['chat', 'talk']);
    book(bob, 'home/bob');

    expect(recordOf(bob, 'home/bob')?.follows).toMatchObject([{ space: 'other', ofPeer: 'used' }]);
  });

  it('makes a conflict, and no error, if more peers have written its rows than it can name', () => {
    const { world, bob } = withPending(1);
    const entry = bob.open('other').insides.state.layers.log.entries[0];
    const used = Array.from({ length: needsMax + 1 }, () => ({ home: spaceOf('other'), entry }));
    const found = vi.spyOn(PeerUpdates.prototype, 'followedBy').mockReturnValue({ used, seen: [] } as never);
    set(bob, 'team', 'team', 2);
    found.mockRestore();

    returnAlone(world, bob, 5);

    expect(bob.money('team', 'committed')).toBe(2);
    expect(conflictsOf(bob, 'team')).toEqual(['setMoney order']);
  });
});
