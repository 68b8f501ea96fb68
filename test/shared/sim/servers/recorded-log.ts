/**
 * Wraps the log of a server, so that the checks get each event before the server does. `proposed`
 * is called with each entry that the server has proposed.
 */
import type { GroupLog } from '../../../../packages/server/src/engine/engine.js';
import type { CommitLogEvents } from '../../../../packages/server/src/log/commit-log.js';

export const recordedLog = (
  log: GroupLog, record: Partial<CommitLogEvents>,
  proposed: (payload: Uint8Array) => void = () => undefined,
): GroupLog => ({
  start: (state, events) => log.start(state, {
    ...events,
    onJoined: (cluster, self) => {
      record.onJoined?.(cluster, self);
      events.onJoined(cluster, self);
    },
    onChosen: (slot, payload, tag, timestampUs) => {
      record.onChosen?.(slot, payload, tag, timestampUs);
      events.onChosen(slot, payload, tag, timestampUs);
    },
    onConfigured: (configuration) => {
      record.onConfigured?.(configuration);
      events.onConfigured(configuration);
    },
    onLeadership: (leadership) => {
      record.onLeadership?.(leadership);
      events.onLeadership(leadership);
    },
    onStateReplaced: (slot) => {
      record.onStateReplaced?.(slot);
      events.onStateReplaced(slot);
    },
  }),
  stateProven: () => log.stateProven(),
  propose: (payload, tag, batches) => {
    log.propose(payload, tag, batches);
    proposed(payload);
  },
  barrier: (done, byQuorum) => log.barrier(done, byQuorum),
  flushed: (done) => log.flushed(done),
  trim: (slot) => log.trim(slot),
  get inFlightBytes() {
    return log.inFlightBytes;
  },
  get timestampUs() {
    return log.timestampUs ?? 0;
  },
  timestamp: (leastUs) => log.timestamp?.(leastUs),
  hasPassed: (timestampUs) => log.hasPassed?.(timestampUs),
  awaitsTime: () => log.awaitsTime?.() === true,
  isDateAhead: () => log.isDateAhead?.() === true,
  lacksTime: () => log.lacksTime?.() === true,
  stop: (done) => log.stop(done),
});
