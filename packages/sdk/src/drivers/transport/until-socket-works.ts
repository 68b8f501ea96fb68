/**
 * Ends a link over HTTP as soon as a WebSocket to the same address works, so that the session
 * connects again with one. The client may have left the network that blocks sockets, or its socket
 * may have failed only because the server was just starting.
 */
import * as limits from '../../protocol/data/limits.js';
import { encodeMessage } from '../../protocol/index.js';
import type { Clock } from '../clock.js';
import type { Connect, ConnectOverHttp } from './fallback.js';

export function untilSocketWorks(http: Connect, socket: Connect, clock: Clock): ConnectOverHttp {
  return (events, address, socketWorks) => {
    let stopProbing: (() => void) | undefined;
    const abandon = http({
      opened(link) {
        stopProbing = probe(socket, address, clock, () => {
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

/** A socket works if it brings an answer. A server answers a ping even without a token. */
function probe(socket: Connect, address: string, clock: Clock, works: () => void): () => void {
  let stop: () => void;
  const after = (pauseMs: number): void => {
    stop = clock.after(pauseMs, () => {
      const again = (): void => {
        stop();
        after(Math.min(2 * pauseMs, limits.socketProbeMsMax));
      };
      const stopTimer = clock.after(limits.connectTimeoutMs, again);
      const abandon = socket({
        opened: (link) => link.send(encodeMessage({ kind: 'ping' })),
        received() {
          stop();
          works();
        },
        closed: again,
      }, address);
      stop = () => {
        stopTimer();
        abandon();
      };
    });
  };
  // Only a link that has been live for `resumeMs` is replaced without showing as offline.
  after(2 * limits.resumeMs);
  return () => stop();
}
