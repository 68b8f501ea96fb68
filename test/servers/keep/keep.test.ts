/** What devices and nodes do with `--keep`, in virtual time (world.ts). */
import { describe, expect, test, vi } from 'vitest';
import { SEED } from '../../chance.js';
import { encodeKeepFrame, type KeptAnswer, type Revocation } from '../../../packages/sdk/src/protocol/index.js';
import { spaceOf } from '../../../packages/server/src/group/testing/test-server.js';
import type { Member } from '../../features/peers/world.js';
import { Random } from '../../shared/sim/world/random.js';
import { KeepWorld } from './world.js';

const unshared = (member: Member, space = 'team'): number => member.open(space).stages.unshared.unsynced;
const codesOf = ({ reports }: Member): string[] => reports.map(({ code }) => code);
const refusalIn = (answer: KeptAnswer | 'closed'): string | undefined =>
  (answer === 'closed' ? answer : answer.refusal?.code);
const TEAM = spaceOf('team');

function sweepIn(world: KeepWorld): unknown {
  let result: unknown;
  world.node().run?.keep.sweepEverywhere(TEAM, (error) => (result = error?.code ?? 'done'));
  world.settle();
  return result;
}

/** The node has a file of two updates. The second one follows an update of another space. */
function halfWaiting(): { readonly world: KeepWorld; readonly ann: Member } {
  const world = new KeepWorld();
  const ann = world.member('ann');
  ann.open('other');
  ann.online();
  world.pass(1);
  ann.offline();
  world.pass(3);
  ann.add(1);
  ann.open('other').mutate('give', { to: 'team', amount: 1 }, world.server.now);
  ann.add(2);
  world.ask('ann', world.putOf(ann));
  return { world, ann };
}

describe('a device whose space cannot commit', () => {
  test('has its updates shown to colleagues, and committed in its name without it', () => {
    const world = new KeepWorld();
    const [ann, bob] = [world.device('ann'), world.device('bob')];
    ann.add(1);
    world.pass(3);
    bob.add(2);
    world.pass(3);
    expect([ann.total(), bob.total(), unshared(ann), unshared(bob)]).toEqual([3, 3, 0, 0]);
    expect(world.commits).toEqual([]);
    world.hasLeader = true;
    world.pass(2);
    expect(world.commits).toEqual(['ann', 'bob']);
    expect(world.holders).toBe('');
  });

  test('does not give the updates of colleagues to the nodes again', () => {
    const world = new KeepWorld();
    const [ann, bob] = [world.device('ann'), world.device('bob')];
    ann.add(1);
    world.pass(5);
    expect([bob.total(), world.node().store.bytes.size]).toEqual([1, 1]);
  });

  test('also gives the nodes the updates that a peer has handed to it', () => {
    const world = new KeepWorld();
    const [ann, bob] = [world.member('ann'), world.device('bob')];
    ann.add(1);
    world.connect(ann, bob);
    world.hasLeader = true;
    world.pass(3);
    expect(world.commits).toEqual(['ann']);
  });

  test('opens no second link unless its certificate says that the nodes keep updates', () => {
    const world = new KeepWorld({ certifier: { isKeeping: false } });
    const ann = world.device('ann');
    ann.add(1);
    world.pass(3);
    expect([ann.machine.sessions.aside.length, unshared(ann)]).toEqual([0, 1]);
  });

  test('ends its second link when it goes offline, and when the space can commit again', () => {
    const world = new KeepWorld();
    const ann = world.device('ann');
    const links = (): number => {
      world.pass(1);
      return ann.machine.sessions.aside.filter(({ isLive }) => isLive).length;
    };
    expect(links()).toBe(1);
    ann.machine.goOffline();
    expect(links()).toBe(0);
    ann.machine.goOnline(world.server.now);
    expect(links()).toBe(1);
    ann.online();
    expect(links()).toBe(0);
  });

  test('sends nothing to a node that takes the link for a usual one, and tries again after pauses', () => {
    const world = new KeepWorld();
    world.heardByOldNode = [];
    const ann = world.device('ann');
    ann.add(1);
    world.pass(10);
    expect(new Set(world.heardByOldNode)).toEqual(new Set(['hello']));
    expect(world.heardByOldNode.length).toBeLessThan(15);
    world.heardByOldNode = undefined;
    world.pass(5);
    expect([unshared(ann), codesOf(ann)]).toEqual([0, []]);
  });

  test('gives as many updates as fit into a file, and reports that the others stay', () => {
    const world = new KeepWorld();
    const ann = world.device('ann');
    for (let i = 0; i < 4; i++) ann.open('team').mutate('add', { id: 'c', by: 1, note: 'x'.repeat(300_000) }, 0);
    world.pass(3);
    expect([unshared(ann), codesOf(ann)]).toEqual([1, ['keep-full']]);
  });

  test('reports a full disk once, and goes on when the node has room', () => {
    const world = new KeepWorld();
    const ann = world.device('ann');
    world.node().store.failure = 'files-disk-full';
    ann.add(1);
    world.pass(7);
    expect([unshared(ann), codesOf(ann)]).toEqual([1, ['keep-full']]);
    expect(world.logged.filter(({ event }) => event === 'keep-failed')).toHaveLength(1);
    world.node().store.failure = undefined;
    world.pass(3);
    expect(unshared(ann)).toBe(0);
  });

  test('shows nothing of a file with a forged update, and goes on with other files', () => {
    const world = new KeepWorld();
    const [mal, ann, bob] = [world.member('mal'), world.device('ann'), world.device('bob')];
    mal.add(5);
    const put = world.putOf(mal);
    const updates = put.file.updates.map((one) => ({ ...one, text: one.text.replace('"by":5', '"by":6') }));
    expect(updates).not.toEqual(put.file.updates);
    world.ask('mal', { ...put, file: { ...put.file, updates } });
    ann.add(1);
    world.pass(3);
    expect([bob.total(), codesOf(bob)]).toEqual([1, ['kept-file-invalid']]);
    world.hasLeader = true;
    world.pass(2);
    expect([world.commits, world.holders]).toEqual([['ann'], '']);
    expect(world.logged).toContainEqual({ event: 'kept-dropped', code: 'carried-refused' });
  });
});

describe('the sloppy quorum', () => {
  test('stores a file on the first N nodes of the ring, and passes over those that are down or full', () => {
    const holdersWith = (trouble: (world: KeepWorld) => void): string => {
      const world = new KeepWorld({ nodes: 'abcde', quorum: { n: 2, w: 2 } });
      const ann = world.member('ann');
      trouble(world);
      ann.add(1);
      expect(refusalIn(world.ask('ann', world.putOf(ann)))).toBeUndefined();
      return world.holders;
    };
    const first = holdersWith(() => undefined);
    const victim = first.replace('a', '').charAt(0);
    const next = holdersWith((world) => world.stop(victim));
    expect([first.length, next.length, next.includes(victim)]).toEqual([2, 2, false]);
    expect(next).toContain(first.replace(victim, ''));
    expect(holdersWith((world) => (world.node(victim).store.failure = 'files-disk-full'))).toBe(next);
  });

  test('does not call an update shared while fewer than W nodes have it', () => {
    const world = new KeepWorld({ nodes: 'abc', quorum: { w: 2 } });
    const ann = world.device('ann');
    world.stop('b');
    world.stop('c');
    ann.add(1);
    world.pass(3);
    expect([unshared(ann), codesOf(ann)]).toEqual([1, ['keep-unavailable']]);
    world.start('c');
    world.pass(3);
    expect([unshared(ann), world.holders]).toEqual([0, 'ac']);
  });

  test('finds a file that only the second of R nodes has', () => {
    for (const away of 'bc') {
      const world = new KeepWorld({ nodes: 'abc', quorum: { n: 2 } });
      const [ann, bob] = [world.member('ann'), world.member('bob')];
      ann.add(1);
      world.ask('ann', world.putOf(ann));
      world.node(world.holders.includes(away) ? away : 'a').store.bytes.clear();
      expect(world.holders).toHaveLength(1);
      expect(world.ask('bob', world.findWith(world.putOf(bob).certificate))).toMatchObject({ found: { space: 'team' } });
    }
  });
});

describe('a node that keeps files', () => {
  test('does not replace a file by an older one that arrives late, even after a restart', () => {
    const world = new KeepWorld();
    const ann = world.member('ann');
    ann.add(1);
    const older = world.putOf(ann);
    ann.add(2);
    world.ask('ann', world.putOf(ann));
    world.stop('a');
    world.start('a');
    expect(refusalIn(world.ask('ann', older))).toBeUndefined();
    world.hasLeader = true;
    world.pass(2);
    expect(world.commits).toEqual(['ann', 'ann']);
  });

  test('does not delete a newer file that arrives during the handoff', () => {
    const world = new KeepWorld();
    const ann = world.member('ann');
    ann.add(1);
    world.ask('ann', world.putOf(ann));
    ann.add(2);
    world.hasLeader = world.server.awaitsTime = true;
    world.pass(1);
    world.ask('ann', world.putOf(ann));
    world.server.awaitsTime = false;
    world.pass(3);
    expect([world.commits, world.holders]).toEqual([['ann', 'ann'], '']);
  });

  test.each([
    ['user', { userBytesMax: 10_000 }, undefined], ['node', { nodeBytesMax: 10_000 }, 'keep-full'],
  ])('refuses files beyond the limit of a %s, but still replaces those that it has', (_, limits, ofBob) => {
    const world = new KeepWorld({ limits });
    const [ann, phone, bob] = [world.member('ann'), world.member('ann', undefined, 0, undefined, 'phone'), world.member('bob')];
    const put = (member: Member): string | undefined => {
      member.add(1);
      return refusalIn(world.ask(member.user, world.putOf(member)));
    };
    expect([ann, phone, bob, ann].map(put)).toEqual([undefined, 'keep-full', ofBob, undefined]);
  });

  test('deletes a damaged file when it starts, and says so', () => {
    const world = new KeepWorld();
    const ann = world.member('ann');
    ann.add(1);
    world.ask('ann', world.putOf(ann));
    world.stop('a');
    for (const bytes of world.node().store.bytes.values()) bytes.fill(0, 20);
    world.start('a');
    world.settle();
    expect(world.holders).toBe('');
    expect(world.logged).toContainEqual({ event: 'kept-file-damaged' });
  });

  test('keeps a file whose update follows one of another space, until that one has come', () => {
    const { world, ann } = halfWaiting();
    world.hasLeader = true;
    world.pass(120);
    expect(world.commits).toEqual(['ann']);
    expect(world.node().run?.keep.figures).toMatchObject({ files: 1, stuck: 1 });
    expect(world.logged.filter(({ event }) => event === 'kept-waits')).toEqual([{ event: 'kept-waits', code: 'update-waits' }]);
    // What is committed has left the file, so erasing the history leaves no copy here.
    expect(world.diskOf().match(/\\"by\\":\d/g)).toEqual(['\\"by\\":2']);
    world.ask('ann', world.putOf(ann, 'other'));
    world.pass(40);
    expect([world.commits, world.holders]).toEqual([['ann', null, 'ann'], '']);
  });

  test('keeps the rest of a file if a former leader lacks the commits of its beginning', () => {
    const { world, ann } = halfWaiting();
    world.hasLeader = true;
    world.pass(40);
    expect(world.commits).toEqual(['ann']);
    world.formerLeader = new KeepWorld();
    world.pass(40);
    world.formerLeader = undefined;
    world.ask('ann', world.putOf(ann, 'other'));
    world.pass(40);
    expect([world.commits, world.holders]).toEqual([['ann', null, 'ann'], '']);
  });

  test('pauses and does not fill the log while a full disk cannot shorten a file', () => {
    const { world } = halfWaiting();
    const handoffs = (): number =>
      world.logged.filter(({ event }) => event === 'kept-handed-off').length;
    world.node().store.failure = 'files-disk-full';
    const put = vi.spyOn(world.node().store, 'put');
    world.hasLeader = true;
    world.pass(120);
    expect([world.commits, handoffs()]).toEqual([['ann'], 0]);
    expect(put.mock.calls.length).toBeLessThan(10);
    world.node().store.failure = undefined;
    world.pass(60);
    expect(handoffs()).toBe(1);
  });

  test('does not call a space swept while a file is ahead of the leader', () => {
    const world = new KeepWorld();
    const ann = world.member('ann');
    ann.add(1);
    const put = world.putOf(ann);
    world.ask('ann', { ...put, file: { ...put.file, csn: 1_000 } });
    world.hasLeader = true;
    expect([sweepIn(world), world.holders]).toEqual(['keep-unavailable', 'a']);
  });

  test('checks the token with the id of the device, as on its usual link', () => {
    const world = new KeepWorld();
    const ann = world.device('ann');
    world.pass(3);
    expect([...world.verified]).toEqual([ann.machine.replica]);
  });

  test('keeps a file that builds on commits which the leader does not have', () => {
    const world = new KeepWorld();
    const ann = world.member('ann');
    ann.add(1);
    ann.add(2);
    const put = world.putOf(ann);
    world.ask('ann', { ...put, file: { ...put.file, csn: 1, updates: put.file.updates.slice(1) } });
    world.hasLeader = true;
    world.pass(3);
    expect(world.holders).toBe('a');
  });

  test('deletes the files of an erased space, and tells the operator if it cannot yet', () => {
    const world = new KeepWorld({ nodes: 'ab' });
    const ann = world.member('ann');
    ann.add(1);
    ann.online();
    world.pass(1);
    ann.offline();
    world.pass(3);
    ann.add(2);
    world.ask('ann', world.putOf(ann));
    world.server.machine.erase(TEAM, 'space', 1, world.server.now);
    world.settle();
    expect([sweepIn(world), world.holders]).toEqual(['keep-unavailable', 'ab']);
    world.hasLeader = true;
    expect([sweepIn(world), world.holders]).toEqual(['done', '']);
    expect(world.logged).toContainEqual({ event: 'kept-dropped', code: 'space-deleted' });
  });

  test('deletes the files of a revoked user without a leader, and gives that user none', () => {
    const revoked: Revocation[] = [];
    const world = new KeepWorld({ certifier: { revocations: { madeAt: 0, revoked } } });
    const ann = world.member('ann');
    ann.add(1);
    const put = world.putOf(ann);
    world.ask('ann', put);
    revoked.push({ user: 'ann', before: world.server.now });
    world.pass(1);
    expect(world.holders).toBe('');
    expect(refusalIn(world.ask('ann', world.findWith(put.certificate)))).toBe('keep-forbidden');
  });

  test('needs a token and a certificate of the same user, which both allow it', () => {
    const world = new KeepWorld();
    const [ann, bob, reader] = [world.member('ann'), world.member('bob'), world.member('reader', { team: 'r' })];
    ann.add(1);
    world.ask('ann', world.putOf(ann));
    const [ofBob, ofReader] = [world.putOf(bob), world.putOf(reader)];
    const may = (user: string, right: 'r' | 'w' | 'rw' | 'ask' | undefined, put = ofBob): string => {
      world.server.tokens.set('token', { user, spaces: right === undefined ? { other: 'rw' } : { team: right } });
      const found = world.ask('token', world.findWith(put.certificate));
      const mayRead = found !== 'closed' && found.found !== undefined;
      return `${mayRead ? 'r' : ''}${refusalIn(world.ask('token', put)) === undefined ? 'w' : ''}`;
    };
    expect((['rw', 'ask', 'r', 'w', undefined] as const).map((right) => may('bob', right))).toEqual(['rw', 'rw', 'r', '', '']);
    expect([may('reader', 'rw', ofReader), may('reader', 'ask', ofReader)]).toEqual(['r', 'r']);
    expect(may('eve', 'ask')).toBe('');
    const forged = { ...ofBob.certificate, text: ofBob.certificate.text.replace('"bob"', '"eve"') };
    expect(may('eve', 'ask', { ...ofBob, certificate: forged })).toBe('');
    expect(world.ask('no token', ofBob)).toBe('closed');
    world.server.now += 1_000_000;
    expect(may('bob', 'rw')).toBe('w');
  });

  test('gives the commits in a file only to a user whose token has the right, because a row may be gone', () => {
    const world = new KeepWorld();
    const [bob, former, ann] = [world.device('bob'), world.member('former'), world.member('ann')];
    ann.add(1);
    ann.online();
    world.pass(1);
    ann.offline();
    world.pass(3);
    const current = world.member('current');
    for (const { user } of [former, current]) world.server.tokens.set(user, { user, spaces: { team: 'ask' } });
    ann.add(2);
    world.ask('ann', world.putOf(ann));
    expect(world.ask('former', world.findWith(world.putOf(former).certificate))).toMatchObject({ found: { file: { commits: [] } } });
    world.keeping(former);
    world.keeping(current);
    world.pass(5);
    expect([bob, former, current].map((one) => [one.total('committed'), one.total(), codesOf(one)]))
      .toEqual([[1, 3, []], [0, 0, []], [1, 3, []]]);
  });

  test('answers or ends the link whatever a frame says, and never keeps garbage for ever', () => {
    const world = new KeepWorld();
    const [ann, bob] = [world.member('ann'), world.device('bob')];
    ann.add(1);
    const put = world.putOf(ann);
    const random = new Random(SEED);
    world.hasLeader = true;
    for (let i = 1; i <= 90; i++) {
      const frame = encodeKeepFrame({ ...put, version: i });
      const at = random.int(14, frame.length);
      const junk = random.pick(['', '"', '{', '[]', 'null', '-1', 'x', '\\', '\ud800']);
      world.ask('ann', frame.slice(0, at) + junk + frame.slice(at + random.int(0, 4)));
      if (i % 3 === 0) world.pass(0.5);
    }
    world.pass(1);
    expect([world.commits, world.holders, bob.total()]).toEqual([['ann'], '', 1]);
    expect(world.logged.map(({ event }) => event)).not.toContain('internal-error');
  });
});
