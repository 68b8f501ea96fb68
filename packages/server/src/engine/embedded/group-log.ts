/**
 * Wraps the log of one group for the group's server. It also tells the node who leads the group,
 * and which log entries the group's state on disk includes.
 */
import type { CommitLog, LogLeadership } from '../../log/commit-log.js';
import { isErasure } from '../../space/erasure.js';

export interface GroupLogParts {
  readonly log: CommitLog;
  readonly leads: (leadership: LogLeadership) => void;
  /** The state on this disk has reached the slot. */
  readonly applied: (slot: number) => void;
  /** The state of another node has replaced the state on this disk. */
  readonly replaced: (slot: number) => void;
  /** The log contains an order to delete data at `slot`. The state does not include it yet. */
  readonly erasing: (slot: number) => void;
  /** The members of the group have changed. */
  readonly configured: () => void;
  /**
   * This member was removed from the group. Its server can do nothing more, and must be stopped.
   */
  readonly removed: () => void;
}

export const groupLog = ({
  log, leads, applied, replaced, erasing, configured, removed,
}: GroupLogParts): CommitLog => ({
  start: (state, events) => {
    applied(state.slot);
    log.start(state, {
      ...events,
      onChosen: (slot, payload, tag, timestampUs) => {
        if (payload !== undefined && isErasure(payload)) erasing(slot);
        events.onChosen(slot, payload, tag, timestampUs);
      },
      onLeadership: (leadership) => {
        leads(leadership);
        events.onLeadership(leadership);
      },
      onConfigured: (configuration) => {
        configured();
        events.onConfigured(configuration);
      },
      onFatal: (error) => {
        if (error.code === 'removed') removed();
        else events.onFatal(error);
      },
      onStateReplaced: (slot) => {
        replaced(slot);
        events.onStateReplaced(slot);
      },
    });
  },
  stateProven: () => log.stateProven(),
  propose: (payload, tag) => log.propose(payload, tag),
  barrier: (done) => log.barrier(done),
  flushed: (done) => log.flushed(done),
  trim: (slot) => {
    applied(slot);
    log.trim(slot);
  },
  get inFlightBytes() {
    return log.inFlightBytes;
  },
  unreadableBy: (format) => log.unreadableBy(format),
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
