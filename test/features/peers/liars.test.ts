/** What a replica does when another one lies to it. Mallory is a member, with a key of her own. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  checksum, decodeMessage, decodePeerMessage, decodeUpdate, encodeMessage, encodePeerMessage,
  encodeUpdate, isPeerFrame, isSignedUpdate, limits, spaceTag, type Message,
  type SignedUpdates as UpdatesMessage, type Update,
} from '../../../packages/sdk/src/protocol/index.js';
import { SignedUpdates } from '../../../packages/sdk/src/features/peers/machine/space/signed-updates.js';
import { spaceOf } from '../../../packages/server/src/group/testing/test-server.js';
import { World, type Member } from './world.js';

const TEAM = spaceOf('team');

/** Changes the usual messages that leave towards other replicas. */
const retelling = (change: (message: Message) => Message) => (frame: string): string =>
  (isPeerFrame(frame) ? frame : encodeMessage(change(decodeMessage(frame))));

/** Changes the signed updates that leave, after they were signed. */
const resigning = (change: (message: UpdatesMessage) => UpdatesMessage) => (frame: string): string => {
  const message = isPeerFrame(frame) ? decodePeerMessage(frame) : undefined;
  return message?.kind === 'signed-updates' ? encodePeerMessage(change(message)) : frame;
};

const changedUpdates = (change: (update: Update) => Update) => resigning((message) => ({
  ...message,
  updates: message.updates.map((one) => ({ ...one, text: encodeUpdate(change(decodeUpdate(one.text))) })),
}));

/** Changes the own updates of a liar, who signs them anew. */
const signedAnew = (liar: Member, change: (update: Update) => Update) => resigning((message) => ({
  ...message,
  updates: message.updates.map((one) =>
    (isSignedUpdate(one) ? liar.resigned(one, change(decodeUpdate(one.text))) : one)),
}));

/**
 * Two updates in place of this one, whose texts have the same checksum. One adds 100, the other
 * 200. Of four free chars, two give the first half of the checksum a fixed value. The other two are
 * drawn until the second halves meet.
 */
function twinsOf(update: Update): readonly Update[] {
  const turned = (a: number): number => (a << 15) | (a >>> 17);
  const mixed = (a: number, pair: number): number => Math.imul(turned(a) ^ pair, 0x01000193);
  const charsOf = (pair: number): string => String.fromCharCode(pair & 0xffff, pair >>> 16);
  const sides = [100, 200].map((by) => {
    const withNote = (note: string): Update => ({ ...update, args: { id: 'c', by, note } });
    const odd = '-'.repeat(encodeUpdate(withNote('§')).indexOf('§') % 2);
    const [head = '', tail = ''] = encodeUpdate(withNote(`${odd}§`)).split('§');
    let a = 0x9e3779b9;
    for (let i = 0; i < head.length; i += 2) a = mixed(a, head.charCodeAt(i) | (head.charCodeAt(i + 1) << 16));
    return { a, head, tail, of: (free: string) => withNote(odd + free), seen: new Map<string, string>() };
  });
  for (let draw = 1; ; draw++) {
    const pair = Math.imul(draw, 0x9e3779b1);
    for (const side of sides) {
      const free = charsOf(pair) + charsOf(turned(mixed(side.a, pair)));
      if (JSON.stringify(free) !== `"${free}"`) continue;
      const sum = checksum(side.head + free + side.tail);
      side.seen.set(sum, free);
      if (sides.every(({ seen }) => seen.has(sum))) return sides.map(({ of, seen }) => of(seen.get(sum) ?? ''));
    }
  }
}

function two(): { readonly world: World; readonly ann: Member; readonly mallory: Member } {
  const world = new World();
  return { world, ann: world.member('ann'), mallory: world.member('mallory') };
}

describe('a peer that lies', () => {
  it('cannot make a replica believe that its updates are settled, or that it is a copy', () => {
    const { world, ann, mallory } = two();
    ann.add(1);
    world.settle();
    const replica = ann.machine.replica;
    mallory.lie = retelling((message) => {
      if (message.kind !== 'open' && message.kind !== 'opened') return message;
      const newest = { seq: 99, lamport: 999, madeAt: 9 };
      return { ...message, settledSeq: 99, newest, summary: { ...message.summary, vector: { [replica]: 99 } } };
    });
    world.connect(ann, mallory);
    expect(ann.open('team').lost).toBeUndefined();
    expect(ann.machine.replica).toBe(replica);
    ann.online();
    world.pass(5);
    expect(world.commits).toEqual(['ann']);
  });

  it('cannot make a replica believe that the space is empty', () => {
    const { world, ann, mallory } = two();
    // As if the link to the server had been lost before the server said what the space holds.
    ann.open('team').insides.state.isEmpty = false;
    world.connect(ann, mallory);
    expect(ann.peers.list[0]?.spaces).toEqual(['team']);
    expect(ann.open('team').isLoaded).toBe(false);
  });

  it('cannot become the user of a replica', () => {
    const { world, ann, mallory } = two();
    mallory.lie = retelling((message) => (message.kind !== 'hello' ? message : {
      kind: 'welcome', version: 2, replica: ann.machine.replica, user: 'mallory',
    }));
    world.connect(ann, mallory);
    expect(ann.machine.user).toBe('ann');
    expect(ann.linkCount).toBe(0);
  });

  it('cannot change an update of hers or of others on its way', () => {
    const { world, ann, mallory } = two();
    mallory.lie = changedUpdates((update) => ({ ...update, args: { id: 'c', by: 1_000 } }));
    world.connect(ann, mallory);
    mallory.add(1);
    world.settle();
    expect(ann.total()).toBe(0);
    expect(ann.linkCount).toBe(0);
    expect(mallory.cuts.concat(ann.cuts)).toContain('forged');
  });

  it('cannot write as somebody else', () => {
    const { world, ann, mallory } = two();
    const bob = world.member('bob');
    world.connect(ann, bob);
    world.connect(mallory, bob);
    ann.add(5);
    world.settle();
    const { replica } = ann.machine;
    mallory.lie = changedUpdates((update) => ({ ...update, id: { replica, seq: 2 } }));
    mallory.add(1);
    world.settle();
    expect(bob.total()).toBe(5);
    expect(bob.linkCount).toBe(1);
  });

  it('cannot bring an update into another space than its author', () => {
    const { world, ann, mallory } = two();
    for (const member of [ann, mallory]) {
      member.open('other');
      member.online();
    }
    world.settle();
    for (const member of [ann, mallory]) member.offline();
    world.pass(3);
    mallory.lie = resigning((message) => ({ ...message, space: TEAM }));
    world.connect(ann, mallory);
    mallory.add(1, 'other');
    world.settle();
    expect([ann.total(), ann.total('tentative', 'other')]).toEqual([0, 0]);
    expect(ann.cuts).toContain('forged');
  });

  it('cannot divide others by two updates under one number', () => {
    const world = new World();
    const [ann, bob] = [world.member('ann'), world.member('bob')];
    // Both have the same key.
    const [one, other] = [world.member('mallory'), world.member('mallory')];
    one.add(100);
    other.add(200);
    world.connect(one, ann);
    world.connect(other, bob);
    ann.add(1);
    bob.add(2);
    expect([ann.total(), bob.total()]).toEqual([101, 202]);
    world.connect(ann, bob);
    expect([ann.total(), bob.total()]).toEqual([3, 3]);
    for (const member of [ann, bob]) member.leavePeers();
    for (const member of [bob, ann]) member.online();
    world.pass(60);
    expect(ann.total('committed')).toBe(bob.total('committed'));
    for (const user of ['ann', 'bob']) expect(world.commits.filter((by) => by === user)).toHaveLength(1);
    expect([ann, bob].map((member) => member.open('team').pending())).toEqual([[], []]);
  });

  it('cannot divide others by two updates with the same checksum', () => {
    const world = new World();
    const [ann, bob, mallory] = [world.member('ann'), world.member('bob'), world.member('mallory')];
    for (let i = 0; i < 13; i++) mallory.add(1);
    let twins: readonly Update[] | undefined;
    for (const [i, honest] of [ann, bob].entries()) {
      const change = signedAnew(mallory, (update) =>
        (update.id.seq === 6 ? (twins ??= twinsOf(update))[i] ?? update : update));
      mallory.lie = (frame) => (frame.startsWith('{"kind":"digests"') ? '{"kind":"pong"}' : change(frame));
      world.connect(mallory, honest);
      mallory.leavePeers();
    }
    expect(new Set(twins?.map((twin) => checksum(encodeUpdate(twin)))).size).toBe(1);
    expect([ann.total(), bob.total()]).toEqual([112, 212]);
    world.connect(ann, bob);
    expect([ann.total(), bob.total()]).toEqual([5, 5]);
  });

  it('is found out even if the digests have equal sums and no hashes', () => {
    const world = new World();
    const [ann, bob] = [world.member('ann'), world.member('bob')];
    for (const [i, honest] of [ann, bob].entries()) {
      const copy = world.member('mallory');
      copy.add(100 + i);
      world.connect(copy, honest);
      honest.lie = (frame) => frame.replaceAll(/"sum":\d+,"hash":"\w+"/g, '"sum":1');
    }
    world.connect(ann, bob);
    expect([ann.total(), bob.total()]).toEqual([0, 0]);
  });

  it('has its updates hidden from the first of two under one number, also for those who meet only one', () => {
    const world = new World();
    const [ann, bob, cleo, dan] = [world.member('ann'), world.member('bob'), world.member('cleo'), world.member('dan')];
    const mallory = world.member('mallory');
    for (let i = 0; i < 40; i++) mallory.add(1);
    world.connect(mallory, ann);
    world.connect(ann, cleo);
    // Only the 27th update differs, so the newest ones do not show it.
    mallory.lie = signedAnew(mallory, (update) =>
      (update.id.seq === 27 ? { ...update, args: { id: 'c', by: 1_000 } } : update));
    ann.leavePeers();
    world.connect(mallory, bob);
    mallory.leavePeers();
    expect([ann, bob, cleo].map((member) => member.total())).toEqual([40, 1_039, 40]);
    for (const [a, b] of [[ann, bob], [ann, cleo], [cleo, dan]] as const) world.connect(a, b);
    expect([ann, bob, cleo, dan].map((member) => member.total())).toEqual([26, 26, 26, 26]);
    // The hidden updates still count as held, so others can build on them.
    dan.add(100);
    world.settle();
    expect(bob.total()).toBe(126);
    cleo.online();
    world.pass(10);
    expect([ann, bob, cleo, dan].map((member) => member.total('committed'))).toEqual([140, 140, 140, 140]);
    expect([ann, bob, cleo, dan].flatMap((member) => member.open('team').pending())).toEqual([]);
  });

  it('cannot hide a rival behind an update that has two signatures', () => {
    const { world, ann, mallory } = two();
    const bob = world.member('bob');
    mallory.add(1);
    mallory.add(1);
    world.connect(mallory, ann);
    mallory.leavePeers();
    mallory.lie = resigning((message) => ({
      ...message,
      updates: message.updates.filter(isSignedUpdate).map((one, i) => {
        const update = decodeUpdate(one.text);
        return mallory.resigned({ ...one, afterAt: 5 }, i === 0 ? update : { ...update, args: { id: 'c', by: 1_000 } });
      }),
    }));
    world.connect(mallory, bob);
    world.connect(ann, bob);
    expect([ann.total(), bob.total()]).toEqual([1, 1]);
  });

  it('cannot make a replica forget the signatures of its commits', () => {
    const { world, ann, mallory } = two();
    const cleo = world.member('cleo');
    ann.add(1);
    ann.online();
    world.pass(2);
    ann.offline();
    world.pass(3);
    world.connect(ann, mallory);
    ann.arrive(ann.links[0] ?? 0, encodePeerMessage({ kind: 'signed-commits', space: TEAM, history: '', entries: [] }));
    world.connect(ann, cleo);
    expect(cleo.total('committed')).toBe(1);
  });

  it('cannot write under an id that no tab of its profile can have', () => {
    const { world, ann, mallory } = two();
    // reason: the liar makes up an id.
    const replica = `${mallory.machine.replica}_99` as Update['id']['replica'];
    mallory.lie = signedAnew(mallory, (update) => ({ ...update, id: { replica, seq: 1 } }));
    mallory.add(1);
    world.connect(ann, mallory);
    expect([ann.total(), ...ann.cuts]).toEqual([0, 'unsigned']);
  });

  it('cannot stop honest updates by a rival with a high counter', () => {
    const { world, ann, mallory } = two();
    const bob = world.member('bob');
    mallory.add(1);
    mallory.lie = signedAnew(mallory, (update) => ({ ...update, lamport: 500 }));
    world.connect(mallory, ann);
    mallory.leavePeers();
    mallory.lie = (frame) => frame;
    mallory.add(1);
    world.connect(mallory, bob);
    bob.add(100);
    world.connect(ann, bob);
    expect([ann.total(), bob.total()]).toEqual([100, 100]);
  });

  it('cannot make peers run honest updates in different orders by a rival with a high counter', () => {
    const { world, ann, mallory } = two();
    const bob = world.member('bob');
    const cleo = world.member('cleo');
    mallory.add(1);
    mallory.lie = signedAnew(mallory, (update) => ({ ...update, lamport: 500 }));
    world.connect(mallory, ann);
    mallory.leavePeers();
    mallory.lie = (frame) => frame;
    world.connect(mallory, bob);
    mallory.leavePeers();
    bob.add(100);
    cleo.add(1);
    cleo.add(1);
    cleo.open('team').mutate('double', { within: 'team', id: 'c' }, world.server.now);
    world.connect(ann, bob);
    world.connect(bob, cleo);
    expect([ann, bob, cleo].map((member) => member.total())).toEqual([204, 204, 204]);
    ann.online();
    world.pass(10);
    const committed = ann.total('committed');
    expect(world.commits.toSorted()).toEqual(['bob', 'cleo', 'cleo', 'cleo', 'mallory']);
    expect([ann, bob, cleo].map((member) => member.total())).toEqual([committed, committed, committed]);
  });

  it('cannot keep updates from a replica that has another link', () => {
    const { world, ann, mallory } = two();
    const [bob, cleo] = [world.member('bob'), world.member('cleo')];
    mallory.lie = resigning((message) => ({ ...message, updates: [] }));
    world.connect(ann, mallory);
    world.connect(mallory, bob);
    ann.add(1);
    world.pass(30);
    expect([mallory.total(), bob.total()]).toEqual([1, 0]);
    world.connect(ann, cleo);
    world.connect(cleo, bob);
    expect(bob.total()).toBe(1);
  });

  it('cannot block those who have built on an update that the server cannot settle', () => {
    const { world, ann, mallory } = two();
    mallory.lie = signedAnew(mallory, (update) => ({ ...update, version: 99 }));
    mallory.add(1);
    world.connect(mallory, ann);
    mallory.leavePeers();
    ann.add(10);
    ann.online();
    // The server waits a minute for the update that Ann had seen.
    world.pass(80);
    expect([ann.total('committed'), ...world.commits]).toEqual([10, 'ann']);
    expect(ann.open('team').pending()).toEqual([]);
    expect(ann.reports.map(({ code }) => code)).toEqual(['carried-refused']);
  });

  it('cannot end the link between others by giving its key to two users', () => {
    const world = new World();
    const [ann, bob] = [world.member('ann'), world.member('bob')];
    const [mallory, eve] = [world.member('mallory'), world.member('eve', undefined, 0, undefined, 'mallory')];
    for (const [liar, member] of [[mallory, ann], [eve, bob]] as const) {
      world.connect(liar, member);
      member.add(1);
      liar.add(100);
    }
    eve.add(100);
    world.settle();
    world.connect(ann, bob);
    expect([...ann.cuts, ...bob.cuts]).toEqual([]);
    expect([ann.total() % 100, bob.total() % 100]).toEqual([2, 2]);
  });

  it('cannot sit between two replicas by changing the descriptions of their connection', () => {
    const world = new World();
    const [ann, bob] = [world.member('ann'), world.member('bob')];
    ann.add(1);
    world.connect(ann, bob, true);
    expect([ann.linkCount, bob.linkCount, ann.framesOf('certificate'), bob.total()]).toEqual([0, 0, 0, 0]);
    expect([...ann.cuts, ...bob.cuts]).toContain('forged');
  });

  it('cannot have an update done twice', () => {
    const { world, ann, mallory } = two();
    const said: string[] = [];
    mallory.lie = (frame) => { said.push(frame); return frame; };
    world.connect(ann, mallory);
    mallory.add(1);
    world.settle();
    ann.online();
    world.pass(5);
    ann.offline();
    world.pass(3);
    const [link = 0] = ann.links;
    for (const frame of said.filter((one) => one.includes('signed-updates'))) ann.arrive(link, frame);
    world.settle();
    ann.online();
    world.pass(5);
    expect([ann.total(), ...world.commits]).toEqual([1, 'mallory']);
  });

  it('cannot take the place of an update that somebody else carries', () => {
    const { world, ann, mallory } = two();
    const bob = world.member('bob');
    world.connect(ann, bob);
    ann.add(5);
    world.settle();
    ann.leavePeers();
    mallory.add(1);
    const [held] = mallory.open('team').insides.state.layers.log.entries;
    if (held === undefined) throw new Error('Mallory has written');
    Object.assign(held, { update: { ...held.update, formerly: { replica: ann.machine.replica, seq: 1 } } });
    mallory.online();
    world.pass(5);
    bob.online();
    world.pass(5);
    expect(world.commits).toEqual(['mallory', 'ann']);
    expect(bob.total('committed')).toBe(6);
  });

  it('cannot name thousands of replicas as seen', () => {
    const { world, ann, mallory } = two();
    const strangers = Array.from({ length: 1_000 }, (_, i) =>
      [`${String(i).padStart(8, '0')}-0000-4000-8000-000000000000`, 1] as const);
    mallory.lie = signedAnew(mallory, (update) => ({
      ...update, context: { ...update.context, vector: Object.fromEntries(strangers) },
    }));
    world.connect(ann, mallory);
    mallory.add(1);
    world.settle();
    expect(ann.total()).toBe(0);
    expect(ann.cuts).toEqual(['unsigned']);
  });

  it('cannot use up the room for the updates of others', () => {
    const { world, ann, mallory } = two();
    const bob = world.member('bob');
    world.connect(ann, mallory);
    world.connect(ann, bob);
    mallory.add(1);
    world.settle();
    // As if 50,000 updates of Mallory were waiting.
    const { state } = ann.open('team').insides;
    Object.defineProperty(state, 'foreignCount', { value: 50_000 });
    Object.assign(state.layers.log, {
      countOf: (replica: string) => (replica === mallory.machine.replica ? 50_000 : 0),
    });
    mallory.add(10);
    bob.add(100);
    world.settle();
    expect(ann.total()).toBe(101);
  });

  it('cannot fill the disks of others with long updates', () => {
    const { world, ann, mallory } = two();
    const bob = world.member('bob');
    world.connect(ann, mallory);
    world.connect(ann, bob);
    mallory.add(1);
    world.settle();
    // As if the first update had taken half of the room.
    const charsOf = vi.spyOn(SignedUpdates.prototype, 'charsOf').mockImplementation((replica) =>
      (replica === mallory.machine.replica ? limits.foreignCharsMax / 2 : 0));
    onTestFinished(() => charsOf.mockRestore());
    mallory.add(10);
    bob.add(100);
    world.settle();
    expect(ann.total()).toBe(101);
  });

  it('cannot leave out a signature', () => {
    const { world, ann, mallory } = two();
    mallory.lie = resigning((message) => ({
      ...message, updates: message.updates.map(({ text }) => ({ text })),
    }));
    world.connect(ann, mallory);
    mallory.add(1);
    world.settle();
    expect(ann.total()).toBe(0);
    expect(ann.cuts).toEqual(['unsigned']);
  });

  it('cannot write if its user may only read', () => {
    const world = new World();
    const [ann, eve] = [world.member('ann'), world.member('eve', { '*': 'r' })];
    world.connect(ann, eve);
    eve.add(1);
    const [held] = eve.open('team').insides.state.layers.log.entries;
    if (held === undefined) throw new Error('Eve has written');
    const update = eve.resigned({ text: '', signature: '', history: '' }, held.update);
    eve.lie = () => encodePeerMessage({ kind: 'signed-updates', space: TEAM, updates: [update] });
    ann.add(10);
    world.settle();
    expect(ann.total()).toBe(10);
    expect(ann.cuts).toEqual(['unsigned']);
  });

  it('cannot commit', () => {
    const { world, ann, mallory } = two();
    world.connect(ann, mallory);
    mallory.lie = () => encodeMessage({ kind: 'commits', space: TEAM, history: 'h', entries: [] });
    mallory.add(1);
    world.settle();
    expect(ann.open('team').csn).toBe(0);
    expect(ann.cuts).toEqual(['unsigned']);
  });

  it('cannot use up the counter of a space', () => {
    const { world, ann, mallory } = two();
    world.connect(ann, mallory);
    mallory.open('team').insides.state.clock.saw(2 ** 31);
    mallory.add(1);
    world.settle();
    expect(ann.total()).toBe(0);
    expect(ann.reports.map(({ code }) => code)).toEqual(['lamport-jump']);
    const bob = world.member('bob');
    world.connect(ann, bob);
    ann.add(10);
    bob.add(100);
    world.settle();
    expect([ann.total(), bob.total()]).toEqual([110, 110]);
  });

  it('cannot pass as a replica by sending its own words back', () => {
    const world = new World();
    const [ann, eve] = [world.member('ann'), world.member('eve', {})];
    ann.add(1);
    const heard: string[] = [];
    // Eve stays silent, and a mirror answers in her place.
    eve.lie = () => '{"kind":"ping"}';
    ann.lie = (frame) => { heard.push(frame); return frame; };
    world.connect(ann, eve);
    const [link] = ann.links;
    for (let at = 0; at < heard.length && at < 100; at++) {
      ann.arrive(link ?? 0, heard[at] ?? '');
      world.settle();
    }
    expect(heard.some((frame) => frame.includes('"prove"'))).toBe(true);
    expect(heard.some((frame) => frame.includes('signed-updates'))).toBe(false);
    expect(ann.linkCount).toBe(0);
  });

  it('gets nothing without a certificate, although it knows the name of the space', () => {
    const world = new World();
    const ann = world.member('ann');
    const eve = world.member('eve', {});
    ann.add(1);
    eve.lie = (frame) => {
      const message = isPeerFrame(frame) ? decodePeerMessage(frame) : undefined;
      if (message?.kind !== 'members') return frame;
      return encodePeerMessage({ ...message, spaces: [spaceTag(TEAM, { here: 'link 1', there: 'link 2' })] });
    };
    world.connect(ann, eve);
    expect(ann.linkCount).toBe(1);
    expect([eve.total(), ann.peers.list[0]?.spaces]).toEqual([0, []]);
  });
});
