import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createConnection, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { freePort } from '../../../../../test/shared/bench/free-ports.js';
import { bytesFrom, randomFor } from '../../../../../test/chance.js';
import type { Random } from '../../../../../test/shared/sim/world/random.js';
import { nodeChannels } from '../../cluster/node-links.js';
import { bufferedBytes, listen, nodeLinksLaws, stopped, type LinksBench, type LinksEnd } from '../../cluster/testing/node-links-laws.js';
import type { Logger } from '../process/log.js';
import { silentLogger } from '../process/log.js';
import { pulseCounter } from '../process/pulse-counter.js';
import { failAccept } from '../testing/accept-failure.js';
import { TestAuthority } from '../testing/test-certificates.js';
import { frameHeader, frameKind } from './frame.js';
import { nodeLinkLimits } from './limits.js';
import { NodeKeys } from './node-keys.js';
import { listenNodeLinks, type ListeningNodeLinks, type NodeLinksOptions, type NodeTrust } from './node-links.js';

const SECRET = 'a secret that all nodes of the tests share, long enough';
const LOOPBACK = '127.0.0.1';
const WAIT = { timeout: 20_000, interval: 5 };
const secretTrust: NodeTrust = { kind: 'secret', secret: SECRET };
const limits = { ...nodeLinkLimits, patienceMs: 50, pingMs: 100 };

let folder = '';
/** The nodes 'a' to 'd' of a bench get this port and the next three. */
let firstPort = 0;
beforeEach(async () => {
  firstPort = await freePort();
  folder = mkdtempSync(join(tmpdir(), 'oxbow-peers-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

nodeLinksLaws('TCP with a secret', () => bench(() => secretTrust));
nodeLinksLaws('mTLS', () => {
  const authority = new TestAuthority();
  return bench((name) => tlsTrust(authority, name));
});

/** A node keeps its port after a restart, as in a real configuration. */
function bench(trustOf: (name: string) => NodeTrust): LinksBench {
  const port = (name: string): number => firstPort + 'abcd'.indexOf(name);
  return {
    open: (node) => listenNodeLinks({
      node, host: LOOPBACK, port: port(node), trust: trustOf(node), logger: silentLogger, limits,
    }),
    address: (name) => `${LOOPBACK}:${port(name)}`,
    close: () => Promise.resolve(),
  };
}

function tlsTrust(
  authority: TestAuthority, file: string, issued = authority.issue(file), owner = file,
): NodeTrust {
  const path = (end: string): string => join(folder, `${file}.${end}`);
  const { cert, key } = issued;
  for (const [end, pem] of Object.entries({ ca: authority.ca, cert, key })) writeFileSync(path(end), pem);
  return { kind: 'tls', owner, files: { ca: path('ca'), cert: path('cert'), key: path('key') } };
}

let ends: LinksEnd[] = [];
let closers: (() => void)[] = [];
afterEach(async () => {
  for (const close of closers) close();
  for (const { links } of ends) await stopped(links);
  [ends, closers] = [[], []];
});

interface Node extends LinksEnd {
  readonly address: string;
}

async function node(name: string, more: Partial<NodeLinksOptions> = {}): Promise<Node> {
  const options = { node: name, host: LOOPBACK, port: 0, trust: secretTrust, logger: silentLogger, limits, ...more };
  const links: ListeningNodeLinks = await listenNodeLinks(options);
  const end = listen(links);
  ends.push(end);
  return { ...end, address: `${LOOPBACK}:${links.address.port}` };
}

const problems = ({ links }: LinksEnd): string[] =>
  links.states().flatMap(({ problem }) => (problem === undefined ? [] : [problem.code]));
const want = ({ links }: LinksEnd, name: string, address: string): void =>
  links.want(new Map([[name, address]]));

test('a connection that cannot be accepted is logged, and the next one is linked', async () => {
  const told: string[] = [];
  const logger: Logger = { log: (_level, event) => told.push(event) };
  const [a, b] = [await node('a', { logger }), await node('b')];
  const port = Number(a.address.split(':')[1]);
  for (let i = 0; i < 2; i++) await failAccept(port);
  expect(told.filter((event) => event === 'peer-accept-failed')).toHaveLength(2);
  want(b, 'a', a.address);
  await expect.poll(() => b.links.states().some(({ isUp }) => isUp), WAIT).toBe(true);
});

describe('the log of refusals', () => {
  let refusals: unknown[] = [];
  const logger: Logger = { log: (_level, event, { code }) => event === 'peer-refused' && refusals.push(code) };
  beforeEach(() => void (refusals = []));

  test('leaves out a node that hangs up because both nodes have dialled at the same time', async () => {
    const [a, b] = [await node('a'), await node('b', { logger })];
    const slow = await forward(b.address);
    slow.freeze();
    want(a, 'b', slow.address);
    await expect.poll(() => slow.sockets, WAIT).toBe(2 * a.links.states().length);
    want(b, 'a', a.address);
    await expect.poll(() => a.links.states().every(({ isUp }) => isUp), WAIT).toBe(true);
    slow.thaw();
    await expect.poll(() => slow.sockets, WAIT).toBe(0);
    // Once this refusal is logged, `b` has seen the earlier connections end.
    await talk(b.address, [Buffer.from('GET / HTTP/1.1\r\n\r\n')]);
    await expect.poll(() => refusals, WAIT).toEqual(['bad-frame']);
  });

  test('tells of a silent caller that is sent away to make room for others', async () => {
    const a = await node('a', { logger, limits: { ...limits, unprovenMax: 1 } });
    await Promise.race([talk(a.address, [], WAIT.timeout), talk(a.address, [], WAIT.timeout)]);
    expect(refusals).toEqual(['too-many-links']);
  });
});

describe.each(['a secret', 'mTLS'])('with %s, a pulse of the watchdog', (kind) => {
  test('reaches the linked node with the name of its sender, and leaves nothing in the log', async () => {
    const authority = new TestAuthority();
    const [busy, logged]: [string[], string[]] = [[], []];
    const open = async (name: string) => {
      const links = await listenNodeLinks({
        node: name, host: LOOPBACK, port: 0, limits,
        trust: kind === 'mTLS' ? tlsTrust(authority, name) : secretTrust,
        logger: { log: (_level, event) => logged.push(event) },
      });
      const ignore = (): void => undefined;
      links.start({ linked: ignore, frame: ignore, cut: ignore, busy: (from) => busy.push(`${name} hears ${from}`) });
      onTestFinished(() => stopped(links));
      return links;
    };
    const [a, b] = [await open('a'), await open('b')];
    // Only the node that knows the other's address can send pulses.
    a.want(new Map([['b', `${LOOPBACK}:${b.address.port}`]]));
    await expect.poll(() => (Atomics.notify(pulseCounter, 0), busy.length), WAIT).toBeGreaterThan(3);
    expect(new Set(busy)).toEqual(new Set(['b hears a']));
    expect(new Set(logged)).toEqual(new Set(['peer-linked']));
  });
});

test('a pulse with a ticket that no link has given ends its connection, and excuses nobody', async () => {
  const busy: string[] = [];
  const a = await listenNodeLinks({ node: 'a', host: LOOPBACK, port: 0, trust: secretTrust, logger: silentLogger, limits });
  onTestFinished(() => stopped(a));
  let isLinked = false;
  const ignore = (): void => undefined;
  a.start({ linked: (_, channel) => (isLinked ||= channel === 'control'), frame: ignore, cut: ignore, busy: (from) => busy.push(from) });
  want(await node('b'), 'a', `${LOOPBACK}:${a.address.port}`);
  await expect.poll(() => isLinked, WAIT).toBe(true);
  for (const bytes of [0, 16, 17]) {
    const socket = createConnection(a.address.port, LOOPBACK).resume();
    socket.write(Buffer.concat([frameHeader(frameKind.pulse, bytes), Buffer.alloc(bytes)]));
    await once(socket, 'close');
  }
  expect(busy).toEqual([]);
});

describe('with public keys in the addresses', () => {
  async function keyed(name: string): Promise<Node> {
    const keys = new NodeKeys();
    const made = await node(name, { trust: { kind: 'keys', keys } });
    return { ...made, address: keys.published(made.address) };
  }

  test('two nodes are linked as soon as each knows the address of the other', async () => {
    const [a, b] = [await keyed('a'), await keyed('b')];
    want(a, 'b', b.address);
    await expect.poll(() => problems(a), WAIT).toEqual(['peer-unlisted', 'peer-unlisted']);
    want(b, 'a', a.address);
    await expect.poll(() => b.links.states().map(({ isUp }) => isUp), WAIT).toEqual([true, true]);
  });

  test.each([
    ['has another key than the listed one', new NodeKeys().published('127.0.0.1:1')],
    ['is listed with a key that makes the shared key known', `${'A'.repeat(43)}@127.0.0.1:1`],
    ['is listed without a key', '127.0.0.1:1'],
  ])('a node is refused that %s', async (_, listed) => {
    const [a, b] = [await keyed('a'), await keyed('b')];
    want(b, 'a', listed);
    want(a, 'b', b.address);
    await expect.poll(() => problems(a), WAIT).toEqual(['peer-unlisted', 'peer-unlisted']);
    expect([a.told, b.told]).toEqual([[], []]);
  });
});

describe('a node is refused', () => {
  test('with another secret, and both nodes learn why', async () => {
    const [a, b] = [await node('a'), await node('b', { trust: { kind: 'secret', secret: `${SECRET}!` } })];
    want(a, 'b', b.address);
    want(b, 'a', a.address);
    await expect.poll(() => [problems(a), problems(b)], WAIT)
      .toEqual([['peer-unproven', 'peer-unproven'], ['peer-unproven', 'peer-unproven']]);
    expect([a.told, b.told]).toEqual([[], []]);
  });

  test('with a certificate of another authority', async () => {
    const a = await node('a', { trust: tlsTrust(new TestAuthority(), 'a') });
    const b = await node('b', { trust: tlsTrust(new TestAuthority(), 'b') });
    want(a, 'b', b.address);
    want(b, 'a', a.address);
    await expect.poll(() => problems(a)[0], WAIT).toBe('peer-unproven');
    expect([a.told, b.told]).toEqual([[], []]);
  });

  test('with a certificate for another node, while a certificate with only a common name is accepted', async () => {
    const authority = new TestAuthority();
    const a = await node('a', { trust: tlsTrust(authority, 'a') });
    const eve = await node('b', { trust: tlsTrust(authority, 'eve') });
    want(a, 'b', eve.address);
    await expect.poll(() => problems(a)[0], WAIT).toBe('peer-unproven');
    const sly = await node('c', { trust: tlsTrust(authority, 'sly', authority.issue('c', ['eve']), 'eve') });
    want(a, 'c', sly.address);
    await expect.poll(() => problems(a)[0], WAIT).toBe('peer-unproven');
    const plain = await node('d', { trust: tlsTrust(authority, 'plain', authority.issue('d', []), 'd') });
    want(a, 'd', plain.address);
    await expect.poll(() => a.isUp('d'), WAIT).toBe(true);
  });

  test('when only one of the two nodes uses TLS', async () => {
    const [a, b] = [await node('a', { trust: tlsTrust(new TestAuthority(), 'a') }), await node('b')];
    want(a, 'b', b.address);
    want(b, 'a', a.address);
    await expect.poll(() => problems(a).length > 0 && problems(b).length > 0, WAIT).toBe(true);
    expect([a.told, b.told]).toEqual([[], []]);
  });

  test('when it only repeats a recorded greeting of another node', async () => {
    const [a, b] = [await node('a'), await node('b')];
    const recorded: Buffer[] = [];
    const proxy = await forward(b.address, {
      seen: (bytes, connection) => connection === 1 && recorded.push(bytes),
    });
    want(a, 'b', proxy.address);
    await expect.poll(() => b.isUp('a'), WAIT).toBe(true);
    await stopped(a.links);
    await expect.poll(() => b.told.filter((line) => line.startsWith('cut')).length, WAIT).toBe(2);
    const told = b.told.length;
    const answer = await talk(b.address, recorded, WAIT.timeout);
    expect(answer).toContain('peer-unproven');
    expect(b.told.length).toBe(told);
  });

  test('when it has another name than the node that was expected at this address', async () => {
    const [a, c] = [await node('a'), await node('c')];
    want(a, 'b', c.address);
    await expect.poll(() => problems(a), WAIT).toEqual(['peer-misnamed', 'peer-misnamed']);
    expect(a.links.states()[0]?.problem?.message).toMatch(/'b' was dialled and 'c' answered/);
    expect(c.told).toEqual([]);
  });

  // Test with a smaller and with a greater name, because the node with the smaller name decides
  // which connection is used.
  for (const other of ['a', 'c']) {
    test(`when another process uses its name, and that process stays linked (to '${other}')`, async () => {
      const [a, b] = [await node(other), await node('b')];
      want(b, other, a.address);
      await expect.poll(() => a.isUp('b') && b.isUp(other), WAIT).toBe(true);
      const events: string[] = [];
      const namesake = await node('b', { logger: { log: (_level, event) => events.push(event) } });
      want(namesake, other, a.address);
      await expect.poll(() => problems(namesake), WAIT).toEqual(['peer-name-taken', 'peer-name-taken']);
      // The problem is logged once for each channel, however often the node tries, and no link ever
      // seems to open.
      await new Promise((later) => setTimeout(later, 500));
      expect([events, namesake.told]).toEqual([['peer-dial-failed', 'peer-dial-failed'], []]);
      expect(a.told).toHaveLength(2);
      expect(a.isUp('b')).toBe(true);
    });
  }

  test('on the channel for partitions, by a node that runs without them', async () => {
    const [a, b] = [await node('a', { channels: nodeChannels }), await node('b')];
    want(a, 'b', b.address);
    want(b, 'a', a.address);
    await expect.poll(() => a.isUp('b') && b.isUp('a'), WAIT).toBe(true);
    await expect.poll(() => problems(a), WAIT).toEqual(['peer-without-partitions']);
    expect(b.told.toSorted()).toEqual(['linked a bulk', 'linked a control']);
  });

  test('never on the channel for files, which is dialled only for a node that has announced it', async () => {
    const [a, b] = [await node('a'), await node('b')];
    const channels = (): string[] => a.links.states().map(({ channel }) => channel);
    want(a, 'b', b.address);
    expect(channels()).toEqual(['control', 'bulk']);
    a.links.wantFiles?.('b', true);
    await expect.poll(() => b.told, WAIT).toContain('linked a files');
    a.links.wantFiles?.('b', false);
    await stopped(b.links);
    await expect.poll(channels, WAIT).toEqual(['control', 'bulk']);
    ends.pop();
  });

  test('when it starts with a secret that is too short, or without its certificate files', async () => {
    await expect(async () => node('a', { trust: { kind: 'secret', secret: 'short' } }))
      .rejects.toMatchObject({ code: 'config-invalid' });
    const files = { ca: '/nowhere', cert: '/nowhere', key: '/nowhere' };
    await expect(async () => node('a', { trust: { kind: 'tls', files, owner: 'a' } }))
      .rejects.toMatchObject({ code: 'config-invalid' });
  });
});

test('a node refuses a certificate file that was issued for another node, at its start and later', async () => {
  const authority = new TestAuthority();
  await expect(async () => node('a', { trust: tlsTrust(authority, 'a', authority.issue('b')) }))
    .rejects.toMatchObject({ code: 'config-invalid', message: expect.stringMatching(/issued for 'b'.* is 'a'/) as string });
  const errors: unknown[] = [];
  const logger: Logger = { log: (level, _event, fields) => void (level === 'error' && errors.push(fields['error'])) };
  const a = await node('a', { trust: tlsTrust(authority, 'a'), logger });
  tlsTrust(authority, 'a', authority.issue('b'));
  // reason: `node` opens these links with `listenNodeLinks`, but its type is more general.
  (a.links as ListeningNodeLinks).reloadCertificates();
  expect(errors).toMatchObject([{ code: 'config-invalid', message: expect.stringContaining("issued for 'b'") as string }]);
});

test('a certificate that expires soon causes a warning, and an expired one is used only if there is no older one', async () => {
  const authority = new TestAuthority();
  const told: [string, unknown][] = [];
  const logger: Logger = { log: (_level, event, fields) => told.push([event, fields['error']]) };
  const soon = new Date(Date.now() + 5 * 24 * 3_600_000).toISOString().slice(2, 10).replaceAll('-', '');
  const a = await node('a', { trust: tlsTrust(authority, 'a', authority.issue('a', ['a'], soon)), logger });
  tlsTrust(authority, 'a', authority.issue('a', ['a'], '250101'));
  // reason: `node` opens these links with `listenNodeLinks`, but its type is more general.
  (a.links as ListeningNodeLinks).reloadCertificates();
  const over = { code: 'config-invalid', message: expect.stringMatching(/good from .* to Jan .* 2025/) as string };
  expect(told).toMatchObject([['peer-certificate-ends', undefined], ['peer-certificates-unusable', over]]);
  // A node starts with an expired certificate, because its clock may be wrong.
  await node('b', { trust: tlsTrust(authority, 'b', authority.issue('b', ['b'], '250101')), logger });
  expect(told.at(-1)).toEqual(['peer-certificate-ends', undefined]);
});

test('a link that is silent for too long is cut and opened again', async () => {
  const [a, b] = [await node('a'), await node('b')];
  const proxy = await forward(b.address);
  want(a, 'b', proxy.address);
  await expect.poll(() => a.isUp('b'), WAIT).toBe(true);
  proxy.freeze();
  await expect.poll(() => problems(a), WAIT).toContain('link-silent');
  proxy.thaw();
  await expect.poll(() => a.isUp('b') && b.isUp('a'), WAIT).toBe(true);
});

test('a node that stops reading uses little memory of the sender, and does not delay other nodes', async () => {
  const [a, b, c] = [await node('a', { limits: { ...limits, quietPeriodsMax: 1_000 } }), await node('b'), await node('c')];
  const proxy = await forward(b.address);
  a.links.want(new Map([['b', proxy.address], ['c', c.address]]));
  await expect.poll(() => a.isUp('b') && a.isUp('c'), WAIT).toBe(true);
  proxy.freeze();
  const frame = new Uint8Array(4 * 1024 * 1024);
  let taken = 0;
  for (let i = 0; i < 100; i++) taken += a.links.send('b', 'bulk', frame) ? 1 : 0;
  expect(taken).toBeLessThan(20);
  expect(bufferedBytes(a)).toBeLessThanOrEqual(limits.bufferedBytesMax.bulk);
  a.links.send('c', 'bulk', Buffer.from('still here'));
  await expect.poll(() => c.frames.length, WAIT).toBe(1);
});

test('after a reload, new links use the new certificate', async () => {
  const [old, rotated] = [new TestAuthority('old'), new TestAuthority('rotated')];
  const a = await node('a', { trust: tlsTrust(old, 'a') });
  const b = await node('b', { trust: tlsTrust(rotated, 'b') });
  want(a, 'b', b.address);
  await expect.poll(() => problems(a)[0], WAIT).toBe('peer-unproven');
  tlsTrust(rotated, 'a');
  // reason: `node` opens these links with `listenNodeLinks`, but its type is more general.
  (a.links as ListeningNodeLinks).reloadCertificates();
  await expect.poll(() => a.isUp('b'), WAIT).toBe(true);
});

test('if new certificate files cannot be used, the present certificates stay in use', async () => {
  const authority = new TestAuthority();
  const lines: string[] = [];
  const logger: Logger = { log: (level, event) => lines.push(`${level} ${event}`) };
  const a = await node('a', { trust: tlsTrust(authority, 'a'), logger });
  const b = await node('b', { trust: tlsTrust(authority, 'b') });
  writeFileSync(join(folder, 'a.key'), 'no key');
  // reason: `node` opens these links with `listenNodeLinks`, but its type is more general.
  (a.links as ListeningNodeLinks).reloadCertificates();
  expect(lines).toContain('error peer-certificates-unusable');
  want(b, 'a', a.address);
  await expect.poll(() => a.isUp('b'), WAIT).toBe(true);
});

test('random bytes that strangers send disturb no link, and no secret is logged', async () => {
  const lines: string[] = [];
  const logger: Logger = { log: (level, event, fields) => lines.push(JSON.stringify([level, event, fields])) };
  const [a, b] = [await node('a', { logger }), await node('b')];
  const recorded: Buffer[] = [];
  const proxy = await forward(a.address, { seen: (bytes) => recorded.push(bytes) });
  want(b, 'a', proxy.address);
  await expect.poll(() => a.isUp('b') && b.isUp('a'), WAIT).toBe(true);
  const greeting = Buffer.concat(recorded);
  const random = randomFor('noise');
  for (let round = 0; round < 20; round++) {
    await Promise.all(Array.from({ length: 10 }, () => talk(a.address, [noise(random, greeting)])));
  }
  expect(a.told).toHaveLength(2);
  b.links.send('a', 'control', Buffer.from('undisturbed'));
  await expect.poll(() => a.frames.length, WAIT).toBe(1);
  expect(lines.join()).not.toContain(SECRET);
});

describe('nodes can connect although strangers open many silent connections again and again', () => {
  const authority = new TestAuthority();
  const trusts = { secret: () => secretTrust, mTLS: (name: string) => tlsTrust(authority, name) };
  test.each(Object.entries(trusts))('%s', async (_kind, trustOf) => {
    const a = await node('a', { trust: trustOf('a'), limits: { ...limits, greetingMs: 60_000 } });
    const crowd = new Set<Socket>();
    const hold = (): void => {
      const socket = createConnection(Number(a.address.split(':')[1]), LOOPBACK);
      crowd.add(socket);
      socket.on('error', () => undefined);
      socket.on('close', () => crowd.delete(socket) && setTimeout(hold, 50));
    };
    for (let i = 0; i < 200; i++) hold();
    closers.push(() => {
      const sockets = [...crowd];
      crowd.clear();
      for (const socket of sockets) socket.destroy();
    });
    const b = await node('b', { trust: trustOf('b') });
    want(b, 'a', a.address);
    await expect.poll(() => a.isUp('b'), WAIT).toBe(true);
  });
});

/** Random bytes, or a real greeting with some bytes changed, cut off or doubled. */
function noise(random: Random, greeting: Buffer): Buffer {
  const size = random.int(0, 300);
  if (random.chance(0.3)) return bytesFrom(random, size);
  if (random.chance(0.2)) return Buffer.concat([frameHeader(frameKind.hello, size), bytesFrom(random, size)]);
  const bytes = Buffer.from(greeting.subarray(0, 1 + random.int(0, greeting.length)));
  for (let i = 0; i < 3; i++) bytes[random.int(0, bytes.length)] = random.int(0, 256);
  return random.chance(0.5) ? bytes : Buffer.concat([bytes, bytes]);
}

/**
 * Connects to the address and sends these bytes. Resolves with everything that came back until the
 * connection ended.
 */
function talk(address: string, said: readonly Buffer[], patienceMs = 200): Promise<string> {
  const socket = createConnection(Number(address.split(':')[1]), LOOPBACK);
  let heard = '';
  socket.on('data', (bytes) => (heard += bytes.toString('latin1')));
  socket.on('error', () => undefined);
  for (const bytes of said) socket.write(bytes);
  const patience = setTimeout(() => socket.destroy(), patienceMs);
  return new Promise((resolve) => socket.once('close', () => {
    clearTimeout(patience);
    resolve(heard);
  }));
}

interface Proxy {
  readonly address: string;
  /** How many sockets are open. Each connection has two. */
  readonly sockets: number;
  /** Stops reading and writing, but keeps the connections open. */
  freeze(): void;
  thaw(): void;
}

async function forward(address: string, watch: { seen?(bytes: Buffer, connection: number): void } = {}): Promise<Proxy> {
  const sockets = new Set<Socket>();
  let [isFrozen, connections] = [false, 0];
  const server: Server = createServer((near) => {
    const far = createConnection(Number(address.split(':')[1]), LOOPBACK);
    const connection = ++connections;
    for (const [from, to] of [[near, far], [far, near]] as const) {
      sockets.add(from);
      from.on('data', (bytes) => to.write(bytes));
      from.on('error', () => to.destroy());
      from.on('close', () => {
        sockets.delete(from);
        if (!isFrozen) to.destroy();
      });
      if (isFrozen) from.pause();
    }
    near.on('data', (bytes: Buffer) => watch.seen?.(bytes, connection));
    if (isFrozen) near.pause();
  });
  await new Promise<void>((resolve) => server.listen(0, LOOPBACK, resolve));
  closers.push(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  // reason: a TCP server that listens has an address with a port.
  const { port } = server.address() as { port: number };
  return {
    address: `${LOOPBACK}:${port}`,
    get sockets() {
      return sockets.size;
    },
    freeze() {
      isFrozen = true;
      for (const socket of sockets) socket.pause();
    },
    thaw() {
      isFrozen = false;
      for (const socket of sockets) socket.resume();
    },
  };
}
