/**
 * Chooses between a WebSocket and HTTP for each link. A browser doesn't tell why a socket has
 * failed, so no rule can tell a proxy from a missing network. Instead, HTTP is tried whenever the
 * socket fails or is late. If the server is out of reach, both fail. On a weak network sockets fail
 * or are late too, but load faster, so HTTP wins only after the socket has had a fair chance. A
 * link over HTTP ends as soon as a socket works (until-socket-works.ts).
 *
 * This code has no I/O of its own, so tests run it in virtual time.
 */
import * as limits from '../../protocol/data/limits.js';
import type { Clock } from '../clock.js';
import type { Link, LinkEvents } from './transport.js';

/** Like `Transport.connect`. */
export type Connect = (events: LinkEvents, address: string) => () => void;

/**
 * Also calls `socketWorks` just before it ends a link in favour of a socket. `areSocketsMute`: HTTP
 * goes first, because sockets open and then fall silent.
 */
export type ConnectOverHttp = (
  events: LinkEvents, address: string, socketWorks: () => void, areSocketsMute: boolean,
) => () => void;

/** A socket needs TCP, TLS and the upgrade, while a request may find an open connection. */
const SOCKET_ROUND_TRIPS = 4;
/** HTTP waits for a socket only this long, because the attempt and the hello have deadlines. */
const RACE_MS_MAX = 3 * limits.socketPatienceMs;
/** A link that carries this much makes progress with any download. */
const PROGRESS_CHARS = 40_000;

export function withFallback(socket: Connect, http: ConnectOverHttp, clock: Clock): Connect {
  /**
   * How many sockets in a row have left their hello unanswered, or were given up for their silence.
   * Some firewalls let a socket open, and swallow its frames in one direction or in both.
   */
  let muteSockets = 0;
  /** There is no race after a socket has passed its test, or HTTP has left a hello unanswered. */
  let mayRace = true;
  /** The way on which the server has last answered. */
  let lastWay: ConnectOverHttp | undefined;

  return (events, address) => {
    /** The attempts that are under way, or the one that has opened. */
    const attempts = new Map<ConnectOverHttp, () => void>();
    const muteBefore = muteSockets;
    const areSocketsMute = muteBefore > 1;
    const untried = areSocketsMute ? [http, socket] : [socket, http];
    const isRace = mayRace && !areSocketsMute;
    const startMs = clock.now();
    mayRace = true;
    muteSockets = Math.min(muteSockets, 1);
    let socketStartMs = startMs;
    let failure: string | undefined;
    /** Set while a link over HTTP is open, and waits for the socket. */
    let useHttp: (() => void) | undefined;

    const abandon = (except?: ConnectOverHttp): void => {
      untried.length = 0;
      useHttp = undefined;
      stopTimer?.();
      for (const [way, stop] of attempts) if (way !== except && attempts.delete(way)) stop();
    };
    const tryNext = (way = untried.shift()): void => {
      if (way === undefined) return;
      const triedMs = clock.now();
      if (way === socket) socketStartMs = triedMs;
      let isUsed = false;
      let heardMs: number | undefined;
      let heardChars = 0;
      const fellSilent = (): void => {
        // If a download stops with everything else, or HTTP falls silent too, the network has gone.
        const isOutage = heardMs !== undefined && (way === http
          || (heardChars >= PROGRESS_CHARS && clock.now() - heardMs > limits.quietPingMs));
        if (isOutage) muteSockets = 0;
        else if (way === socket) muteSockets = muteBefore + 1;
      };
      const use = (link: Link): void => {
        abandon(way);
        failure = undefined;
        isUsed = true;
        events.opened({
          ...link,
          fellSilent,
          send(frame) {
            if (heardMs === undefined) {
              fellSilent();
              mayRace = way === socket;
            }
            link.send(frame);
          },
        });
      };
      attempts.set(way, way({
        opened(link) {
          if (way === socket || areSocketsMute) return use(link);
          // Sockets have worked, so this one may have failed just before the server came back.
          if (lastWay === socket && !attempts.has(socket)) tryNext(socket);
          if (!attempts.has(socket)) return use(link);
          const nowMs = clock.now();
          const fairMs = socketStartMs + SOCKET_ROUND_TRIPS * (nowMs - triedMs);
          const waitMs = Math.min(fairMs, startMs + RACE_MS_MAX) - nowMs;
          useHttp = () => use(link);
          stopTimer?.();
          stopTimer = clock.after(Math.max(0, waitMs), useHttp);
        },
        received(frame) {
          if (!isUsed) return;
          if (heardMs === undefined) {
            mayRace = true;
            lastWay = way;
            muteSockets = muteBefore;
          }
          if (way === socket) muteSockets = 0;
          heardMs = clock.now();
          heardChars += frame.length;
          events.received(frame);
        },
        closed(reason) {
          attempts.delete(way);
          // A reason that the server itself has given says all.
          failure = failure === undefined || reason.startsWith('code 4') ? reason : `${failure}; ${reason}`;
          if (useHttp !== undefined) {
            if (way === socket) return useHttp();
            useHttp = undefined;
            stopTimer?.();
          }
          tryNext();
          if (attempts.size > 0) return;
          abandon();
          events.closed(failure);
        },
      }, address, () => {
        mayRace = false;
        muteSockets = Math.min(muteSockets, 1);
      }, areSocketsMute));
    };

    // Waiting for a socket that hangs would show as offline whenever a link over HTTP is replaced.
    const patienceMs = lastWay === http ? 0 : limits.socketPatienceMs;
    let stopTimer = isRace ? clock.after(patienceMs, () => tryNext()) : undefined;
    tryNext();
    return () => abandon();
  };
}
