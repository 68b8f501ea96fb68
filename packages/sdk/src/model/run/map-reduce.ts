/**
 * Runs the functions of a report. The server maps one space, and combines the values of each key,
 * so that little has to travel. The caller then reduces the results of all spaces in the same way.
 * Dean and Ghemawat, "MapReduce", OSDI 2004, §4.3.
 */
import { errorMessage, OxbowError, type Value } from '../../protocol/index.js';
import { encodeValue, type EncodedValue } from '../../protocol/data/value.js';
import {
  charsOf, TASK_KEYS_MAX, TASK_RESULT_CHARS_MAX,
} from '../../protocol/wire/report-task.js';
import type { AppDefinition } from '../define/definition.js';
import { reportOf, type ReportDefinition } from '../define/report.js';
import { ALL, PRIMARY, type Reader } from '../rows/reader.js';
import { Transaction } from '../rows/transaction.js';
import { copyValue } from '../values/copy.js';
import * as modelLimits from '../values/limits.js';
import { issuesText, validate } from '../values/schema.js';
import { isPromise } from '../values/synchronous.js';

export interface MapCall {
  readonly report: string;
  /** As the caller gave them. */
  readonly args: Value;
  readonly space: string;
}

/** Returns the arguments that `map` gets. Errors: `args-invalid`, `schema-async`. */
export function reportArgs({ args: schema }: ReportDefinition, name: string, args: Value): Value {
  if (schema === undefined) return args;
  const result = validate(schema, args);
  if (result.ok) return result.value;
  throw new OxbowError(
    'args-invalid', `The arguments of the report '${name}' are invalid: ${issuesText(result.issues)}.`,
  );
}

/** Adds one value of a key. `reduce` may change `value`. Errors: those of `reduce`. */
export function combine(
  values: Map<string, Value>, { reduce }: ReportDefinition, key: string, value: Value,
): void {
  const known = values.get(key);
  const next = known === undefined && !values.has(key) ? value : reduce(known, value);
  if (typeof next === 'object' && isPromise(next)) throw new Error('reduce must be synchronous.');
  values.set(key, next);
}

/**
 * Returns the pairs of key and value for one space. Undefined: the space has no rows. It may not
 * have existed at the moment, so it must not count. Errors: `report-unknown`, `report-failed`,
 * `report-too-large`, `bad-migration`, and those of `reportArgs`.
 */
export function mapSpace(
  app: AppDefinition, rows: Reader, call: MapCall,
): EncodedValue | undefined {
  if (!hasRows(app, rows)) return undefined;
  const { report, space } = call;
  const definition = reportOf(app, report);
  const values = new Map<string, Value>();
  const emit = (key: string, value: Value): void => {
    if (typeof key !== 'string') throw new Error(`emit takes a string as key, not ${typeof key}.`);
    // The value may be a row, and `reduce` must not change the rows of the server.
    combine(values, definition, key, typeof value === 'object' ? copyValue(value) : value);
    if (values.size > TASK_KEYS_MAX) throw tooLarge(call, TOO_MANY);
  };
  const transaction = new Transaction(rows, undefined);
  try {
    const args = reportArgs(definition, report, call.args);
    const returned = definition.map(new app.Tx(transaction), args, emit, { space });
    if (isPromise(returned)) throw new Error('map must be synchronous.');
    // `map` may have caught the error, and its result is then incomplete.
    if (transaction.stoppedBy !== undefined) throw transaction.stoppedBy;
    const pairs = encodeValue([...values]);
    if (values.size <= TASK_KEYS_MAX && charsOf(pairs) <= TASK_RESULT_CHARS_MAX) return pairs;
    throw tooLarge(call, values.size > TASK_KEYS_MAX ? TOO_MANY : TOO_LONG);
  } catch (error) {
    throw failureOf(call, error);
  } finally {
    transaction.end();
  }
}

function hasRows({ shapes }: AppDefinition, rows: Reader): boolean {
  return [...shapes.keys()].some((table) => {
    try {
      return rows.scan(table, PRIMARY, ALL, false).take() !== undefined;
    } catch (error) {
      // The table has rows of an old form. That fails only a `map` that reads them.
      if (error instanceof OxbowError && error.code === 'bad-migration') return true;
      throw error;
    }
  });
}

const TOO_MANY = `more than ${TASK_KEYS_MAX} keys`;
const TOO_LONG = `a result of more than ${TASK_RESULT_CHARS_MAX} characters`;
const PASSED_ON: ReadonlySet<string> =
  new Set(['args-invalid', 'schema-async', 'bad-migration', 'report-too-large']);

function failureOf(call: MapCall, error: unknown): unknown {
  const code = error instanceof OxbowError ? error.code : '';
  if (PASSED_ON.has(code)) return error;
  if (code === 'value-too-large') return tooLarge(call, TOO_LONG);
  if (code === 'limit-exceeded') {
    return tooLarge(call, `more than ${modelLimits.stepsMax} rows to read`);
  }
  return reportFailed(call, error);
}

export const reportFailed = (
  { report, space }: Pick<MapCall, 'report' | 'space'>, cause: unknown,
): OxbowError => new OxbowError(
  'report-failed',
  `The report '${report}' has failed in '${space}': ${errorMessage(cause).slice(0, modelLimits.messageCharsMax)}`,
  { cause },
);

const tooLarge = ({ report, space }: MapCall, what: string): OxbowError => new OxbowError(
  'report-too-large',
  `The report '${report}' has ${what} in '${space}'. Narrow it by an index, or emit less.`,
);
