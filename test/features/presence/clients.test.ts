/** Presence as apps see it, through a server and between peers. */
import { describe, expect, it } from 'vitest';
import { presenceLimits } from '../../../packages/sdk/src/protocol/internal.js';
import { signablePresence } from '../../../packages/sdk/src/protocol/wire/signable.js';
import { testApp } from '../../../packages/server/src/group/testing/test-app.js';
import { spaceOf } from '../../../packages/server/src/group/testing/test-server.js';
import { listsOf, PresenceWorld, seenBy, type Visitor } from './world.js';

const TEAM = spaceOf('team');
const codesOf = ({ member }: Visitor): string[] => member.reports.map(({ code }) => code);
const isEntry = (frame: string): boolean => frame.startsWith('{"kind":"signed-presence"');

describe('presence through a server', () => {
  it('shows who arrives, moves and leaves, and lists nobody who only listens', () => {
    const world = new PresenceWorld();
    const [ann, cal] = [world.online('ann', 'a1'), world.online('cal')];
    const lists = listsOf(ann);
    const bob = world.online('bob', 'b1');
    expect([seenBy(bob), seenBy(cal), cal.presence.total]).toEqual([['ann a1'], ['ann a1', 'bob b1'], 2]);
    const since = new Date(5);
    bob.presence.set({ cell: 'b2', since });
    world.passMs(100);
    expect(ann.presence.others).toMatchObject([{ value: { since } }]);
    bob.presence.set(undefined);
    world.passMs(100);
    bob.presence.set({ cell: 'b3' });
    world.passMs(100);
    bob.close();
    world.passMs(100);
    expect(lists).toEqual([['bob b1'], ['bob b2'], [], ['bob b3'], []]);
    expect(() => bob.presence.set({ cell: 'b4' })).toThrow(expect.objectContaining({ code: 'space-not-open' }));
  });

  it('keeps an idle user for as long as the link lives, and tells the app nothing meanwhile', () => {
    const world = new PresenceWorld();
    const [ann, bob] = [world.online('ann', 'a1'), world.online('bob', 'b1')];
    const [lists, { others }] = [listsOf(ann), ann.presence];
    world.pass(200);
    expect([lists, ann.presence.others === others]).toEqual([[], true]);
    bob.member.offline();
    world.passMs(100);
    expect([seenBy(ann), seenBy(bob)]).toEqual([[], ['ann a1']]);
    world.passMs(presenceLimits.graceMs);
    expect(seenBy(bob)).toEqual([]);
  });

  it('does not flicker when the space gets another leader behind the same link', () => {
    const world = new PresenceWorld();
    const [ann, bob] = [world.online('ann', 'a1'), world.online('bob', 'b1')];
    const lists = listsOf(ann);
    ann.member.loseLeader('team', 1_500);
    bob.member.loseLeader('team', 2_500);
    world.passMs(6_000);
    expect([lists, seenBy(bob)]).toEqual([[], ['ann a1']]);
  });

  it('sends only the newest of many values', () => {
    const world = new PresenceWorld();
    const [ann, bob] = [world.online('ann', 'a1'), world.online('bob', 'b1')];
    const lists = listsOf(ann);
    for (let move = 1; move <= 2 * presenceLimits.framesMax; move++) {
      bob.presence.set({ cell: `${move}` });
      world.settle();
    }
    world.passMs(200);
    expect(lists.length).toBeLessThanOrEqual(2);
    expect([seenBy(ann), codesOf(bob)]).toEqual([[`bob ${2 * presenceLimits.framesMax}`], []]);
  });

  it.each([
    ['presence-too-large', { cell: 'x'.repeat(presenceLimits.valueCharsMax) }],
    ['presence-invalid', { cell: 7 }],
    ['bad-value', { cell: () => 7 }],
  ])('refuses a value with %s, and goes on showing the last one', (code, value) => {
    const world = new PresenceWorld();
    const [ann, bob] = [world.online('ann', 'a1'), world.online('bob', 'b1')];
    // reason: programs in plain JavaScript can pass anything.
    expect(() => bob.presence.set(value as never)).toThrow(expect.objectContaining({ code }));
    world.passMs(200);
    expect(seenBy(ann)).toEqual(['bob b1']);
  });

  it('leaves out the values that do not fit the schema, and shows the others', () => {
    const world = new PresenceWorld();
    const ann = world.online('ann');
    const values = ['{"cell":7}', '{', '{"__proto__":{}}', '{"cell":"x"}\n7', '{"cell":"fits"}'];
    const tabs = values.map((value, tabNumber) => [tabNumber, value]);
    world.server.client('r9', 'bob').open('team').sayText(JSON.stringify({ kind: 'presence', space: TEAM, tabs, read: 0 }));
    world.passMs(200);
    expect([seenBy(ann), ann.presence.total, codesOf(ann)]).toEqual([['bob fits'], 1, []]);
  });

  it('counts those for whom the list has no room', () => {
    const world = new PresenceWorld();
    const early = world.online('early', 'e');
    const tabs = Array.from({ length: 60 }, (_, tabNumber) => [tabNumber, '{"cell":"x"}']);
    for (const user of 'abcde') {
      world.server.client(`r-${user}`, user).open('team').sayText(JSON.stringify({ kind: 'presence', space: TEAM, tabs, read: 0 }));
    }
    const late = world.online('late', 'l');
    expect([early, late].map(({ presence }) => [presence.others.length, presence.total])).toEqual([[255, 301], [256, 301]]);
  });

  it('sends nothing to a server that has not announced presence', () => {
    const world = new PresenceWorld(testApp);
    const [ann] = [world.online('ann', 'a1'), world.online('bob', 'b1')];
    world.pass(30);
    expect(seenBy(ann)).toEqual([]);
    expect([...world.server.closed.values()].filter((code) => code !== 'cut')).toEqual([]);
  });
});

describe('presence between peers', () => {
  /** Ann and Cal are connected only through Bob. */
  function chain() {
    const world = new PresenceWorld();
    const [ann, bob, cal] = [world.away('ann', 'a1'), world.away('bob', 'b1'), world.away('cal', 'c1')];
    world.connect(ann.member, bob.member);
    world.connect(bob.member, cal.member);
    world.passMs(500);
    return { world, ann, bob, cal };
  }

  it('shows who arrives, moves and leaves, also through another peer', () => {
    const { world, ann, bob, cal } = chain();
    expect([seenBy(ann), seenBy(cal)]).toEqual([['bob b1', 'cal c1'], ['ann a1', 'bob b1']]);
    const lists = listsOf(ann);
    world.pass(60);
    cal.presence.set({ cell: 'c2' });
    world.passMs(250);
    bob.close();
    world.passMs(250);
    expect(lists).toEqual([['bob b1', 'cal c2'], ['cal c2']]);
  });

  it('drops a neighbour soon after its link has ended, and a distant peer when it stays silent', () => {
    const { world, ann, bob, cal } = chain();
    cal.member.leavePeers();
    world.passMs(presenceLimits.graceMs + 100);
    expect([seenBy(ann), seenBy(bob), seenBy(cal)]).toEqual([['bob b1', 'cal c1'], ['ann a1'], []]);
    world.pass(presenceLimits.signedLifeMs / 1_000);
    expect(seenBy(ann)).toEqual(['bob b1']);
  });

  it('forwards an entry once on each link of a ring', () => {
    const { world, ann, bob, cal } = chain();
    world.connect(cal.member, ann.member);
    world.passMs(500);
    const sent = (): number => [ann, bob, cal].reduce((sum, { member }) => sum + member.framesOf('signed-presence'), 0);
    const before = sent();
    ann.presence.set({ cell: 'a2' });
    world.passMs(1_000);
    expect(sent() - before).toBeLessThanOrEqual(4);
    expect(seenBy(cal)).toEqual(['ann a2', 'bob b1']);
  });

  it('lists a tab once, under one id, whether it is reached by server, by peer or by both', () => {
    const { world, ann, cal } = chain();
    const ids = ann.presence.others.map(({ id }) => id);
    world.bringBack(ann);
    world.bringBack(cal);
    world.passMs(3_000);
    cal.presence.set({ cell: 'c2' });
    world.passMs(500);
    expect([seenBy(ann), ann.presence.total]).toEqual([['bob b1', 'cal c2'], 2]);
    cal.member.leavePeers();
    cal.presence.set({ cell: 'c3' });
    world.passMs(500);
    expect(seenBy(ann)).toEqual(['bob b1', 'cal c3']);
    expect(ann.presence.others.map(({ id }) => id)).toEqual(ids);
  });

  it('sends nothing to a peer that has not announced presence', () => {
    const world = new PresenceWorld();
    const [ann, old] = [world.away('ann', 'a1'), world.member('old')];
    world.connect(ann.member, old);
    ann.member.add(1);
    world.pass(15);
    expect([ann.member.framesOf('signed-presence'), old.total()]).toEqual([0, 1]);
  });

  it('ends the link of a peer that shows its own value under the name of another user', () => {
    const { world, ann, bob, cal } = chain();
    bob.member.lie = (frame) =>
      (isEntry(frame) ? frame.replace(bob.member.machine.replica, cal.member.machine.replica) : frame);
    const lists = listsOf(ann);
    bob.presence.set({ cell: 'forged' });
    world.passMs(500);
    expect([lists.flat().includes('cal forged'), ann.member.cuts]).toEqual([false, ['forged']]);
  });

  it('does not show an old entry again that a peer has kept', () => {
    const { world, ann, bob, cal } = chain();
    const kept: string[] = [];
    bob.member.lie = (frame) => {
      if (isEntry(frame) && frame.includes('c2')) kept.push(frame);
      return frame;
    };
    cal.presence.set({ cell: 'c2' });
    world.passMs(500);
    cal.member.leavePeers();
    world.pass(40);
    for (const link of ann.member.links) ann.member.arrive(link, kept[0] ?? '');
    world.passMs(100);
    expect(seenBy(ann)).toEqual(['bob b1']);
  });

  it.each([
    ['presence-flood', 2 * presenceLimits.signedMax, 'x'],
    ['presence-too-large', 1, 'x'.repeat(presenceLimits.valueCharsMax)],
  ])('reports %s once, and goes on exchanging updates with that peer', (code, count, cell) => {
    const { world, ann, bob } = chain();
    const before = bob.member.framesOf('signed-presence');
    for (let n = 1; n <= count; n++) {
      const text = JSON.stringify({ stamp: world.server.now + n, tabs: [[0, JSON.stringify({ cell: `${cell}${n}` })]] });
      ann.member.peers.members.sign(ann.member.machine.replica, signablePresence('test', TEAM, text), (signature) => {
        for (const link of ann.member.links) {
          ann.member.peers.members.send(link, { kind: 'signed-presence', space: TEAM, replica: ann.member.machine.replica, text, signature });
        }
      });
    }
    ann.member.add(1);
    world.passMs(100);
    expect([codesOf(bob), bob.member.total(), bob.member.cuts]).toEqual([[code], 1, []]);
    expect(bob.member.framesOf('signed-presence') - before).toBeLessThan(presenceLimits.signedMax);
  });

  it('shows nobody to a peer whose certificate has ended, and does not show that peer', () => {
    const world = new PresenceWorld();
    const [ann, bob] = [world.away('ann', 'a1'), world.away('bob', 'b1')];
    ann.member.clockAheadMs = 400 * 86_400_000;
    world.connect(ann.member, bob.member);
    world.passMs(500);
    expect([seenBy(ann), seenBy(bob)]).toEqual([[], []]);
  });
});
