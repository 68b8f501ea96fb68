import { OxbowError } from '@oxbow/sdk/internal';
import { expect, test } from 'vitest';
import type { NodeLinkEvents } from '../../../cluster/node-links.js';
import { parseNodeList } from '../../../cluster/node-list.js';
import type { MemberNote } from '../../../drivers/disk/member-note.js';
import { silentLogger } from '../../../drivers/process/log.js';
import type { MemberId } from '../../../paxos/data/ballot.js';
import { ClusterHost } from './cluster-host.js';

test('the delay of the event loop is measured correctly even if the clock of the machine is changed', () => {
  let wallMs = 1e12;
  let elapsedMs = 0;
  let tick = (): void => undefined;
  const [peerAddress, clientUrl] = ['h:1', 'ws://h:2'];
  const host = new ClusterHost({
    node: 'a', peerAddress, clientUrl, version: '1', links: undefined, logger: silentLogger,
    list: parseNodeList('a=h:1'),
    notes: { read: () => undefined, write: () => undefined },
    clock: {
      now: () => wallMs, soon: (task) => task(),
      after: (_delayMs, task) => {
        tick = task;
        return () => undefined;
      },
    },
    monotonicMs: () => elapsedMs,
    randomText: () => 'a'.repeat(16), randomCluster: () => 'K1',
    lost: () => undefined, erase: () => undefined,
    position: () => ({ chosenSlot: 0, appliedSlot: 0, leader: undefined, fsyncMs: 0 }),
  });
  host.joined('K1', { id: 'a.1' as MemberId, name: 'a', peerAddress, clientUrl }, undefined);
  const after = (passedMs: number, setByMs: number): number => {
    elapsedMs += passedMs;
    wallMs += passedMs + setByMs;
    tick();
    return host.loopLagMs;
  };
  expect([after(200, 60_000), after(230, -60_000), after(200, 0)]).toEqual([0, 30, 30]);
});

test('a server saves the members of its cluster for the next start, and continues if the disk is full', () => {
  const member = (name: string) => ({ id: `${name}.1` as MemberId, name, peerAddress: `${name}:1`, clientUrl: 'c' });
  const [a, b, c] = [member('a'), member('b'), member('c')];
  const first = { number: 0, fromSlot: 1, voters: [a], learners: [] };
  let note: MemberNote = { kind: 'member', id: a.id, cluster: 'K1', first, isLogged: true };
  let isFull = true;
  const host = new ClusterHost({
    node: 'a', peerAddress: 'a:1', clientUrl: 'c', version: '1', links: undefined, logger: silentLogger,
    list: parseNodeList('a=a:1,b=b:1,c=c:1'),
    notes: {
      read: () => note,
      write: (next) => {
        if (isFull) throw new OxbowError('data-unavailable', 'no room');
        note = next;
      },
    },
    clock: { now: () => 0, soon: () => undefined, after: () => () => undefined },
    monotonicMs: () => 0,
    randomText: () => 'a'.repeat(16), randomCluster: () => 'K1',
    lost: () => undefined, erase: () => undefined,
    position: () => ({ chosenSlot: 0, appliedSlot: 0, leader: undefined, fsyncMs: 0 }),
  });
  expect(host.others).toEqual({ intact: 0, quorum: 1 });
  const grown = { number: 2, fromSlot: 9, voters: [a, b, c], learners: [] };
  host.members.configured(grown);
  expect(host.others).toEqual({ intact: 0, quorum: 1 });
  isFull = false;
  host.members.configured(grown);
  host.members.configured(first);
  expect(host.others).toEqual({ intact: 2, quorum: 2 });
});

test('a server announces itself again if the link had no room for its announcement', () => {
  let events: NodeLinkEvents | undefined;
  let isFull = true;
  let announced = 0;
  let tick = (): void => undefined;
  const host = new ClusterHost({
    node: 'a', peerAddress: 'a:1', clientUrl: 'c', version: '1', logger: silentLogger,
    links: {
      start: (given) => { events = given; },
      want: () => undefined,
      send: (_name, _channel, ...parts) => {
        if (!isFull && Buffer.concat(parts).includes('"announce"')) announced += 1;
        return !isFull;
      },
      states: () => [], stop: (done) => done(),
    },
    list: parseNodeList('a=a:1,b=b:1'),
    notes: { read: () => undefined, write: () => undefined },
    clock: {
      now: () => 0, soon: (task) => task(),
      after: (_delayMs, task) => {
        tick = task;
        return () => undefined;
      },
    },
    monotonicMs: () => 0,
    randomText: () => 'a'.repeat(16), randomCluster: () => 'K1',
    lost: () => undefined, erase: () => undefined,
    position: () => ({ chosenSlot: 0, appliedSlot: 0, leader: undefined, fsyncMs: 0 }),
  });
  host.form(0, () => undefined);
  events?.linked('b', 'control');
  tick();
  isFull = false;
  tick();
  tick();
  expect(announced).toBe(1);
});
