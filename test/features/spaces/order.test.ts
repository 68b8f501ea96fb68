/** The order of one device's updates across spaces, also if predecessors do not come. */
import { describe, expect, it, vi } from 'vitest';
import { unaskedSpacesMax } from '../../../packages/sdk/src/protocol/data/limits.js';
import { decodeMessage, type Update } from '../../../packages/sdk/src/protocol/index.js';
import type { Receipt } from '../../../packages/sdk/src/replica/log/receipt.js';
import type { OpenSpace } from '../../../packages/sdk/src/replica/space/open-space.js';
import { spaceOf, TestServer } from '../../../packages/server/src/group/testing/test-server.js';
import { World } from '../peers/world.js';
import { Device, pass, settle, STEPS } from './world.js';

/** Ann has written to each of the spaces, and is offline now. */
function scene(...spaces: string[]) {
  const server = new TestServer().start();
  const ann = new Device(server, 'ann', 1);
  for (const space of spaces) ann.open(space).mutate('add', { id: 'c', by: 1 }, 1);
  ann.online();
  settle(server, [ann]);
  ann.offline();
  const allow = (...allowed: string[]) =>
    server.tokens.set('ann', { user: 'ann', spaces: Object.fromEntries(allowed.map((space) => [space, 'rw'])) });
  return { server, ann, allow };
}

const ends = (...receipts: Receipt[]) => receipts.map(({ stage, outcome }) =>
  `${stage} ${outcome.kind === 'rejected' ? outcome.code : outcome.kind}`);
const moneyAt = (server: TestServer, space: string) => {
  const reader = new Device(server, 'reader', 9);
  reader.open(space);
  reader.online();
  settle(server, [reader]);
  return reader.money(space);
};
const stallOf = (server: TestServer, device: Device, space: string) =>
  device.machine.facts(spaceOf(space), server.now)?.stalled;

/** How often the device must hear from the server until the update is committed. */
function roundTrips(server: TestServer, device: Device, last: Receipt): number {
  for (let count = 0; count < 1_000; count++) {
    if (last.stage === 'committed') return count;
    while (device.step('turn') || device.step('disk') || device.step('send'));
    server.settle();
    while (device.step('receive'));
  }
  return Infinity;
}

describe('updates that wait for each other across spaces', () => {
  it('need no more round trips if their direction changes each time', () => {
    const trips = (homeOf: (i: number) => readonly [string, string]) => {
      const { server, ann } = scene('a', 'b');
      const gifts = Array.from({ length: 100 }, (_, i) =>
        ann.open(homeOf(i)[0]).mutate('give', { to: homeOf(i)[1], amount: 0.01 }, 2));
      ann.online();
      return roundTrips(server, ann, gifts[99] as Receipt);
    };
    const oneWay = trips(() => ['a', 'b']);
    expect(oneWay).toBeLessThan(10);
    expect(trips((i) => (i % 2 === 0 ? ['a', 'b'] : ['b', 'a']))).toBeLessThanOrEqual(oneWay + 1);
  });

  it('are sent even if more closed spaces show their effects than fit on the link', () => {
    const { server, ann } = scene('home');
    const others = Array.from({ length: unaskedSpacesMax }, (_, i) => `other/${i}`);
    for (const space of others) ann.open(space);
    const gifts = others.map((to) => ann.open('home').mutate('give', { to, amount: 0.01 }, 2));
    for (const space of [...others, 'home']) ann.close(space);
    settle(server, [ann]);
    ann.online();
    for (let round = 0; round < 20; round++) {
      for (const kind of STEPS) while (ann.step(kind));
      server.settle();
    }
    expect(new Set(ends(...gifts))).toEqual(new Set(['committed applied']));
  });

  it.each([1, 2, 3])('keep their order if the connection breaks after %i round trips, and returns much later', (trips) => {
    const { server, ann } = scene('a', 'b');
    const homes = ['a', 'b', 'a', 'b', 'a', 'b'];
    homes.forEach((home, i) => ann.open(home).mutate('give', { to: home === 'a' ? 'b' : 'a', amount: 1 }, 10 + i));
    ann.online();
    for (let i = 0; i < trips; i++) {
      while (ann.step('turn') || ann.step('disk') || ann.step('send'));
      server.settle();
      while (ann.step('receive'));
    }
    while (ann.step('turn'));
    ann.offline();
    pass(server, [ann], 15);
    ann.online();
    pass(server, [ann], 2);
    const commits = server.store.stored(spaceOf('a'))?.entries.slice(1);
    expect(commits?.map(({ of }) => of?.space ?? 'a')).toEqual(homes);
  });

  it('do not go before an indirect predecessor that must be sent again to a new leader', () => {
    const { server, ann } = scene('a', 'b', 'c', 'd');
    ann.online();
    settle(server, [ann]);
    const frames = vi.spyOn(server.machine, 'frame');
    const give = (home: string, to: string): Receipt => {
      const receipt = ann.open(home).mutate('give', { to, amount: 1 }, server.now);
      while (ann.step('turn') || ann.step('disk'));
      return receipt;
    };
    const gifts = [give('a', 'b'), give('b', 'c')];
    ann.loseLeader('a', 100);
    gifts.push(give('c', 'd'));
    while (ann.step('send'));
    const sent = frames.mock.calls.map(([, frame]) => decodeMessage(frame));
    expect(sent.flatMap((one) => (one.kind === 'updates' ? [one.space] : []))).toEqual(['a', 'b']);
    pass(server, [ann], 1);
    expect(gifts.map(({ stage }) => stage)).toEqual(['committed', 'committed', 'committed']);
  });

  it('name only the last update that has used a common space, however many homes there are', () => {
    const homes = Array.from({ length: 50 }, (_, i) => `home/${i}`);
    const { ann } = scene(...homes);
    for (const home of homes) ann.open(home).mutate('setMoney', { shop: 1 }, 2);
    expect(homes.slice(1).map((home) => ann.open(home).tentative[0]?.order?.follows.map(({ space }) => space)))
      .toEqual(homes.slice(0, -1).map((home) => [home]));
  });

  it('leave the names of their predecessors out of their commits', () => {
    const { server, ann } = scene('diary', 'team');
    ann.open('diary').mutate('setMoney', { inbox: 1 }, 2);
    ann.open('team').mutate('setMoney', { inbox: 2 }, 2);
    ann.online();
    settle(server, [ann]);
    const reader = new Device(server, 'bob', 2);
    reader.open('team');
    reader.online();
    settle(server, [reader]);
    expect(reader.open('team').csn).toBe(2);
    expect([...server.frames.values()].at(-1)?.join()).not.toContain('diary');
  });

  it('keep their order when they get new ids', () => {
    const { server, ann } = scene('a', 'b');
    ann.open('b').mutate('setMoney', { inbox: 1 }, 2);
    ann.open('a').mutate('setMoney', { inbox: 2 }, 3);
    const before = ann.open('b').replica;
    for (const home of ['a', 'b']) ann.machine.spaces.get(spaceOf(home))?.forceReissue();
    expect(ann.open('a').tentative[0]?.order?.follows).toMatchObject([{ space: 'b', seq: 2 }]);
    ann.online();
    pass(server, [ann], 5);
    expect(ann.open('b').replica).not.toBe(before);
    expect([ann.open('a').unsettledCount, moneyAt(server, 'inbox')]).toEqual([0, 2]);
  });
});

describe('an update whose predecessor is missing', () => {
  /** An update from a file, of which the part with the space `lost` could not be imported. */
  function imported(isNeeded: boolean): Update {
    const { ann } = scene('a');
    ann.open('a').mutate('add', { id: 'c', by: 1 }, 2);
    const [update] = ann.open('a').tentative as [Update];
    const id = { replica: 'old-phone' as Update['id']['replica'], seq: 1 };
    return {
      ...update, id, rescued: true, ...(isNeeded && { needs: { policy: 'reject', seqs: {} } }),
      order: { follows: [{ space: spaceOf('lost'), ...id, at: 1, isNeeded }] },
    };
  }

  it.each([[false, { kind: 'applied' }], [true, { kind: 'rejected', code: 'dependency-unknown' }]])(
    'is refused by the server for a while, and then goes without it (needed: %s)', (isNeeded, outcome) => {
      const { server, ann } = scene('a');
      ann.open('a').receiveUpdates([imported(isNeeded)]);
      ann.online();
      settle(server, [ann]);
      expect(stallOf(server, ann, 'a')).toMatchObject({ code: 'update-waits', message: expect.stringContaining("'lost'") });
      pass(server, [ann], 5);
      expect(ann.open('a').csn).toBe(1);
      pass(server, [ann], 15);
      expect(server.store.stored(spaceOf('a'))?.entries[1]?.outcome).toMatchObject(outcome);
    });

  it('is not taken for missing because its space is closed and the link was down for a while', () => {
    const { server, ann } = scene('a', 'lost');
    const settled = { space: spaceOf('lost'), replica: ann.open('lost').replica, seq: 1, at: 1, isNeeded: true };
    ann.machine.dropSpace(ann.machine.spaces.get(spaceOf('lost')) as OpenSpace<typeof ann.machine.app>);
    ann.online();
    settle(server, [ann]);
    ann.open('a').receiveUpdates([{ ...imported(true), order: { follows: [settled] } }]);
    while (ann.step('turn') || ann.step('disk'));
    ann.offline();
    pass(server, [ann], 15);
    ann.online();
    pass(server, [ann], 1);
    expect(server.store.stored(spaceOf('a'))?.entries[1]?.outcome).toEqual({ kind: 'applied' });
  });

  it('does not wait for ever if the records of two updates name each other', () => {
    const { server, ann } = scene('a', 'b');
    const update = imported(false);
    for (const [home, other] of [['a', 'b'], ['b', 'a']] as const) {
      const follows = [{ space: spaceOf(other), ...update.id, at: update.at }];
      ann.open(home).receiveUpdates([{ ...update, order: { follows } }]);
    }
    ann.online();
    pass(server, [ann], 20);
    expect([ann.open('a').csn, ann.open('b').csn]).toEqual([2, 2]);
  });
});

describe('updates whose records name each other in circles', () => {
  /**
   * Imports an update into `home`. It follows updates that are named as `space/replica/seq`, or as
   * `space/replica/seq/used` if another device has made them. A name that ends with `/retry` is
   * that of the retry of a lost commit.
   */
  function importer(...spaces: string[]) {
    const { server, ann, allow } = scene(...spaces);
    const maker = scene('a').ann.open('a');
    maker.mutate('add', { id: 'c', by: 1 }, 2);
    const [model] = maker.tentative as [Update];
    const named = (name: string) => {
      const [space = '', replica, seq, used] = name.split('/');
      const id = { replica: replica as Update['id']['replica'], seq: Number(seq) };
      return { space: spaceOf(space), ...id, at: model.at, ...(used !== undefined && { ofPeer: 'used' as const }) };
    };
    let lamport = model.lamport;
    const bring = (name: string, ...follows: string[]): void => {
      const { space, replica, seq } = named(name);
      const order = { follows: follows.map(named) };
      const context = name.endsWith('/retry') ? { ...model.context, histories: { [space]: 'lost' } } : model.context;
      ann.open(space).receiveUpdates([{ ...model, id: { replica, seq }, lamport: ++lamport, rescued: true, order, context }]);
    };
    const pending = () => spaces.map((space) => ann.open(space).tentative.length);
    return { server, ann, allow, bring, pending };
  }

  it('wait only once, however many circles there are', () => {
    const { server, ann, bring, pending } = importer('a', 'b');
    for (let seq = 1; seq <= 30; seq++) {
      bring(`a/phone/${seq}`, `b/phone/${seq}`);
      bring(`b/phone/${seq}`, `a/phone/${seq}`);
    }
    ann.online();
    pass(server, [ann], 8);
    expect(pending()).toEqual([30, 30]);
    pass(server, [ann], 6);
    expect(pending()).toEqual([0, 0]);
  });

  it.each([['a', 'b'], ['b', 'a']])('keep the order of their calls if one in %s follows a later retry in %s', (first, second) => {
    const { server, ann, bring } = importer('a', 'b');
    bring(`${first}/phone/1`, `${second}/phone/2`);
    bring(`${second}/phone/1`, `${first}/phone/1`);
    bring(`${second}/phone/2/retry`);
    const frames = vi.spyOn(server.machine, 'frame');
    ann.online();
    pass(server, [ann], 14);
    const sent = frames.mock.calls.map(([, frame]) => decodeMessage(frame))
      .filter((one) => one.kind === 'updates')
      .flatMap(({ space, updates }) => updates.map(({ id }) => `${space}/${id.seq}`));
    expect([...new Set(sent)]).toEqual([`${first}/1`, `${second}/1`, `${second}/2`]);
  });

  it('go on although the server refuses one of the spaces for another reason than a right', () => {
    const { server, ann, bring, pending } = importer('a', 'b');
    bring('a/phone/1', 'b/phone/1');
    bring('b/phone/1', 'a/phone/1');
    ann.online();
    settle(server, [ann]);
    ann.loseLeader('b', 30_000);
    pass(server, [ann], 14);
    expect(pending()).toEqual([0, 1]);
    pass(server, [ann], 20);
    expect(pending()).toEqual([0, 0]);
  });

  it('are overtaken if all of them wait in forbidden spaces', () => {
    const { server, ann, allow, bring, pending } = importer('a', 'b', 'home');
    bring('a/phone/1', 'b/phone/2');
    bring('b/phone/1', 'a/phone/1');
    bring('b/phone/2');
    bring('home/phone/1', 'a/phone/1');
    allow('home');
    ann.online();
    pass(server, [ann], 8);
    expect(pending()).toEqual([1, 2, 0]);
  });

  it('are overtaken only after the update of a permitted space that they follow', () => {
    const { server, ann, allow, bring, pending } = importer('a', 'b', 'c', 'home');
    bring('c/phone/1', 'lost/phone/1');
    bring('a/phone/1', 'b/phone/1');
    bring('b/phone/1', 'a/phone/1', 'c/phone/1');
    bring('home/phone/1', 'a/phone/1');
    allow('c', 'home', 'lost');
    ann.online();
    pass(server, [ann], 9);
    expect(pending()).toEqual([1, 1, 1, 1]);
    pass(server, [ann], 20);
    expect(pending()).toEqual([1, 1, 0, 0]);
  });

  it('go on if the circle alternates between permitted and forbidden spaces', () => {
    const { server, ann, allow, bring, pending } = importer('a', 'x', 'b', 'y');
    bring('a/phone/1', 'x/phone/1');
    bring('x/phone/1', 'b/phone/1');
    bring('b/phone/1', 'y/phone/1');
    bring('y/phone/1', 'a/phone/1');
    allow('a', 'b');
    ann.online();
    pass(server, [ann], 12);
    expect(pending()).toEqual([1, 1, 1, 1]);
    pass(server, [ann], 10);
    expect(pending()).toEqual([0, 1, 0, 1]);
  });

  it('keep their order if such a chain only leads back to an earlier update', () => {
    const { server, ann, allow, bring, pending } = importer('a', 'x', 'b', 'y');
    bring('a/phone/1', 'lost/phone/1');
    bring('a/phone/2', 'lost-too/phone/1');
    bring('y/phone/1', 'a/phone/2');
    bring('b/phone/1', 'y/phone/1');
    bring('x/phone/1', 'b/phone/1');
    bring('a/laptop/1', 'x/phone/1');
    allow('a', 'b', 'lost', 'lost-too');
    const frames = vi.spyOn(server.machine, 'frame');
    ann.online();
    pass(server, [ann], 60);
    const sent = frames.mock.calls.map(([, frame]) => decodeMessage(frame))
      .filter((one) => one.kind === 'updates')
      .flatMap(({ space, updates }) => updates.map(({ id }) => `${space}/${id.replica}/${id.seq}`));
    expect([...new Set(sent)].filter((name) => /^[ab]/.test(name)))
      .toEqual(['a/phone/1', 'a/phone/2', 'b/phone/1', 'a/laptop/1']);
    expect(pending()).toEqual([0, 1, 0, 1]);
  });

  it('still wait for a predecessor that is not part of the circle', () => {
    const { server, ann, bring, pending } = importer('a', 'b', 'c');
    bring('c/phone/1', 'lost/phone/1');
    bring('c/phone/2', 'lost-too/phone/1');
    bring('a/phone/1', 'b/phone/1', 'c/phone/2');
    bring('b/phone/1', 'a/phone/1', 'c/phone/2');
    ann.online();
    const commits = () => ['a', 'b', 'c'].map((space) => server.store.stored(spaceOf(space))?.entries.length);
    for (let second = 0; second < 60 && commits()[2] !== 3; second++) {
      expect(commits().slice(0, 2)).toEqual([1, 1]);
      pass(server, [ann], 1);
    }
    pass(server, [ann], 14);
    expect(pending()).toEqual([0, 0, 0]);
  });

  it('keep their order if only the ranks of independent replicas look like a circle', () => {
    const { server, ann, bring, pending } = importer('a', 'b', 'c');
    bring('c/phone/1', 'lost/phone/1');
    bring('c/phone/2', 'lost-too/phone/1');
    bring('b/laptop/1', 'a/phone/1');
    bring('b/phone/1', 'c/phone/2');
    bring('a/phone/1', 'b/phone/1');
    ann.online();
    pass(server, [ann], 16);
    expect(pending()).toEqual([1, 2, 1]);
    pass(server, [ann], 20);
    expect(pending()).toEqual([0, 0, 0]);
  });

  it.each([['a', 'b'], ['b', 'a']])("keep their author's order if %s can go on without another device's update in %s", (first, second) => {
    const { server, ann, bring, pending } = importer('a', 'b');
    // Number 2 stands for a laptop's update, which the phone has reissued behind its own.
    bring(`${second}/phone/1`, `${first}/phone/1`);
    bring(`${second}/phone/2`);
    bring(`${first}/phone/1`, `${second}/phone/2/used`);
    const frames = vi.spyOn(server.machine, 'frame');
    ann.online();
    pass(server, [ann], 14);
    const sent = frames.mock.calls.map(([, frame]) => decodeMessage(frame)).filter((one) => one.kind === 'updates');
    expect(sent[0]?.space).toBe(spaceOf(first));
    expect(sent[0]?.updates[0]?.order?.follows).toMatchObject([{ ofPeer: 'used', standing: 'refused' }]);
    expect(pending()).toEqual([0, 0]);
  });

  it('go on if the circle lacks the first waiting update of each space', () => {
    const { server, ann, bring, pending } = importer('a', 'b');
    bring('a/laptop/1', 'b/phone/1');
    bring('b/laptop/1', 'a/phone/1');
    bring('a/phone/1', 'b/phone/1');
    bring('b/phone/1', 'a/phone/1');
    ann.online();
    pass(server, [ann], 14);
    expect(pending()).toEqual([0, 0]);
  });

  it('do not let the update of another replica go first, which only waits behind the circle', () => {
    const { server, ann, bring, pending } = importer('a', 'b');
    bring('a/phone/1', 'b/phone/1');
    bring('b/phone/1', 'a/phone/1');
    bring('a/laptop/1', 'b/phone/1');
    bring('b/laptop/1', 'a/phone/1');
    const frames = vi.spyOn(server.machine, 'frame');
    ann.online();
    pass(server, [ann], 14);
    const sent = frames.mock.calls.map(([, frame]) => decodeMessage(frame))
      .flatMap((one) => (one.kind === 'updates' ? one.updates : []));
    expect(sent[0]?.id.replica).toBe('phone');
    expect(pending()).toEqual([0, 0]);
  });
});

describe('a user who has lost the right to a space in which an update waits', () => {
  function removed() {
    const { server, ann, allow } = scene('home', 'team');
    const plain = ann.open('team').mutate('add', { id: 'c', by: 1 }, 2);
    const older = ann.open('team').mutate('setMoney', { home: 1 }, 2);
    const newer = ann.open('home').mutate('add', { id: 'money', by: 5 }, 3);
    allow('home');
    ann.online();
    return { server, ann, allow, plain, older, newer };
  }

  it('is told why the other space waits, and can go on there after some seconds', () => {
    const { server, ann, older, newer } = removed();
    pass(server, [ann], 1);
    expect(stallOf(server, ann, 'home')).toMatchObject({ code: 'update-waits', message: expect.stringContaining("'team'") });
    pass(server, [ann], 10);
    expect(ends(older, newer)).toEqual(['saved overtaken', 'committed applied']);
    expect([stallOf(server, ann, 'home'), stallOf(server, ann, 'team')?.code]).toEqual([undefined, 'forbidden']);
    expect(ann.reports.map(({ code }) => code)).toEqual(['overtaken']);
    expect([ann.money('home'), ann.open('team').pending().length]).toEqual([5, 2]);
  });

  it('lets no update wait at the server for one of a space that may only be read', () => {
    const { server, ann } = scene('home');
    const older = ann.open('team').mutate('setMoney', { home: 1 }, 2);
    const newer = ann.open('home').mutate('add', { id: 'money', by: 5 }, 3);
    server.tokens.set('ann', { user: 'ann', spaces: { team: 'r', home: 'rw' } });
    const frames = vi.spyOn(server.machine, 'frame');
    ann.online();
    pass(server, [ann], 10);
    const sent = frames.mock.calls.map(([, frame]) => decodeMessage(frame))
      .flatMap((one) => (one.kind === 'updates' && one.space === 'home' ? one.updates : []));
    expect(sent.map(({ order }) => order?.follows ?? [])).toEqual([[]]);
    expect(ends(older, newer)).toEqual([expect.stringMatching(/ overtaken$/), 'committed applied']);
  });

  it('finds the overtaken update among the conflicts when the right returns, and the newer rows stay', () => {
    const { server, ann, allow, plain, older } = removed();
    pass(server, [ann], 10);
    allow('home', 'team');
    pass(server, [ann], 40);
    expect(ends(plain, older)).toEqual(['committed applied', 'committed overtaken']);
    expect(ann.open('team').conflicts().map(({ name }) => name)).toEqual(['setMoney']);
    expect(moneyAt(server, 'home')).toBe(5);
  });

  it('sends an update that still waited for the disk when an earlier one was overtaken', () => {
    const { server, ann, allow, older } = removed();
    pass(server, [ann], 1);
    // The disk does not finish the first write, so the second update and the mark share the next.
    const add = (): Receipt => ann.open('team').mutate('add', { id: 'c', by: 1 }, server.now);
    const first = add();
    while (ann.step('turn'));
    const second = add();
    for (let half = 0; half < 14; half++) {
      server.pass(500);
      while (ann.step('turn') || ann.step('send') || ann.step('receive'));
    }
    expect(ends(older, second)).toEqual(['saved overtaken', 'local applied']);
    allow('home', 'team');
    pass(server, [ann], 40);
    expect(ends(first, second)).toEqual(['committed applied', 'committed applied']);
  });

  it('loses nothing if the right is back within a few seconds', () => {
    const { server, ann, allow, older, newer } = removed();
    pass(server, [ann], 1);
    allow('home', 'team');
    pass(server, [ann], 10);
    expect(ends(older, newer)).toEqual(['committed applied', 'committed applied']);
    expect(moneyAt(server, 'home')).toBe(6);
  });

  it('overtakes an update that it follows only through a second forbidden space', () => {
    const { server, ann, allow } = scene('home', 'site', 'team');
    const plain = ann.open('team').mutate('add', { id: 'money', by: 1 }, 2);
    const between = ann.open('site').mutate('setMoney', { team: 2 }, 3);
    ann.open('home').mutate('setMoney', { team: 3 }, 4);
    allow('home');
    ann.online();
    pass(server, [ann], 12);
    expect(ends(plain, between)).toEqual(['saved overtaken', 'saved overtaken']);
  });

  it('keeps the order of the updates before and after the overtaken one', () => {
    const { server, ann, allow } = scene('a', 'team', 'z');
    ann.open('z').mutate('setMoney', { inbox: 1 }, 2);
    ann.open('team').mutate('setMoney', { inbox: 2 }, 3);
    ann.open('a').mutate('setMoney', { inbox: 3 }, 4);
    allow('a', 'z', 'inbox');
    ann.online();
    pass(server, [ann], 12);
    expect([ann.open('z').unsettledCount, moneyAt(server, 'inbox')]).toEqual([0, 3]);
  });
});

describe('a peer that brings the updates of another author', () => {
  /** Ann has set the money of `team` from her diary, then added to it. Bob carries her updates. */
  function carried(bobsSpaces: readonly string[]) {
    const world = new World();
    const [ann, bob] = [world.member('ann'), world.member('bob')];
    for (const [member, spaces] of [[ann, ['diary']], [bob, bobsSpaces]] as const) {
      for (const space of spaces) member.open(space);
      member.online();
      world.settle();
      member.offline();
    }
    world.pass(3);
    ann.open('diary').mutate('setMoney', { team: 1 }, world.server.now);
    ann.open('team').mutate('add', { id: 'money', by: 5 }, world.server.now);
    world.connect(ann, bob);
    ann.leavePeers();
    bob.add(1);
    bob.online();
    world.pass(15);
    return { world, ann, bob };
  }

  it('brings them in their order if it has both spaces', () => {
    const { world, bob } = carried(['diary']);
    expect([moneyAt(world.server, 'team'), bob.total('committed')]).toEqual([6, 1]);
  });

  it('leaves an update to its author if it lacks the predecessor, and its own updates go on', () => {
    const { world, ann, bob } = carried([]);
    // The server first waits a minute for the update that Bob had seen.
    world.pass(70);
    expect([moneyAt(world.server, 'team'), bob.total('committed')]).toEqual([10, 1]);
    ann.online();
    world.pass(10);
    expect([moneyAt(world.server, 'team'), ann.open('team').unsettledCount]).toEqual([6, 0]);
  });
});
