import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import * as limits from '../../protocol/data/limits.js';
import { encodeMessage } from '../../protocol/index.js';
import { seededRandom } from '../../replica/primitives/seeded-random.js';
import { systemClock } from '../system-clock.js';
import { withFallback, type Connect } from './fallback.js';
import type { Link } from './transport.js';
import { untilSocketWorks } from './until-socket-works.js';

const BEHAVIOURS = ['works', 'slow', 'refused', 'hangs', 'mute'] as const;
/** `only greets` answers the first frame, and `fades` the first two, as a probe needs. */
type Behaviour = typeof BEHAVIOURS[number] | 'only greets' | 'fades';
/** Enough for a probe that hangs, the longest pause, and two mute sockets. */
const SETTLED_MS = 3 * limits.socketProbeMsMax;
const ANSWERS: Partial<Record<Behaviour, number>> = { 'mute': 0, 'only greets': 1, 'fades': 2 };
const PONG = encodeMessage({ kind: 'pong' });
const LATE = encodeMessage({ kind: 'fail', code: 'hello-timeout', message: 'No hello.' });

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** One kind of link. An open link answers frames, and ends if its network stops working. */
function wire(via: 'websocket' | 'http') {
  const state = { behaviour: 'works' as Behaviour, attempts: 0, open: new Set<() => void>(), openMs: 50, answer: PONG };
  const connect: Connect = (events) => {
    const { behaviour } = state;
    state.attempts++;
    const later = (delayMs: number, task: () => void) => setTimeout(() => state.open.has(end) && task(), delayMs);
    const end = (): void => void later(1, () => state.open.delete(end) && events.closed(via));
    state.open.add(end);
    let answers = ANSWERS[behaviour] ?? Infinity;
    const link: Link = {
      via, close: end, send: () => answers-- > 0 && later(50, () => events.received(state.answer)),
    };
    if (behaviour === 'mute' && via === 'websocket') later(limits.helloTimeoutMs, () => events.received(LATE));
    if (behaviour === 'refused') end();
    else if (behaviour !== 'hangs') later(behaviour === 'slow' ? 2 * limits.socketPatienceMs : state.openMs, () => events.opened(link));
    return () => state.open.delete(end);
  };
  const become = (behaviour: Behaviour): void => {
    state.behaviour = behaviour;
    if (behaviour !== 'works') for (const end of state.open) end();
  };
  return { state, connect, become };
}

/** Keeps a link up as a session does, and checks the order of each attempt's events. */
function client() {
  const socket = wire('websocket');
  const http = wire('http');
  const connect = withFallback(socket.connect, untilSocketWorks(http.connect, socket.connect, systemClock), systemClock);
  const seen: { via?: string | undefined; attempts: number; stop?: () => void } = { attempts: 0 };
  const attempt = (): void => {
    let link: Link | undefined;
    let isOver = false;
    seen.attempts++;
    const again = (): void => {
      seen.stop?.();
      const pause = setTimeout(attempt, 1_000);
      seen.stop = () => clearTimeout(pause);
    };
    const giveUp = (): void => {
      link?.fellSilent?.();
      again();
    };
    let deadline = setTimeout(giveUp, limits.connectTimeoutMs);
    const abandon = connect({
      opened(opened) {
        expect([isOver, link]).toEqual([false, undefined]);
        clearTimeout(deadline);
        deadline = setTimeout(giveUp, limits.helloTimeoutMs);
        (link = opened).send('hello');
      },
      received(frame) {
        expect(isOver).toBe(false);
        if (frame === LATE) return giveUp();
        clearTimeout(deadline);
        seen.via = link?.via;
        deadline = setTimeout(() => {
          deadline = setTimeout(giveUp, limits.pongTimeoutMs);
          link?.send(encodeMessage({ kind: 'ping' }));
        }, limits.pingIntervalMs);
      },
      closed() {
        expect(isOver).toBe(false);
        again();
      },
    }, 'wss://a.example/sync');
    seen.stop = () => {
      isOver = true;
      seen.via = undefined;
      clearTimeout(deadline);
      abandon();
    };
  };
  return { socket, http, seen, start: attempt };
}

describe('the choice between a socket and HTTP', () => {
  it('never tries HTTP while sockets work', () => {
    const { socket, http, seen, start } = client();
    start();
    vi.advanceTimersByTime(SETTLED_MS);
    for (const end of socket.state.open) end();
    vi.advanceTimersByTime(SETTLED_MS);
    expect([seen.via, http.state.attempts]).toEqual(['websocket', 0]);
  });

  it('leaves HTTP within seconds if the socket has failed only because the server was starting', () => {
    const { socket, seen, start } = client();
    socket.become('refused');
    start();
    vi.advanceTimersByTime(200);
    socket.become('works');
    expect(seen.via).toBe('http');
    vi.advanceTimersByTime(6_000);
    expect(seen.via).toBe('websocket');
  });

  it('spends ever less time on sockets that answer at first and then fall silent', () => {
    const { socket, seen, start } = client();
    socket.become('refused');
    start();
    vi.advanceTimersByTime(1_000);
    socket.become('fades');
    const secondsOnHttp = (seconds: number): number => Array.from({ length: seconds })
      .filter(() => vi.advanceTimersByTime(1_000) && seen.via === 'http').length;
    expect(secondsOnHttp(120)).toBeGreaterThan(15);
    secondsOnHttp(600);
    // One silent socket costs half a minute in every ten.
    expect(secondsOnHttp(3_600)).toBeGreaterThan(0.9 * 3_600);
    socket.become('works');
    secondsOnHttp(660);
    expect(seen.via).toBe('websocket');
  });

  it.each(['mute', 'only greets'] as const)('turns to HTTP and stays there if each socket is "%s"', (behaviour) => {
    const { socket, http, seen, start } = client();
    socket.become(behaviour);
    start();
    vi.advanceTimersByTime(10 * SETTLED_MS);
    expect([seen.via, seen.attempts, http.state.attempts]).toEqual(['http', 3, 1]);
  });

  it('waits for a slow socket if HTTP has opened sooner and then carried nothing', () => {
    const { socket, http, seen, start } = client();
    socket.become('slow');
    http.become('mute');
    start();
    vi.advanceTimersByTime(1.5 * limits.socketPatienceMs);
    // This is how a link ends behind a load balancer without sticky routing.
    http.become('mute');
    vi.advanceTimersByTime(3 * limits.socketPatienceMs);
    expect([seen.via, seen.attempts]).toEqual(['websocket', 2]);
  });

  it('waits for a socket that is late only because the network is slow', () => {
    const { socket, http, seen, start } = client();
    const roundTripMs = 2_000;
    socket.state.openMs = 3 * roundTripMs;
    http.state.openMs = roundTripMs;
    start();
    vi.advanceTimersByTime(socket.state.openMs + 100);
    expect([seen.via, seen.attempts, http.state.open.size]).toEqual(['websocket', 1, 0]);
  });

  it('tries a socket again if sockets have worked, and only HTTP finds that the network is back', () => {
    const { socket, seen, start } = client();
    start();
    vi.advanceTimersByTime(1_000);
    socket.become('refused');
    vi.advanceTimersByTime(1_010);
    expect(socket.state.attempts).toBe(2);
    socket.become('works');
    vi.advanceTimersByTime(200);
    expect([seen.via, seen.attempts]).toEqual(['websocket', 2]);
  });

  it('stays with sockets that carry a download from one tunnel to the next', () => {
    const { socket, http, seen, start } = client();
    socket.become('only greets');
    socket.state.answer = 'a'.repeat(50_000);
    start();
    vi.advanceTimersByTime(SETTLED_MS);
    expect(seen.attempts).toBeGreaterThan(3);
    expect(http.state.attempts).toBe(0);
  });

  it('no longer blames sockets for their silence if HTTP falls silent too', () => {
    const { socket, http, seen, start } = client();
    socket.become('only greets');
    http.become('only greets');
    start();
    while (seen.via !== 'http') vi.advanceTimersByTime(100);
    while (seen.via === 'http') vi.advanceTimersByTime(100);
    vi.advanceTimersByTime(2_000);
    expect(seen.via).toBe('websocket');
  });

  it.each(['hangs', 'mute'] as const)('replaces a link over HTTP before it shows as offline, if each socket "%s"', (behaviour) => {
    const { socket, seen, start } = client();
    socket.become(behaviour);
    start();
    for (let renewal = 0; renewal < 3; renewal++) {
      vi.advanceTimersByTime(SETTLED_MS);
      seen.stop?.();
      start();
      vi.advanceTimersByTime(limits.resumeMs / 4);
      expect(seen.via).toBe('http');
    }
  });

  it('stays with sockets after one of them has fallen silent', () => {
    const { socket, http, seen, start } = client();
    socket.become('fades');
    start();
    vi.advanceTimersByTime(1_000);
    socket.become('works');
    vi.advanceTimersByTime(SETTLED_MS);
    expect([seen.via, socket.state.attempts, http.state.attempts]).toEqual(['websocket', 2, 0]);
  });

  it('settles on the best link after any changes of the network, and leaves nothing open', () => {
    for (let seed = 1; seed <= 100; seed++) {
      const random = seededRandom(seed);
      const pick = (): Behaviour => BEHAVIOURS[Math.floor(random() * BEHAVIOURS.length)] ?? 'works';
      const carries = ({ state }: ReturnType<typeof wire>): boolean => ['works', 'slow'].includes(state.behaviour);
      const { socket, http, seen, start } = client();
      start();
      for (let change = 0; change < 6; change++) {
        vi.advanceTimersByTime(random() ** 3 * SETTLED_MS);
        socket.become(pick());
        http.become(pick());
      }
      vi.advanceTimersByTime(SETTLED_MS);
      const { attempts } = seen;
      vi.advanceTimersByTime(SETTLED_MS);
      const best = carries(socket) ? 'websocket' : carries(http) ? 'http' : undefined;
      const world = `seed ${seed}: socket ${socket.state.behaviour}, HTTP ${http.state.behaviour}`;
      expect(seen.via, world).toBe(best);
      if (best !== undefined) expect(seen.attempts, world).toBe(attempts);
      seen.stop?.();
      vi.advanceTimersByTime(limits.connectTimeoutMs);
      expect([socket.state.open.size, http.state.open.size, vi.getTimerCount()], world).toEqual([0, 0, 0]);
    }
  });
});
