/**
 * Restores a member of a Paxos group from its records on disk. Usually the first record is
 * `joined`. But old records are deleted in large pieces, so the rest may begin anywhere, and may
 * still contain some that are outdated. The record with the highest `base` decides which of them
 * still matter.
 *
 * A slot is a position in the replicated log. It is chosen when a majority of the voters has the
 * same value for it on disk. A ballot is one attempt of a member to lead the group.
 */
import { OxbowError } from '@oxbow/sdk/internal';
import { compareBallots } from '../data/ballot.js';
import type { Ballot, MemberId } from '../data/ballot.js';
import type { Base, PaxosRecord } from '../data/record.js';
import type { Value } from '../data/value.js';
import { AcceptedLog } from './accepted-log.js';
import { Course } from './chain.js';

export interface Recovered {
  readonly cluster: string;
  readonly self: MemberId;
  readonly base: Base;
  /** The highest ballot that this member has promised, or under which it has accepted a value. */
  readonly promised: Ballot | undefined;
  /** The restored log. The member goes on using this object. */
  readonly log: AcceptedLog;
  /**
   * All slots (positions in the log) up to this one are known as chosen. It is never below
   * `base.slot`.
   */
  readonly chosenUpTo: number;
}

/**
 * Returns undefined if there are no records, so that this disk has never belonged to a member.
 * Errors: `log-damaged`.
 */
export function recover(records: Iterable<PaxosRecord>): Recovered | undefined {
  const found = read(records);
  const { joined, base, promised, accepted } = found;
  if (joined === undefined || base === undefined) {
    if (accepted.size === 0 && promised === undefined) return undefined;
    throw new OxbowError(
      'log-damaged',
      'The log does not say which cluster it belongs to: restore the data directory from a backup.',
    );
  }
  const log = new AcceptedLog(base.slot);
  for (const slot of [...accepted.keys()].sort((a, b) => a - b)) {
    const entry = accepted.get(slot);
    if (slot > base.slot && entry !== undefined) log.put(slot, { ...entry, tag: undefined });
  }
  const chosenUpTo = Math.max(found.chosenUpTo, base.slot);
  for (let slot = base.slot + 1; slot <= chosenUpTo; slot++) {
    if (log.at(slot) === undefined) throw holeAt(slot, base.slot, chosenUpTo);
  }
  return { cluster: joined.cluster, self: joined.self, base, promised, log, chosenUpTo };
}

/**
 * Returns true if the log names other voters. Then a member that has lost its tables can fetch a
 * copy from them.
 */
export function hasOthers({ self, base, log, chosenUpTo }: Recovered): boolean {
  const course = new Course(base);
  while (course.slot < chosenUpTo) {
    const entry = log.at(course.slot + 1);
    if (entry === undefined) break;
    course.step(entry.value);
  }
  return course.configuration.voters.some(({ id }) => id !== self);
}

const holeAt = (slot: number, base: number, chosenUpTo: number): OxbowError => new OxbowError(
  'log-damaged',
  `Slot ${slot} is missing in the log, which should hold ${base + 1} to ${chosenUpTo}: ` +
    'restore the data directory from a backup, or let the cluster refill this node.',
);

interface Found {
  joined: (PaxosRecord & { readonly kind: 'joined' }) | undefined;
  base: Base | undefined;
  promised: Ballot | undefined;
  chosenUpTo: number;
  readonly accepted: Map<number, { readonly ballot: Ballot; readonly value: Value }>;
}

function read(records: Iterable<PaxosRecord>): Found {
  const found: Found = {
    joined: undefined, base: undefined, promised: undefined, chosenUpTo: 0, accepted: new Map(),
  };
  for (const record of records) take(found, record);
  return found;
}

function take(found: Found, record: PaxosRecord): void {
  switch (record.kind) {
    case 'joined':
      found.joined = record;
      found.base = later(found.base, record.base);
      return;
    case 'promised':
      found.promised = higher(found.promised, record.ballot);
      return;
    case 'accepted':
      found.promised = higher(found.promised, record.ballot);
      found.accepted.set(record.slot, { ballot: record.ballot, value: record.value });
      return;
    case 'chosen':
      found.chosenUpTo = Math.max(found.chosenUpTo, record.upTo);
      return;
    case 'trimmed':
      found.base = later(found.base, record.base);
  }
}

const later = (a: Base | undefined, b: Base): Base =>
  a === undefined || b.slot > a.slot ? b : a;

const higher = (a: Ballot | undefined, b: Ballot): Ballot =>
  a === undefined || compareBallots(b, a) > 0 ? b : a;
