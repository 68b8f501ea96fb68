/**
 * For tests: one replica of a space with a simulated disk. The test decides when a turn ends, when
 * the disk is written and when the program restarts. It can look at reported errors, and at the
 * reasons why updates needed new ids.
 */
import type { AppDefinition } from '../../model/index.js';
import type {
  CommitEntry, OxbowError, ReplicaId, SpaceId, Update,
} from '../../protocol/index.js';
import type { IdentityLoss, SpaceOwner } from '../disk/changes.js';
import { SpaceReplica } from '../space/space.js';
import { assertReplicaAfterCalls } from './invariants.js';
import { StoredSpace } from './stored-space.js';

// reason: test data may use any text as an id.
export const replicaId = (name: string): ReplicaId => name as ReplicaId;
// reason: test data may use any text as an id.
const SPACE = 'shelves' as SpaceId;

export class OneSpace<A extends AppDefinition> {
  app: A;
  readonly stored = new StoredSpace();
  readonly errors: OxbowError[] = [];
  readonly losses: IdentityLoss[] = [];
  space: SpaceReplica<A>;
  #isTurnAsked = false;
  #now = 1000;

  constructor(app: A, replica = 'me') {
    this.app = app;
    this.space = this.#open(replicaId(replica));
  }

  mutate(name: string, args: unknown) {
    this.#now += 1;
    return this.space.mutate(name, args, this.#now);
  }

  /** Ends the turn. */
  endTurn(): void {
    if (!this.#isTurnAsked) return;
    this.#isTurnAsked = false;
    this.space.notify();
  }

  /** Writes everything to the simulated disk. */
  write(): void {
    this.stored.write();
    const last = this.ownUpdates().at(-1);
    if (last !== undefined) this.space.stages.saved([last.id]);
  }

  /** Ends the program and starts it again. What was not on disk is lost. */
  restart(replica: ReplicaId = this.space.replica, app: A = this.app): void {
    this.app = app;
    this.space = this.#open(replica);
  }

  ownUpdates(): Update[] {
    return this.stored.updatesOf(this.space.replica);
  }

  /** Receives commits of the history 'h'. */
  commit(...entries: readonly CommitEntry[]) {
    return this.space.receiveCommits('h', entries);
  }

  #open(replica: ReplicaId): SpaceReplica<A> {
    const owner: SpaceOwner = {
      changes: this.stored,
      endTurnSoon: () => { this.#isTurnAsked = true; },
      identityLost: (loss) => this.losses.push(loss),
      report: (error) => this.errors.push(error),
    };
    const space = new SpaceReplica<A>({
      app: this.app, space: SPACE, replica, user: 'ann', dev: true, owner,
      stored: this.stored.read(),
    });
    assertReplicaAfterCalls(space);
    return space;
  }
}

/** An update of another replica. Its author has seen the commits up to `context`. */
export function foreign(
  [replica, seq, lamport]: readonly [replica: string, seq: number, lamport: number],
  [name, args]: readonly [name: string, args: unknown],
  context = 0,
): Update {
  return {
    id: { replica: replicaId(replica), seq }, lamport, context: { csn: context, vector: {} },
    name, version: 1, args, at: 5000 + lamport,
  };
}

type Decided = Partial<Pick<CommitEntry, 'outcome' | 'effects' | 'user'>>;

/** The commit of an update. By default it has no effects. */
export function committed(csn: number, update: Update, decided: Decided = {}): CommitEntry {
  const { id, lamport, ...body } = update;
  return {
    csn, at: csn * 10, id, lamport, user: 'ann', outcome: { kind: 'applied' }, effects: [],
    ...decided, body,
  };
}

/** The commit of another replica's `put`. */
export function putBy(
  [csn, replica, seq]: readonly [csn: number, replica: string, seq: number],
  row: { readonly id: string; readonly shelf: string; readonly rank: number },
): CommitEntry {
  const update = foreign([replica, seq, csn], ['put', row], csn - 1);
  return committed(csn, update, { user: 'bob', effects: [{ table: 'item', key: row.id, row }] });
}
