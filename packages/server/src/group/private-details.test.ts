import { describe, expect, it } from 'vitest';
import { encodePeerMessage, signableKey } from '@oxbow/sdk/internal';
import { keyNamed, replicaWith, testCertifier } from './testing/test-certifier.js';
import { spaceOf, TestServer, type TestClient } from './testing/test-server.js';

const SECRET = 'limit-of-the-bank';
const framesTo = ({ server, link }: TestClient): string => server.frames.get(link)?.join('\n') ?? '';
const outcomesAt = (client: TestClient) => client.entries('team').map(({ outcome }) => outcome);
const borrow = (client: TestClient): void => {
  client.bring('team', client.update('borrow', null));
  client.server.settle();
};

function certified(server: TestServer, user: string): TestClient {
  const key = keyNamed(user);
  const replica = replicaWith(key);
  const client = server.client(replica, user);
  const signature = key.sign(signableKey({ app: 'test', replica, user }));
  client.sayText(encodePeerMessage({ kind: 'certify', key: key.publicKey, signature }));
  return client.open('team');
}

describe('the detail of a rejection', () => {
  const TOLD = { kind: 'rejected', code: 'no-credit', detail: { because: SECRET } };
  const UNTOLD = { kind: 'rejected', code: 'no-credit' };

  it('goes to all devices of the author, and other readers get only the code', () => {
    const server = new TestServer().start();
    const [ann, bob] = [server.client('r1', 'ann').open('team'), server.client('r2', 'bob').open('team')];
    borrow(ann);
    const restarted = server.restarted();
    const later = ['ann', 'bob'].map((user) => restarted.client(`r-${user}`, user).open('team'));
    expect([ann, bob, ...later].map(outcomesAt)).toEqual([[TOLD], [UNTOLD], [TOLD], [UNTOLD]]);
  });

  it('is kept for an author who is offline, in a row that others get without it', () => {
    const server = new TestServer({ limits: { keptEntriesMax: 6 } }).start();
    const [ann, bob] = [server.client('r1', 'ann').open('team'), server.client('r2', 'bob').open('team')];
    borrow(ann);
    for (let i = 0; i < 12; i++) {
      bob.bring('team', bob.update('add', { id: 'c', by: 1 }));
      server.settle();
    }
    const rowsAt = (client: TestClient) => client.entries('team').flatMap(({ effects }) => effects)
      .flatMap(({ row }) => (row?.['code'] === undefined ? [] : [row['detail']]));
    expect([rowsAt(ann), rowsAt(bob)]).toEqual([[TOLD.detail], [undefined]]);
    const [annLater, bobLater] = ['ann', 'bob'].map((user) => {
      const client = server.client(`r-${user}`, user).open('team');
      const csn = client.all('transfer')[0]?.csn ?? 0;
      client.say({ kind: 'have', space: spaceOf('team'), csn, hashes: [] });
      server.settle();
      return framesTo(client);
    });
    expect(annLater).toContain(SECRET);
    expect(bobLater).toContain('no-credit');
    expect(bobLater).not.toContain(SECRET);
  });

  it('is in no signed commit, although the author gets a signature to pass the commit on', () => {
    const server = new TestServer({ certifier: testCertifier() }).start();
    const [ann, bob] = [certified(server, 'ann'), certified(server, 'bob')];
    borrow(ann);
    ann.sayText(encodePeerMessage({ kind: 'unsigned', space: spaceOf('team'), csn: 0 }));
    const signedFor = ({ link }: TestClient) =>
      server.certified.get(link)?.flatMap((message) => ('entries' in message ? message.entries : []));
    expect([ann, bob].map(outcomesAt)).toEqual([[TOLD], [UNTOLD]]);
    const [signed] = signedFor(bob) ?? [];
    expect(signedFor(ann)).toEqual([signed, signed]);
    expect(signed?.text).not.toContain(SECRET);
  });

  it('is kept from certified readers even if the mutation has no server rules', () => {
    const server = new TestServer({ certifier: testCertifier() }).start();
    const [ann, bob] = [certified(server, 'ann'), certified(server, 'bob')];
    ann.bring('team', ...['a', 'b'].map((id) => ann.update('book', { id, room: 'red', hour: 9 })));
    server.settle();
    expect(outcomesAt(ann)[1]).toMatchObject({ code: 'room-taken', detail: { room: 'red' } });
    expect(outcomesAt(bob)[1]).toEqual({ kind: 'rejected', code: 'room-taken' });
  });
});

describe('the arguments of an update', () => {
  const ARGS = { id: 'c', by: 1, pin: 'never-stored' };
  const argsAt = (client: TestClient) => client.entries('team').map(({ body }) => body?.args);
  const add = (client: TestClient): void => {
    client.bring('team', client.update('add', ARGS));
    client.server.settle();
  };

  it("stay in the log and go to the author's other devices, but to no other user", () => {
    const server = new TestServer().start();
    const ann = server.client('r1', 'ann').open('team');
    const live = [server.client('r2', 'ann').open('team'), server.client('r3', 'bob').open('team')];
    add(ann);
    const restarted = server.restarted();
    const later = ['ann', 'bob'].map((user) => restarted.client(`r-${user}`, user).open('team'));
    expect([...live, ...later].map(argsAt)).toEqual([[ARGS], [null], [ARGS], [null]]);
  });

  it("don't go from one anonymous visitor to another", () => {
    const server = new TestServer().start();
    const author = server.client('r1', 'guest', { user: null }).open('team');
    const otherTab = server.client('r1_1', 'guest', { user: null }).open('team');
    const stranger = server.client('r2', 'guest', { user: null }).open('team');
    add(author);
    borrow(author);
    expect(framesTo(author)).toContain(SECRET);
    expect(argsAt(otherTab)[0]).toEqual(ARGS);
    expect(argsAt(stranger)).toEqual([null, null]);
    expect(framesTo(stranger)).not.toContain(SECRET);
  });

  it('are in no signed commit, and all readers get the same signature', () => {
    const server = new TestServer({ certifier: testCertifier() }).start();
    const [ann, bob] = [certified(server, 'ann'), certified(server, 'bob')];
    add(ann);
    const signedFor = ({ link }: TestClient) =>
      server.certified.get(link)?.flatMap((message) => ('entries' in message ? message.entries : []));
    expect(signedFor(bob)).toHaveLength(1);
    expect(signedFor(ann)).toEqual(signedFor(bob));
    expect(framesTo(bob) + JSON.stringify(signedFor(bob))).not.toContain(ARGS.pin);
  });

  it('cannot be guessed from their hash in the commit of a retry', () => {
    const server = new TestServer().start();
    const [ann, bob] = [server.client('r1', 'ann').open('team'), server.client('r2', 'bob').open('team')];
    const retries = { replica: ann.replica, seq: 9, at: 1, argsHash: 4_711 };
    ann.bring('team', ann.update('add', ARGS, { needs: { policy: 'reject', seqs: {}, retries } }));
    server.settle();
    expect(bob.entries('team')[0]?.body?.needs?.retries).toEqual({ ...retries, argsHash: 0 });
  });
});

describe('the stored detail of a rejection in a space that was deleted before', () => {
  /** Ann's first tab has written before the deletion. */
  function afterDeletion(): TestServer {
    const server = new TestServer({ limits: { keptEntriesMax: 6 } }).start();
    const first = server.client('r1', 'ann').open('team');
    first.bring('team', first.update('add', { id: 'c', by: 1 }));
    server.settle();
    server.machine.erase(spaceOf('team'), 'space', 1, server.now);
    server.settle();
    return server;
  }

  function write(client: TestClient, name: string, args: unknown, seq = 1): void {
    const { server, replica } = client;
    const context = { csn: client.all('opened')[0]?.summary.csn ?? 0, vector: {} };
    const stamp = { id: { replica, seq }, lamport: seq, at: server.now, context };
    client.bring('team', client.update(name, args, stamp));
    server.settle();
  }

  /** Trims the commits so far, and returns the users whose full download has the detail. */
  function readersOfDetail(server: TestServer): string[] {
    const cal = server.client('r3', 'cal').open('team');
    for (let seq = 1; seq <= 12; seq++) write(cal, 'add', { id: 'c', by: 1 }, seq);
    return ['ann', 'bob'].filter((user) => {
      const client = server.client(`r-${user}`, user).open('team');
      const csn = client.all('transfer')[0]?.csn ?? 0;
      client.say({ kind: 'have', space: spaceOf('team'), csn, hashes: [] });
      server.settle();
      return framesTo(client).includes(SECRET);
    });
  }

  it('reaches an author who has written with a new tab', () => {
    const server = afterDeletion();
    write(server.client('r1_1', 'ann').open('team'), 'borrow', null);
    expect(readersOfDetail(server)).toEqual(['ann']);
    expect(readersOfDetail(server.restarted())).toEqual(['ann']);
  });

  it('does not reach another user who has written with a tab of the same browser', () => {
    const server = afterDeletion();
    write(server.client('r1_1', 'bob').open('team'), 'add', { id: 'c', by: 1 });
    write(server.client('r1', 'ann').open('team'), 'borrow', null, 2);
    expect(readersOfDetail(server)).toEqual(['ann']);
  });
});

describe('the arguments of an update over several spaces', () => {
  it('are neither stored nor sent with its commit, whether it is applied or rejected', () => {
    const server = new TestServer().start();
    const ann = server.client('r1', 'ann', { spaces: { team: 'rw', 'home/bob': 'w' } }).open('team');
    const blow = (to: string) => ann.update('blowInto', { to, rows: 1, chars: 1, char: 'for-that-space' });
    ann.bring('team', blow('home/bob'), blow('home/cal'));
    server.settle();
    const reader = server.client('r2', 'dan').open('team');
    expect(outcomesAt(reader).map(({ kind }) => kind)).toEqual(['applied', 'rejected']);
    expect(framesTo(reader)).not.toContain('for-that-space');
    expect(JSON.stringify(server.store.stored(spaceOf('team')))).not.toContain('for-that-space');
  });
});
