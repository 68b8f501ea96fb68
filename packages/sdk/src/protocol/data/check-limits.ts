/**
 * Checks that the limits of the protocol fit together, such as the size of a frame and of an entry.
 */
import { invariant } from './error.js';
import * as limits from './limits.js';

/**
 * Throws `invariant` if limits contradict each other. They are constants, so one test and the start
 * of each server are enough. Browsers do not load this file, because its sentences are long.
 */
export function checkLimits(): void {
  invariant(limits.frameBytesMax >= 3 * limits.frameCharsMax, 'a socket takes any frame');
  invariant(
    limits.entryCharsMax + limits.envelopeChars <= limits.frameCharsMax,
    'a frame carries any entry',
  );
  invariant(limits.updateCharsMax < limits.entryCharsMax, 'an entry has room for its body');
  invariant(limits.rowCharsMax < limits.entryCharsMax, 'an entry has room for its biggest row');
  invariant(
    limits.pageCharsMax + limits.rowCharsMax + limits.envelopeChars <= limits.frameCharsMax,
    'a frame carries any page, even if a large row exceeds the page size',
  );
  invariant(
    limits.pageCharsMin < limits.pageCharsTarget && limits.pageCharsTarget < limits.pageCharsMax,
    'pages are cut between min and max',
  );
  invariant(limits.partCharsTarget < limits.pageCharsMin, 'parts are smaller than pages');
  invariant(
    limits.pagesPerTransferMax * (limits.hashCharsMax + 3) + limits.envelopeChars <=
      limits.frameCharsMax,
    'a frame carries the hashes of all pages',
  );
  invariant(
    limits.vectorReplicasMax * (limits.replicaCharsMax + 20) + limits.envelopeChars <=
      limits.frameCharsMax,
    'a frame carries any vector',
  );
  invariant(
    limits.messageCharsTarget <= limits.turnChars && limits.turnChars <= limits.windowChars,
    'a message fits a turn, a turn fits the window',
  );
  invariant(
    limits.unsettledUpdatesMax < limits.transferBehindEntries,
    'the author of a new space gets the outcomes of its updates, not the base',
  );
  invariant(
    2 * limits.ackEveryChars <= limits.windowChars,
    'acks come before the window is used up',
  );
  invariant(2 * limits.ackDelayMs < limits.stallMs, 'a slow ack is not taken for a stall');
  invariant(
    limits.lateAckMs + limits.lateAckChars / limits.slowCharsPerMs < limits.stallMs,
    'a late ack on a slow link is not taken for a stall',
  );
  invariant(
    limits.serverPingMs < Math.min(limits.lateAckMs, limits.quietPingMs),
    'on a quiet link, the ping of the server comes before the timers of the client',
  );
  invariant(
    limits.pingIntervalMs < limits.pongTimeoutMs && limits.pongTimeoutMs < limits.stallMs * 2,
    'a ping is sent before silence ends the link',
  );
  invariant(
    limits.reconnectMsMin < limits.reconnectMsMax && limits.reconnectMsMax < limits.refusedRetryMs,
    'a refused link is tried again less often than a lost one',
  );
  invariant(
    limits.connectNextMs <= limits.connectTimeoutMs && limits.suspectMs <= limits.pingIntervalMs &&
      limits.suspectAnswerMs <= limits.pongTimeoutMs,
    'a client with other addresses waits no longer than one without',
  );
  invariant(
    limits.messageCharsTarget / limits.slowCharsPerMs < limits.pongTimeoutMs,
    'a slow link delivers a message before the answer behind it times out',
  );
  invariant(limits.lateTickMs < limits.suspectAnswerMs, 'a late tick can be distinguished from a slow answer');
  invariant(
    limits.storeWriteTicks * limits.storeTickMs >= limits.unsavedLeaveMs,
    'an unanswered write fails no earlier than updates stop waiting for the disk',
  );
  invariant(limits.reconnectGrowth > 1, 'each pause is longer than the one before');
  invariant(
    limits.spacesOpenMax + limits.lentSpacesMax + limits.lingeringSpacesMax
      + limits.unaskedSpacesMax < limits.spacesPerLinkMax,
    'one link carries all open spaces',
  );
  invariant(
    limits.spaceCharsMax + limits.replicaCharsMax + 64 <= limits.storeKeyUnitsMax,
    'a store accepts the keys of every space (replica/disk/store-keys.ts)',
  );
}
