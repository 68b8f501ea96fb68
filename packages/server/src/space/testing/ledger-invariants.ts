/**
 * The relations between the ledger of an open space, its commits and its stored outcomes, which
 * tests and the simulation assert after each turn. A wrong ledger does no harm until an update
 * comes again or its author returns, so checks of what users see fail long after the cause.
 *
 *     ... chosen commits │ commits in flight │
 *                    `chosen`           `executed`      (two numbers for each replica)
 *
 * 1. Flight. The commits in flight fill the numbers between the chosen commit and the head. For
 *    each replica they are its updates above `chosen` up to `executed`, and the vector `inFlight`
 *    names exactly these replicas.
 * 2. Marks. A line describes the last executed update of its replica.
 * 3. Memory. No line is forgotten or goes back, whether its replica is active or retired.
 * 4. Owners. A commit belongs to the user who owns its replica, and a line never changes its owner,
 *    unless a deletion has left it without one.
 * 5. Effects. A rejected update changes no row of the app.
 * 6. Needs. Nor does an update that needs a rejected one, or an undo whose update has got another
 *    outcome than the one for which it was made.
 * 7. Outcomes. Once the coverage includes a commit that was not simply applied, a row has its
 *    outcome, until a later update shows that the author has seen it.
 * 8. Corrections. If a rejected update has shown its author inserted rows, its own commit writes a
 *    correction that lists none, unless it is an undo or was reissued.
 *
 * The checks must only read, or a seed would take another course with them. Reading stored commits
 * fills caches and finds damage, so the checks know only the commits that they have seen in flight.
 */
import {
  correctionKey, COVERAGE_KEY, neededBy, OUTCOME_TABLE, outcomeIn, standingWith, updateKey,
  type CommitEntry, type LedgerLine, type Outcome, type ReplicaId, type Update,
} from '@oxbow/sdk/internal';
import type { SpaceActor } from '../actor.js';
import { ANY_USER } from '../store/erasure.js';

export const LEDGER_INVARIANTS = {
  flight: 'ledger invariant 1 (flight)',
  marks: 'ledger invariant 2 (marks)',
  memory: 'ledger invariant 3 (memory)',
  owners: 'ledger invariant 4 (owners)',
  effects: 'ledger invariant 5 (effects)',
  needs: 'ledger invariant 6 (needs)',
  outcomes: 'ledger invariant 7 (outcomes)',
  corrections: 'ledger invariant 8 (corrections)',
} as const;

/** In a larger ledger, a turn checks only the lines of its commits, to avoid quadratic time. */
const LINES_PER_TURN = 250;

const checkers = new WeakMap<SpaceActor, Checker>();

/** Throws if one of the spaces has changed since the last call and breaks an invariant. */
export function assertLedgers(actors: Iterable<SpaceActor>): void {
  for (const actor of actors) checkers.getOrInsertComputed(actor, () => new Checker(actor)).check();
}

type Unseen = Pick<CommitEntry, 'id' | 'csn' | 'outcome'>;

class Checker {
  readonly #actor: SpaceActor;
  readonly #insides: SpaceActor['insides'];
  #headCsn = -1;
  #chosenCsn = -1;
  #coveredCsn = 0;
  /** The lines as they were when each was last checked. */
  readonly #lines = new Map<ReplicaId, LedgerLine>();
  #replicasInFlight: readonly ReplicaId[] = [];
  readonly #outcomes = new Map<string, Outcome>();
  /** For each replica, the commits that were not simply applied, until it has seen them. */
  readonly #unseen = new Map<ReplicaId, readonly Unseen[]>();

  constructor(actor: SpaceActor) {
    this.#actor = actor;
    this.#insides = actor.insides;
  }

  check(): void {
    const { ledger, inFlight } = this.#insides;
    const { chosenCsn, nextCsn } = this.#actor;
    if (nextCsn - 1 === this.#headCsn && chosenCsn === this.#chosenCsn) return;
    const fresh = inFlight.filter(({ csn }) => csn > this.#headCsn);
    // A commit that was chosen within its turn may have told what its author has seen.
    if (chosenCsn > this.#headCsn) this.#unseen.clear();
    this.#headCsn = nextCsn - 1;
    this.#chosenCsn = chosenCsn;

    const byReplica = Map.groupBy(inFlight, ({ id }) => id.replica);
    const replicas = ledger.size <= LINES_PER_TURN
      ? [...this.#lines.keys(), ...ledger.all()] : this.#replicasInFlight;
    this.#replicasInFlight = [...byReplica.keys()];
    this.#checkFlight(byReplica.size);
    for (const replica of new Set([...replicas, ...byReplica.keys()])) {
      this.#checkLine(replica, byReplica.get(replica) ?? []);
    }
    for (const entry of fresh) {
      this.#checkCommit(entry);
      this.#note(entry);
    }
    this.#checkOutcomes();
  }

  #checkFlight(replicaCount: number): void {
    const { ledger, inFlight } = this.#insides;
    const isDense = inFlight.length === this.#headCsn - this.#chosenCsn
      && inFlight.every(({ csn }, i) => csn === this.#chosenCsn + 1 + i);
    if (!isDense) this.#fail('flight', `the commits in flight are ${inFlight.map(({ csn }) => csn).join()}`);
    if (Object.keys(ledger.inFlight).length !== replicaCount) {
      this.#fail('flight', `${replicaCount} replicas have commits in flight, but the vector is ${JSON.stringify(ledger.inFlight)}`);
    }
  }

  #checkLine(replica: ReplicaId, commits: readonly CommitEntry[]): void {
    const { ledger } = this.#insides;
    const before = this.#lines.get(replica);
    const line = ledger.lineOf(replica);
    const executed = ledger.executedSeq(replica);
    const chosen = ledger.chosenSeq(replica);
    const last = commits.at(-1);
    if (line === undefined || executed < (before?.seq ?? 0)) {
      this.#fail('memory', `${replica} was at ${before?.seq ?? last?.id.seq}, and is at ${executed} now`);
    }
    const isAccounted = executed === chosen + commits.length
      && commits.every(({ id }, i) => id.seq === chosen + 1 + i)
      && (last === undefined || ledger.inFlight[replica] === executed);
    if (!isAccounted) {
      this.#fail('flight', `${replica} is chosen up to ${chosen} and executed up to ${executed}, with ${commits.length} commits in flight`);
    }
    if (line.seq !== executed || (last !== undefined && line.lamport !== last.lamport)) {
      this.#fail('marks', `${JSON.stringify(line)} does not describe update ${executed}`);
    }
    if (before !== undefined && before.user !== ANY_USER && before.user !== line.user) {
      this.#fail('owners', `${replica} has passed from ${before.user} to ${line.user}`);
    }
    this.#lines.set(replica, line);
  }

  #checkCommit(entry: CommitEntry): void {
    const { id, user, outcome, body } = entry;
    if (this.#insides.ledger.isAnothers(id.replica, user)) {
      this.#fail('owners', `${updateKey(id)} is committed for ${user}, who does not own its replica`);
    }
    this.#checkCorrection(entry);
    if (!changesAppRows(entry)) return;
    if (outcome.kind === 'rejected') this.#fail('effects', `${updateKey(id)} is rejected, but changes rows`);
    for (const needed of body?.needs ? neededBy(body.needs) : []) {
      const its = this.#outcomes.get(updateKey(needed));
      if (its === undefined || standingWith(needed, its, body?.needs) === 'stands') continue;
      this.#fail('needs', `${updateKey(id)} changes rows, although ${updateKey(needed)} is ${its.kind}`);
    }
  }

  #checkCorrection({ id, outcome, effects, body }: CommitEntry): void {
    // A commit in flight still has the whole update as its body.
    const { inserts = [], formerly, needs }: Partial<Update> = body ?? {};
    if (outcome.kind !== 'rejected' || inserts.length === 0 || (formerly ?? needs?.undoes)) return;
    const made = effects.find(({ key }) => key === correctionKey(updateKey(id)))?.row?.['made'];
    if (Array.isArray(made) && made.length === 0) return;
    this.#fail('corrections', `${updateKey(id)} is rejected, but has made ${JSON.stringify(made)}`);
  }

  #note({ id, csn, outcome, body }: CommitEntry): void {
    this.#outcomes.set(updateKey(id), outcome);
    const seenCsn = body?.context.csn ?? 0;
    let unseen = this.#unseen.get(id.replica) ?? [];
    if ((unseen[0]?.csn ?? Infinity) <= seenCsn) unseen = unseen.filter((one) => one.csn > seenCsn);
    if (outcome.kind !== 'applied') unseen = [...unseen, { id, csn, outcome }];
    this.#unseen.set(id.replica, unseen);
  }

  /** Rows of outcomes change only together with the coverage. */
  #checkOutcomes(): void {
    const { tables } = this.#insides;
    const coveredCsn = Number(tables.row(OUTCOME_TABLE, COVERAGE_KEY)?.['through'] ?? 0);
    if (coveredCsn === this.#coveredCsn) return;
    this.#coveredCsn = coveredCsn;
    for (const { id, csn, outcome } of [...this.#unseen.values()].flat()) {
      if (csn > coveredCsn) continue;
      const row = outcomeIn(tables, id);
      if (row?.csn === csn && row.outcome.kind === outcome.kind) continue;
      this.#fail('outcomes', `${updateKey(id)} is ${outcome.kind} and covered, but its row is ${JSON.stringify(row)}`);
    }
  }

  #fail(invariant: keyof typeof LEDGER_INVARIANTS, what: string): never {
    const where = `${this.#actor.space}, chosen ${this.#chosenCsn}, head ${this.#headCsn}`;
    throw new Error(`${LEDGER_INVARIANTS[invariant]}: ${what} (${where})`);
  }
}

/** The names of the server's own tables begin with a dot. */
const changesAppRows = ({ effects }: CommitEntry): boolean =>
  effects.some(({ table }) => !table.startsWith('.'));
