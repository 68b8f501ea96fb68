import { describe, expect, it } from 'vitest';
import {
  decodeCertificate, encodePeerMessage, encodeUpdate, encodeVouched, limits, signableCertificate,
  signableCommit, signableConsent, signableKey, signableUpdate, type CertificateMessage,
  type CommitEntry, type PeerMessage, type SignedUpdate, type Update,
} from '@oxbow/sdk/internal';
import { isSigned, type SigningKey } from '../../drivers/peers/ed25519.js';
import { MAP_SPACE } from '../../cluster/placement/map-space.js';
import type { Certifier } from '../../clients/certifier.js';
import type { Claims } from '../../clients/outputs.js';
import { keyNamed, replicaWith, testCertifier } from '../testing/test-certifier.js';
import { membersApp } from '../testing/members-app.js';
import { FIRST_HISTORY, spaceOf, TestServer, type TestClient } from '../testing/test-server.js';

const TEAM = spaceOf('team');
const APP = 'test';

/** A replica with a key, and what it knows from the server. */
class Member {
  readonly key: SigningKey;
  readonly client: TestClient;
  readonly user: string;

  constructor(
    server: TestServer, user: string, claims: Partial<Claims> = {}, key = keyNamed(user),
  ) {
    this.user = user;
    this.key = key;
    this.client = server.client(replicaWith(this.key), user, claims);
    this.certify();
    this.client.open('team');
  }

  certify(): void {
    const { user } = this;
    const signature = this.key.sign(signableKey({ app: APP, replica: replicaWith(this.key), user }));
    this.say({ kind: 'certify', key: this.key.publicKey, signature });
  }

  say(message: PeerMessage): void {
    this.client.sayText(encodePeerMessage(message));
    this.client.server.settle();
  }

  get heard(): readonly PeerMessage[] {
    return this.client.server.certified.get(this.client.link) ?? [];
  }

  get certificate(): CertificateMessage {
    const certificate = this.heard.findLast((message) => message.kind === 'certificate');
    if (certificate === undefined) throw new Error(`${this.user} has no certificate`);
    return certificate;
  }

  /** As another replica carries it. */
  signed(update: Update, history = '', space = TEAM, afterAt?: number): SignedUpdate {
    const text = encodeUpdate(update);
    const signature = this.key.sign(signableUpdate({ app: APP, space, history, afterAt }, this.user, text));
    return { text, signature, history, afterAt };
  }

  add(by = 1, more: Partial<Update> = {}): Update {
    return this.client.update('add', { id: 'c', by }, more);
  }

  carry(of: Member, ...updates: readonly SignedUpdate[]): void {
    this.say(of.certificate);
    this.say({ kind: 'signed-updates', space: TEAM, updates });
  }
}

const start = (more?: Partial<Certifier>): TestServer =>
  new TestServer({ history: FIRST_HISTORY, certifier: testCertifier(more) }).start();

const as = (role: string, more = ''): Partial<Claims> => ({ payload: JSON.stringify({ role, more }) });

describe('the claims of an update that a peer brings', () => {
  it.each([
    ["are its author's", as('manager'), as('clerk'), { kind: 'applied' }],
    ["are not the peer's", as('clerk'), as('manager'), { code: 'forbidden' }],
    ['are unknown if the certificate has none', {}, as('manager'), { code: 'no-claims' }],
    ['are unknown if they are too long', as('manager', '€'.repeat(1_000)), as('manager'), { code: 'no-claims' }],
  ])('%s', (_name, author, peer, outcome) => {
    const server = start();
    const [ann, bob] = [new Member(server, 'ann', author), new Member(server, 'bob', peer)];
    bob.carry(ann, ann.signed(ann.client.update('sign', {})));
    expect(bob.client.entries('team')).toMatchObject([{ user: 'ann', outcome }]);
    expect(ann.certificate.text).not.toMatch(/manager|clerk/);
  });
});

describe('an update that a peer brings to a new leader before its space is open', () => {
  it('is not given back, and is committed when the peer brings it again', () => {
    const server = start();
    const ann = new Member(server, 'ann');
    const bob = new Member(server, 'bob');
    const space = spaceOf('other');
    ann.client.open('other');
    const updates = [ann.signed(ann.add(), '', space)];

    // Only the former leader has seen the certificate.
    bob.say({ kind: 'signed-updates', space, updates });
    expect(bob.heard.filter(({ kind }) => kind === 'refused')).toEqual([]);

    bob.client.open('other');
    bob.say(ann.certificate);
    bob.say({ kind: 'signed-updates', space, updates });
    expect(bob.client.entries('other'))
      .toMatchObject([{ user: 'ann', outcome: { kind: 'applied' } }]);
  });
});

describe('a server that certifies replicas', () => {
  it('says who a key belongs to, in each space that the replica opens', () => {
    const server = start();
    const ann = new Member(server, 'ann', { spaces: { team: 'rw', other: 'r' } });
    const { text, signature } = ann.certificate;
    expect(decodeCertificate(text)).toMatchObject({
      app: APP, space: 'team', replica: replicaWith(ann.key), key: ann.key.publicKey, user: 'ann',
      right: 'rw', appVersion: 2, issuedAt: server.now, endsAt: server.now + 1_000_000,
    });
    expect(text).not.toContain('other');
    const key = keyNamed('server').publicKey;
    expect(isSigned({ key, text: signableCertificate(text), signature })).toBe(true);
    expect(ann.client.all('welcome')[0]?.keys).toEqual([key]);
  });

  it('renews certificates after half of their time, if the connection lasts so long', () => {
    const server = start({ certificateMs: 10_000 });
    const ann = new Member(server, 'ann');
    const first = ann.certificate;
    server.pass(4_000);
    expect(ann.certificate).toEqual(first);
    server.pass(3_000);
    expect(decodeCertificate(ann.certificate.text).endsAt)
      .toBeGreaterThan(decodeCertificate(first.text).endsAt);
  });

  it('signs no date to which its clock has just jumped', () => {
    const server = start({ certificateMs: 10_000 });
    const ann = new Member(server, 'ann');
    server.jumpedMs = 1e11;
    server.now += server.jumpedMs;
    server.pass(7_000);
    expect(decodeCertificate(ann.certificate.text).issuedAt).toBeLessThan(server.now - 1e10);
  });

  it('does not certify a key that was signed for another user', () => {
    const key = keyNamed('ann');
    const client = start().client(replicaWith(key), 'mallory');
    const signature = key.sign(signableKey({ app: APP, replica: replicaWith(key), user: 'ann' }));
    client.sayText(encodePeerMessage({ kind: 'certify', key: key.publicKey, signature }));
    expect(client.fails).toEqual(['key-invalid']);
  });

  it('does not certify a key that belongs to another id', () => {
    const server = start();
    const [key, replica] = [keyNamed('ann'), replicaWith(keyNamed('bob'))];
    const client = server.client(replica, 'bob');
    const signature = key.sign(signableKey({ app: APP, replica, user: 'bob' }));
    client.sayText(encodePeerMessage({ kind: 'certify', key: key.publicKey, signature }));
    client.open('team');
    expect(server.certified.get(client.link) ?? []).toEqual([]);
  });

  it('does not certify a replica for a user if it has written for another one', () => {
    const server = start();
    const ann = new Member(server, 'ann');
    ann.client.bring('team', ann.add());
    server.settle();
    const bob = new Member(server, 'bob', {}, ann.key);
    expect(bob.client.fails).toEqual([]);
    expect(bob.heard.map(({ kind }) => kind)).not.toContain('certificate');
  });

  it('sends a commit without a signature if both do not fit into one message', () => {
    const ann = new Member(start(), 'ann');
    // A quote takes two chars in a commit, and four beside a signature.
    ann.client.bring('team', ann.client.update('blow', { rows: 2, chars: 750_000, char: '"' }));
    ann.client.server.settle();
    expect(ann.client.fails).toEqual([]);
    expect(ann.client.entries('team')).toMatchObject([{ csn: 1, outcome: { kind: 'applied' } }]);
  });

  it('refuses a message that is nested too deeply', () => {
    const ann = new Member(start(), 'ann');
    const deep = `${'['.repeat(3_000)}${']'.repeat(3_000)}`;
    ann.client.sayText(`{"kind":"present","space":"team","replicas":[],"more":${deep}}`);
    expect(ann.client.fails).toEqual(['bad-message']);
  });

  it('signs commits with their whole updates, so that replicas can pass them on', () => {
    const ann = new Member(start(), 'ann');
    ann.client.bring('team', ann.add());
    ann.client.server.settle();
    const commits = ann.heard.find((message) => message.kind === 'signed-commits');
    const [{ text, signature } = { text: '', signature: '' }] = commits?.entries ?? [];
    const key = keyNamed('server').publicKey;
    const place = { app: APP, space: TEAM, history: FIRST_HISTORY };
    expect(isSigned({ key, text: signableCommit(place, text), signature })).toBe(true);
    expect(ann.client.entries('team')).toMatchObject([{ csn: 1, user: 'ann', body: { name: 'add' } }]);
  });

  it('commits an update under its author, whoever brings it, and once', () => {
    const server = start();
    const [ann, bob] = [new Member(server, 'ann'), new Member(server, 'bob')];
    const update = ann.add();
    bob.carry(ann, ann.signed(update));
    bob.carry(ann, ann.signed(update));
    ann.client.bring('team', update);
    server.settle();
    expect(bob.client.entries('team')).toMatchObject([{ user: 'ann', id: update.id }]);
    expect(ann.client.fails).toEqual([]);
  });

  it('commits what builds on an update after that update', () => {
    const server = start();
    const [ann, bob] = [new Member(server, 'ann'), new Member(server, 'bob')];
    const question = ann.add();
    const context = { csn: 0, vector: { [question.id.replica]: 1 } };
    const answer = bob.add(1, { context, lamport: 2 });
    bob.client.bring('team', answer);
    server.settle();
    expect(bob.client.entries('team')).toEqual([]);
    bob.carry(ann, ann.signed(question));
    bob.client.bring('team', answer);
    server.settle();
    expect(bob.client.entries('team')).toMatchObject([{ user: 'ann' }, { user: 'bob' }]);
  });

  const forgeries: readonly [string, (ann: Member, bob: Member) => SignedUpdate][] = [
    ['by another replica', (ann, bob) => bob.signed(ann.add())],
    ['for another space', (ann) => ann.signed(ann.add(), '', spaceOf('other'))],
    ['in another history', (ann) => ann.signed(ann.add(), 'before')],
    ['and changed', (ann) => ({ ...ann.signed(ann.add(1)), text: encodeUpdate(ann.add(100)) })],
  ];
  for (const [how, forge] of forgeries) {
    it(`refuses an update that was signed ${how}, but not the replica that brings it`, () => {
      const server = start();
      const [ann, bob] = [new Member(server, 'ann'), new Member(server, 'bob')];
      const forged = forge(ann, bob);
      bob.carry(ann, forged);
      expect(bob.heard).toContainEqual({ kind: 'refused', space: TEAM, signatures: [forged.signature] });
      bob.client.bring('team', bob.add());
      server.settle();
      expect(bob.client.fails).toEqual([]);
      expect(bob.client.entries('team')).toMatchObject([{ user: 'bob' }]);
    });
  }

  it('lets the carrier begin again after a refusal, because it waits for outcomes', () => {
    const server = start();
    const [ann, bob] = [new Member(server, 'ann'), new Member(server, 'bob')];
    const asked = bob.client.all('open').length;
    bob.carry(ann, ann.signed(ann.add(), 'before'));
    expect(bob.client.all('open')).toHaveLength(asked + 1);
  });

  it('rejects the update of an author without the right to write, instead of refusing it', () => {
    const server = start();
    const [eve, bob] = [new Member(server, 'eve', { spaces: { team: 'r' } }), new Member(server, 'bob')];
    bob.carry(eve, eve.signed(eve.add()));
    expect(bob.client.entries('team')).toMatchObject([
      { user: 'eve', outcome: { kind: 'rejected', code: 'forbidden' }, effects: [] },
    ]);
    expect(bob.client.fails).toEqual([]);
  });

  it('knows the rights of an absent author to the other spaces of an update', () => {
    const server = start();
    const spaces = { team: 'rw', 'home/ann': 'rw', 'home/bob': 'w' } as const;
    const [ann, bob] = [new Member(server, 'ann', { spaces }), new Member(server, 'bob')];
    const invite = (id: string, people: readonly string[], hour: number): SignedUpdate =>
      ann.signed(ann.client.update('invite', { id, people, hour }));
    bob.carry(ann, invite('lunch', ['ann', 'bob'], 12), invite('tea', ['ann', 'cleo'], 16));
    expect(bob.client.entries('team').map(({ outcome }) => outcome)).toMatchObject([
      { kind: 'applied' }, { kind: 'rejected', code: 'forbidden' },
    ]);
  });

  it('never lets an update write to the map of the partitions, whatever the author may do', () => {
    const server = new TestServer({ history: FIRST_HISTORY, certifier: testCertifier(), isOfGroup: true }).start();
    const [ann, bob] = [new Member(server, 'ann'), new Member(server, 'bob')];
    bob.carry(ann, ann.signed(ann.client.update('give', { to: MAP_SPACE, amount: 1 })));
    expect(bob.client.entries('team')).toMatchObject([{ outcome: { code: 'forbidden' } }]);
  });

  it('rejects the updates of a revoked author, and of one who has lost the right', () => {
    const revocations = { madeAt: 1, revoked: [{ user: 'ann', before: 2_000_000 }] };
    // With `w` alone, a user writes only through mutations that they call in another space.
    const without = (['r', 'w'] as const).map((right) => ({ rightOf: () => right }));
    for (const more of [{ revocations }, ...without]) {
      const server = start(more);
      const [ann, bob] = [new Member(server, 'ann'), new Member(server, 'bob')];
      bob.carry(ann, ann.signed(ann.add()));
      expect(bob.client.entries('team')).toMatchObject([{ outcome: { code: 'forbidden' } }]);
    }
  });

  it('keeps the first of two updates under one number, and goes on with the carrier', () => {
    const server = start();
    const [ann, bob] = [new Member(server, 'ann'), new Member(server, 'bob')];
    const update = ann.add(1);
    bob.carry(ann, ann.signed(update));
    bob.carry(ann, ann.signed({ ...update, args: { id: 'c', by: 9 }, at: 77 }));
    expect(server.store.stored(TEAM)?.rows).toMatchObject([{ row: { total: 1 } }]);
    expect(bob.client.fails).toEqual([]);
  });

  it('does not continue the updates of one copy of a replica with those of another copy', () => {
    const server = start();
    const [ann, bob] = [new Member(server, 'ann'), new Member(server, 'bob')];
    const [first, second] = [ann.add(1, { at: 10 }), ann.add(10, { at: 20 })];
    bob.carry(ann, ann.signed({ ...first, at: 11 }), ann.signed(second, '', TEAM, first.at));
    const [, filler] = bob.client.entries('team');
    expect(filler).toMatchObject({ outcome: { code: 'replica-cloned' }, effects: [] });
    // The copy must not take this commit for that of its own update.
    expect(filler?.body?.at).not.toBe(second.at);
  });

  it('lets nobody write under the id of another member before that member does', () => {
    const server = start();
    const [ann, bob, mallory] = [new Member(server, 'ann'), new Member(server, 'bob'), new Member(server, 'mallory')];
    const update = ann.add();
    // As an update from a file, and under the id itself, as a member and as a guest.
    mallory.say(ann.certificate);
    mallory.client.bring('team', { ...update, rescued: true });
    server.tokens.set('guest', { user: null, spaces: { '*': 'rw' } });
    const impostors = [server.client(update.id.replica, 'mallory'), server.client(update.id.replica, 'guest', { user: null })];
    for (const impostor of impostors) impostor.open('team').bring('team', update);
    server.settle();
    expect([mallory.client, ...impostors].map(({ fails }) => fails))
      .toEqual([['foreign-replica'], ['replica-cloned'], ['replica-cloned']]);
    bob.carry(ann, ann.signed(update));
    expect(bob.client.entries('team')).toMatchObject([{ user: 'ann' }]);
  });

  it('takes an update from a file if a proof gives its id to the same user', () => {
    for (const user of ['ann', null]) {
      const server = start();
      const [lost, next] = [new Member(server, 'ann'), new Member(server, 'ann', {}, keyNamed('next'))];
      const signature = lost.key.sign(signableKey({ app: APP, replica: replicaWith(lost.key), user }));
      next.say({ kind: 'certify', key: lost.key.publicKey, signature });
      next.client.bring('team', lost.add(1, { rescued: true }));
      server.settle();
      expect(next.client.entries('team')).toMatchObject([{ user: 'ann', outcome: { kind: 'applied' } }]);
    }
  });

  it('ignores a wrong proof from a file, because the client would bring it again on each link', () => {
    const ann = new Member(start(), 'ann');
    for (const key of ['x', ann.key.publicKey, keyNamed('other').publicKey]) ann.say({ kind: 'certify', key, signature: 'x' });
    expect(ann.client.fails).toEqual([]);
  });

  it('ignores a first id of another user, and gives the update back if the carrier hides whose it is', () => {
    const server = start();
    const [ann, bob, mallory] = [new Member(server, 'ann'), new Member(server, 'bob'), new Member(server, 'mallory')];
    const update = mallory.signed(mallory.add(1, { formerly: ann.add().id }));
    bob.carry(mallory, update);
    expect(bob.heard).toContainEqual({ kind: 'refused', space: TEAM, signatures: [update.signature] });
    bob.say(ann.certificate);
    bob.carry(mallory, update);
    expect(bob.client.entries('team').map(({ user, body }) => [user, body?.formerly])).toEqual([['mallory', undefined]]);
  });

  describe('and gets a carried update without its predecessor in another space', () => {
    /** Returns a function with which Bob brings the update, and which tells if he got it back. */
    function courierOf(server: TestServer): () => boolean {
      const ann = new Member(server, 'ann');
      const bob = new Member(server, 'bob');
      const first = { space: spaceOf('other'), replica: ann.client.replica, seq: 1, at: 5, isNeeded: false };
      const update = ann.signed(ann.add(1, { order: { follows: [first] } }));
      return () => {
        bob.client.open('team');
        bob.carry(ann, update);
        return bob.heard.some(({ kind }) => kind === 'refused');
      };
    }

    it.each([
      ['gives it back after ten seconds', [2_000, 2_000, 2_000, 2_000, 2_000]],
      ['waits again for a courier that returns after a long time', [60_000, 2_000, 2_000]],
      ['gives it back to a courier that only pays short visits', [60_000, 60_000]],
    ])('%s', (_name, pauses) => {
      const server = start();
      const bring = courierOf(server);
      for (const pauseMs of pauses) {
        expect(bring()).toBe(false);
        server.pass(pauseMs);
      }
      expect(bring()).toBe(true);
    });
  });

  it('gives an update of a newer mutation back, and goes on with the carrier', () => {
    const server = start();
    const [ann, bob] = [new Member(server, 'ann'), new Member(server, 'bob')];
    const update = ann.signed(ann.add(1, { version: 99 }));
    bob.carry(ann, update);
    expect(bob.heard).toContainEqual({ kind: 'refused', space: TEAM, signatures: [update.signature] });
    bob.client.bring('team', bob.add());
    server.settle();
    expect(bob.client.fails).toEqual([]);
    expect(bob.client.entries('team')).toMatchObject([{ user: 'bob' }]);
  });

  it('recognizes a carried update long after its author has sent it under a new id, also after a restart', () => {
    let server = new TestServer({ history: FIRST_HISTORY, certifier: testCertifier(), limits: { keptEntriesMax: 8 } }).start();
    const [former, ann] = [new Member(server, 'ann'), new Member(server, 'ann', {}, keyNamed('next'))];
    const update = former.add(1, { at: 77 });
    ann.say(former.certificate);
    ann.client.bring('team', ann.add(1, { at: 77, formerly: update.id }));
    for (let i = 0; i < 40; i++) {
      ann.client.bring('team', ann.add(0));
      server.settle();
    }
    const { certificate } = former;
    server = server.restarted();
    const bob = new Member(server, 'bob');
    bob.say(certificate);
    bob.say({ kind: 'signed-updates', space: TEAM, updates: [former.signed(update)] });
    const { rows = [], entries = [] } = server.store.stored(TEAM) ?? {};
    expect(entries.find(({ id }) => id.replica === update.id.replica))
      .toMatchObject({ outcome: { kind: 'applied' }, effects: [] });
    expect(rows.filter(({ table }) => table === 'counter')).toMatchObject([{ row: { total: 1 } }]);
  });

  describe('with a device for which another replica has vouched', () => {
    /** `voucher` says that the key of `device` belongs to `user`. `by` signs the consent. */
    function vouched(voucher: Member, device: Member, user: string, by = device.key): CertificateMessage {
      const holder = { replica: replicaWith(device.key), key: by.publicKey, user };
      const consent = by.sign(signableConsent({ app: APP, space: TEAM, ...holder }));
      const { text: own, signature } = voucher.certificate;
      const text = encodeVouched({ text: own, signature }, holder, consent);
      return { kind: 'certificate', text, signature: voucher.key.sign(signableCertificate(text)) };
    }

    function bring(bob: Member, certificate: CertificateMessage, update: SignedUpdate): readonly CommitEntry[] {
      bob.say(certificate);
      bob.say({ kind: 'signed-updates', space: TEAM, updates: [update] });
      return bob.client.entries('team');
    }

    it('commits its updates under the user whom the voucher has named', () => {
      const server = start({ mayVouch: (user) => user === 'bob' });
      const [ann, bob] = [new Member(server, 'ann'), new Member(server, 'bob')];
      expect(bring(bob, vouched(bob, ann, 'ann'), ann.signed(ann.add())))
        .toMatchObject([{ user: 'ann', outcome: { kind: 'applied' } }]);
    });

    it('gives rules none of the claims of the voucher', () => {
      const server = start({ mayVouch: () => true });
      const [ann, bob] = [new Member(server, 'ann'), new Member(server, 'bob', as('manager'))];
      expect(bring(bob, vouched(bob, ann, 'ann'), ann.signed(ann.client.update('sign', {}))))
        .toMatchObject([{ user: 'ann', outcome: { code: 'no-claims' } }]);
    });

    it('can vouch with the longest claims that a certificate holds', () => {
      const server = start({ mayVouch: () => true });
      const [long, other] = ['b'.repeat(limits.userCharsMax), 'a'.repeat(limits.userCharsMax)];
      const ann = new Member(server, other);
      const bob = new Member(server, long, as('manager', 'x'.repeat(1_750)));
      expect(bob.certificate.text.length).toBeGreaterThan(2_400);
      expect(vouched(bob, ann, other).text.length + 2 * limits.spaceCharsMax)
        .toBeLessThan(limits.certificateCharsMax);
    });

    it('accepts no voucher for another user unless the operator allows it', () => {
      const server = start();
      const [ann, bob] = [new Member(server, 'ann'), new Member(server, 'bob')];
      expect(bring(bob, vouched(bob, ann, 'ann'), ann.signed(ann.add()))).toEqual([]);
    });

    it('lets no voucher claim the id of another member for a key of its own', () => {
      const server = start();
      const [ann, mallory] = [new Member(server, 'ann'), new Member(server, 'mallory')];
      const certificate = vouched(mallory, ann, 'mallory', mallory.key);
      expect(bring(mallory, certificate, mallory.signed(ann.add()))).toEqual([]);
    });

    const losses: readonly [string, Partial<Certifier>][] = [
      ['the voucher may no longer write', { rightOf: (user) => (user === 'bob' ? 'r' : 'rw') }],
      ['its user may not write', { rightOf: (user) => (user === 'ann' ? 'r' : 'rw') }],
      ['its user was revoked, even long before', { revocations: { madeAt: 1, revoked: [{ user: 'ann', before: 1 }] } }],
      ['the voucher was revoked', { revocations: { madeAt: 1, revoked: [{ user: 'bob', before: 2 ** 42 }] } }],
    ];
    for (const [why, more] of losses) {
      it(`rejects its updates if ${why}`, () => {
        const server = start({ mayVouch: () => true, ...more });
        const [ann, bob] = [new Member(server, 'ann'), new Member(server, 'bob')];
        expect(bring(bob, vouched(bob, ann, 'ann'), ann.signed(ann.add())))
          .toMatchObject([{ outcome: { code: 'forbidden' } }]);
      });
    }
  });

  it('introduces members of a space to each other, if they want it', () => {
    const server = start();
    const [ann, bob, eve] = [new Member(server, 'ann'), new Member(server, 'bob'), new Member(server, 'eve')];
    const [from, to] = [replicaWith(ann.key), replicaWith(bob.key)];
    ann.say({ kind: 'present', space: TEAM, replicas: [] });
    bob.say({ kind: 'present', space: TEAM, replicas: [] });
    expect(bob.heard).toContainEqual({ kind: 'present', space: TEAM, replicas: [from] });
    // Eve wants no connections, and nobody can speak in her name.
    const toEve = { kind: 'signal', space: TEAM, from, to: replicaWith(eve.key), text: 'o' } as const;
    ann.say(toEve);
    bob.say({ kind: 'signal', space: TEAM, from: replicaWith(eve.key), to: from, text: 'o' });
    expect(eve.heard.filter(({ kind }) => kind === 'signal')).toEqual([]);
    expect(ann.heard).toContainEqual({ kind: 'signal', space: TEAM, from: to, to: from, text: 'o' });
    bob.client.server.machine.linkClosed(bob.client.link, server.now);
    eve.say({ kind: 'present', space: TEAM, replicas: [] });
    expect(eve.heard).toContainEqual({ kind: 'present', space: TEAM, replicas: [from] });
  });

  it('tells all members where they reach a replica with a fixed address', () => {
    const server = start();
    const [box, ann, bob] = [new Member(server, 'box'), new Member(server, 'ann'), new Member(server, 'bob')];
    const replica = replicaWith(box.key);
    const at = (text: string) => ({ kind: 'address', space: TEAM, replica, text }) as const;
    const told = ({ heard }: Member) => heard.filter(({ kind }) => kind === 'address');
    ann.say({ kind: 'present', space: TEAM, replicas: [] });
    // Only those who are present can be reached.
    box.say(at('too early'));
    box.say({ kind: 'present', space: TEAM, replicas: [] });
    box.say(at('here'));
    box.say(at('here'));
    expect(told(ann)).toEqual([at('here')]);
    // Bob wants no connections yet, and Cleo comes later.
    expect(told(bob)).toEqual([]);
    expect(told(new Member(server, 'cleo'))).toEqual([at('here')]);
    // Nobody can speak in the name of another replica.
    ann.say(at('elsewhere'));
    expect(told(new Member(server, 'dan'))).toEqual([
      at('here'), { ...at('elsewhere'), replica: replicaWith(ann.key) },
    ]);
  });

  it('passes on only a limited number of messages for each replica', () => {
    const server = start();
    const [ann, bob] = [new Member(server, 'ann'), new Member(server, 'bob')];
    const [from, to] = [replicaWith(ann.key), replicaWith(bob.key)];
    for (const member of [ann, bob]) member.say({ kind: 'present', space: TEAM, replicas: [] });
    const signal = (): void => ann.say({ kind: 'signal', space: TEAM, from, to, text: 'o' });
    const heard = (): number => bob.heard.filter(({ kind }) => kind === 'signal').length;
    for (let i = 0; i < 1_000; i++) signal();
    expect(heard()).toBe(limits.signalsPerMinuteMax - 1);
    server.pass(60_000);
    signal();
    expect(heard()).toBe(limits.signalsPerMinuteMax);
  });

  it('does not know such messages unless the operator has turned peers on', () => {
    const server = new TestServer().start();
    const key = keyNamed('ann');
    const ann = server.client(replicaWith(key));
    expect(ann.all('welcome')[0]?.keys).toBeUndefined();
    ann.sayText(encodePeerMessage({ kind: 'certify', key: key.publicKey, signature: '' }));
    expect(ann.fails).toEqual(['bad-message']);
  });
});

describe('certificates with the right ask', () => {
  const MANY = Object.fromEntries(Array.from({ length: 200 }, (_, i) => [`other-${i}`, 'r' as const]));

  function team(more: Claims['spaces'] = {}) {
    const certifier = testCertifier();
    const server = new TestServer({ history: FIRST_HISTORY, certifier, app: membersApp }).start();
    const boss = new Member(server, 'boss');
    const setAnn = (right?: string): void => {
      boss.client.bring('team', boss.client.update('member', { site: 'team', user: 'ann', ...(right && { right }) }));
      server.settle();
    };
    setAnn('rw');
    return { certifier, boss, setAnn, ann: new Member(server, 'ann', { spaces: { ...more, team: 'ask' } }) };
  }

  it('name the present right, and end with it', () => {
    const { ann, setAnn } = team();
    setAnn('r');
    setAnn(undefined);
    ann.certify();
    const rights = ann.heard.flatMap((one) => (one.kind === 'certificate' ? [decodeCertificate(one.text).right] : []));
    expect(rights).toEqual(['rw', 'r']);
  });

  it('introduce nobody to a former member', () => {
    const { ann, boss, setAnn } = team();
    ann.say({ kind: 'present', space: TEAM, replicas: [] });
    setAnn(undefined);
    ann.say({ kind: 'present', space: TEAM, replicas: [] });
    boss.say({ kind: 'present', space: TEAM, replicas: [] });
    expect(boss.heard.filter(({ kind }) => kind === 'present')).toMatchObject([{ replicas: [] }]);
  });

  it.each([['few', {}], ['many', MANY]])('let the rule decide about a carried update, with %s rights in the token', (_, more) => {
    const { ann, boss, setAnn } = team(more);
    const carry = (): void => boss.carry(ann, ann.signed(ann.client.update('note', { id: 'n' })));
    carry();
    setAnn(undefined);
    carry();
    expect(boss.client.entries('team').filter(({ user }) => user === 'ann').map(({ outcome }) => outcome))
      .toEqual([{ kind: 'applied' }, { kind: 'rejected', code: 'forbidden' }]);
  });

  it('have no entry with `ask` as its right', () => {
    const { ann, certifier } = team();
    const { rights, replica, issuedAt } = decodeCertificate(ann.certificate.text);
    expect(JSON.parse(certifier.unseal(rights, `team ${replica} ${issuedAt}`) ?? '')).toEqual({ '\nteam': 'ask' });
  });
});
