/**
 * Checks whether the numbers in a message from another server make sense. The decoder has checked
 * only the format. A wrong number, such as a slot far beyond the end of the log, could make this
 * member run out of memory or count wrongly.
 *
 * A slot is a position in the replicated log. It is chosen when a majority of the voters has the
 * same value for it on disk.
 */
import type { Ballot, MemberId } from './data/ballot.js';
import type { PaxosLimits } from './data/limits.js';
import type { PaxosMessage } from './data/message.js';
import type { Value } from './data/value.js';
import { flawOf } from './leading/membership.js';

/** Round numbers and log positions grow one by one, so no correct number is ever this high. */
const COUNT_MAX = 2 ** 50;

export interface SoundnessOptions {
  readonly from: MemberId;
  readonly self: MemberId;
  readonly limits: PaxosLimits;
  /** The last slot (position in the log) up to which this member knows all slots as chosen. */
  readonly chosenSlot: number;
}

export function isSound(message: PaxosMessage, options: SoundnessOptions): boolean {
  return hasRightBallot(message, options) && hasSoundContent(message, options);
}

/** A request carries a ballot of its sender, and the answer carries that ballot back. */
function hasRightBallot(message: PaxosMessage, { from, self }: SoundnessOptions): boolean {
  switch (message.kind) {
    case 'pre-prepare':
    case 'prepare':
    case 'take-over':
    case 'accept':
    case 'heartbeat':
      return isBallotOf(message.ballot, from);
    case 'pre-promise':
    case 'promise':
    case 'refused':
    case 'accepted':
    case 'heard':
      return isBallotOf(message.ballot, self);
    case 'learn':
    case 'chosen':
    case 'trimmed':
    case 'removed':
      return true;
    default:
      return false;
  }
}

function hasSoundContent(message: PaxosMessage, options: SoundnessOptions): boolean {
  switch (message.kind) {
    case 'pre-prepare':
    case 'prepare':
    case 'learn':
      return isCount(message.fromSlot);
    case 'take-over':
      return true;
    case 'accept':
    case 'chosen':
      return isCount(message.chosenUpTo) &&
        areSoundValues(message.firstSlot, message.values, options);
    case 'heartbeat':
      return isCount(message.round) && isCount(message.chosenUpTo) && isCount(message.lastSlot);
    case 'pre-promise':
      return message.promised === undefined || isBallot(message.promised);
    case 'promise':
      return isSoundPromise(message, options);
    case 'refused':
      return isBallot(message.promised);
    case 'accepted':
      return isCount(message.upTo) && isCount(message.chosenUpTo);
    case 'heard':
      return isCount(message.round) && isCount(message.upTo) && isCount(message.chosenUpTo);
    case 'trimmed':
      return isCount(message.upTo);
    case 'removed':
      return isCount(message.configurationNumber);
  }
}

const isCount = (value: number): boolean =>
  Number.isSafeInteger(value) && value >= 0 && value < COUNT_MAX;

const isBallot = ({ round, member }: Ballot): boolean => isCount(round) && member.length > 0;

const isBallotOf = (ballot: Ballot, member: MemberId): boolean =>
  isBallot(ballot) && ballot.member === member;

function areSoundValues(
  firstSlot: number,
  values: readonly Value[],
  { limits }: SoundnessOptions,
): boolean {
  return isCount(firstSlot) && firstSlot > 0 &&
    values.every((value) => isSoundValue(value, limits));
}

function isSoundPromise(
  { part, accepted, chosenUpTo, trimmedUpTo }: PaxosMessage & { kind: 'promise' },
  { limits, chosenSlot }: SoundnessOptions,
): boolean {
  if (!isCount(part) || !isCount(chosenUpTo) || !isCount(trimmedUpTo)) return false;
  // A server that has lost its tables may know few slots as chosen, and so list
  // many more than usual. But its list is complete, and a member never accepts a value more than
  // `aheadSlotsMax` slots ahead. So the gaps in the list are limited.
  let slotMax = Math.max(chosenUpTo, chosenSlot) + part + limits.aheadSlotsMax;
  let last = chosenUpTo;
  for (const { slot, ballot, value } of accepted) {
    slotMax += 1;
    if (!isCount(slot) || slot <= last || slot > slotMax) return false;
    if (!isBallot(ballot) || !isSoundValue(value, limits)) return false;
    last = slot;
  }
  return true;
}

function isSoundValue(value: Value, limits: PaxosLimits): boolean {
  if (!isBallot(value.origin)) return false;
  if (value.kind === 'command') return value.payload.length <= limits.payloadBytesMax;
  return value.kind !== 'stop' || flawOf(value.next, limits) === undefined;
}
