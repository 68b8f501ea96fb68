/**
 * Executes one update, as Bayou executes a write (Terry et al., SOSP'95 §4.3). First the mutation's
 * check runs. If it fails, each alternative is tried with the same check. If none of them passes,
 * the merge procedure runs, unless the server's own check refuses. Writes that break a constraint
 * are dropped, and count as a failed check, except that nothing follows `merge`.
 *
 * Every replica runs these steps each time that it executes the update, on the rows that it has at
 * that time. A mutation that fails becomes a rejection without effects, and never blocks the
 * updates after it.
 */
import { calledAt, errorMessage, OxbowError } from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';
import type { Outcome, Value } from '../../protocol/index.js';
import { copyValue } from '../values/copy.js';
import type {
  AppDefinition, MutationContext, MutationDefinition, ServerContext, ServerRules, Verdict,
} from '../define/definition.js';
import { brokenConstraint } from './constraints.js';
import type { BrokenConstraint, Execution, Invocation, NamedSpaces } from './execution.js';
import { freezeValue } from '../values/freeze.js';
import { refusalByMissed } from './inserted-rows.js';
import * as modelLimits from '../values/limits.js';
import { APPLIED } from './needs.js';
import { parseArgs } from './parse-args.js';
import type { Reader } from '../rows/reader.js';
import { Rejection } from '../define/rejection.js';
import type { KeyInUse } from '../values/rejection.js';
import { isPromise, mustBeDone } from '../values/synchronous.js';
import { NO_EFFECTS, NO_READS, Transaction } from '../rows/transaction.js';
import type { TxCore } from '../rows/tx.js';
import {
  forgetRejection, misbehaved, mustBeRejection, mustHaveNoRejection, refusalIn,
} from './verdict.js';

/** What the steps of one execution share. */
interface Run {
  readonly app: AppDefinition;
  /** The name of the mutation. */
  readonly name: string;
  readonly transaction: Transaction;
  /** It is replaced whenever its writes are dropped. */
  tx: TxCore;
  /** See `Execution`. */
  broken: BrokenConstraint | undefined;
  readonly definition: MutationDefinition;
  readonly context: MutationContext;
  /** The mutation's `server` rules. Undefined on a client, and if the mutation has none. */
  readonly server: { readonly rules: ServerRules; readonly context: ServerContext } | undefined;
  /** The other spaces that the mutation may use. Undefined if the mutation has no `spaces`. */
  readonly others: NamedSpaces | undefined;
  readonly onThrown: Invocation['onThrown'];
  readonly missed: Invocation['missed'];
}

type Question = 'authorize' | 'check';
interface Predicates<C> {
  readonly rules: { readonly [N in Question]?: (tx: TxCore, args: Value, context: C) => Verdict };
  readonly context: C;
}

const MERGED: Outcome = Object.freeze({ kind: 'merged' });
const CHECK_FAILED = new Rejection('check-failed', undefined);
const FORBIDDEN = new Rejection('forbidden', undefined);
const OPAQUE: Execution = Object.freeze({
  outcome: APPLIED, effects: NO_EFFECTS, reads: NO_READS, opaque: true,
});

/**
 * Executes an update on the rows of `reader`. Never throws because of a mutation or its arguments:
 * their errors become rejections.
 */
export function execute(app: AppDefinition, reader: Reader, invocation: Invocation): Execution {
  const { update, refusal: unmet } = invocation;
  if (unmet !== undefined) return unread(unmet);
  const parsed = invocation.parsed ?? parseArgs(app, update.name, update.version, update.args);
  switch (parsed.kind) {
    case 'ready':
      return executeParsed(app, reader, invocation, parsed);
    case 'unknown':
      // This code does not know the mutation. A client keeps the update, and passes it on to
      // replicas that know the mutation. The server must decide now, so it rejects the update.
      if (invocation.side === 'client') return OPAQUE;
      return unread(rejected('mutation-unknown', { name: update.name, version: update.version }));
    case 'invalid': {
      const { code, message, issues } = parsed;
      return unread(rejected(code, { message, issues }));
    }
  }
}

function executeParsed(
  app: AppDefinition,
  reader: Reader,
  invocation: Invocation,
  { definition, args }: { readonly definition: MutationDefinition; readonly args: Value },
): Execution {
  const { side, space = '', onThrown, missed } = invocation;
  const transaction = new Transaction(reader, invocation);
  const rules = side === 'server' ? definition.server : undefined;
  // Only these rules get the claims and the server's time. If the other functions used them, a
  // client could not predict their result.
  const server = rules && {
    rules,
    context: invocation.serverContext ??
      { space, claims: undefined, serverNow: calledAt(invocation.update), isBackend: false },
  };
  const others = definition.spaces && invocation.others;
  transaction.others = others;
  const tx = new app.Tx(transaction);
  const run: Run = {
    app, name: invocation.update.name, transaction, tx, broken: undefined, definition,
    context: { space }, server, others, onThrown, missed,
  };
  let outcome = outcomeOf(run, args);
  transaction.end();
  if (transaction.stoppedBy !== undefined) outcome = failed(transaction.stoppedBy);
  if (outcome.kind !== 'rejected') outcome = refusalOfEdit(run, false) ?? outcome;
  const isRejected = outcome.kind === 'rejected';
  const inserted = isRejected ? undefined : transaction.inserted;
  const effects = isRejected ? NO_EFFECTS : transaction.effects();
  const { steps, units } = transaction;
  const reads = transaction.reads();
  const blindPuts = isRejected ? undefined : transaction.blindPuts();
  const execution = {
    outcome, effects, reads, blindPuts, inserted, opaque: false, steps, units, broken: run.broken,
  };
  return others === undefined ? execution : { ...execution, ...others.result(isRejected) };
}

function outcomeOf(run: Run, args: Value): Outcome {
  try {
    try {
      // All executions of the update share its arguments, so none of them may change those.
      return decide(run, freezeValue(args));
    } catch (thrown) {
      return rejectedBy(mustBeRejection(thrown));
    }
  } catch (error) {
    const outcome = failed(error);
    if (outcome.kind !== 'rejected' || outcome.code !== 'mutation-failed') return outcome;
    // It is no bug of the app to count on a row that its user was shown.
    const refused = refusalOfEdit(run, true);
    if (refused === undefined) run.onThrown?.(error);
    return refused ?? outcome;
  }
}

const refusalOfEdit = (run: Run, hasThrown: boolean): Outcome | undefined =>
  (run.missed?.length ? refusalByMissed(run, run.missed, hasThrown) : undefined);

/**
 * Makes the spaces available that the mutation names for these arguments. Returns a rejection if
 * the author may not use one of them. Call this before the mutation's check, because the check
 * could tell the author what is in these spaces.
 */
const nameSpaces = (
  { definition: { spaces }, transaction, others }: Run, args: Value,
): Rejection | undefined => spaces && others?.name(transaction, spaces, args);

function decide(run: Run, args: Value): Outcome {
  const forbidden = nameSpaces(run, args) ?? serverRefusal(run, args, 'authorize');
  if (forbidden !== undefined) return rejectedBy(forbidden);
  let misfit = misfitOf(run, args);
  if (misfit === undefined) {
    const written = write(run, args, APPLIED);
    if ('kind' in written) return written;
    run.broken = written;
    misfit = written.rejection;
  }
  const { alternatives, merge } = run.definition;
  if (alternatives !== undefined) {
    const outcome = tryEach(run, alternativesIn(alternatives(args, run.context)));
    if (outcome !== undefined) return outcome;
  }
  if (merge === undefined) return rejectedBy(misfit);
  // `merge` gets the original arguments. The last alternative may have named other spaces, so name
  // those of the original arguments again.
  nameSpaces(run, args);
  // Otherwise a user whom the server refuses could write by making the mutation's own check fail.
  const refused = serverRefusal(run, args, 'check');
  if (refused !== undefined) return rejectedBy(refused);
  const context = { ...run.context, rejection: misfit };
  const merged = write(run, args, MERGED, () => merge(run.tx, args, context));
  if ('kind' in merged) return merged;
  run.broken = merged;
  return rejectedBy(merged.rejection);
}

/**
 * Applies the first alternative that fits. Skips those that the author is not allowed to choose.
 * Returns undefined if none is left.
 */
function tryEach(run: Run, alternatives: readonly Value[]): Outcome | undefined {
  for (let index = 0; index < alternatives.length; index++) {
    const args = alternatives[index];
    const forbidden = nameSpaces(run, args) ?? serverRefusal(run, args, 'authorize');
    if (forbidden !== undefined || misfitOf(run, args) !== undefined) continue;
    const written = write(run, args, { kind: 'alternative', index });
    if ('kind' in written) return written;
  }
  return undefined;
}

export function alternativesIn(result: readonly Value[]): readonly Value[] {
  const offered: unknown = mustBeDone(result);
  if (!Array.isArray(offered)) throw misbehaved(explain('alternatives must return a list of arguments'));
  if (offered.length > modelLimits.alternativesMax) {
    throw new OxbowError(
      'limit-exceeded',
      explain(() => `Too many alternatives: found ${offered.length}, at most ${modelLimits.alternativesMax}.`),
    );
  }
  // An alternative may wrongly be a promise. If it failed later and nobody handled that, Node would
  // end the process. `isPromise` handles it, so call it for all promises before `mustBeDone` throws
  // because of the first one.
  offered.filter(isPromise).forEach(mustBeDone);
  return offered;
}

/**
 * Runs `apply`, or else `merge`, and checks its writes. If they break a constraint, it drops them
 * and returns that constraint instead of an outcome.
 */
function write(
  run: Run, args: Value, outcome: Outcome, merge?: () => unknown,
): Outcome | BrokenConstraint {
  const { app, transaction, others, context } = run;
  let broken: BrokenConstraint | undefined;
  transaction.enter('writing');
  forgetRejection();
  try {
    const result = merge ? merge() : run.definition.apply(run.tx, args, context);
    const settled = settle(run, args, outcome, result);
    if (app.constraintsByTable === undefined || settled.kind === 'rejected') return settled;
    broken = brokenConstraint(run, { ...context, mutation: run.name });
    if (broken === undefined) return settled;
  } catch (thrown) {
    if (!isKeyInUse(thrown)) throw thrown;
    broken = { table: thrown.insertedInto, rejection: thrown };
  }
  for (const one of [transaction, ...others?.transactions.values() ?? []]) one.dropWrites();
  transaction.call?.onWritesDropped?.();
  run.tx = new app.Tx(transaction);
  return broken;
}

/** The class would not tell, because a bundled app has its own copy of it. */
const isKeyInUse = (thrown: unknown): thrown is KeyInUse =>
  thrown instanceof Rejection && 'insertedInto' in thrown;

/**
 * Returns the final outcome after `apply` or `merge` has returned `result`. If `result` is a
 * rejection, the update is rejected. Otherwise the server still runs the mutation's `after` on the
 * written rows, which can also reject the update.
 */
function settle(run: Run, args: Value, outcome: Outcome, result: unknown): Outcome {
  if (result instanceof Rejection) return rejectedBy(result);
  mustBeDone(result);
  mustHaveNoRejection(outcome === MERGED ? 'merge' : 'apply');
  if (run.server?.rules.after === undefined) return outcome;
  run.transaction.isWatchingPuts = false;
  run.transaction.notesInserts = false;
  const last: unknown = run.server.rules.after(run.tx, args, run.server.context);
  if (last instanceof Rejection) return rejectedBy(last);
  mustBeDone(last);
  mustHaveNoRejection('server.after');
  return outcome;
}

/**
 * Runs the mutation's check, and on the server also `server.check`. Returns the reason if the
 * arguments do not fit the rows, and undefined if they fit.
 */
const misfitOf = (run: Run, args: Value): Rejection | undefined =>
  refusal(run, args, { rules: run.definition, context: run.context }, 'check') ??
    serverRefusal(run, args, 'check');

const serverRefusal = (run: Run, args: Value, name: Question): Rejection | undefined =>
  run.server && refusal(run, args, run.server, name);

/**
 * Runs one rule, `check` or `authorize`. Returns the reason if the rule refuses the arguments.
 * Returns undefined if it accepts them, or if there is no such rule. A rule may return a rejection
 * instead of `false`, to give a reason.
 */
function refusal<C>(
  { transaction, tx }: Run, args: Value, { rules, context }: Predicates<C>, name: Question,
): Rejection | undefined {
  if (rules[name] === undefined) return undefined;
  transaction.enter('reading');
  forgetRejection();
  let verdict: Verdict;
  try {
    verdict = rules[name](tx, args, context);
  } catch (thrown) {
    return mustBeRejection(thrown);
  }
  if (verdict === false) return name === 'check' ? CHECK_FAILED : FORBIDDEN;
  return refusalIn(verdict, name);
}

const unread = (outcome: Outcome): Execution => ({
  outcome, effects: NO_EFFECTS, reads: NO_READS, opaque: false,
});

const rejectedBy = ({ code, detail }: Rejection): Outcome => rejected(code, copyValue(detail));

const rejected = (code: string, detail: Value): Outcome =>
  detail === undefined ? { kind: 'rejected', code } : { kind: 'rejected', code, detail };

function failed(error: unknown): Outcome {
  const detail = { message: errorMessage(error).slice(0, modelLimits.messageCharsMax) };
  if (error instanceof OxbowError) {
    const { code } = error;
    if (code === 'limit-exceeded' || code === 'row-not-migrated') return rejected(code, detail);
    return rejected('mutation-failed', { ...detail, code });
  }
  return rejected('mutation-failed', detail);
}
