/** Runs the functions of a named query. A device and the server share them, so both fail alike. */
import { errorMessage, OxbowError, type Value } from '../../protocol/index.js';
import { encodeValue, valueForm, type EncodedValue } from '../../protocol/data/value.js';
import { charsOf, TASK_RESULT_CHARS_MAX } from '../../protocol/wire/report-task.js';
import type { AppDefinition } from '../define/definition.js';
import { queryOf, type QueryContext, type QueryServerContext } from '../define/query.js';
import type { Reader } from '../rows/reader.js';
import { Transaction } from '../rows/transaction.js';
import type { TxCore } from '../rows/tx.js';
import * as modelLimits from '../values/limits.js';
import { issuesText, validate } from '../values/schema.js';
import { isPromise } from '../values/synchronous.js';
import type { Observed } from './query.js';
import { forgetRejection, mustHaveNoRejection } from './verdict.js';

export interface QueryCall extends QueryContext {
  readonly name: string;
  /** As the caller gave them. */
  readonly args: Value;
}

export interface ServerQueryCall extends QueryCall {
  /** Set if the user may not read the space, so that `server.authorize` must agree. */
  readonly outsider?: Pick<QueryServerContext, 'claims'> | undefined;
}

/** Returns what `run` gets. Errors: `query-unknown`, `args-invalid`, `schema-async`. */
export function queryArgs(app: AppDefinition, name: string, args: Value): Value {
  const { args: schema } = queryOf(app, name);
  if (schema === undefined) return args;
  const result = validate(schema, args);
  if (result.ok) return result.value;
  const issues = issuesText(result.issues).slice(0, modelLimits.messageCharsMax);
  throw new OxbowError('args-invalid', `The arguments of the query '${name}' are invalid: ${issues}.`);
}

/**
 * Runs the query on a device. It refuses a result that the server could not send, so that the
 * mistake does not wait for a closed space. Errors: those of `answerQuery`.
 */
export function queryOnDevice(app: AppDefinition, tx: TxCore, call: QueryCall): Value {
  try {
    const value = resultOf(app, tx, call, queryArgs(app, call.name, call.args));
    valueForm(value);
    return value;
  } catch (error) {
    throw failureOf(call, error);
  }
}

/**
 * Runs the query on the server. The read set includes what `server.authorize` has read. Never
 * throws. Errors in the result: `forbidden`, `query-failed`, `query-too-large`, and those of
 * `queryArgs`.
 */
export function answerQuery(
  app: AppDefinition, rows: Reader, call: ServerQueryCall,
): Observed<EncodedValue> {
  const transaction = new Transaction(rows, undefined);
  try {
    const tx = new app.Tx(transaction);
    const args = queryArgs(app, call.name, call.args);
    const isAllowed = isAuthorized(app, tx, call, args);
    const value = isAllowed ? resultOf(app, tx, call, args) : undefined;
    // The app may have caught the error, and its result is then incomplete.
    if (transaction.stoppedBy !== undefined) throw transaction.stoppedBy;
    if (!isAllowed) return { ok: false, error: queryForbidden(call), reads: transaction.reads() };
    const result = encodeValue(value);
    if (charsOf(result) <= TASK_RESULT_CHARS_MAX) {
      return { ok: true, result, reads: transaction.reads() };
    }
    const error = tooLarge(call, `a result of more than ${TASK_RESULT_CHARS_MAX} characters`);
    return { ok: false, error, reads: transaction.reads() };
  } catch (error) {
    return { ok: false, error: failureOf(call, error), reads: transaction.reads() };
  } finally {
    transaction.end();
  }
}

function isAuthorized(
  app: AppDefinition, tx: TxCore, { name, space, user, outsider }: ServerQueryCall, args: Value,
): boolean {
  if (outsider === undefined) return true;
  forgetRejection();
  const verdict = queryOf(app, name).server?.authorize?.(tx, args, {
    space, user,
    get claims() {
      return outsider.claims;
    },
  });
  if (done(verdict, 'server.authorize') !== true) return false;
  mustHaveNoRejection('server.authorize');
  return true;
}

const resultOf = (
  app: AppDefinition, tx: TxCore, { name, space, user }: QueryCall, args: Value,
): Value => done(queryOf(app, name).run(tx, args, { space, user }), 'run');

function done(returned: Value, what: string): Value {
  if (isPromise(returned)) throw new Error(`${what} must be synchronous.`);
  return returned;
}

/**
 * Combines the results of several spaces, without those that are undefined. Errors:
 * `query-unknown`, `query-failed`.
 */
export function reduceParts(app: AppDefinition, name: string, parts: readonly Value[]): Value {
  const { reduce } = queryOf(app, name);
  const found: readonly Value[] = parts.filter((part) => part !== undefined);
  if (found.length < 2) return found[0];
  try {
    if (reduce !== undefined) return found.reduce((a, b) => done(reduce(a, b), 'reduce'));
    if (found.every((part) => Array.isArray(part))) return found.flat();
    throw new Error('Several spaces have a result that is not a list. Give the query a reduce.');
  } catch (cause) {
    const message = `The query '${name}' has failed to reduce its results: ${reasonOf(cause)}`;
    throw new OxbowError('query-failed', message, { cause });
  }
}

type Named = Pick<QueryCall, 'name' | 'space'>;

const PASSED_ON: ReadonlySet<string> = new Set(['query-unknown', 'args-invalid', 'schema-async']);

function failureOf(call: Named, cause: unknown): OxbowError {
  if (cause instanceof OxbowError && PASSED_ON.has(cause.code)) return cause;
  if (cause instanceof OxbowError && cause.code === 'limit-exceeded') {
    return tooLarge(call, `more than ${modelLimits.stepsMax} rows to read`);
  }
  const reason = cause instanceof OxbowError && cause.code === 'space-not-named'
    ? 'A named query reads one space, so it has no tx.in(). Ask about each space, and combine the results.'
    : reasonOf(cause);
  const message = `The query '${call.name}' has failed in '${call.space}': ${reason}`;
  return new OxbowError('query-failed', message, { cause });
}

const reasonOf = (cause: unknown): string =>
  errorMessage(cause).slice(0, modelLimits.messageCharsMax);

const tooLarge = ({ name, space }: Named, what: string): OxbowError => new OxbowError(
  'query-too-large',
  `The query '${name}' has ${what} in '${space}'. Narrow it by an index, or give it a limit.`,
);

export const queryForbidden = ({ name, space }: Named): OxbowError => new OxbowError(
  'forbidden', `You have no right to ask the query '${name}' in '${space}'.`,
);
