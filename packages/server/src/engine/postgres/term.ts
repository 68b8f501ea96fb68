/**
 * One run of a node under one fence: a group with the spaces of all partitions that the term owns.
 * When the fence is gone, nothing of the term is used again.
 */
import type { OxbowError, SpaceId } from '@oxbow/sdk/internal';
import { matcherOf } from '../../cluster/placement/partition-map.js';
import { hashOf, partitionOf, shareWhere } from '../../cluster/placement/space-hash.js';
import type { HostClock } from '../../drivers/process/host-clock.js';
import type { Logger } from '../../drivers/process/log.js';
import type { EngineHost, GroupServer, OtherGroups } from '../engine.js';
import { Batches, type BatchesParts } from './batches.js';
import { Calls } from './calls.js';
import { DatabaseStore } from './database-store.js';
import { DatabaseTime } from './database-time.js';
import type { Database, Kept, Lineage, Member, Settings, TermId } from './database.js';
import { Loans } from './loans.js';
import { LockedSpaces } from './locked-spaces.js';
import { Owners, type OwnersParts } from './owners.js';
import { Tidying } from './tidying.js';

export interface TermParts extends
  Pick<BatchesParts, 'history' | 'written' | 'loanLost' | 'ended'>,
  Pick<OwnersParts, 'looked' | 'changed' | 'takesOver' | 'timesTakenOver'>,
  Pick<OwnersParts, 'isLinked' | 'cannotReach'>,
  Pick<OtherGroups, 'sayToSpace'> {
  readonly database: Database;
  readonly host: EngineHost;
  readonly clock: HostClock;
  readonly monotonicMs: () => number;
  readonly logger: Logger;
  readonly member: Member;
  readonly lineage: Lineage;
  readonly settings: Settings;
  readonly kept: Kept;
  readonly troubled: (error: OxbowError) => void;
  readonly failed: (error: OxbowError) => void;
}

/** The group of the partitions without an owner. It never has a leader. */
export const NO_GROUP = 0;

/** All nodes know the group of a term by this number. */
export const groupOfTerm = (term: TermId): number => Math.max(1, hashOf(term));

export class Term {
  readonly id: TermId;
  readonly group: number;
  readonly history: string;
  readonly lineage: Lineage;
  readonly settings: Settings;
  readonly time: DatabaseTime;
  readonly owners: Owners;
  readonly locked: LockedSpaces;
  readonly server: GroupServer;
  readonly #parts: TermParts;
  readonly #calls: Calls;
  readonly #batches: Batches;
  readonly #tidying: Tidying;
  readonly #isTogether: (space: SpaceId) => boolean;
  #isServing = false;

  constructor(parts: TermParts) {
    const { host, logger, member: { term }, settings: { historyMs, together } } = parts;
    this.#parts = parts;
    this.id = term;
    this.group = groupOfTerm(term);
    this.history = parts.history;
    this.lineage = parts.lineage;
    this.settings = parts.settings;
    this.#isTogether = matcherOf(together);
    this.time = new DatabaseTime(parts.monotonicMs);
    this.#calls = new Calls(parts);
    const locked = this.locked = new LockedSpaces({ ...parts, calls: this.#calls });
    const shared = { ...parts, historyMs, locked, calls: this.#calls, time: this.time };
    this.#tidying = new Tidying({
      ...shared, isFirst: () => this.owners.members.every((member) => member.term >= term),
    });
    const store = new DatabaseStore({
      ...shared, tidying: this.#tidying, afterWrite: (then) => this.#batches.afterWrite(then),
      afterProof: (then) => this.#batches.afterProof(then),
    });
    this.#batches = new Batches({
      ...shared,
      timeline: parts.lineage.timeline,
      keepsPast: historyMs > 0,
      loadLog: (space, then) => store.loadLog(space, then),
      tidying: this.#tidying,
    });
    this.owners = new Owners({
      ...shared, term,
      closeSpaces: (then) => {
        const write = (): void => this.#batches.afterWrite(then);
        if (this.#isServing) this.server.giveSpaces(write);
        else write();
      },
      settled: () => this.#serve(),
    });
    this.server = host.serve({
      id: this.group, isMain: true, log: this.#batches, store, logger, hasOthers: false,
      failed: parts.failed,
      among: {
        hasSpace: (space) => this.owners.serves(this.partitionOf(space)),
        share: () => shareWhere(this.owners.partitions, (one) => this.owners.serves(one)),
        sayToSpace: parts.sayToSpace,
        fences: new Loans({ ...shared, term, tidying: this.#tidying }),
      },
    });
  }

  get beatsUnanswered(): number {
    return this.#batches.beatsUnanswered;
  }

  /** The spaces of `--together` count as partition 0. */
  partitionOf(space: SpaceId): number {
    return this.#isTogether(space) ? 0 : partitionOf(space, this.owners.partitions);
  }

  /** The first batch tells the time, and shows the other nodes that this one is alive. */
  start(): void {
    this.#batches.afterWrite(() => {
      this.#parts.changed();
      this.owners.start();
      this.#tidying.start();
    });
    this.#batches.beat();
  }

  #serve(): void {
    if (this.#isServing) return;
    this.#isServing = true;
    this.server.start();
    this.#parts.host.leaderChosen(this.group);
  }

  /** Completes accepted updates, and frees all partitions. This waits for the database. */
  leave(done: () => void): void {
    this.owners.stop();
    this.server.stop(() => this.owners.close(this.id, this.#batches.count, () => {
      this.#parts.changed();
      done();
    }));
  }

  /** Forgets everything at once. Clients send their updates again. */
  abandon(): void {
    this.#calls.stop();
    this.#batches.abandon();
    this.server.stop(() => this.#parts.host.left(this.group));
  }
}
