import { describe, expect, it } from 'vitest';
import { takeSnapshot, withLateUpdates } from '../../../packages/sdk/src/features/peers/machine/snapshot/taking.js';
import type { PeerSnapshot, SnapshotOptions } from '../../../packages/sdk/src/entries/peers.js';
import { World, type Member } from './world.js';

/** Members that are connected one after the other. */
function chain<const Users extends readonly string[]>(...users: Users) {
  const world = new World();
  const all = users.map((user) => world.member(user));
  all.forEach((member, i) => world.connect(all[i - 1] ?? member, member));
  // reason: `map` keeps the length of the list.
  return { world, members: all as { [K in keyof Users]: Member } };
}

/** Returns the snapshot, and how many seconds it took. */
function snapshotAt(world: World, member: Member, options: SnapshotOptions = {}) {
  let result: PeerSnapshot | undefined;
  takeSnapshot(member.peers, options, world.server.now, (snapshot) => { result = snapshot; });
  world.settle();
  for (let seconds = 0; seconds <= 30; seconds++, world.pass(1)) {
    if (result !== undefined) return { ...result, seconds };
  }
  throw new Error('the snapshot does not end');
}

/** For each user, how many updates only that user's device has. */
const onlyIn = ({ devices }: PeerSnapshot) =>
  Object.fromEntries(devices.map(({ user, onlyCount }) => [String(user), onlyCount]));

/** The member leaves out the frames of these kinds. */
function swallow(member: Member, ...kinds: readonly string[]): void {
  member.lie = (frame) => (kinds.some((kind) => frame.startsWith(`{"kind":"${kind}"`)) ? '{"kind":"pong"}' : frame);
}

describe('a snapshot of the peers', () => {
  it.each([[1, true], [Infinity, false]])('mixes rounds only if none is complete, and says so (%d)', (lostByBob, isConsistent) => {
    const { world, members: [bob, ann, cleo] } = chain('bob', 'ann', 'cleo');
    const lose = (member: Member, isLost: (round: number) => boolean) => {
      let round = 0;
      member.lie = (frame) => (frame.startsWith('{"kind":"note"') && isLost(round++) ? '{"kind":"pong"}' : frame);
    };
    lose(cleo, (round) => round === 0);
    lose(bob, (round) => round > 0 && round <= lostByBob);
    const snapshot = snapshotAt(world, ann);
    expect(snapshot).toMatchObject({ isConsistent, missing: [], seconds: isConsistent ? 3 : 5 });
    expect(snapshot.devices).toHaveLength(3);
  });

  it('names each device with its user, links and commits, also behind others', () => {
    const { world, members: [ann, bob, cleo] } = chain('ann', 'bob', 'cleo');
    cleo.add(1);
    cleo.online();
    world.pass(3);
    const { devices, missing, seconds } = snapshotAt(world, ann);
    const idOf = ({ machine }: Member) => machine.replica;
    const team = { csn: 1, history: ann.open('team').head.history, isSaved: true, tentative: [], only: [] };
    expect(devices[0]).toEqual({
      replica: idOf(ann), user: 'ann', links: [idOf(bob)], onlyCount: 0, spaces: { team: { ...team, hasServer: false } },
    });
    expect(devices.find(({ user }) => user === 'cleo')).toMatchObject({ links: [idOf(bob)], spaces: { team: { ...team, hasServer: true } } });
    expect([devices.length, missing, seconds]).toEqual([3, [], 0]);
  });

  it('names the updates that only one device has, also those that it carries for others', () => {
    const { world, members: [ann, bob, cleo] } = chain('ann', 'bob', 'cleo');
    ann.add(1);
    world.pass(1);
    swallow(bob, 'signed-updates');
    cleo.add(10);
    world.pass(1);
    cleo.leavePeers();
    swallow(ann, 'signed-updates');
    ann.add(1);
    ann.add(1);
    const { devices: [here, there] } = snapshotAt(world, ann);
    expect(here.spaces.team?.only).toEqual([{ replica: ann.machine.replica, from: 2, to: 3 }]);
    expect(there?.spaces.team?.only).toEqual([{ replica: cleo.machine.replica, from: 1, to: 1 }]);
    expect([here.onlyCount, there?.onlyCount]).toEqual([2, 1]);
  });

  it('counts only copies that are on a disk', () => {
    const { world, members: [ann, bob] } = chain('ann', 'bob');
    bob.isDiskSlow = true;
    ann.add(1);
    world.pass(1);
    const slow = snapshotAt(world, ann);
    expect([bob.total(), onlyIn(slow), slow.seconds]).toEqual([1, { ann: 1 }, 5]);
    expect(slow.missing).toEqual([{ replica: bob.machine.replica, user: 'bob', why: 'no-answer' }]);
    bob.isDiskSlow = false;
    expect(onlyIn(snapshotAt(world, ann))).toEqual({ ann: 0, bob: 0 });
    bob.hasDisk = false;
    expect(onlyIn(snapshotAt(world, ann))).toEqual({ ann: 1, bob: 0 });
  });

  it('ends in time if the own disk hangs, and adds the updates that were made meanwhile', () => {
    const { world, members: [ann] } = chain('ann');
    ann.isDiskSlow = true;
    ann.add(1);
    const snapshot = snapshotAt(world, ann, { timeoutMs: 2_000 });
    expect([snapshot.seconds, snapshot.devices[0].spaces.team?.isSaved, onlyIn(snapshot)]).toEqual([2, false, { ann: 1 }]);
    ann.add(1);
    expect(onlyIn(withLateUpdates(snapshot, ann.machine.spaces))).toEqual({ ann: 2 });
  });

  it('finds another way when a link ends with notes on it', () => {
    const { world, members: [ann, bob, cleo, dan] } = chain('ann', 'bob', 'cleo', 'dan');
    world.connect(dan, ann);
    // The first marker reaches Cleo through Bob, who leaves instead of passing her note on.
    swallow(dan, 'marker');
    bob.lie = (frame) => {
      if (frame.startsWith('{"kind":"note"') && frame.includes(`"replica":"${cleo.machine.replica}"`)) {
        bob.leavePeers();
        swallow(dan);
      }
      return frame;
    };
    const snapshot = snapshotAt(world, ann);
    expect([bob.linkCount, snapshot.missing, snapshot.seconds]).toEqual([0, [], 1]);
    expect(onlyIn(snapshot)).toMatchObject({ ann: 0, cleo: 0, dan: 0 });
  });

  it('names a device whose note another one holds back, and ends the link of one that changes it', () => {
    const { world, members: [ann, bob, cleo] } = chain('ann', 'bob', 'cleo');
    const isCleos = (frame: string) => frame.startsWith('{"kind":"note"') && frame.includes(`"replica":"${cleo.machine.replica}"`);
    bob.lie = (frame) => (isCleos(frame) ? '{"kind":"pong"}' : frame);
    expect(snapshotAt(world, ann).missing).toMatchObject([{ user: 'cleo', why: 'no-answer' }]);
    bob.lie = (frame) => (isCleos(frame) ? frame.replace('csn\\":0', 'csn\\":9') : frame);
    expect([onlyIn(snapshotAt(world, ann)), ann.cuts]).toEqual([{ ann: 0 }, ['forged']]);
  });

  it('does not take a note of an earlier snapshot', () => {
    const { world, members: [ann, bob] } = chain('ann', 'bob');
    let first: string | undefined;
    bob.lie = (frame) => {
      if (!frame.startsWith('{"kind":"note"')) return frame;
      first ??= frame;
      return first.replace(/"id":"[^"]*"/, /"id":"[^"]*"/.exec(frame)?.[0] ?? '');
    };
    expect(snapshotAt(world, ann).devices).toHaveLength(2);
    expect([snapshotAt(world, ann).devices.length, ann.cuts]).toEqual([1, ['forged']]);
  });

  it('tells a device nothing about a space that it may not read', () => {
    const world = new World();
    const [ann, cleo] = [world.member('ann'), world.member('cleo')];
    const bob = world.member('bob', { team: 'rw' });
    for (const member of [ann, cleo]) {
      member.open('secret');
      member.online();
      world.settle();
      member.offline();
    }
    world.pass(3);
    const toBob: string[] = [];
    const arrive = bob.arrive.bind(bob);
    bob.arrive = (link, frame) => {
      toBob.push(frame);
      arrive(link, frame);
    };
    for (const [a, b] of [[ann, bob], [bob, cleo], [cleo, ann]] as const) world.connect(a, b);
    const spacesAt = (member: Member, options?: SnapshotOptions) => Object.fromEntries(
      snapshotAt(world, member, options).devices.map(({ user, spaces }) => [String(user), Object.keys(spaces)]));
    expect(spacesAt(ann)).toEqual({ ann: ['team', 'secret'], bob: ['team'], cleo: ['team', 'secret'] });
    expect(spacesAt(ann, { spaces: ['secret', 'closed'] })).toEqual({ ann: ['secret'], cleo: ['secret'] });
    expect(spacesAt(bob)).toEqual({ ann: ['team'], bob: ['team'], cleo: ['team'] });
    expect(toBob.filter((frame) => frame.includes('secret'))).toEqual([]);
    const notes = ann.framesOf('note');
    for (const link of ann.links) ann.arrive(link, '{"kind":"marker","space":"secret","id":"mine"}');
    world.settle();
    expect([ann.framesOf('note') > notes, toBob.some((frame) => frame.includes('secret'))]).toEqual([true, false]);
  });

  it('neither asks nor answers a device whose certificate has ended', () => {
    const world = new World();
    const [ann, bob] = [world.member('ann'), world.member('bob')];
    ann.clockAheadMs = 400 * 86_400_000;
    world.connect(ann, bob);
    expect(snapshotAt(world, ann).missing).toMatchObject([{ user: 'bob', why: 'not-certified' }]);
    expect([snapshotAt(world, bob).devices.length, ann.framesOf('marker'), ann.framesOf('note')]).toEqual([1, 0, 0]);
  });

  it('does not count the update of a copy that has the same number', () => {
    const { world, members: [ann, bob] } = chain('ann', 'bob');
    ann.leavePeers();
    const copy = world.member('ann');
    world.connect(copy, bob);
    copy.add(10);
    world.pass(1);
    copy.leavePeers();
    ann.add(1);
    world.connect(ann, bob);
    world.pass(1);
    expect(onlyIn(snapshotAt(world, ann)).ann).toBeGreaterThan(0);
  });

  it('answers only a limited number of markers of one link', () => {
    const { world, members: [ann] } = chain('ann', 'bob');
    ann.peers.markers.parts.signatures.sign = (_replica, _texts, then) => then(['unchecked']);
    for (const link of ann.links) {
      for (let i = 0; i < 1_100; i++) ann.arrive(link, `{"kind":"marker","space":"team","id":"${i}"}`);
    }
    world.settle();
    expect(ann.framesOf('note')).toBe(1_024);
  });

  it('refuses a time limit that is too long', () => {
    const { world, members: [ann] } = chain('ann');
    expect(() => snapshotAt(world, ann, { timeoutMs: Infinity })).toThrow(expect.objectContaining({ code: 'bad-argument' }));
  });
});
