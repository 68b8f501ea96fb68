/**
 * Ends a link over HTTP as soon as a WebSocket to the same address works, so that the session
 * connects again with one. The client may have left the network that blocks sockets, or its socket
 * may have failed only because the server was just starting.
 */
import * as limits from '../../protocol/data/limits.js';
import { encodeMessage } from '../../protocol/index.js';
import type { Clock } from '../clock.js';
import type { Connect, ConnectOverHttp } from './fallback.js';
import type { Link, LinkEvents } from './transport.js';

/** Only a link that has been live for `resumeMs` is replaced without showing as offline. */
const STAY_MS_MIN = 2 * limits.resumeMs;
/** The longest time on HTTP before the first test. A socket that lasts as long is trusted. */
const STAY_MS_MAX = 600_000;
const STAY_GROWTH = 4;
/** A session needs more than its first frame to get through. */
const PROBE_PINGS = 2;

export function untilSocketWorks(http: Connect, socket: Connect, clock: Clock): ConnectOverHttp {
  /** When a link last made way for a socket, and how long it had waited before its first test. */
  let left = { atMs: -Infinity, stayMs: 0 };
  return (events, address, socketWorks, areSocketsMute) => {
    let stopProbing: (() => void) | undefined;
    const abandon = http({
      opened(link) {
        // A socket can pass the test and then fall silent. Each such return costs the user a wait.
        const wasMisled = areSocketsMute && clock.now() - left.atMs < STAY_MS_MAX;
        const stayMs = wasMisled ? Math.min(STAY_GROWTH * left.stayMs, STAY_MS_MAX) : STAY_MS_MIN;
        stopProbing = probe((heard) => socket(heard, address), clock, stayMs, () => {
          left = { atMs: clock.now(), stayMs };
          socketWorks();
          link.close();
        });
        events.opened({
          ...link, via: 'http',
          close() {
            stopProbing?.();
            link.close();
          },
        });
      },
      received: (frame) => events.received(frame),
      closed(reason) {
        stopProbing?.();
        events.closed(reason);
      },
    }, address);
    return () => {
      stopProbing?.();
      abandon();
    };
  };
}

/**
 * A socket works if the server answers its pings, which it does even without a token. Other frames
 * prove nothing, because a server that hears no frame at all sends `hello-timeout`.
 */
function probe(
  socket: (events: LinkEvents) => () => void, clock: Clock, firstPauseMs: number, works: () => void,
): () => void {
  let stop: () => void;
  const after = (pauseMs: number): void => {
    stop = clock.after(pauseMs, () => {
      const again = (): void => {
        stop();
        after(Math.min(2 * pauseMs, limits.socketProbeMsMax));
      };
      const stopTimer = clock.after(limits.connectTimeoutMs, again);
      let link: Link | undefined;
      let pongs = 0;
      const ping = (): void => link?.send(encodeMessage({ kind: 'ping' }));
      const abandon = socket({
        opened(opened) {
          link = opened;
          ping();
        },
        received(frame) {
          if (frame !== encodeMessage({ kind: 'pong' })) return;
          if (++pongs < PROBE_PINGS) return ping();
          stop();
          works();
        },
        closed: again,
      });
      stop = () => {
        stopTimer();
        abandon();
      };
    });
  };
  after(firstPauseMs);
  return () => stop();
}
