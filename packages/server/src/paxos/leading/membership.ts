/**
 * Checks whether a change of the list of members is allowed. A new voter must first have received
 * the log as a learner, that is, as a member without a vote. Otherwise the group could wait for an
 * empty machine, or lose its majority through a misspelt address.
 *
 * A log entry is chosen when a majority of the voters has it on disk.
 */
import { OxbowError } from '@oxbow/sdk/internal';
import type { MemberId } from '../data/ballot.js';
import { findMember, quorumSize } from '../data/configuration.js';
import type { Configuration, Member, Membership } from '../data/configuration.js';
import type { PaxosLimits } from '../data/limits.js';

export interface PresentMembers {
  readonly limits: PaxosLimits;
  readonly present: Configuration;
  /** Returns how many chosen log entries this member lacks, as far as the leader knows. */
  lag(id: MemberId): number;
}

/** Errors: `config-invalid` if the change is not allowed. */
export function checkMembership(next: Membership, members: PresentMembers): void {
  const { limits, present } = members;
  const flaw = flawOf(next, limits);
  if (flaw !== undefined) throw invalid(flaw);
  const slotsMax = limits.windowSlotsMax;
  let ready = 0;
  for (const { id, name } of next.voters) {
    if (findMember(present, id) === undefined) {
      throw invalid(`${name} cannot become a voter at once: add it as a learner first`);
    }
    const lag = members.lag(id);
    if (lag <= slotsMax) ready += 1;
    else if (present.learners.some((learner) => learner.id === id)) {
      throw invalid(`${name} lacks ${lag} slots: make it a voter when it has caught up`);
    }
  }
  if (ready < quorumSize(next)) throw invalid('most of the voters are down or lack log entries');
}

/**
 * Returns what is wrong with a list of members, without regard to the present members. Returns
 * undefined if nothing is wrong.
 */
export function flawOf(
  { voters, learners }: Membership,
  { votersMax, learnersMax }: PaxosLimits,
): string | undefined {
  if (voters.length === 0) return 'there is no voter';
  if (voters.length > votersMax) return `there are ${voters.length} voters, and at most ${votersMax} are allowed`;
  if (learners.length > learnersMax) return `there are ${learners.length} learners, and at most ${learnersMax} are allowed`;
  const ids = new Set([...voters, ...learners].map(({ id }) => id));
  if (ids.size < voters.length + learners.length) return 'a member is named twice';
  if (hasTwice(voters) || hasTwice(learners)) return 'two members have the same name';
  return undefined;
}

const hasTwice = (members: readonly Member[]): boolean =>
  new Set(members.map(({ name }) => name)).size < members.length;

const invalid = (flaw: string): OxbowError =>
  new OxbowError('config-invalid', `Cannot change the members as ${flaw}.`);
