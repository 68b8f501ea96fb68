import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import {
  encodeMessage, encodePeerMessage, encodeUpdate, SDK_VERSION, signableKey, signableUpdate,
  type CertificateMessage, type PeerMessage,
} from '@oxbow/sdk/internal';
import { nodeLimits } from '../limits.js';
import { keyNamed, replicaWith, testCertifier } from '../../group/testing/test-certifier.js';
import { FIRST_HISTORY, spaceOf, TestServer } from '../../group/testing/test-server.js';
import { ForwardedFlow } from './forwarded-flow.js';
import { TestRouter } from './testing/test-router.js';

const add = (id: string) => ({ id, by: 1 });

describe('the router of a node', () => {
  it('serves spaces of several groups over one link', () => {
    const router = new TestRouter();
    const ann = router.client('r1').open('a/1').open('b/1').open('a/2');
    const bob = router.client('r2').open('b/1');
    const first = { ...ann.update('add', add('x')), id: { replica: ann.replica, seq: 1 } };
    for (const space of ['a/1', 'b/1', 'a/2']) ann.bring(space, first);
    router.settle();
    expect(ann.all('welcome')).toHaveLength(1);
    expect(['a/1', 'a/2', 'b/1'].map((space) => ann.entries(space).length)).toEqual([1, 1, 1]);
    expect(bob.entries('b/1')).toHaveLength(1);
    expect(router.servers.get(1)?.store.stored(spaceOf('b/1'))).toBeUndefined();
    expect(router.machine.forwardedConnections).toBe(3);
  });

  it('tells the leader which version of the SDK a client runs', () => {
    const router = new TestRouter();
    const greetings = [...router.servers.values()].map(({ machine }) => vi.spyOn(machine, 'linkForwarded'));
    router.client('r1').open('a/1');
    router.settle();
    expect(greetings.flatMap(({ mock }) => mock.calls.map(([, hello]) => hello.sdkVersion))).toEqual([SDK_VERSION]);
  });

  it.each([
    { inA: 12, inB: 4, url: 'ws://a', named: ['ws://a'] },
    { inA: 11, inB: 5, url: 'ws://a', named: [] },
    { inA: 15, inB: 0, url: 'ws://a', named: [] },
    { inA: 16, inB: 0, url: 'no address', named: [] },
    { inA: 120, inB: 0, url: 'ws://a', named: ['ws://a', 'ws://a', 'ws://a'] },
  ])('names the main leader to a writer, ever more rarely: %j', ({ inA, inB, url, named }) => {
    const router = new TestRouter();
    router.leaderUrls.set(1, url);
    const ann = router.client('r1').open('a/1').open('b/1');
    const reader = router.client('r2').open('a/1');
    for (const [space, count] of [['a/1', inA], ['b/1', inB]] as const) {
      for (let seq = 1; seq <= count; seq++) {
        ann.bring(space, { ...ann.update('add', add('x')), id: { replica: ann.replica, seq } });
        router.pass(50);
      }
    }
    router.pass(500);
    expect(ann.all('welcome').flatMap(({ leader }) => leader ?? [])).toEqual(named);
    expect(reader.all('welcome')).toHaveLength(1);
  });

  it('keeps the link when a group gets a new leader, and lets the client open its spaces again', () => {
    const router = new TestRouter();
    const ann = router.client('r1').open('a/1').open('b/1');
    const update = ann.update('add', add('x'));
    ann.bring('a/1', update);
    router.settle();
    const former = router.loseLeader(1);
    ann.bring('b/1', { ...ann.update('add', add('y')), id: { replica: ann.replica, seq: 1 } });
    router.settle();
    expect(ann.entries('b/1')).toHaveLength(1);
    expect(ann.fails).toEqual([]);
    router.lead(1, former.restarted());
    expect(ann.all('fail')).toMatchObject([{ code: 'not-leader', space: 'a/1', retryMs: 0 }]);
    ann.open('a/1');
    ann.bring('a/1', update);
    router.settle();
    expect(router.servers.get(1)?.store.stored(spaceOf('a/1'))?.head.csn).toBe(1);
    expect(ann.closedWith).toBeUndefined();
  });

  it('keeps looking for the leader of an idle client, and tells the client if there is none', () => {
    const router = new TestRouter();
    const ann = router.client('r1').open('a/1').open('b/1');
    router.pass(2 * nodeLimits.tickMs);
    const former = router.loseLeader(1);
    router.pass(2 * nodeLimits.tickMs);
    // Nobody tells the router of this leader, and the client sends nothing that would wake it.
    router.servers.set(1, former.restarted());
    router.pass(1_000);
    expect(ann.all('fail')).toMatchObject([{ code: 'not-leader', space: 'a/1', retryMs: 0 }]);

    router.loseLeader(2);
    router.pass(3_000);
    expect(ann.all('fail').slice(1)).toMatchObject([{ space: 'b/1', retryMs: nodeLimits.noLeaderRetryMs }]);
  });

  it('sends old and new clients away while its node is cut off', () => {
    const router = new TestRouter();
    const ann = router.client('r1').open('a/1');
    router.isCutOff = true;
    router.pass(2 * nodeLimits.tickMs);
    const bob = router.client('r2');
    for (const client of [ann, bob]) {
      expect(client.closedWith).toBe('not-leader');
      expect(client.all('fail')).toMatchObject([{ code: 'not-leader', retryMs: nodeLimits.noLeaderRetryMs }]);
    }
    expect([bob.all('welcome').length, router.machine.forwardedConnections]).toEqual([0, 0]);
    router.isCutOff = false;
    expect(router.client('r2').all('welcome')).toHaveLength(1);
  });

  it('lets each leader certify the client, and settle what it brings for others', () => {
    const router = new TestRouter({ certifier: testCertifier(), history: FIRST_HISTORY });
    const member = (user: string) => {
      const key = keyNamed(user);
      const replica = replicaWith(key);
      const client = router.client(replica, user);
      const signature = key.sign(signableKey({ app: 'test', replica, user }));
      const say = (message: PeerMessage): void => {
        client.sayText(encodePeerMessage(message));
        router.settle();
      };
      say({ kind: 'certify', key: key.publicKey, signature });
      client.open('a/1').open('b/1');
      const certificates = (): readonly CertificateMessage[] =>
        (router.certified.get(client.link) ?? []).filter((one) => one.kind === 'certificate');
      return { key, client, say, certificates };
    };
    const [ann, bob] = [member('ann'), member('bob')];
    expect(ann.client.all('welcome')[0]?.keys).toEqual(testCertifier().publicKeys);
    expect(ann.certificates()).toHaveLength(2);

    const former = router.loseLeader(1);
    router.lead(1, former.restarted());
    ann.client.open('a/1');
    router.settle();
    expect(ann.certificates()).toHaveLength(3);
    const space = spaceOf('a/1');
    const text = encodeUpdate(bob.client.update('add', add('x')));
    const signature = bob.key.sign(signableUpdate({ app: 'test', space, history: '' }, 'bob', text));
    for (const certificate of bob.certificates()) ann.say(certificate);
    ann.say({ kind: 'signed-updates', space, updates: [{ text, signature, history: '' }] });
    const { entries } = router.servers.get(1)?.store.stored(space) ?? {};
    expect(entries).toMatchObject([{ user: 'bob' }]);
    expect([ann.client.closedWith, bob.client.closedWith]).toEqual([undefined, undefined]);
  });

  it('refuses no carried update whose certificate came before the welcome of a new leader', () => {
    const router = new TestRouter({ certifier: testCertifier(), history: FIRST_HISTORY });
    const space = spaceOf('a/1');
    const key = keyNamed('bob');
    const replica = replicaWith(key);
    const bob = router.client(replica, 'bob');
    const proof = key.sign(signableKey({ app: 'test', replica, user: 'bob' }));
    bob.sayText(encodePeerMessage({ kind: 'certify', key: key.publicKey, signature: proof }));
    bob.open(space);
    const certificates = router.certified.get(bob.link)?.filter(({ kind }) => kind === 'certificate');
    const text = encodeUpdate(bob.update('add', add('x')));
    const signature = key.sign(signableUpdate({ app: 'test', space, history: '' }, 'bob', text));
    const ann = router.client('r1').open(space);
    const show = (): void => certificates?.forEach((one) => ann.sayText(encodePeerMessage(one)));
    const bring = (): void => {
      const updates = [{ text, signature, history: '' }];
      ann.sayText(encodePeerMessage({ kind: 'signed-updates', space, updates }));
      router.settle();
    };
    const leader = router.loseLeader(1).restarted();
    router.servers.set(1, leader);
    router.machine.leaderChosen(1);

    const summary = { history: '', csn: 0, vector: {} };
    ann.say({ kind: 'open', space, round: 1, wants: 'all', summary, settledSeq: 0 });
    show();
    router.settle();
    bring();

    expect(router.certified.get(ann.link)?.filter(({ kind }) => kind === 'refused')).toEqual([]);
    expect(ann.all('fail')).toMatchObject([{ code: 'not-leader', space, retryMs: 0 }]);
    ann.open(space);
    show();
    bring();
    expect(leader.store.stored(space)?.entries).toMatchObject([{ user: 'bob' }]);
  });

  it('passes on no update before the leader has the proofs of the keys that it may name', () => {
    const router = new TestRouter({ certifier: testCertifier(), history: FIRST_HISTORY });
    const space = spaceOf('a/1');
    const key = keyNamed('ann');
    const replica = replicaWith(key);
    const ann = router.client(replica, 'ann');
    const signature = key.sign(signableKey({ app: 'test', replica, user: 'ann' }));
    ann.sayText(encodePeerMessage({ kind: 'certify', key: key.publicKey, signature }));
    router.client('r2').open(space);
    const update = ann.update('add', add('x'));

    const summary = { history: '', csn: 0, vector: {} };
    ann.say({ kind: 'open', space, round: 1, wants: 'all', summary, settledSeq: 0 });
    ann.bring(space, update);
    router.settle();

    expect(ann.all('fail')).toMatchObject([{ code: 'not-leader', space, retryMs: 0 }]);
    expect(router.servers.get(1)?.store.stored(space)?.entries ?? []).toEqual([]);
    ann.open(space);
    ann.bring(space, update);
    router.settle();
    expect(router.servers.get(1)?.store.stored(space)?.entries).toHaveLength(1);
  });

  it('makes the client open a space again that has moved to another group, as soon as this group has a leader', () => {
    const router = new TestRouter();
    const ann = router.client('r1').open('a/1').open('a/2').open('b/1');
    router.move('a/2', 3);
    router.pass(500);
    expect(ann.fails).toEqual([]);
    router.lead(3, new TestServer().start());
    expect(ann.all('fail')).toMatchObject([{ code: 'not-leader', space: 'a/2', retryMs: 0 }]);
    ann.open('a/2');
    ann.bring('a/2', ann.update('add', add('x')));
    router.settle();
    expect(router.servers.get(3)?.store.stored(spaceOf('a/2'))?.head.csn).toBe(1);

    // The client has a link to that group already.
    router.move('a/1', 3);
    expect(ann.all('fail').at(-1)).toMatchObject({ code: 'not-leader', space: 'a/1', retryMs: 0 });
    expect(router.machine.forwardedConnections).toBe(2);
    expect(ann.closedWith).toBeUndefined();
  });

  it('tells the client that a space has moved only when it knows the new group', () => {
    const router = new TestRouter();
    const server = new TestServer({ isOfGroup: true }).start();
    router.servers.set(1, server);
    const ann = router.client('r1').open('a/1').open('a/2');
    server.foreign.add('a/1');
    server.seal();
    router.pass(500);
    expect(ann.fails).toEqual([]);
    router.move('a/1', 2);
    expect(ann.all('fail')).toMatchObject([{ code: 'not-leader', space: 'a/1', retryMs: 0 }]);
    ann.open('a/1');
    expect(ann.all('fail')).toHaveLength(1);
  });

  it('tells the client after two seconds that a group has no leader', () => {
    const router = new TestRouter();
    const ann = router.client('r1').open('a/1');
    router.loseLeader(1);
    router.pass(1_500);
    expect(ann.fails).toEqual([]);
    router.pass(1_000);
    expect(ann.all('fail')).toMatchObject([{ code: 'not-leader', space: 'a/1' }]);
    expect(ann.all('fail')[0]?.retryMs).toBeGreaterThan(0);
  });

  it('says that a barrier has failed if the leader is lost before its answer, or if there is no leader', () => {
    const router = new TestRouter();
    const ann = router.client('r1').open('a/1');
    const server = router.servers.get(1);
    if (server !== undefined) server.holdsBarriers = true;
    ann.say({ kind: 'barrier', space: spaceOf('a/1'), id: 1 });
    router.settle();
    expect(ann.all('barrier-failed')).toEqual([]);
    router.loseLeader(1);
    ann.say({ kind: 'barrier', space: spaceOf('a/1'), id: 2 });
    expect(ann.all('barrier-failed').map(({ id }) => id)).toEqual([1, 2]);
  });

  it('acknowledges frames for a group without a leader, so that the client keeps its link', () => {
    const router = new TestRouter();
    const ann = router.client('r1').open('a/1').open('b/1');
    router.loseLeader(1);
    const message = { kind: 'updates', space: spaceOf('a/1'), updates: [ann.update('add', add('x'))] } as const;
    ann.say(message);
    router.settle();
    expect(ann.all('ack').at(-1)).toEqual({ kind: 'ack', received: encodeMessage(message).length });
  });

  it('ends the link of a client whose message a group refuses as invalid', () => {
    const router = new TestRouter();
    const ann = router.client('r1').open('a/1');
    ann.sayText('{"kind":"updates","space":"a/1","updates":7}');
    router.settle();
    expect(ann.closedWith).toBe('bad-message');
    expect(router.machine.forwardedConnections).toBe(0);
  });

  it('ends the link to a group when the client has left all spaces of the group', () => {
    const router = new TestRouter();
    const ann = router.client('r1').open('a/1').open('b/1');
    ann.say({ kind: 'leave', space: spaceOf('a/1') });
    router.settle();
    expect(router.machine.forwardedConnections).toBe(1);
    ann.open('a/1');
    expect(router.machine.forwardedConnections).toBe(2);
  });

  it('keeps a client that pings, although the leader of a group hears nothing of it', () => {
    const router = new TestRouter();
    const ann = router.client('r1', 'ann', { spaces: {} }).open('a/1');
    for (let half = 0; half < 3; half++) {
      router.pass(nodeLimits.silentMs / 2);
      ann.say({ kind: 'ping' });
    }
    expect(ann.fails).toEqual(['forbidden']);
  });

  it('pings a client with a quiet link once for all its groups, and no other client', () => {
    const router = new TestRouter();
    const [ann, bob] = [router.client('r1', 'ann', {}, ['quiet']), router.client('r2', 'bob')];
    for (const client of [ann, bob]) client.open('a/1').open('b/1');
    router.pass(nodeLimits.pingMs + 1_000);
    const pings = [ann, bob].map(({ heard }) => heard.filter(({ kind }) => kind === 'ping').length);
    expect(pings).toEqual([1, 0]);
  });

  it('counts and limits its clients alone: a leader serves the clients of all routers', () => {
    const router = new TestRouter();
    const leader = new TestServer({ limits: { linksMax: 1 } }).start();
    router.servers.set(1, leader);
    const clients = ['r1', 'r2'].map((replica) => router.client(replica).open('a/1'));
    expect(clients.map((client) => client.all('open').length)).toEqual([1, 1]);
    expect(router.counts.get('links_opened')).toBe(2);
    expect([...leader.counts.keys()].filter((name) => /^(links|frames)_/.test(name))).toEqual([]);
  });

  it('ends only the link for which a leader has sent a frame that cannot be read', () => {
    const router = new TestRouter();
    const [ann, bob] = [router.client('r1').open('a/1'), router.client('r2').open('a/1')];
    router.machine.forwardedFrame(1, '{', router.now);
    expect([ann.closedWith, bob.closedWith]).toEqual(['internal-error', undefined]);
    expect(router.logged.filter(({ event }) => event === 'internal-error')).toHaveLength(1);
  });
});

it('divides the acknowledged chars among the groups that have sent them', async () => {
  const frame = fc.record({ group: fc.nat(3), chars: fc.integer({ min: 1, max: 1_000 }) });
  await fc.assert(fc.property(fc.array(frame, { minLength: 1 }), fc.array(fc.nat(100)), (frames, acks) => {
    const flow = new ForwardedFlow();
    const groups = [0, 1, 2, 3].map((id) => ({ id, given: 0, taken: 0, acked: 0 }));
    for (const { group, chars } of frames) {
      const forwarded = groups[group];
      if (forwarded !== undefined) flow.told(forwarded, chars);
    }
    const sum = frames.reduce((all, { chars }) => all + chars, 0);
    for (const part of [...acks.toSorted((a, b) => a - b), 100]) {
      const received = Math.floor(sum * part / 100);
      flow.acked(received);
      expect(groups.reduce((all, { acked }) => all + acked, 0)).toBe(received);
    }
    for (const { id, acked } of groups) {
      expect(acked).toBe(frames.reduce((all, { group, chars }) => all + (group === id ? chars : 0), 0));
    }
  }));
});
