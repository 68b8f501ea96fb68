/**
 * Planted bugs in the state machine of a Paxos member. To find them, a test runs a group of members
 * without servers around them, which is a hundred times faster.
 */
import type { PlantedBug } from './planted-bug.js';

const paxos = 'packages/server/src/paxos';

const bugs: readonly Omit<PlantedBug, 'home'>[] = [
  {
    name: 'promise-not-synced',
    what: 'a member sends a promise before it is on disk',
    breaks: 'a slot has one value for ever',
    file: `${paxos}/following/voter.ts`,
    find: 'outputs.afterPersist(from, part);',
    put: 'outputs.send(from, part);',
  },
  {
    name: 'accepted-before-durable',
    what: 'a follower reports a slot as accepted before it is on its disk',
    breaks: 'a slot has one value for ever',
    file: `${paxos}/following/follower.ts`,
    find: `    outputs.afterPersist(leader, {
      kind: 'accepted',`,
    put: `    outputs.send(leader, {
      kind: 'accepted',`,
  },
  {
    name: 'own-vote-before-durable',
    what: 'a leader counts its own vote before its disk has the slot',
    breaks: 'a slot has one value for ever',
    file: `${paxos}/leading/proposer.ts`,
    find: `    outputs.afterPersist(self, {
      kind: 'accepted', ballot: this.ballot, upTo: this.#lastSlot, chosenUpTo: learner.chosenSlot,
    });`,
    put: `    outputs.send(self, {
      kind: 'accepted', ballot: this.ballot, upTo: this.#lastSlot, chosenUpTo: learner.chosenSlot,
    });`,
  },
  {
    name: 'present-votes-purged',
    what: 'a purge also deletes the votes for the present leader',
    breaks: 'a slot has one value for ever',
    file: `${paxos}/slots/acceptor.ts`,
    find: 'compareBallots(entry.ballot, epoch) >= 0) continue;',
    put: 'compareBallots(entry.ballot, epoch) > 0) continue;',
  },
  {
    name: 'hole-filled-with-a-command',
    what: 'a new leader fills a hole in the log with a command instead of a no-op',
    breaks: 'commands take effect once and in order',
    file: `${paxos}/leading/candidacy.ts`,
    find: `best.get(slot)?.value ?? { kind: 'no-op', origin: this.ballot };`,
    put: `best.get(slot)?.value ?? best.get(last)?.value ?? { kind: 'no-op', origin: this.ballot };`,
  },
  {
    name: 'lower-ballot-accepted',
    what: 'a member accepts values under a lower ballot than the one that it promised',
    breaks: 'a slot has one value for ever',
    file: `${paxos}/group.ts`,
    find: `    if (acceptor.refuses(ballot)) {
      this.#voter.refuse(from, ballot);
      return false;
    }`,
    put: '',
    without: {
      file: `${paxos}/slots/acceptor.ts`,
      find: "    invariant(!this.refuses(ballot), 'a promise is never lowered');\n",
      put: '',
    },
  },
  {
    name: 'promise-lowered',
    what: 'a member forgets a round that it has promised, and later stands with a lower one',
    breaks: 'a promise is never lowered',
    file: `${paxos}/group.ts`,
    find: '    this.#note(message.ballot);\n',
    put: '',
  },
  {
    name: 'read-without-a-quorum',
    what: 'a server answers reads because it believes that it leads',
    breaks: 'a read sees all that was acknowledged',
    file: `${paxos}/leading/leadership.ts`,
    find: 'if (this.#isServing && !byQuorum && this.#rounds.holdsLease(now)) {',
    put: 'if (this.#isServing) {',
  },
  {
    name: 'lease-from-the-answer',
    what: "a leader's lease does not end while it goes on asking for answers",
    breaks: 'a read sees all that was acknowledged',
    file: `${paxos}/leading/rounds.ts`,
    find: 'now < this.#answeredAt + leaseMs * (1 - driftPpm / 1_000_000);',
    put: 'now < (this.#sentAt[this.#round % REMEMBERED] ?? 0) + leaseMs;',
  },
  {
    name: 'lease-granted-too-short',
    what: 'a follower forgets a lease before its leader does',
    breaks: 'a read sees all that was acknowledged',
    file: `${paxos}/following/patience.ts`,
    find: '    this.#leaseUntil = now + this.#limits.leaseMs;',
    put: '    this.#leaseUntil = now;',
  },
  {
    name: 'trimmed-slots-taken-for-empty',
    what: 'a new leader takes slots for empty that a member has deleted because they are chosen',
    breaks: 'a read sees all that was acknowledged',
    file: `${paxos}/leading/candidacy.ts`,
    find: `    if (ahead !== undefined) return { kind: 'behind', ...ahead };\n`,
    put: '',
  },
  {
    name: 'overlapping-membership-change',
    what: 'a leader goes on proposing under the old configuration after it has proposed the next one',
    breaks: 'commands take effect once and in order',
    file: `${paxos}/leading/leadership.ts`,
    find: `    this.#stage = { kind: 'stopping' };\n    this.#proposer.propose(`,
    put: '    this.#proposer.propose(',
    without: {
      file: `${paxos}/leading/leadership.ts`,
      find: 'invariant(this.#proposer.inFlightSlots === 0,',
      put: 'invariant(true,',
    },
  },
  {
    name: 'old-quorum-for-new-configuration',
    what: 'a new leader proposes without the promises of the new voters',
    breaks: 'a slot has one value for ever',
    file: `${paxos}/leading/candidacy.ts`,
    find: `    if (promised < quorumSize(configuration)) return { kind: 'waiting' };\n`,
    put: '',
  },
  {
    name: 'commit-index-beyond-the-log',
    what: 'a follower treats the value in its log as chosen, although the leader that reported the slot as chosen has another value',
    breaks: 'a slot has one value for ever',
    file: `${paxos}/slots/learner.ts`,
    find: 'if (entry === undefined || !isSameBallot(entry.ballot, ballot)) return false;',
    put: 'if (entry === undefined) return false;',
  },
  {
    name: 'void-command-applied',
    what: 'a command takes effect although an earlier one of the same leader was lost',
    breaks: 'commands take effect once and in order',
    file: `${paxos}/slots/chain.ts`,
    find: `        if (this.#isContinued(value.origin)) return true;
        this.#epoch = undefined;
        return false;`,
    put: '        return true;',
  },
  {
    name: 'state-not-atomic-with-slot',
    what: 'the applied slot reaches the disk before the state',
    breaks: 'all members have the same state in the end',
    file: `${paxos}/testing/node.ts`,
    find: 'this.#savedState = { slot: this.#state.slot, commands: [...this.#state.commands] };',
    put: 'this.#savedState = { slot: this.#state.slot, commands: this.#savedState.commands };',
  },
  {
    name: 'snapshot-installed-backwards',
    what: 'a state that arrives late replaces a newer one',
    breaks: 'a state never goes backwards',
    file: `${paxos}/testing/random-cluster.ts`,
    find: 'slot >= (member?.chosenSlot ?? 0);',
    put: 'slot >= 0 || member === undefined;',
  },
  {
    name: 'trimmed-before-it-is-noted',
    what: 'a member deletes slots from its log before it has saved that they may be deleted',
    breaks: 'Slot … is missing in the log, which should hold …',
    file: `${paxos}/testing/node.ts`,
    find: 'const base = recover(this.#durable)?.base;',
    put: `const written = this.#pending.flatMap((one) => (one.kind === 'record' ? [one.record] : []));
    const base = recover([...this.#durable, ...written])?.base;`,
  },
];

export const PAXOS_BUGS: readonly PlantedBug[] = bugs.map((bug) => ({ ...bug, home: 'paxos' }));
