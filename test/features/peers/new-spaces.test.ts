import { describe, expect, it } from 'vitest';
import { World, type Member } from './world.js';

type Rights = Parameters<World['member']>[1];
const SITES: Rights = { team: 'rw', 'site/*': 'rw' };

function begin(bobs: Rights, world = new World()) {
  const [ann, bob] = [world.member('ann', SITES), world.member('bob', bobs)];
  world.connect(ann, bob);
  ann.add(1, 'site/2');
  bob.add(10, 'site/2');
  world.pass(1);
  return { world, ann, bob };
}

const seenBy = (member: Member) => [member.total('tentative', 'site/2'), member.peers.list[0]?.why];

describe('a space that is begun during an outage', () => {
  const many = Object.fromEntries(Array.from({ length: 200 }, (_, i) => [`other/${i}`, 'rw' as const]));

  it.each<[string, Rights]>([
    ['a pattern', SITES], ['its name', { team: 'rw', 'site/2': 'all' }], ['one of many entries', { ...many, ...SITES }],
  ])('syncs with a right by %s, and one device delivers the work of both', (_, rights) => {
    const { world, ann, bob } = begin(rights);
    expect([ann, bob].map(seenBy)).toEqual([[11, undefined], [11, undefined]]);
    ann.online();
    world.pass(10);
    expect([ann, bob].map((member) => member.total('committed', 'site/2'))).toEqual([11, 11]);
  });

  it.each<Rights>([
    { team: 'rw' }, { team: 'rw', 'site/*': 'ask' }, { team: 'rw', 'site/*': 'w' }, { team: 'rw', 'site/': 'rw' },
  ])('stays apart with %j, and both are told', (rights) => {
    const { ann, bob } = begin(rights);
    expect([ann, bob].map(seenBy)).toEqual([[1, 'right-unknown'], [10, 'right-unknown']]);
  });

  it('reaches a reader, whose own changes stay on their device', () => {
    const { ann, bob } = begin({ team: 'rw', 'site/*': 'r' });
    expect([ann, bob].map(seenBy)).toEqual([[1, 'no-right'], [11, 'no-right']]);
  });

  it('is listed as not shared until the other device opens it', () => {
    const { world, ann } = begin(SITES);
    ann.add(1, 'site/3');
    world.pass(1);
    expect(ann.peers.list).toMatchObject([{ why: undefined, whyBySpace: { 'site/3': 'not-shared' } }]);
  });

  it('is closed to a device whose newer token has lost the pattern', () => {
    const { world, ann, bob } = begin(SITES);
    world.server.tokens.set('bob', { user: 'bob', spaces: { team: 'rw' } });
    bob.online();
    world.pass(1);
    bob.offline();
    ann.add(1, 'site/3');
    bob.open('site/3');
    world.pass(5);
    expect([bob.total('tentative', 'site/3'), bob.peers.list[0]?.whyBySpace?.['site/3']]).toEqual([0, 'right-unknown']);
  });

  it('is closed to a revoked user', () => {
    const revocations = { madeAt: 1, revoked: [{ user: 'bob', before: 2 ** 42 }] };
    const { world, ann, bob } = begin({ 'site/*': 'rw' }, new World({ revocations }));
    world.connect(ann, bob);
    expect([ann, bob].map(seenBy)).toEqual([[1, undefined], [10, undefined]]);
    expect(ann.cuts).toContain('the certificate is revoked');
  });

  it.each([
    ['site/3', 'hall/3', 'bad-message'], ['site/*', '*', 'forged'], ['\\"r\\"', '\\"rw\\"', 'forged'],
    ['{\\"space\\"', '{\\"mayVouch\\":true,\\"space\\"', 'bad-message'],
  ])('ends the link if the holder of a pattern changes %s to %s', (from, to, reason) => {
    const { world, ann, bob } = begin({ team: 'rw', 'site/*': 'r' });
    bob.lie = (frame) => (frame.startsWith('{"kind":"certificate"') ? frame.replace(from, to) : frame);
    ann.add(1, 'site/3');
    bob.open('site/3');
    world.pass(1);
    expect([bob.total('tentative', 'site/3'), ann.cuts]).toEqual([0, [reason]]);
  });
});
