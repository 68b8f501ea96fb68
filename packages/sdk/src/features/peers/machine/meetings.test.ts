import { describe, expect, it } from 'vitest';
import * as limits from '../../../protocol/data/limits.js';
import type { ReplicaId, Signal, SpaceId } from '../../../protocol/index.js';
import { Meetings, nearestTo } from './meetings.js';

// reason: tests name their own spaces and replicas.
const TEAM = 'team' as SpaceId;
const id = (name: string) => name as ReplicaId;
const SERVER = 1;

/** The meetings of the replica `self`, and what they ask for. */
function meetingsOf(self: string) {
  const linked = new Set<ReplicaId>();
  const silent = new Set<ReplicaId>();
  const silentLinks = new Set<number>();
  const through: number[] = [];
  const described: { readonly meeting: number; readonly offer: string | undefined }[] = [];
  const abandoned: number[] = [];
  const said: Signal[] = [];
  const addresses = new Map<ReplicaId, string>();
  const dialed: string[] = [];
  let number = 0;
  const meetings = new Meetings({
    self: () => id(self), linked: () => linked,
    say: (introducer, signal) => {
      through.push(introducer);
      said.push(signal);
    },
    nextNumber: () => ++number, random: () => 0, isMember: () => true, linksMax: 8,
    addresses: () => addresses, silent: () => silent, isSilent: (link) => silentLinks.has(link),
    out: {
      describe: (meeting, offer) => described.push({ meeting, offer }),
      accept: () => undefined, dial: (_meeting, address) => dialed.push(address),
      abandon: (meeting) => abandoned.push(meeting),
    },
  });
  const named = (...names: readonly string[]): void =>
    meetings.named(SERVER, { kind: 'present', space: TEAM, replicas: names.map(id) });
  const signal = (from: string, text: string): Signal =>
    ({ kind: 'signal', space: TEAM, from: id(from), to: id(self), text });
  /** To whom the replica has described a connection. */
  const asked = (now = 0): readonly string[] => {
    for (const { meeting } of described.splice(0)) meetings.described(meeting, 'o text', now);
    return said.splice(0).map(({ to }) => to).sort();
  };
  const namedBy = (link: number, ...names: readonly string[]): void =>
    meetings.named(link, { kind: 'present', space: TEAM, replicas: names.map(id) });
  return {
    meetings, linked, abandoned, named, signal, asked, described, addresses, dialed, silent,
    silentLinks, through, namedBy,
  };
}

describe('the meetings of a replica', () => {
  it('are with its neighbours in the ring of ids, with a third member, and with a fourth without a server', () => {
    const { meetings, named, asked } = meetingsOf('d');
    named('a', 'b', 'c', 'e', 'f');
    meetings.seek(TEAM, false, 0);
    expect(asked()).toEqual(['a', 'c', 'e']);
    meetings.seek(TEAM, false, 0);
    expect(asked()).toEqual([]);
    meetings.seek(TEAM, true, 0);
    expect(asked()).toEqual(['b']);
  });

  it('take a finger as the third member if the server names some', () => {
    const { meetings, asked } = meetingsOf('d');
    const [replicas, fingers] = [['a', 'b', 'c', 'e', 'f'].map(id), ['x', 'm'].map(id)];
    meetings.named(SERVER, { kind: 'present', space: TEAM, replicas, fingers });
    meetings.seek(TEAM, false, 0);
    expect(asked()).toEqual(['c', 'e', 'm']);
  });

  it('call a replica whose link is silent, each time through another introducer that answers', () => {
    const { meetings, linked, silent, silentLinks, namedBy, asked, through } = meetingsOf('d');
    for (const name of ['b', 'c', 'e', 'f']) linked.add(id(name));
    silent.add(id('x'));
    for (const link of [2, 3, 4]) namedBy(link, 'c', 'e', 'w', 'x');
    silentLinks.add(4);
    for (let now = 0; now < 40_000; now += 500) {
      meetings.tick(now);
      meetings.seek(TEAM, true, now);
      expect([[], ['x']]).toContainEqual(asked(now));
    }
    expect(through).toEqual([3, 2, 3]);
  });

  it('look up the own id from a link by hand, until no member is nearer', () => {
    const { meetings, linked, namedBy, asked } = meetingsOf('d');
    for (const name of ['b', 'c', 'e', 'f']) linked.add(id(name));
    namedBy(2, 'c', 'e');
    const meets = (name: string, link: number, ...names: readonly string[]): readonly string[] => {
      linked.add(id(name));
      meetings.met(id(name), link);
      namedBy(link, ...names);
      meetings.seek(TEAM, true, 0);
      return asked();
    };
    expect(meets('x', 3, 'a', 'p', 'w', 'y')).toEqual(['p']);
    expect(meets('p', 4, 'h', 'k', 'x')).toEqual(['h']);
    expect(meets('h', 5, 'a', 'k')).toEqual([]);
  });

  it('name no more members than fit into a message, the nearest ones in the ring', () => {
    const all = Array.from({ length: 90 }, (_, i) => id(String(10 + i)));
    expect(nearestTo(id('14x'), all)).toEqual([...all.slice(5, 21), ...all.slice(79), ...all.slice(0, 5)]);
  });

  it('go round the end of the ring', () => {
    const { meetings, linked, named, asked } = meetingsOf('f');
    named('a', 'b', 'c', 'd');
    linked.add(id('x'));
    meetings.seek(TEAM, false, 0);
    expect(asked()).toEqual(['a', 'd']);
  });

  it('are tried again soon, and then ever more rarely', () => {
    const { meetings, named, asked, abandoned } = meetingsOf('a');
    named('b');
    const tries: number[] = [];
    for (let now = 0; now < 250_000; now += 500) {
      meetings.tick(now);
      meetings.seek(TEAM, false, now);
      if (asked(now).length > 0) tries.push(now);
    }
    const pauses = tries.slice(1).map((at, i) => at - (tries[i] ?? 0) - limits.meetingMs);
    expect(pauses).toEqual([1_000, 4_000, 16_000, 60_000, 60_000]);
    expect(abandoned).toHaveLength(tries.length);
  });

  it('wait longer each time if the connection opens, but ends soon', () => {
    const { meetings, named, asked } = meetingsOf('a');
    named('b');
    const tries: number[] = [];
    for (let now = 0; now < 100_000; now += 500) {
      meetings.tick(now);
      meetings.seek(TEAM, false, now);
      if (asked(now).length === 0) continue;
      tries.push(now);
      meetings.met(id('b'));
      meetings.parted(id('b'), 100, now);
    }
    expect(tries.slice(1).map((at, i) => at - (tries[i] ?? 0))).toEqual([1_000, 4_000, 16_000, 60_000]);
  });

  it('need no introducer for replicas at fixed addresses, and begin when the server is lost', () => {
    const { meetings, linked, addresses, dialed } = meetingsOf('a');
    addresses.set(id('office'), '192.0.2.7').set(id('hall'), '192.0.2.8');
    linked.add(id('hall'));
    meetings.seek(TEAM, false, 0);
    expect(dialed).toEqual([]);
    meetings.seek(TEAM, true, 0);
    meetings.seek(TEAM, true, 0);
    expect(dialed).toEqual(['192.0.2.7']);
    expect(meetings.hasMissed(addresses.keys())).toBe(false);
    meetings.tick(limits.meetingMs);
    expect(meetings.hasMissed(addresses.keys())).toBe(true);
  });

  it('take the description of a replica that does not answer at its fixed address', () => {
    const { meetings, addresses, signal, described } = meetingsOf('a');
    addresses.set(id('office'), '192.0.2.7');
    meetings.seek(TEAM, true, 0);
    meetings.onSignal(SERVER, signal('office', 'o text'), 0);
    expect(described).toMatchObject([{ offer: 'o text' }]);
  });

  it('begin only once if both sides ask at the same time', () => {
    for (const [self, other, isKept] of [['a', 'b', true], ['b', 'a', false]] as const) {
      const { meetings, named, asked, signal, abandoned, described } = meetingsOf(self);
      named(other);
      meetings.seek(TEAM, false, 0);
      asked();
      meetings.onSignal(SERVER, signal(other, 'o text'), 0);
      expect([abandoned.length, described.length]).toEqual(isKept ? [0, 0] : [1, 1]);
    }
  });
});
