/** With partitions, a node may answer although it reaches no leader for some spaces. */
import { describe, expect, it } from 'vitest';
import { SpaceHealth, ReplicaHealth } from '../api/health.js';
import { memoryTransport } from '../drivers/transport/transport-memory.js';
import { invariant, limits, type SpaceId } from '../protocol/index.js';
import { shelfApp as app } from '../replica/testing/shelf-app.js';
import { ReplicaHost } from './replica-host.js';
import { ManualClock, seededEntropy } from './testing/manual-clock.js';
import { ManualStorage } from './testing/manual-storage.js';
import { TestServer } from './testing/test-server.js';
import { put } from './testing/world.js';

/** A client with the spaces 'hall' and 'quay'. It begins at the first node. */
function cluster(count = 3) {
  const clock = new ManualClock();
  const nodes = Array.from({ length: count }, () => new TestServer(app));
  const [first = new TestServer(app)] = nodes;
  for (const space of ['hall', 'quay']) first.space(space);
  for (const node of nodes) node.adopt(first);
  const addresses = nodes.map((_, i) => `ws://node${i}`);
  const dialled: string[] = [];
  const host = new ReplicaHost({
    app, storage: new ManualStorage(clock), clock, entropy: seededEntropy(1), dev: true,
    onReport: (error) => expect.unreachable(error.message),
    transports: [{
      name: 'cluster', addresses, preferFirst: true,
      connect: (events, address = '') => {
        dialled.push(address);
        const { accept } = nodes[addresses.indexOf(address)] ?? first;
        return memoryTransport({ clock, accept }).connect(events);
      },
    }],
  });
  host.start(() => undefined);
  clock.settle();
  const source = {
    storage: () => host.storage, unshared: () => host.unshared, links: () => host.machine.links,
    onChange: () => () => undefined, now: () => 0,
  };
  const open = (name: string) => {
    host.open(name, () => undefined);
    clock.settle();
    // reason: test data may use any text as an id.
    const id = name as SpaceId;
    const replica = host.machine.space(id);
    invariant(replica, 'the space is open');
    const facts = () => host.facts(id) ?? expect.unreachable();
    return { id, replica, health: new SpaceHealth({ ...source, facts }) };
  };
  const [hall, quay] = [open('hall'), open('quay')];
  clock.pass(limits.healthyMs);
  dialled.length = 0;
  return { clock, nodes, first, host, hall, quay, dialled, health: new ReplicaHealth(source) };
}

describe('a client whose node reaches no leader for a space', () => {
  it('is not online in that space until it is served again, but in the other one', () => {
    const { clock, first, hall, quay, health, dialled } = cluster(1);
    first.loseLeader('hall');
    clock.pass(30_000);
    expect([hall.health.online, quay.health.online, health.online]).toEqual([false, true, false]);
    expect(hall.health.stalled?.code).toBe('not-leader');
    expect(health.links).toMatchObject([{ state: 'live', leaderless: ['hall'] }]);
    first.leaderless.clear();
    clock.pass(2_000);
    expect([hall.health.online, health.online, hall.health.stalled]).toEqual([true, true, undefined]);
    expect(dialled).toEqual([]);
  });

  it('stays online when the node only says that the space has a new leader', () => {
    const { clock, first, host, health } = cluster();
    const seen = new Set<boolean>();
    host.machine.onHealthChange(() => seen.add(health.online));
    first.loseLeader('hall', 0);
    first.leaderless.clear();
    clock.pass(1_000);
    expect([...seen]).toEqual([true]);
  });

  it('is online again when it closes that space', () => {
    const { clock, first, host, health } = cluster(1);
    first.loseLeader('hall');
    clock.settle();
    expect(health.online).toBe(false);
    host.machine.dropSpace([...host.machine.spaces.values()][0] ?? expect.unreachable());
    expect(health.online).toBe(true);
  });

  it('waits a moment, and then commits through another node', () => {
    const { clock, first, hall, health, dialled } = cluster();
    first.loseLeader('hall');
    clock.settle();
    const receipt = hall.replica.mutate('put', put('x'), 1);
    clock.pass(limits.resumeMs - 1);
    expect(dialled).toEqual([]);
    clock.pass(100);
    expect([receipt.stage, health.online, dialled.length]).toEqual(['committed', true, 1]);
  });

  it('tries the other nodes once, and then rarely, if none has that leader but another space works', () => {
    const { clock, nodes, host, hall, quay, dialled } = cluster();
    for (const node of nodes) node.loseLeader('hall');
    clock.settle();
    const seen = new Set<string>();
    host.machine.onHealthChange(() => seen.add(`${hall.health.online} ${quay.health.online}`));
    clock.pass(60_000);
    expect(new Set(dialled).size).toBe(2);
    expect(dialled).toHaveLength(2);
    clock.pass(180_000);
    expect(dialled).toHaveLength(5);
    expect([...seen]).toEqual(['false true']);
  });

  it('is not online in another space whose refusal it misses each time, because it moves first', () => {
    const { clock, nodes, quay } = cluster(7);
    for (const node of nodes) {
      node.loseLeader('hall');
      node.electing.add('quay');
    }
    clock.pass(3 * limits.resumeMs);
    expect(quay.health.online).toBe(false);

    for (const node of nodes) node.electing.clear();
    clock.pass(2 * limits.resumeMs);
    expect(quay.health.online).toBe(true);
  });

  it('does not swing between two nodes that each serve one of its spaces', () => {
    const { clock, nodes, dialled } = cluster(2);
    nodes.forEach((node, i) => node.loseLeader(i === 0 ? 'hall' : 'quay'));
    clock.pass(60_000);
    expect(dialled).toHaveLength(1);
  });

  it('keeps looking while no space works, and soon finds the node that serves again', () => {
    for (const healed of [0, 1, 2]) {
      const { clock, nodes, health } = cluster();
      for (const node of nodes) for (const space of ['hall', 'quay']) node.loseLeader(space);
      clock.pass(30_000);
      nodes[healed]?.leaderless.clear();
      clock.pass(3 * limits.resumeMs);
      expect(health.online).toBe(true);
    }
  });

  it('moves soon again in a later outage', () => {
    const { clock, nodes, dialled } = cluster();
    for (let outage = 1; outage <= 2; outage++) {
      for (const node of nodes) node.loseLeader('hall');
      clock.pass(10_000);
      for (const node of nodes) node.leaderless.clear();
      clock.pass(20_000);
      expect(dialled).toHaveLength(2 * outage);
    }
  });
});
