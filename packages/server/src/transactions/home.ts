/**
 * Commits updates that were made in this group and use spaces of other groups. The leader of each
 * group has one such object. `transactions.ts` shows all steps.
 *
 * The commit in the home decides. Until it is in the log, nothing has happened, and any failure
 * ends the attempt. Afterwards the other groups are told until all of them have confirmed.
 * Lenders (lender.ts) confirm nothing, because their commits are written with that of the home.
 */
import {
  digestOf, invariant, joined, updateKey, type Parts, type SpaceId, type UpdateId,
} from '@oxbow/sdk/internal';
import { FetchedRows, formOf, FORM } from './fetched-rows.js';
import type { HeldSpaces } from './held-spaces.js';
import type { Committed, Delivered } from './log-records.js';
import { isFinal, keyOf } from './message.js';
import type { Refusal, Rejection, Said, SeenRows, TransactionId } from './message.js';
import { SentOutcomes } from './sent-outcomes.js';
import type { Borrowed, Call, Part, Ran, Surroundings } from './surroundings.js';
import type { Unsettled } from './unsettled.js';

type Stage =
  /** Rows of other groups are missing. */
  | { readonly kind: 'reading' }
  /** Another transaction holds a space of this group that the mutation needs. */
  | { readonly kind: 'waiting'; readonly here: readonly SpaceId[] }
  /** The other groups vote. All spaces of this group are held. */
  | { readonly kind: 'voting'; readonly ran: Ran; readonly votes: Map<SpaceId, Said<'vote'>> }
  /** The commit is in this leader's log, and not chosen yet. */
  | { readonly kind: 'deciding'; readonly borrowed: readonly Borrowed[] }
  /** The last attempt was refused. */
  | { readonly kind: 'pausing' };

type Voting = Stage & { readonly kind: 'voting' };

/** An update that is not committed yet. */
interface Work {
  /** If the author sends the update again on another link, the last call is the newest one. */
  readonly calls: [Call, ...Call[]];
  readonly sinceMs: number;
  readonly rows: Map<SpaceId, FetchedRows>;
  /** Set if another group has refused the update for good. */
  rejection?: Rejection;
  transaction: TransactionId;
  refusals: number;
  stage: Stage;
  /** When the present stage takes too long, or ends. */
  dueMs: number;
}

/** A committed transaction. Not all other groups have confirmed it yet. */
interface Debt {
  readonly committed: Committed;
  readonly left: Set<SpaceId>;
  dueMs: number;
}

export class Home {
  readonly #around: Surroundings;
  readonly #held: HeldSpaces;
  /** Names this leadership. No other leader of any group has ever had the same name. */
  readonly #leadership: string;
  readonly #works = new Map<string, Work>();
  readonly #debts = new Map<string, Debt>();
  /** Undefined: other groups log their votes, and lend nothing. */
  readonly #sent: SentOutcomes | undefined;
  #attempts = 0;

  constructor(
    around: Surroundings, held: HeldSpaces, unsettled: Unsettled,
    { leadership, borrows }: { readonly leadership: string; readonly borrows: boolean },
  ) {
    this.#around = around;
    this.#held = held;
    this.#leadership = leadership;
    this.#sent = borrows ? new SentOutcomes() : undefined;
    for (const committed of unsettled.owed) this.#owe(committed, 0);
  }

  /** True if updates wait for other groups, or other groups for this one. */
  get isBusy(): boolean {
    return this.#works.size > 0 || this.#debts.size > 0;
  }

  // Read.

  /** Begins to commit an update. Does nothing if it has begun already. */
  begin(call: Call, now: number): void {
    const name = workName(call.home, call.id);
    const known = this.#works.get(name);
    if (known !== undefined) return void known.calls.push(call);
    const work: Work = {
      calls: [call], sinceMs: now, rows: new Map(),
      transaction: this.#newAttempt(call), refusals: 0,
      stage: { kind: 'reading' }, dueMs: now,
    };
    this.#works.set(name, work);
    this.#run(work, now);
  }

  #newAttempt({ home, id }: Call): TransactionId {
    this.#attempts += 1;
    return { home, update: id, attempt: `${this.#leadership}/${this.#attempts}` };
  }

  /** Runs the mutation. If it has read everything that it needs, the other groups can vote. */
  #run(work: Work, beganMs: number): void {
    invariant(work.stage.kind !== 'deciding', 'a decided update does not run again');
    const ran = callOf(work).run((space) => this.#rowsOf(work, space), work.rejection);
    if (ran === undefined) return this.#end(work);
    if (ran === 'opening') {
      work.stage = { kind: 'waiting', here: [] };
      return;
    }
    // Otherwise a slow mutation would use up the time in which the other groups must answer.
    const now = beganMs + (ran.tookMs ?? 0);
    if (isMissing(work)) {
      return this.#guessForms(work) ? this.#run(work, now) : this.#read(work, now);
    }
    if (ran.putOff?.() === true) return this.#end(work);
    const key = keyOf(work.transaction);
    if (ran.here.every((space) => this.#held.isFreeFor(space, key))) this.#prepare(work, ran, now);
    else work.stage = { kind: 'waiting', here: ran.here };
  }

  /**
   * An update that only writes elsewhere needs no round of reading. It lacks only the version of
   * the rows there, which is nearly always that of its own space. A wrong guess gives another
   * digest, and the next attempt reads the row. Returns false if it has not guessed.
   */
  #guessForms(work: Work): boolean {
    const all = [...work.rows.values()];
    if (work.refusals > 0 || !all.every(({ hasReadNothing }) => hasReadNothing)) return false;
    const form = formOf(this.#around.rowsOf(callOf(work).home));
    for (const rows of all) rows.add(form);
    return true;
  }

  /**
   * Asks all spaces at once. After some refusals, they must also wait for this transaction. Then it
   * asks one after the other, by their names: if two such transactions asked in different orders,
   * each could wait for the other.
   */
  #read(work: Work, now: number): void {
    const { transaction, rows } = work;
    const { app, limits: { repeatMs } } = this.#around;
    const isFirm = this.#isFirm(work);
    work.stage = { kind: 'reading' };
    work.dueMs = now + repeatMs;
    for (const space of [...rows.keys()].sort()) {
      const wants = this.#rowsOf(work, space).missing;
      if (wants.length === 0) continue;
      this.#around.send(space, { kind: 'read', transaction, space, app, wants, isFirm });
      if (isFirm) return;
    }
  }

  /** The rows that were fetched from a space of another group. */
  #rowsOf({ rows }: Work, space: SpaceId): FetchedRows {
    const known = rows.get(space) ?? new FetchedRows(this.#around.tables);
    rows.set(space, known);
    return known;
  }

  #isFirm({ refusals }: Work): boolean {
    return refusals >= this.#around.limits.firmAfter;
  }

  rows(message: Said<'rows'>, now: number): void {
    const work = this.#workOf(message.transaction);
    if (work?.stage.kind !== 'reading') return;
    work.rows.get(message.space)?.add(message);
    if (!isMissing(work)) this.#run(work, now);
    else if (this.#isFirm(work)) this.#read(work, now);
  }

  // Prepare.

  #prepare(work: Work, ran: Ran, now: number): void {
    const { transaction } = work;
    const { app, limits: { votesMs } } = this.#around;
    // From now on, this group executes nothing in these spaces, so the result stays valid.
    for (const space of ran.here) this.#held.hold(space, keyOf(transaction));
    const stage: Stage = { kind: 'voting', ran, votes: new Map() };
    work.stage = stage;
    work.dueMs = now + votesMs;
    for (const [space, part] of ran.elsewhere) {
      const seen = seenIn(this.#rowsOf(work, space), part);
      this.#around.send(space, {
        kind: 'prepare', transaction, space, app, homeCsn: ran.csn, seen, effects: part.effects,
        ...ran.visitTo?.(space),
      });
    }
    if (ran.elsewhere.size === 0) this.#decide(work, stage);
  }

  vote(message: Said<'vote'>): void {
    const work = this.#workOf(message.transaction);
    if (work === undefined) return this.#answer(message);
    const { stage } = work;
    if (stage.kind !== 'voting') return;
    stage.votes.set(message.space, message);
    this.#maybeDecide(work, stage);
  }

  // Decide.

  /**
   * If the log is full, earlier commits of these spaces may still wait for their timestamps. The
   * transaction must get a higher one, so it waits for them.
   */
  #maybeDecide(work: Work, stage: Voting): void {
    const { votes, ran: { here, elsewhere } } = stage;
    if (votes.size === elsewhere.size && !this.#around.isToPropose(here)) this.#decide(work, stage);
  }

  #decide(work: Work, { ran, votes }: Voting): void {
    invariant(work.stage.kind === 'voting', 'an attempt is decided once');
    invariant(votes.size === ran.elsewhere.size, 'an attempt is decided when all have voted');
    const { transaction } = work;
    const parts: Record<SpaceId, number> = {};
    const borrowed: Borrowed[] = [];
    let least = 0;
    for (const { space, csn, timestamp, fence, entry } of votes.values()) {
      // A space that was only read needs its fence, too: without it, its rows may have changed.
      if (fence !== undefined) borrowed.push({ space, fence, entry });
      least = Math.max(least, timestamp);
      const { effects = [] } = ran.elsewhere.get(space) ?? {};
      // A space that was only read gets no commit.
      if (effects.length > 0) parts[space] = csn;
    }
    work.stage = { kind: 'deciding', borrowed };
    const timestamp = this.#around.timestamp(least);
    ran.commit({ word: 'committed', transaction, timestamp, parts }, borrowed);
    this.#free(work, ran);
  }

  // Finish.

  /** Called when the commit is in the log of a majority. */
  committed(committed: Committed, now: number): void {
    const work = this.#workOf(committed.transaction);
    if (work?.stage.kind !== 'deciding') return;
    const fences = new Map(work.stage.borrowed.map(({ space, fence }) => [space, fence]));
    if (this.#sent === undefined) this.#owe(committed, now + this.#around.limits.repeatMs);
    for (const space of work.rows.keys()) this.#tell(committed, space, fences.get(space));
    this.#around.meter?.committed(now - work.sinceMs);
    this.#end(work);
  }

  #owe(committed: Committed, dueMs: number): void {
    const left = new Set(spacesOf(committed.parts));
    if (left.size > 0) this.#debts.set(keyOf(committed.transaction), { committed, left, dueMs });
  }

  #tell({ transaction, parts, timestamp }: Committed, space: SpaceId, fence?: string): void {
    const csn = parts[space];
    this.#send({ kind: 'outcome', transaction, space, csn, timestamp, fence });
  }

  #send(outcome: Said<'outcome'>): void {
    this.#sent?.note(outcome);
    this.#around.send(outcome.space, outcome);
  }

  delivered({ transaction, space }: Said<'delivered'>): void {
    const debt = this.#debts.get(keyOf(transaction));
    const isNew = debt?.left.delete(space) === true;
    if (isNew && debt.left.size === 0) this.#around.propose({ word: 'delivered', transaction });
  }

  /** Called when `delivered` is in the log of a majority. */
  forget({ transaction }: Delivered): void {
    this.#debts.delete(keyOf(transaction));
  }

  /**
   * A space has voted for an attempt that is not under way here. If it was not committed, it never
   * will be. But another leader may know more than this one, so the log must be asked first.
   */
  #answer(vote: Said<'vote'>): void {
    const { transaction, space } = vote;
    if (this.#sent !== undefined) return this.#around.send(space, this.#sent.answerTo(vote));
    const debt = this.#debts.get(keyOf(transaction));
    if (debt !== undefined) return this.#tell(debt.committed, space);
    this.#around.prove(() => this.#release(transaction, space));
  }

  /**
   * Tells a space that gets no commit that it may go on. A committed transaction may have read its
   * rows as they are now. So the next commits of the space need higher timestamps than all those
   * that this leader has given.
   */
  #release(transaction: TransactionId, space: SpaceId): void {
    const timestamp = this.#around.timestamp(0);
    this.#send({ kind: 'outcome', transaction, space, csn: undefined, timestamp });
  }

  // Try again.

  refused({ transaction, space, why }: Said<'refused'>, now: number): void {
    const work = this.#workOf(transaction);
    const isUnderWay = work?.stage.kind === 'reading' || work?.stage.kind === 'voting';
    if (!isUnderWay) return;
    if (!isFinal(why)) return this.#retry(work, now, why);
    this.#abort(work);
    // The rejection needs no rows of other groups. Some of them may still be missing.
    work.rows.clear();
    work.transaction = this.#newAttempt(callOf(work));
    work.rejection = { space, why };
    this.#run(work, now);
  }

  #retry(work: Work, now: number, why?: Refusal): void {
    const { limits: { giveUpMs, pauseMs }, random, meter } = this.#around;
    this.#abort(work);
    if (now - work.sinceMs >= giveUpMs) {
      const code = why === 'app-differs' ? 'nodes-outdated' : 'space-contended';
      this.#forget(work);
      for (const call of work.calls) call.refuse(code);
      meter?.gaveUp();
      return;
    }
    meter?.repeated();
    for (const rows of work.rows.values()) rows.forget();
    work.transaction = this.#newAttempt(callOf(work));
    work.stage = { kind: 'pausing' };
    work.dueMs = now + random() * pauseMs * 2 ** Math.min(work.refusals, 5);
    work.refusals += 1;
  }

  #abort(work: Work): void {
    const { transaction, rows, stage } = work;
    invariant(stage.kind !== 'deciding', 'a decided attempt is never aborted');
    if (stage.kind === 'voting') this.#free(work, stage.ran);
    for (const space of rows.keys()) this.#release(transaction, space);
  }

  #free({ transaction }: Work, { here }: Ran): void {
    for (const space of here) this.#held.free(space, keyOf(transaction));
  }

  #end(work: Work): void {
    this.#forget(work);
    for (const call of work.calls) call.end();
  }

  #forget(work: Work): void {
    const { home, id } = callOf(work);
    this.#works.delete(workName(home, id));
  }

  /** True if an update of one of these spaces is decided, and its commit is not chosen yet. */
  isDeciding(isMeant: (space: SpaceId) => boolean): boolean {
    const works = [...this.#works.values()];
    return works.some((work) => work.stage.kind === 'deciding' && isMeant(callOf(work).home));
  }

  /** When `tick` must be called next. */
  get dueMs(): number {
    let due = Infinity;
    for (const { stage, dueMs, sinceMs } of this.#works.values()) {
      // A space may become free at any moment. That happens in a turn, and each turn calls `tick`.
      if (stage.kind === 'waiting') due = Math.min(due, sinceMs + this.#around.limits.giveUpMs);
      else if (stage.kind !== 'deciding') due = Math.min(due, dueMs);
    }
    for (const { dueMs } of this.#debts.values()) due = Math.min(due, dueMs);
    return due;
  }

  tick(now: number): void {
    const { giveUpMs, repeatMs } = this.#around.limits;
    for (const work of [...this.#works.values()]) {
      const { stage, transaction } = work;
      const isDue = now >= work.dueMs;
      const isLate = now - work.sinceMs >= giveUpMs;
      if (stage.kind === 'waiting') {
        const isFree = stage.here.every((space) => this.#held.isFreeFor(space, keyOf(transaction)));
        if (isLate) this.#retry(work, now);
        else if (isFree) this.#run(work, now);
      } else if (stage.kind === 'voting') {
        if (isDue) this.#retry(work, now);
        else this.#maybeDecide(work, stage);
      } else if (stage.kind === 'pausing' && isDue) {
        if (isMissing(work)) this.#read(work, now);
        else this.#run(work, now);
      } else if (stage.kind === 'reading' && isDue) {
        if (isLate) this.#retry(work, now);
        else this.#read(work, now);
      }
    }
    for (const debt of this.#debts.values()) {
      if (now < debt.dueMs) continue;
      debt.dueMs = now + repeatMs;
      for (const space of debt.left) this.#tell(debt.committed, space);
    }
  }

  /** The update, if this attempt is under way. */
  #workOf(transaction: TransactionId): Work | undefined {
    const work = this.#works.get(workName(transaction.home, transaction.update));
    return work?.transaction.attempt === transaction.attempt ? work : undefined;
  }
}

const callOf = ({ calls }: Work): Call => calls.at(-1) ?? calls[0];

const workName = (home: SpaceId, id: UpdateId): string => `${home} ${updateKey(id)}`;

const isMissing = ({ rows }: Work): boolean =>
  [...rows.values()].some(({ missing }) => missing.length > 0);

// reason: the keys of `Parts` are the ids of spaces.
const spacesOf = (parts: Parts): readonly SpaceId[] => Object.keys(parts) as SpaceId[];

/** What the mutation has read, with a hash of these rows as this server has fetched them. */
function seenIn(rows: FetchedRows, { reads }: Part): SeenRows {
  const keys = [...reads.keys].flatMap(([table, found]) =>
    [...found].map((key) => [table, key] as const));
  const seen = { keys, ranges: [...joined(reads.ranges), FORM] };
  return { ...seen, digest: digestOf(rows, seen) };
}
