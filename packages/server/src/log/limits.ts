/** How much a group may propose to a `CommitLog`. */
import { limits as protocolLimits } from '@oxbow/sdk/internal';
import { paxosLimits, TIMESTAMP_ROOM } from '../paxos/data/limits.js';

export const logLimits = {
  payloadBytesMax: paxosLimits.payloadBytesMax - TIMESTAMP_ROOM,
  /** The entries that are proposed and not chosen yet: their total size, and their number. */
  windowBytesMax: paxosLimits.windowBytesMax,
  windowSlotsMax: paxosLimits.windowSlotsMax,
} as const;

/** How many chars surround a commit in a slot of the log: the name of the space, and brackets. */
export const BATCH_HEAD_CHARS = 2 * protocolLimits.spaceCharsMax + 64;
