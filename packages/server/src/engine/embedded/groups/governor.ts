/**
 * Brings the groups that this node leads in line with the map: first their members, then their
 * leader. Only a few groups change at a time, because each change pauses its group.
 */
import { OxbowError } from '@oxbow/sdk/internal';
import { joinOf, nameOfMember } from '../../../cluster/node-name.js';
import type { PartitionRow } from '../../../cluster/placement/partition-map.js';
import type { PaxosLog } from '../../../log/paxos-log.js';
import type { MemberId } from '../../../paxos/data/ballot.js';
import { findMember, type Configuration } from '../../../paxos/data/configuration.js';
import { nextMembers } from './next-members.js';

const CHANGED_AT_ONCE = 8;
/** A learner that lacks more slots than this does not vote yet. */
const LAG_MAX = 64;

export class Governor {
  /** How many more groups may change in this round. */
  #changesLeft = 0;
  /** Where in the list of groups the last round began. */
  #first = 0;

  /**
   * Begins a round, and returns the groups in its order. Each round begins with another group.
   * Otherwise a few groups that change again and again would hold up the others.
   */
  round(groups: readonly number[]): readonly number[] {
    this.#changesLeft = CHANGED_AT_ONCE;
    this.#first = (this.#first + CHANGED_AT_ONCE) % Math.max(1, groups.length);
    return [...groups.slice(this.#first), ...groups.slice(0, this.#first)];
  }

  /** Does nothing unless this node leads the group. `linked`: the other members that it reaches. */
  govern(row: PartitionRow, log: PaxosLog, linked: ReadonlySet<MemberId>): void {
    const { member, self } = log;
    if (self === undefined || member?.leadership.kind !== 'leading') return;
    const { configuration } = member;
    if (this.#changesLeft === 0 || isOlderThan(row, configuration)) return;
    const present = new Map([[nameOfMember(self), self]]);
    for (const id of linked) {
      const name = nameOfMember(id);
      // If a node has left the group and must come back, it may still have its old id. Wait for the
      // new one.
      const isRight = joinOf(id) === (row.joins[name] ?? 0);
      if (isRight || findMember(configuration, id) !== undefined) present.set(name, id);
    }
    const changes = nextMembers({
      configuration, present, wish: row.wish, leader: self,
      isReady: (id) => (member.lagOf(id) ?? Infinity) <= LAG_MAX,
    });
    // A voter leaves only when the others are ready. A leader that rests would not hear of that.
    const isReduced = configuration.voters.length > row.wish.length;
    const areThere = row.wish.every((name) => present.has(name));
    if (changes.length === 0 && isReduced && areThere) log.wake();
    const [preferred = ''] = row.wish;
    const heir = configuration.voters.find(({ id }) => id === present.get(preferred));
    const mayTransfer = changes.length === 0 && heir !== undefined && heir.id !== self;
    const isChanged = changes.some((next) => isTaken(() => log.change(next))) ||
      (mayTransfer && isTaken(() => log.transfer(heir.id)));
    if (isChanged) this.#changesLeft -= 1;
  }
}

/**
 * True if the group has a member that came to it by a newer map than the one with this row. By the
 * old row, the leader would remove that member again. The newest map still names it, but a removed
 * member does nothing more until its node starts again.
 */
const isOlderThan = ({ joins }: PartitionRow, { voters, learners }: Configuration): boolean =>
  [...voters, ...learners].some(({ id, name }) => joinOf(id) > (joins[name] ?? 0));

/** False: the group cannot change in this way now. Try again later. */
export function isTaken(change: () => void): boolean {
  try {
    change();
    return true;
  } catch (error) {
    if (!(error instanceof OxbowError)) throw error;
    return false;
  }
}
