/**
 * Chooses between a WebSocket and HTTP for each link. A browser doesn't tell why a socket has
 * failed, so no rule can tell a proxy from a missing network. Instead, HTTP is tried whenever the
 * socket fails or is late, and the first to open carries the link. If the server is out of reach,
 * both fail. A link over HTTP ends as soon as a socket works (until-socket-works.ts).
 *
 * This code has no I/O of its own, so tests run it in virtual time.
 */
import * as limits from '../../protocol/data/limits.js';
import type { Clock } from '../clock.js';
import type { LinkEvents } from './transport.js';

/** Like `Transport.connect`. */
export type Connect = (events: LinkEvents, address: string) => () => void;

/**
 * Also calls `socketWorks` just before it ends a link in favour of a socket. `areSocketsMute`: HTTP
 * goes first, because sockets open and then fall silent.
 */
export type ConnectOverHttp = (
  events: LinkEvents, address: string, socketWorks: () => void, areSocketsMute: boolean,
) => () => void;

export function withFallback(socket: Connect, http: ConnectOverHttp, clock: Clock): Connect {
  /**
   * How many sockets in a row have left their hello unanswered, or were given up for their silence.
   * Some firewalls let a socket open, and swallow its frames in one direction or in both.
   */
  let muteSockets = 0;
  /**
   * On a slow network HTTP opens sooner, and would win against a working socket for ever. So there
   * is no race after a socket has passed its test, or HTTP has left a hello unanswered.
   */
  let mayRace = true;

  return (events, address) => {
    /** The attempts that are under way, or the one that has opened. */
    const attempts = new Map<ConnectOverHttp, () => void>();
    const muteBefore = muteSockets;
    const areSocketsMute = muteBefore > 1;
    const untried = areSocketsMute ? [http, socket] : [socket, http];
    const isRace = mayRace && !areSocketsMute;
    mayRace = true;
    muteSockets = Math.min(muteSockets, 1);
    let failure: string | undefined;

    const abandon = (except?: ConnectOverHttp): void => {
      untried.length = 0;
      stopTimer?.();
      for (const [way, stop] of attempts) if (way !== except && attempts.delete(way)) stop();
    };
    const tryNext = (): void => {
      const way = untried.shift();
      if (way === undefined) return;
      let isHeard = false;
      const fellSilent = (): void => {
        if (way === socket) muteSockets = muteBefore + 1;
      };
      attempts.set(way, way({
        opened(link) {
          abandon(way);
          failure = undefined;
          events.opened({
            ...link,
            fellSilent,
            send(frame) {
              if (!isHeard) {
                fellSilent();
                mayRace = way === socket;
              }
              link.send(frame);
            },
          });
        },
        received(frame) {
          if (way === socket) muteSockets = 0;
          if (!isHeard) mayRace = true;
          isHeard = true;
          events.received(frame);
        },
        closed(reason) {
          attempts.delete(way);
          // A reason that the server itself has given says all.
          failure = failure === undefined || reason.startsWith('code 4') ? reason : `${failure}; ${reason}`;
          tryNext();
          if (attempts.size > 0) return;
          abandon();
          events.closed(failure);
        },
      }, address, () => {
        mayRace = false;
      }, areSocketsMute));
    };

    const stopTimer = isRace ? clock.after(limits.socketPatienceMs, tryNext) : undefined;
    tryNext();
    return () => abandon();
  };
}
