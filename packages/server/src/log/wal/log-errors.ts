/** The errors of a write-ahead log that cannot be read or written, each with what to do. */
import { OxbowError } from '@oxbow/sdk/internal';

export const unreadable = (what: string, cause: Error): OxbowError =>
  new OxbowError(
    'log-unreadable',
    `Cannot read ${what}: ${cause.message}. Repair the disk, or correct the file's permissions, then start again.`,
    { cause },
  );

export const otherLayout = (name: string): OxbowError =>
  new OxbowError(
    'log-unreadable',
    `Segment '${name}' was written by another version of this program, in a layout that this one does not know. ` +
      'Start the version that wrote it.',
  );

/** Only the last commits can be missing in the state. An old backup may lack a whole day. */
const SAVE_STATE = 'Otherwise save the state, which lacks at most the last commits: `oxbow backup --data`, ' +
  'then `oxbow restore` into an empty data directory.';

export const damaged = (name: string, offset: number): OxbowError =>
  new OxbowError(
    'log-damaged',
    `Segment '${name}' is damaged at byte ${offset}: a record that was on disk cannot be read, and later ones exist. ` +
      `Nothing was changed. If there is a copy of the disk, put the segment back from it. ${SAVE_STATE}`,
  );

export const lostSegment = (what: string): OxbowError =>
  new OxbowError(
    'log-damaged',
    `A segment of the log is missing: ${what}. ` +
      `Nothing was changed. Put the file back if you can. ${SAVE_STATE}`,
  );

/**
 * Turns a failed write into an error for the operator. An `OxbowError` of a driver stays as it is,
 * because it says already what to do.
 */
export const failed = (cause: Error): OxbowError =>
  cause instanceof OxbowError
    ? cause
    : new OxbowError(
        'log-failed',
        `The log could not be written: ${cause.message}. Everything that was reported as committed is safe. Repair the disk, then start again.`,
        { cause },
      );

export const diskBehind = (): OxbowError =>
  new OxbowError('log-full', 'Too much waits for the disk: propose again once it is written.');

export const logBehind = (lastSlot: number, appliedSlot: number): OxbowError =>
  new OxbowError(
    'log-behind-state',
    `The log ends at slot ${lastSlot} but the state stands at slot ${appliedSlot}: log files were lost. ` +
      `Put them back if you can. ${SAVE_STATE}`,
  );

export const logMissing = (cluster: string, appliedSlot: number): OxbowError =>
  new OxbowError(
    'log-behind-state',
    `There is no log, but the state belongs to cluster '${cluster}' and stands at slot ${appliedSlot}: ` +
      `the log was lost. Put it back if you can. ${SAVE_STATE}`,
  );

export const stateBehind = (appliedSlot: number, trimmed: number): OxbowError =>
  new OxbowError(
    'state-behind-log',
    `The state stands at slot ${appliedSlot} but the log begins after slot ${trimmed}: the state was lost or is older, ` +
      'and the log alone cannot rebuild it. Put the newer state back, or restore a backup into an empty data directory.',
  );

export const removed = (cluster: string): OxbowError =>
  new OxbowError(
    'removed',
    `This data belongs to a node that is no longer a member of cluster '${cluster}'. If the node got new data under the same name, ` +
      'on another disk, the newer data directory is the right one: start it there. If it was removed, give it an ' +
      'empty data directory and add it.',
  );

const LOSSES = new Set(['log-damaged', 'log-behind-state', 'state-behind-log']);

/**
 * Whether the error means that a part of this node's data is lost. The node may then have forgotten
 * what it promised to the other nodes.
 */
export const isLoss = ({ code }: OxbowError): boolean => LOSSES.has(code);

export function asOxbowError(cause: unknown): OxbowError {
  if (cause instanceof OxbowError) return cause;
  const why = cause instanceof Error ? cause.message : String(cause);
  return new OxbowError('invariant', `The log stopped because of an unexpected error: ${why}`, {
    cause,
  });
}
