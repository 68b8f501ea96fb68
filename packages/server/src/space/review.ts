/**
 * Compares what an update is about to do with what people were shown, and adds the rows that tell
 * its author of a difference. A recovered update should have its old result, and no update should
 * undo the work of somebody who had seen it (shown/). The remark is a row of the commit, so
 * it also reaches an author who gets all rows instead. See docs/internals/identity.md.
 */
import {
  byReplica, calledAt, hashOfRows, invariant, isCoordination, isOfKey, isRecoveringHistory,
  isSameOutcome, isShownTable, limits, OUTCOME_TABLE, remarkKey, wasCommittedIn, type AppDefinition,
  type CommitEntry, type Effect, type FormerPlace, type Reader, type ReadSet, type Remark, type Row,
  type SpaceId, type Standing, type Update, type UpdateId, type VersionVector,
} from '@oxbow/sdk/internal';
import type { Made, Visit } from '../transactions/message.js';
import { instead, rejected, TOO_LATE, type Decision } from './decision.js';
import type { Author } from './ledger/author.js';
import { begunMs } from './ledger/history-ids.js';
import type { RecoveredRow } from './ledger/recovered.js';
import type { Repeats } from './ledger/repeats.js';
import { asClaimed } from './ledger/unproved-ids.js';
import { NewWork } from './new-work.js';
import { Overtaken, type Doubts, type Position } from './shown/overtaken.js';
import { lostCommitOf, retryNote } from './shown/retry-notes.js';

interface ReviewParts {
  readonly space: SpaceId;
  readonly history: string;
  readonly app: AppDefinition;
  readonly rows: Reader;
  readonly recovered: RecoveredRow | undefined;
  readonly repeats:
    Pick<Repeats, 'hasAllUpTo' | 'proves' | 'provesOnlyItself' | 'reissuedOutcomes'>;
  readonly nextCsn: () => number;
}

type Named = { readonly space: SpaceId };

/** See `NewWork.recording` and `Overtaken.using`. */
interface Use {
  readonly madeIn?: string | undefined;
  readonly seen?: readonly Position[];
  readonly reads?: ReadSet | undefined;
}

/** What an update may run without, apart from what its context names by number. */
interface Lack {
  /** See `Author.isEarly`. */
  readonly isEarly: boolean;
  /** The updates that its author had seen, unless they have provably run. */
  readonly unproved: readonly Position[];
}

const NONE: readonly Position[] = [];

export class Review {
  readonly #parts: ReviewParts;
  readonly #overtaken: Overtaken;
  readonly #newWork: NewWork | undefined;

  constructor(parts: ReviewParts) {
    this.#parts = parts;
    this.#overtaken = new Overtaken(parts.rows);
    this.#newWork = parts.recovered && new NewWork(parts.rows, this.#overtaken, parts.history);
  }

  /** Returns the decision that counts. It is the same object for nearly all updates. */
  of<N extends Named>(
    update: Update, { isEarly = false }: Author, given: Decision<N>, now: number,
  ): Decision<N> {
    const { id, formerly, context: { seen } } = update;
    if ((seen ?? formerly) === undefined && !isOfKey(id.replica)) {
      return this.#compared(update, { isEarly, unproved: NONE }, given, now);
    }
    // A copy of a device may have used the number of an update that the author had seen. Then
    // nobody waits for that update, although it can still come.
    const named = this.#unprovedIn(update);
    const preceding = this.#beforeReissuedIn(update);
    const missing = furthest([...this.#inherited(update, 'missing'), ...named]);
    const beforeReissued = furthest([...this.#inherited(update, 'beforeReissued'), ...preceding]);
    const unproved = furthest([...missing, ...beforeReissued]);
    const decision = this.#compared(update, { isEarly, unproved }, given, now);
    const isNews = (formerly ? unproved : [...named, ...preceding]).length > 0;
    if (!isNews || !isOfKey(id.replica) || given.isUnentitled === true) return decision;
    const csn = this.#parts.nextCsn();
    const doubts = { missing, beforeReissued };
    return adding(decision, this.#overtaken.bequeathing(id.replica, doubts, csn, now));
  }

  /**
   * True if `standing`, which was found by the id `needed`, may be that of another update than the
   * one on which the author has built, because a copy of its device has used the same number.
   */
  mayBeOfAnother(needed: UpdateId, standing: Standing, update: Update): boolean {
    if (needed.replica === update.id.replica) return false;
    const includesNeeded = ([replica, seq]: Position): boolean =>
      replica === needed.replica && seq >= needed.seq;
    const missing = [...this.#inherited(update, 'missing'), ...this.#unprovedIn(update)];
    if (missing.some(includesNeeded)) return true;
    const { seen = [] } = update.context;
    const wasPending = seen.some(({ replica, seq }) => includesNeeded([replica, seq]));
    return wasPending && this.isContradicted(needed, standing);
  }

  /** True if an update with this first id, and this time if it is given, has fared otherwise. */
  isContradicted(first: UpdateId, standing: Standing, at?: number): boolean {
    return this.#parts.repeats.reissuedOutcomes(first, at)
      .some(({ kind }) => (kind === 'rejected') !== (standing === 'refused'));
  }

  /** The replicas of which some update up to these numbers may still come. */
  #missingIn(seen: VersionVector = {}): Position[] {
    return byReplica(seen).slice(0, limits.awaitedMax)
      .filter(([replica, seq]) => !this.#parts.repeats.hasAllUpTo({ replica, seq }));
  }

  #unprovedIn({ context: { seen = [] } }: Update): Position[] {
    return seen.filter((one) => !this.#parts.repeats.proves(one))
      .map(({ replica, seq }) => [replica, seq]);
  }

  /** `seen` names only the last of a replica's updates, which stands for those before it. */
  #beforeReissuedIn({ context: { seen = [] } }: Update): Position[] {
    return seen.filter((one) => one.seq > 1 && this.#parts.repeats.provesOnlyItself(one))
      .map(({ replica, seq }) => [replica, seq - 1]);
  }

  /**
   * A device that takes over some updates of a file can send them ahead of their author's earlier
   * ones. Under their own ids, the numbers before them may be those of a copy, which only that
   * device can tell. In a recovery, the place of an update says what it follows.
   */
  #missingOfAuthor(update: Update): Position[] {
    const { id, formerly, rescued, context: { isUnsure, was } } = asClaimed(update);
    if (was !== undefined) return [];
    if (formerly === undefined) return rescued && id.seq > 1 ? [[id.replica, id.seq - 1]] : [];
    return isUnsure === true ? this.#missingIn({ [formerly.replica]: formerly.seq - 1 }) : [];
  }

  /** The context of a reissued update is newer than what its author knew. */
  #inherited({ id, formerly, context: { csn } }: Update, doubt: keyof Doubts): Position[] {
    return (formerly ? [id, formerly] : [id]).filter(({ replica }) => isOfKey(replica))
      .flatMap(({ replica }) => this.#overtaken.inherited(replica, formerly ? 0 : csn, doubt));
  }

  #compared<N extends Named>(
    update: Update, lack: Lack, given: Decision<N>, now: number,
  ): Decision<N> {
    // Without `steps` no mutation has run, for example because the update is a repeat.
    if (given.steps === undefined) return this.#ofNotRun(update, given);
    if (lack.isEarly || lack.unproved.length > 0 || this.#mayBeOutOfPlace(update)) {
      return this.#ofOutOfPlace(update, lack, given, now);
    }
    const isNewWork = this.#newWork !== undefined && !this.#isText(update);
    return isNewWork ? adding(given, this.#recording(given.effects, {}, now)) : given;
  }

  /** After a second restore, the author may have seen another run than the one in the backup. */
  #ofNotRun<N extends Named>(update: Update, given: Decision<N>): Decision<N> {
    const { was, isUnsure } = update.context;
    const isOtherRun = isUnsure && was?.outcome && given.outcome.kind !== 'rejected';
    const isUntold = isOtherRun && !this.#hasRemark(update);
    return isUntold ? adding(given, this.#remarking(update, 'unverified')) : given;
  }

  /** True if people may have seen the update, or those before it, in another order. */
  #mayBeOutOfPlace(update: Update): boolean {
    const { id, formerly, rescued, context: { awaited, lost, was } } = update;
    return Boolean(formerly ?? awaited ?? lost ?? was ?? rescued) || this.#isUnplaced(update)
      || Boolean(this.#overtaken.skipped([id.replica, id.seq]));
  }

  /** Records what the update skips, and rejects it or adds a remark if it comes too late itself. */
  #ofOutOfPlace<N extends Named>(
    update: Update, { isEarly, unproved }: Lack, given: Decision<N>, now: number,
  ): Decision<N> {
    invariant(given.steps !== undefined, 'the mutation has run');
    const { awaited, lost, was } = update.context;
    const { nextCsn, space } = this.#parts;
    const places = this.#placesOf(update);
    // `lost` has no times, so a copy's updates with its numbers can't be told from the lost ones.
    const mayStillCome = byReplica(lost ?? {}).slice(0, limits.awaitedMax);
    const missing = furthest([
      ...mayStillCome, ...this.#missingIn(awaited), ...this.#missingOfAuthor(update),
      ...unproved,
    ]);
    const skipping = this.#overtaken.skipping([...missing, ...this.#gaps(places)], nextCsn(), now);
    // The edits of a text name their characters, so their order never matters to a reader.
    if (given.outcome.kind === 'rejected' || this.#isText(update)) return adding(given, skipping);

    // A pending update may have had a commit in a gap without its author having heard of it.
    const byId = this.#lateIds(asClaimed(update));
    const byPlace = this.#isUnplaced(update)
      ? this.#overtaken.skippedAfter(calledAt(update)) : this.#latePlaces(places);
    const late = [...byId, ...byPlace];
    const hasPlace = wasCommittedIn(was, space);
    const blind = given.effects.filter(({ table, key }) => !given.reads?.keys.get(table)?.has(key));
    if (this.#overtaken.overwrites(hasPlace ? late : byId, blind).length > 0) {
      return adding(instead(given, { ...rejected(TOO_LATE), steps: given.steps }), skipping);
    }
    const madeIn = this.madeIn(update);
    // Only its author's clock says that an unplaced update is new, so blind writes still count.
    const seemsNew = this.#isUnplaced(update) && madeIn === undefined && byId.length === 0;
    const isOutOfOrder = isEarly || given.replacesNewWork === true
      || this.#newWork?.isReplacedBy(madeIn, given.effects, now) === true
      || this.#overtaken.disturbs(this.#gapsOfEarlierLoss(update), given.effects, now)
      || this.#overtaken.disturbs(late, seemsNew ? blind : given.effects, now);
    const result = this.resultOf(update, given) ?? this.#resultOfRetry(update, given);
    const remark = result !== 'result' && isOutOfOrder ? 'order' : result;
    const seen = [...missing, ...this.#behindGaps(places)];
    // If the result is the first one, it did not depend on the missing updates. But a device keeps
    // only the last result, and an earlier recovery may have lacked the same updates.
    const isFirstResult = result === 'same' && was?.later === undefined;
    const reads = isFirstResult || seen.length === 0 ? undefined : given.reads;
    const rows = [...skipping, ...this.#recording(given.effects, { madeIn, seen, reads }, now)];
    if (remark !== undefined && remark !== 'same') rows.push(...this.#remarking(update, remark));
    const note = retryNote(this.#parts.rows, lostCommitOf(update, space), now);
    return adding(adding(given, rows), note);
  }

  /**
   * The author looks for the remark under the first id that it knows. If that id is unproved, the
   * remark must not replace one that its real owner has yet to see.
   */
  #remarking(update: Update, remark: Remark): Effect[] {
    const claimed = asClaimed(update);
    if (claimed !== update && this.#hasRemark(update)) return [];
    const row = { csn: this.#parts.nextCsn(), replica: update.id.replica, remark };
    return [{ table: OUTCOME_TABLE, key: remarkKey(claimed), row }];
  }

  #hasRemark(update: Update): boolean {
    return this.#parts.rows.row(OUTCOME_TABLE, remarkKey(asClaimed(update))) !== undefined;
  }

  /** See `NewWork.madeIn`. */
  madeIn(update: Update): string | undefined {
    return this.#newWork?.madeIn(update);
  }

  /** The rows by which a latecomer finds out what this commit has used. */
  #recording(effects: readonly Effect[], { madeIn, seen = [], reads }: Use, now: number): Effect[] {
    const listing = (more: readonly Position[]): Effect[] =>
      this.#overtaken.using([...seen, ...more], effects, reads, now);
    return this.#newWork?.recording(madeIn, effects, { csn: this.#parts.nextCsn(), now }, listing)
      ?? listing([]);
  }

  /** A device without any commit of the space cannot notice a recovery, so it names no place. */
  #isUnplaced({ context: { was, csn } }: Update): boolean {
    return this.#parts.recovered !== undefined && was === undefined && csn === 0;
  }

  /** Compares a recovered update with its lost commit. Returns undefined for any other update. */
  resultOf(
    update: Update, decision: Decision<Named>,
    lost: Partial<FormerPlace> = update.context.was ?? {},
  ): Remark | 'same' | undefined {
    const { outcome, rows, csns = {}, at = 0 } = lost;
    if (outcome === undefined || decision.steps === undefined) return undefined;
    if (!isSameOutcome(outcome, decision.outcome)) return 'result';
    // Stored updates that end jobs with `workReturns` come back, and do nothing.
    if (this.#isText(update) || isCoordination(update.name)) return 'same';
    if (rows === undefined) return 'unverified';
    const written = new Map<string, readonly Effect[]>([[this.#parts.space, decision.effects]]);
    for (const { actor, effects } of decision.parts ?? []) written.set(actor.space, effects);
    for (const [space, { effects }] of decision.elsewhere ?? []) written.set(space, effects);
    const different = Object.entries(rows)
      .filter(([space, hash]) => hashOfRows(written.get(space) ?? []) !== hash)
      .map(([space]) => written.get(space) ?? []);
    if (different.some((effects) => !this.#mayBeMigrated(update, effects))) return 'result';
    // The device has no hash for a space that was closed. Jobs are never compared.
    const lacksHash = [...written.keys(), ...Object.keys(csns)].some((space) => {
      if (Object.hasOwn(rows, space)) return false;
      const effects = written.get(space) ?? [];
      return effects.length > 0 ? effects.some(isShownTable) : Object.hasOwn(csns, space);
    });
    // A server that went on with old data has newer work, whose rows nobody has listed.
    const { space: home, recovered } = this.#parts;
    const isOutrun = Object.hasOwn(csns, home) && at < (recovered?.restoredAt ?? 0);
    return lacksHash || isOutrun || different.length > 0 ? 'unverified' : 'same';
  }

  /** The same for the retry of a lost commit. Any outcome but `applied` is a conflict anyway. */
  #resultOfRetry(update: Update, decision: Decision<Named>): 'result' | undefined {
    const lost = { outcome: decision.outcome, rows: update.context.lostResult };
    const isApplied = decision.outcome.kind === 'applied';
    return isApplied && this.resultOf(update, decision, lost) === 'result' ? 'result' : undefined;
  }

  /** Adds the records to what an update of another space, or a rewind, writes here. */
  ofPart(effects: readonly Effect[], visit: Visit, now: number): readonly Effect[] {
    const { made, madeIn, editedRows } = visit;
    const places = placesIn(made?.lost);
    const use = { madeIn: made?.lost?.history ?? madeIn, seen: this.#behindGaps(places) };
    return joined(joined(effects, retryNote(this.#parts.rows, editedRows?.retries, now)), [
      ...this.#overtaken.skipping(this.#gaps(places), this.#parts.nextCsn(), now),
      ...this.#recording(effects, use, now),
    ]);
  }

  /** True if the home of an older update has to be told that it changes later work here. */
  isPartReplacing(effects: readonly Effect[], visit: Visit, now: number): boolean {
    return visit.asksForNewWork === true
      && (this.#newWork?.isReplacedBy(visit.madeIn, effects, now) === true
        || this.#overtaken.disturbs(this.#latePlacesOfPart(visit), effects, now));
  }

  /** As in its home, a lost commit is rejected only for rows that it has not read. */
  isPartTooLate(effects: readonly Effect[], { made, buildsOn = [] }: Visit): boolean {
    const late = this.#latePlaces(placesIn(made?.lost));
    if (late.length === 0) return false;
    const read = new Set(buildsOn.map((row) => JSON.stringify(row)));
    return this.#overtaken.overwrites(late, effects)
      .some(({ table, key }) => !read.has(JSON.stringify([table, key])));
  }

  /** An update whose author has not heard of its commit here may belong in any later gap. */
  #latePlacesOfPart({ made, madeIn }: Visit): Position[] {
    const places = placesIn(made?.lost);
    if (made === undefined || places.length > 0) return this.#latePlaces(places);
    return madeIn ? this.#latePlaces([[madeIn, made.csn ?? 0]])
      : this.#overtaken.skippedAfter(made.at);
  }

  /** The commit that the update followed in each lost history. */
  #placesOf({ context: { was } }: Update): Position[] {
    const { space, recovered } = this.#parts;
    if (was === undefined || recovered === undefined) return [];
    return [was, ...was.later ?? []].flatMap(({ history, after }): Position[] =>
      (Object.hasOwn(after, space) ? [[history, after[space] ?? 0]] : []));
  }

  #gaps(places: readonly Position[]): Position[] {
    return places.slice(0, 1)
      .filter(([history, csn]) => this.#parts.recovered?.has({ history, csn }) === false);
  }

  /** Once a commit was skipped, all later ones of its history have overtaken it. */
  #behindGaps(places: readonly Position[]): Position[] {
    const gaps = this.#gaps(places);
    return places.filter((one) => gaps.includes(one) || this.#overtaken.skipped([one[0], 0]));
  }

  #latePlaces(places: readonly Position[]): Position[] {
    return places.map(([history, after]): Position => [history, after + 1])
      .filter((one) => this.#overtaken.skipped(one));
  }

  /**
   * An update that was pending in an earlier recovery names only the commit that it got there. It
   * may have had one before that, in any gap of the history that was lost first.
   */
  #gapsOfEarlierLoss(update: Update): Position[] {
    const { was } = update.context;
    if (was === undefined || !isRecoveringHistory(was.history)) return [];
    if (calledAt(update) >= (begunMs(was.history) ?? 0)) return [];
    return this.#overtaken.skippedAfter(calledAt(update)).filter(([of]) => of !== was.history);
  }

  /** Anybody can claim to have seen an id, but not that of an update which follows the claim. */
  #lateIds({ id, formerly, context }: Update): Position[] {
    const { replica, seq } = formerly ?? id;
    const skipped = this.#overtaken.skipped([replica, seq]);
    return skipped && (formerly ?? context.csn < skipped.csn) ? [[replica, seq]] : [];
  }

  #isText({ name }: Update): boolean {
    return 'text' in (this.#parts.app.definitions.get(name) ?? {});
  }

  /** The lost commit had the version of its author's app, or any later one. */
  #mayBeMigrated({ app: version = 1 }: Update, effects: readonly Effect[]): boolean {
    return effects.some(({ table }) =>
      [...this.#parts.app.shapes.get(table)?.steps.keys() ?? []].some((step) => step > version));
  }
}

export const remarkIn = ({ effects }: CommitEntry): Row[string] =>
  effects.find(({ table }) => table === OUTCOME_TABLE)?.row?.['remark'];

const adding = <N>(decision: Decision<N>, rows: readonly Effect[]): Decision<N> =>
  (rows.length === 0 ? decision : { ...decision, effects: joined(decision.effects, rows) });

/** The records share their table with the IDs of work, so both may delete the same old rows. */
function joined(effects: readonly Effect[], rows: readonly Effect[]): readonly Effect[] {
  const isNew = ({ table, key, row }: Effect): boolean =>
    row !== null || !effects.some((one) => one.key === key && one.table === table);
  return rows.length === 0 ? effects : [...effects, ...rows.filter(isNew)];
}

/** The highest position of each source. */
const furthest = (all: readonly Position[]): Position[] =>
  [...new Map([...all].sort(([, a], [, b]) => a - b))];

const placesIn = (lost: Made['lost']): Position[] =>
  (lost?.after === undefined || lost.csn === 0 ? []
    : [lost, ...lost.later ?? []].map(({ history, after = 0 }) => [history, after]));
