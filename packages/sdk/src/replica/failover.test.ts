/**
 * A service may have several servers, of which only the leader accepts clients. These tests show
 * how a client finds the next leader.
 */
import { describe, expect, it } from 'vitest';
import { limits, type Fail, type ReplicaId, type Welcome } from '../protocol/index.js';
import { seededRandom } from './primitives/seeded-random.js';
import { Session } from './links/session.js';
import { Recorder } from './testing/recorder.js';

// reason: test data may use any text as an id.
const REPLICA = 'replica-1' as ReplicaId;
const WELCOME: Welcome = { kind: 'welcome', version: 2, replica: REPLICA, user: 'ann', features: [] };
const [A, B, C] = ['wss://a/sync', 'wss://b/sync', 'wss://c/sync'];
const NOT_LEADER: Fail = { kind: 'fail', code: 'not-leader', message: 'Elsewhere.', retryMs: 100 };

class Bench {
  readonly out = new Recorder();
  readonly session: Session;
  now = 0;
  isWaiting = false;
  isFetching = false;
  healthChanges = 0;
  /** The addresses of connection attempts since the last read. */
  #dialled: (string | undefined)[] = [];

  constructor(options: { addresses?: readonly string[]; hasToken?: boolean } = {}) {
    let last = 0;
    const { addresses = [A, B, C], hasToken = false } = options;
    // The random numbers are 0 while the addresses are shuffled, so their order stays.
    const random = seededRandom(3);
    let draws = 0;
    this.session = new Session({
      transport: 0, way: { name: 'wire', hasToken, addresses }, app: { name: 'calendar', version: 3 },
      replica: REPLICA, nextNumber: () => ++last, out: this.out,
      random: () => (draws++ < addresses.length ? 0 : random()),
      owner: {
        onLive: () => undefined, onDown: () => undefined, onReplicaRefused: () => undefined,
        refusalOf: () => undefined,
        onHealth: () => { this.healthChanges++; },
        isWaiting: () => this.isWaiting,
        isFetching: () => this.isFetching,
      },
    });
    this.session.hurry(0);
  }

  /** The addresses to which the session has tried to connect since the last call. */
  get dialled(): (string | undefined)[] {
    this.#collect();
    return this.#dialled.splice(0);
  }

  /** The link opens and is welcomed. */
  welcome(): this {
    this.session.linkOpened(this.now);
    this.session.onMessage(WELCOME, this.now);
    this.#collect();
    return this;
  }

  refuse(fail: Fail): this {
    this.session.linkOpened(this.now);
    this.session.onMessage(fail, this.now);
    return this;
  }

  cut(): this {
    this.session.cut('code 1006', this.now);
    return this;
  }

  /** Advances the time to the next deadline. Returns how long that took, ms. */
  wake(): number {
    const atMs = this.session.deadlineMs ?? this.now;
    const waitedMs = atMs - this.now;
    this.now = atMs;
    this.session.tick(atMs);
    return waitedMs;
  }

  /** Advances the time and calls `tick` at each deadline. */
  pass(ms: number): this {
    const end = this.now + ms;
    for (;;) {
      const atMs = this.session.deadlineMs;
      if (atMs === undefined || atMs > end) break;
      this.now = atMs;
      this.session.tick(atMs);
    }
    this.now = end;
    return this;
  }

  sent(): string[] {
    return this.#collect().flatMap((one) => (one.kind === 'send' ? [one.message.kind] : []));
  }

  #collect() {
    const asked = this.out.take();
    for (const one of asked) if (one.kind === 'connect') this.#dialled.push(one.address);
    return asked;
  }
}

/** A session that has been connected to the server A for a while. */
function settled(options: { hasToken?: boolean } = {}): Bench {
  const bench = new Bench(options);
  if (options.hasToken === true) giveToken(bench, 't1');
  bench.welcome();
  bench.now = limits.healthyMs;
  // With a token, the link has opened early, and `giveToken` has taken that output.
  expect(bench.dialled).toEqual(options.hasToken === true ? [] : [A]);
  expect(bench.session.health).toMatchObject({ state: 'live', address: A });
  return bench;
}

function giveToken(bench: Bench, token: string): void {
  bench.session.tokenFor(bench.out.takeOne('askToken').ask, token, bench.now);
}

describe('a client of a service with several servers', () => {
  it('follows a redirect at once', () => {
    const bench = new Bench();
    bench.refuse({ ...NOT_LEADER, redirect: C ?? '' });
    expect(bench.dialled).toEqual([A, C]);
    expect(bench.welcome().session.health).toEqual({ transport: 'wire', state: 'live', address: C });
  });

  it('tells the other servers that it was redirected in vain, until a connection works', () => {
    const bench = new Bench();
    const complaint = (): unknown => {
      bench.out.take();
      bench.session.linkOpened(bench.now);
      const { message } = bench.out.takeOne('send');
      return message.kind === 'hello' ? message.unreachable : message;
    };
    expect(complaint()).toBeUndefined();
    bench.refuse({ ...NOT_LEADER, redirect: B });
    expect(complaint()).toBeUndefined();
    bench.cut();
    expect(complaint()).toBe(B);
    bench.welcome().cut();
    expect(complaint()).toBeUndefined();
  });

  it('tries the next address at once when it loses its connection, and finds the leader without a pause', () => {
    const bench = settled();
    bench.cut();
    expect(bench.dialled).toEqual([B]);
    bench.refuse({ ...NOT_LEADER, redirect: C ?? '' });
    expect(bench.dialled).toEqual([C]);
    expect(bench.welcome().session.isLive).toBe(true);
    expect(bench.now).toBe(limits.healthyMs);
  });

  it('pauses briefly while there is no leader, and a little longer each time', () => {
    const bench = settled();
    bench.cut();
    const pauses: number[] = [];
    for (let round = 0; round < 5; round++) {
      while (bench.session.health.state !== 'waiting' && bench.session.link !== undefined) {
        bench.refuse(NOT_LEADER);
      }
      pauses.push(bench.wake());
    }
    expect(pauses[0]).toBeGreaterThanOrEqual(50);
    // The client adds up to a quarter, at random, to the pause that the server asks for.
    pauses.forEach((pauseMs, round) => expect(pauseMs)
      .toBeLessThanOrEqual(Math.max(125, limits.reconnectMsMin * limits.reconnectGrowth ** round)));
    expect(pauses[4]).toBeGreaterThan(pauses[0] ?? 0);
    // Each address once in a round, also the lost one, because it may be back.
    expect(bench.dialled.slice(0, 6)).toEqual([B, C, A, B, C, A]);
  });

  it('starts with short pauses at each failover, also when one follows soon after another', () => {
    const bench = settled();
    for (let failover = 0; failover < 8; failover++) {
      bench.cut();
      while (bench.session.link !== undefined) bench.refuse(NOT_LEADER);
      expect(bench.wake()).toBeLessThanOrEqual(125);
      bench.welcome();
      bench.now += limits.resumeMs;
    }
  });

  it('shows the state `resuming`, and no other, while it looks for the next leader', () => {
    const bench = settled();
    bench.cut();
    for (let i = 0; i < 20 && bench.now < limits.healthyMs + limits.resumeMs; i++) {
      expect(bench.session.health.state).toBe('resuming');
      if (bench.session.link === undefined) bench.wake();
      else bench.refuse(NOT_LEADER);
    }
    bench.pass(limits.resumeMs);
    const changes = bench.healthChanges;
    expect(bench.session.health.state).not.toBe('resuming');
    expect(changes).toBeGreaterThan(0);
  });

  it('no longer shows `resuming` when a lost connection was not replaced in time', () => {
    const bench = settled();
    bench.cut();
    bench.session.linkOpened(bench.now);
    const before = bench.healthChanges;
    // Nothing else happens: the link gets no answer to its greeting.
    bench.pass(limits.resumeMs - 1);
    expect(bench.healthChanges).toBe(before);
    bench.pass(1);
    expect(bench.healthChanges).toBeGreaterThan(before);
    expect(bench.session.health.state).toBe('connecting');
  });

  it('does not show `resuming` when it loses a connection that had only just begun', () => {
    const bench = new Bench();
    bench.welcome().cut();
    expect(bench.session.health.state).toBe('connecting');
  });

  it('uses the same token until it has tried all addresses, and then asks for a new one', () => {
    const bench = settled({ hasToken: true });
    bench.cut();
    giveToken(bench, 't2');
    bench.session.linkOpened(bench.now);
    expect(bench.out.take()).toMatchObject([
      { kind: 'connect', address: B }, { kind: 'send', message: { token: 't2' } },
    ]);
    bench.session.onMessage({ ...NOT_LEADER, redirect: C ?? '' }, bench.now);
    bench.session.linkOpened(bench.now);
    expect(bench.out.take()).toMatchObject([
      { kind: 'cut' }, { kind: 'connect', address: C }, { kind: 'send', message: { token: 't2' } },
    ]);
    bench.cut();
    bench.cut();
    bench.out.take();
    bench.wake();
    expect(bench.out.take()).toMatchObject([{ kind: 'askToken' }]);
  });

  it('soon notices that a server hangs if it waits for an answer, and connects to another server', () => {
    const bench = settled();
    bench.session.onMessage({ kind: 'pong' }, bench.now);
    bench.isWaiting = true;
    expect(bench.wake()).toBe(limits.suspectMs);
    expect(bench.sent()).toEqual(['ping']);
    expect(bench.wake()).toBe(limits.suspectAnswerMs);
    expect(bench.dialled).toEqual([B]);
    // The session ignores a redirect to A, because A gave no answer.
    bench.refuse({ ...NOT_LEADER, redirect: A ?? '' });
    expect(bench.dialled).toEqual([C]);
  });

  it('does not ping more often if it waits for nothing, or if there is no other address', () => {
    const idle = settled();
    idle.session.onMessage({ kind: 'pong' }, idle.now);
    expect(idle.wake()).toBe(limits.pingIntervalMs);
    const alone = new Bench({ addresses: [A ?? ''] });
    alone.welcome();
    alone.isWaiting = true;
    expect(alone.wake()).toBe(limits.pingIntervalMs);
  });

  it('gives servers more time to answer each time it has left a server that seemed to hang', () => {
    const bench = settled();
    bench.isWaiting = true;
    const times: number[] = [];
    for (let i = 0; i < 5; i++) {
      bench.session.onMessage({ kind: 'pong' }, bench.now);
      bench.wake();
      times.push(bench.wake());
      while (bench.session.link === undefined) bench.wake();
      bench.welcome();
    }
    expect(times).toEqual([1_500, 1_500, 3_000, 6_000, 12_000]);
  });

  it('gives servers only a short time to answer again after a connection has worked for long', () => {
    const bench = new Bench().welcome();
    bench.isWaiting = true;
    // The first two links soon hang. Then the third link delivers messages for a long time.
    for (let i = 0; i < 2; i++) {
      bench.wake();
      bench.wake();
      bench.welcome();
    }
    bench.now += limits.healthyMs;
    bench.session.onMessage({ kind: 'pong' }, bench.now);
    expect([bench.wake(), bench.wake()]).toEqual([limits.suspectMs, limits.suspectAnswerMs]);
  });

  it('gives a distant server four round trips to answer', () => {
    const bench = new Bench();
    bench.session.linkOpened(bench.now);
    bench.now = 900;
    bench.session.onMessage(WELCOME, bench.now);
    bench.isWaiting = true;
    expect([bench.wake(), bench.wake()]).toEqual([limits.suspectMs, 4 * 900]);
  });

  it('gives the next connections more time, too, after a slow answer, and less again after quick ones', () => {
    const bench = settled();
    bench.isWaiting = true;
    bench.session.onMessage({ kind: 'pong' }, bench.now);
    bench.wake();
    // A frame was on its way. The session notices it only when it is complete.
    bench.now += limits.suspectAnswerMs - 1;
    bench.session.onMessage({ kind: 'ack', received: 1 }, bench.now);
    bench.cut().welcome();
    const patienceMs = (): number => {
      bench.wake();
      const ms = (bench.session.deadlineMs ?? 0) - bench.now;
      bench.session.onMessage({ kind: 'pong' }, bench.now);
      return ms;
    };
    const [first = 0, second = 0, ...later] = Array.from({ length: 60 }, patienceMs);
    expect(first).toBe(4 * (limits.suspectAnswerMs - 1));
    expect(second).toBeLessThan(first);
    expect(later.at(-1)).toBe(limits.suspectAnswerMs);
  });

  it('gives a server more time while commits arrive, because nothing is heard of a long message before its end', () => {
    const bench = settled();
    bench.isWaiting = true;
    bench.isFetching = true;
    bench.session.onMessage({ kind: 'pong' }, bench.now);
    expect([bench.wake(), bench.wake()]).toEqual([limits.suspectMs, limits.pongTimeoutMs]);
    expect(bench.dialled).toEqual([B]);
  });

  it('does not take the server for slow when the client itself was suspended', () => {
    const bench = settled();
    bench.isWaiting = true;
    for (const isTickFirst of [true, false]) {
      bench.session.onMessage({ kind: 'pong' }, bench.now);
      expect(bench.wake()).toBe(limits.suspectMs);
      bench.now += 60_000;
      if (isTickFirst) bench.session.tick(bench.now);
    }
    bench.session.onMessage({ kind: 'ack', received: 1 }, bench.now);
    expect([bench.wake(), bench.wake()]).toEqual([limits.suspectMs, limits.suspectAnswerMs]);
  });

  it('gives the server one more chance to answer after the client itself was suspended', () => {
    const bench = settled();
    bench.isWaiting = true;
    bench.session.onMessage({ kind: 'pong' }, bench.now);
    bench.wake();
    const late = (ms: number): void => {
      bench.now = (bench.session.deadlineMs ?? 0) + ms;
      bench.session.tick(bench.now);
    };
    late(5_000);
    expect(bench.session.isLive).toBe(true);
    // The answer had arrived in time, but was handled after the tick.
    bench.session.onMessage({ kind: 'pong' }, bench.now);
    expect(bench.wake()).toBe(limits.suspectMs);
    late(5_000);
    late(5_000);
    expect(bench.dialled).toEqual([B]);
  });

  it('tries another address within three seconds after its server began to hang', () => {
    const bench = settled();
    bench.isWaiting = true;
    bench.session.onMessage({ kind: 'pong' }, bench.now);
    const from = bench.now;
    while (bench.dialled.length === 0) bench.wake();
    expect(bench.now - from).toBe(2_500);
  });

  it('waits after a refusal that every server of the service would give', () => {
    const bench = settled();
    bench.session.onMessage(
      { kind: 'fail', code: 'superseded', message: 'Newer.', retryMs: 2_000 }, bench.now);
    expect(bench.dialled).toEqual([]);
    expect(bench.session.link).toBeUndefined();
    bench.pass(2_500);
    expect(bench.dialled).toHaveLength(1);
  });

  it('tries the next server at once if one is busy, starting or stopping, whatever pause that one asks for', () => {
    const bench = new Bench();
    bench.refuse({ kind: 'fail', code: 'server-stopping', message: 'Later.', retryMs: 2_000 });
    bench.refuse({ kind: 'fail', code: 'server-starting', message: 'Later.', retryMs: 2_000 });
    bench.refuse({ ...NOT_LEADER, retryMs: 100 });
    expect(bench.dialled).toEqual([A, B, C]);
    expect(bench.wake()).toBeLessThanOrEqual(125);
  });

  it('does not try another address if it has ended the connection for a reason of its own', () => {
    const bench = settled();
    bench.session.rest('the disk has to catch up first', bench.now);
    expect(bench.dialled).toEqual([]);
    expect(bench.session.health.state).toBe('resuming');
  });

  it('follows a redirect of the server that it is connected to, when that one hands over the lead', () => {
    const bench = settled();
    bench.session.onMessage({ ...NOT_LEADER, redirect: B ?? '' }, bench.now);
    expect(bench.dialled).toEqual([B]);
    expect(bench.session.health.state).toBe('resuming');
    expect(bench.welcome().session.health).toMatchObject({ state: 'live', address: B });
  });
});
