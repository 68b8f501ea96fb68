/**
 * A member that tries to become the leader, from its own promise until it knows which values it
 * must propose first. It writes its ballot (the number of this attempt) to disk before it sends it
 * to the others. They could elect it without its disk, and after a crash it must not use the same
 * ballot again.
 */
import { invariant } from '@oxbow/sdk/internal';
import type { Ballot } from '../data/ballot.js';
import type { PaxosMessage } from '../data/message.js';
import type { MemberCore } from '../slots/member-core.js';
import { Phase1 } from './candidacy.js';
import type { Plan } from './candidacy.js';

export interface CandidateOptions {
  readonly ballot: Ballot;
  readonly isHandover: boolean;
  readonly now: number;
}

export class Candidate {
  readonly phase1: Phase1;
  readonly #core: MemberCore;
  /** When this attempt last made progress. */
  #since: number;
  #askedAt: number;

  constructor(core: MemberCore, { ballot, isHandover, now }: CandidateOptions) {
    this.#core = core;
    this.phase1 = new Phase1({ ballot, isHandover });
    this.#since = now;
    this.#askedAt = now;
  }

  get ballot(): Ballot {
    return this.phase1.ballot;
  }

  start(): void {
    const { self, acceptor, outputs, learner } = this.#core;
    invariant(!acceptor.hasPromised(this.ballot), 'each attempt to lead has a new ballot');
    acceptor.promise(this.ballot);
    // Send this message to this member itself, to learn when its own promise is on disk. The
    // message lists no values, because `plan` reads them from this member's own log.
    outputs.afterPersist(self, {
      kind: 'promise', ballot: this.ballot, part: 0, isLast: true, accepted: [],
      chosenUpTo: learner.chosenSlot, trimmedUpTo: acceptor.log.base,
    });
    const message = this.#message();
    for (const { id } of learner.configuration.voters) {
      if (id !== self) outputs.afterPersist(id, message);
    }
  }

  /**
   * Returns false if this attempt must end: it takes too long, or this member must first fetch a
   * copy of the tables from another node.
   */
  tick(now: number): boolean {
    const { limits, self, outputs, learner } = this.#core;
    if (learner.isWaitingForState || now - this.#since >= limits.electionMs) return false;
    if (!this.phase1.has(self) || now - this.#askedAt < limits.heartbeatMs * 2) return true;
    this.#askedAt = now;
    const message = this.#message();
    for (const { id } of learner.configuration.voters) {
      if (!this.phase1.has(id)) outputs.send(id, message);
    }
    return true;
  }

  /**
   * Call this when this member has received log entries that it lacked. This gives the attempt more
   * time.
   */
  cameNearer(now: number): void {
    this.#since = now;
  }

  plan(): Plan {
    return this.phase1.plan(this.#core.learner, this.#core.acceptor);
  }

  #message(): PaxosMessage {
    const { ballot, isHandover } = this.phase1;
    return { kind: 'prepare', ballot, fromSlot: this.#core.learner.chosenSlot + 1, isHandover };
  }
}
