/**
 * Checks that no update is undone twice and that a retried conflict takes effect once, and counts
 * how many requests were done twice. `Truth` checks the requests themselves, as they are committed.
 *
 * Two things guard against a repetition: the device remembers what it has done, and the server
 * recognizes what it has committed. So a repetition is excused only if faults have hit both of
 * them between the first commit and the second one (docs/reference/failures.md).
 */
import { updateKey, type CommitEntry, type UpdateId } from '@oxbow/sdk/internal';
import { standInFor } from '../../../../packages/server/src/space/ledger/unproved-ids.js';
import { wishOf } from '../clients/wishes.js';
import { userOf } from '../world/network.js';
import type { Process } from '../world/world.js';
import { areEqual, changesNothing, firstIdOf, retriesAnother, undoSameUpdate, Violation, type Truth } from './checkers.js';
import { count, type Tally } from './coverage.js';

const FORGOTTEN = 'it came again after its space was deleted';

export function countRequests(truth: Truth, tally: Tally): void {
  const { histories } = truth;
  for (const entry of new Set(histories.flatMap(({ requests }) => requests))) {
    count(tally, histories.some(({ repeated }) => repeated.has(entry)) ? FORGOTTEN : undefined);
  }
}

/**
 * True if the commit writes nothing, and tells the outcome with which one of the `earlier` commits
 * has answered the same request, or that one of them makes it needless. Its author needs no right
 * for that.
 */
export function isRepeatOf(earlier: readonly CommitEntry[], entry: CommitEntry): boolean {
  return isIdle(entry) && earlier.some((first) => first.csn < entry.csn
    && first.user === entry.user && (repeats(first, entry) || isRefusedFor(first, entry) || isDisplacedBy(first, entry)
      || isRedoOfRepeat(earlier, first, entry)));
}

const repeats = (first: CommitEntry, again: CommitEntry): boolean =>
  areEqual(first.outcome, again.outcome) && isSameRequest(first, again) && !haveOtherArgs(first, again);

/** True for two retries whose arguments are known to differ. A hash of 0 is withheld. */
function haveOtherArgs(first: CommitEntry, again: CommitEntry): boolean {
  const one = first.body?.needs?.retries;
  const other = again.body?.needs?.retries;
  if (one === undefined || other === undefined) return false;
  const areBothChanged = one.argsHash !== undefined && other.argsHash !== undefined;
  const isWithheld = one.argsHash === 0 || other.argsHash === 0;
  return one.argsHash !== other.argsHash && !(areBothChanged && isWithheld);
}

const isAlreadyRetried = ({ outcome }: CommitEntry): boolean =>
  outcome.kind === 'rejected' && outcome.code === 'already-retried';

/** True if `again` undoes a retry that changed nothing, or is its rival with other arguments. */
function isRefusedFor(retry: CommitEntry, again: CommitEntry): boolean {
  const retried = retry.body?.needs?.retries;
  if (!isAlreadyRetried(again) || retried === undefined || retry.outcome.kind === 'rejected') return false;
  const { undoes, retries } = again.body?.needs ?? {};
  if (undoes !== undefined) return isIdle(retry) && updateKey(undoes) === updateKey(retry.id);
  return isSameRequest(retry, again) && (retried.argsHash === 0 || retried.argsHash !== retries?.argsHash);
}

/** True if `redo` takes back an undo that has only repeated an earlier undo of the same update. */
function isRedoOfRepeat(earlier: readonly CommitEntry[], undo: CommitEntry, redo: CommitEntry): boolean {
  const undone = redo.body?.needs?.undoes;
  if (!isAlreadyRetried(redo) || undone === undefined || updateKey(undone) !== updateKey(undo.id)) return false;
  return isIdle(undo) && earlier.some((first) =>
    first.csn < undo.csn && repeats(first, undo) && firstIdOf(first) !== firstIdOf(undo));
}

/** True if `first` has taken effect, and one of the two is a retry that replaces the other. */
const isDisplacedBy = (first: CommitEntry, again: CommitEntry): boolean =>
  isAlreadyRetried(again) && first.outcome.kind !== 'rejected' && (replaces(first, again) || replaces(again, first));

function replaces(retry: CommitEntry, { id, body }: CommitEntry): boolean {
  const retried = retry.body?.needs?.retries;
  if (retried === undefined || retried.hasRun === true || retried.at !== body?.at) return false;
  return updateKey(standInFor(retried)) === updateKey(standInFor(body.formerly ?? id));
}

/** True for two copies of one update, two undos of one update, or two retries of one conflict. */
function isSameRequest(first: CommitEntry, again: CommitEntry): boolean {
  const marks = marksOf(first);
  return undoSameUpdate(first, again) || marksOf(again).some((mark) => marks.includes(mark));
}

function marksOf({ id, body }: CommitEntry): string[] {
  if (body === undefined) return [];
  const { formerly = id, name, at, needs } = body;
  // One of two copies may name the stand-in for their first id.
  const marks = [`${name} ${updateKey(standInFor(formerly))} ${at}`];
  if (needs?.retries) marks.push(`retry of ${updateKey(needs.retries)} ${needs.retries.at} ${needs.retries.hasRun ?? false}`);
  return marks;
}

const RETRIED_ONCE = 'a retried conflict takes effect once';
/** Unless one of these mutations is rejected, it writes a row. */
const ALWAYS_WRITING = new Set(['add', 'book', 'brittle', 'firstFree', 'give', 'move', 'pin', 'pinOrAsk', 'shift']);

/**
 * Among a request and its retries, the first commit that is not rejected must take effect, and the
 * later ones must only repeat its outcome.
 */
export function checkRetries(truth: Truth, tally: Tally): void {
  const counted = new Set<CommitEntry>();
  for (const history of truth.histories) {
    const effective = new Map<string, CommitEntry>();
    const wishByOrigin = new Map<string, string>();
    for (const entry of history.entries) {
      if (isAlreadyRetried(entry) && !isRepeatOf(history.entries, entry)) {
        throw new Violation(RETRIED_ONCE, `${updateKey(entry.id)} at csn ${entry.csn} is refused, although no other retry came first`);
      }
      const { id, body, outcome } = entry;
      if (body === undefined || outcome.kind === 'rejected') continue;
      // Like `undoneBy`, this prefers the wish to an id. But the server withholds the arguments of
      // an author who has lost the right, so such a repeat takes its wish from an earlier commit.
      const origin = originOf(id, body);
      const wish = body.args === null ? undefined : wishOf(body.args);
      if (wish !== undefined) wishByOrigin.set(origin, `${body.name} ${String(wish)}`);
      const request = wishByOrigin.get(origin) ?? origin;
      const first = effective.get(request);
      if (first === undefined || !isIdle(entry)) effective.set(request, entry);
      if (!isRetry(entry) && !(first && isRetry(first))) continue;
      const excuse = excuseOfRetry(history, first, entry);
      if (!counted.has(entry)) count(tally, excuse);
      counted.add(entry);
    }
  }
}

function excuseOfRetry(history: Truth, first: CommitEntry | undefined, entry: CommitEntry): string | undefined {
  const where = `${updateKey(entry.id)} at csn ${entry.csn}`;
  if (first === undefined) {
    if (!isIdle(entry) || !ALWAYS_WRITING.has(entry.body?.name ?? '')) return undefined;
    throw new Violation(RETRIED_ONCE, `${where} has changed nothing, although no other retry came first`);
  }
  if (isIdle(entry) && areEqual(entry.outcome, first.outcome)) return undefined;
  if (history.wasDeletedBetween(first, entry)) return FORGOTTEN;
  throw new Violation(RETRIED_ONCE, `${where} has run after ${updateKey(first.id)} at csn ${first.csn}`);
}

const isRetry = ({ body }: CommitEntry): boolean => body !== undefined && retriesAnother(body);
const isIdle = (entry: CommitEntry): boolean => entry.parts === undefined && changesNothing(entry);

/** The same text for a request and the retries that name it. */
function originOf(id: UpdateId, { name, formerly = id, at, needs }: NonNullable<CommitEntry['body']>): string {
  return `${name} ${updateKey(needs?.retries ?? formerly)} ${needs?.retries?.at ?? at}`;
}

export class UndoChecks {
  /** When devices have lost writes, each by its own clock, which also dates its updates. */
  readonly #losses: { readonly user: string; readonly at: number }[] = [];
  readonly #usersWithTabs = new Set<string | null>();

  /** Call this when a device has lost writes, among which an undo may have been. */
  forgot(process: Process): void {
    this.#losses.push({ user: userOf(process), at: process.clock.now() });
  }

  /** Two tabs can undo the same update before either hears of the other. */
  hasTabs(user: string): void {
    this.#usersWithTabs.add(user);
  }

  /** An undo that was rejected does not count, so its update may be undone again. */
  check(truth: Truth, tally: Tally): void {
    const counted = new Set<CommitEntry>();
    for (const history of truth.histories) {
      const lastUndos = new Map<string, CommitEntry>();
      for (const entry of history.entries) {
        const undone = undoneBy(entry);
        if (undone === undefined) continue;
        const first = lastUndos.get(undone);
        lastUndos.set(undone, entry);
        const excuse = first && this.#excuseOf(history, first, entry);
        if (!counted.has(entry)) count(tally, excuse);
        counted.add(entry);
      }
    }
  }

  /** Returns undefined if the second undo has changed nothing. */
  #excuseOf(history: Truth, first: CommitEntry, again: CommitEntry): string | undefined {
    const isSameUndo = firstIdOf(first) === firstIdOf(again);
    if (isSameUndo || this.#mayBeUnaware(first, again)) {
      if (changesNothing(again)) return undefined;
      if (history.wasDeletedBetween(first, again)) return FORGOTTEN;
    }
    throw new Violation('an update is undone once',
      `${undoneBy(again)} by ${updateKey(first.id)} at csn ${first.csn} and ${updateKey(again.id)} at csn ${again.csn}`);
  }

  #mayBeUnaware(first: CommitEntry, again: CommitEntry): boolean {
    // Two devices that know the update by different ids can't see that the other has undone it.
    if (undoSameUpdate(first, again) && !areEqual(first.body?.needs?.undoes, again.body?.needs?.undoes)) return true;
    const times = [first, again].map(({ body }) => body?.at ?? NaN);
    return this.#usersWithTabs.has(again.user) || this.#losses.some(({ user, at }) =>
      user === again.user && Math.min(...times) <= at && at <= Math.max(...times));
  }
}

/**
 * Names the update that a commit undoes. Its wish is a better name than its id, which may change,
 * and which two updates may share. Only updates over several spaces lose their arguments.
 */
function undoneBy({ body, outcome }: CommitEntry): string | undefined {
  if (body?.needs?.undoes === undefined || outcome.kind === 'rejected') return undefined;
  return body.args === null ? updateKey(body.needs.undoes) : String(wishOf(body.args));
}
