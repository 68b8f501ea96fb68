/**
 * Turns the rows of a plain file into writes. They lack their keys, and often also their types: a
 * date is a text there, and a set is a list. The schema of the table says what they were. Where it
 * cannot, the operator must, because a wrong guess would only show when the app calls `getTime` on
 * a text. A row that a team wrote then goes through `put`. An exported row has done so before, and
 * a schema that converts values would convert them twice.
 */
import {
  acceptResult, asType, errorMessage, fieldsDroppedBy, holderOf, keyOfRow, looksLikeDate,
  OxbowError, putAlone, runSteps, sameValue, type Effect, type Path, type Row, type TableShape,
} from '@oxbow/sdk/internal';
import { BadLine, badLine, quoted } from './bad-line.js';
import type { RowItem } from './export-lines.js';

export const ORIGINS = ['exported', 'written', 'mixed'] as const;
/** Where the rows of a space come from. `mixed`: rows were added to an export. */
export type Origin = (typeof ORIGINS)[number];

export type RowEffect = Effect & { readonly row: Row };

export interface PlainRules {
  /** What a text that looks like a date is, if nothing else says it. */
  readonly dates?: 'dates' | 'text' | undefined;
  /** True: the rows are taken as they are, without their schemas and constraints. */
  readonly isUnchecked?: boolean | undefined;
  readonly origin: Origin;
}

interface Issue {
  readonly path: Path;
  readonly message: string;
}

/** Errors: `import-invalid`. */
export function effectOfPlain(
  { table, row, hasTypes }: RowItem, number: number, shape: TableShape | undefined,
  { dates, isUnchecked = false, origin }: PlainRules,
): RowEffect {
  if (shape === undefined) {
    throw badLine(number, `has a row of the table ${quoted(table)}, which the server's app does not have.`);
  }
  const issuesOf = (): readonly Issue[] => (isUnchecked ? [] : issuesIn(shape, row));
  if (!hasTypes) restoreTypes(row, issuesOf);
  const [issue] = issuesOf();
  if (issue !== undefined) {
    const takesDate = tryTypes(row, [issue.path], () => [new Date(DATE_EXAMPLE)], issuesOf);
    for (const { undo } of takesDate) undo();
    throw misfit(number, table, issue, takesDate.length > 0 ? DATE_ADVICE : '');
  }

  const isPut = !isUnchecked && origin !== 'exported';
  const effectNow = (): RowEffect => (isPut ? asPut(shape, row, number) : asIs(shape, row, number));
  // An export writes each date in one form, so its other texts are known to be texts.
  const unsure = hasTypes ? [] : datesIn(row, [], origin === 'exported' ? looksLikeDate : isDateText);
  const changes = tryTypes(row, unsure, (text) => asType(text, 'Date'), issuesOf);
  const [first] = changes;
  const asDates = first !== undefined && dates === undefined && isPut ? effectNow() : undefined;
  if (dates !== 'dates') for (const { undo } of changes) undo();
  const effect = effectNow();
  // A schema that coerces stores the same for a date and for its text.
  if (first !== undefined && dates === undefined && !sameValue(asDates?.row, effect.row)) {
    throw badLine(number, `has a date or a text that looks like one in ${quoted(first.path.join('.'))}, and neither the file ` +
      `nor a schema of '${table}' says which. Give --dates dates or --dates text.`, `dates ${table}`);
  }
  if (origin === 'mixed' && !sameValue(effect.row, row)) {
    throw badLine(number, `has a row that the schema of '${table}' would change. Rows were added to an export, so it is ` +
      'unclear whether this one has been through the schema. Write it as it should be stored.');
  }
  return effect;
}

/**
 * An older row is stored as it is, and its space migrates it later. By then it is too late to
 * refuse it, and a migration keeps the fields that the schema doesn't know.
 * Errors: `import-invalid`.
 */
export function mustMigrate(
  shape: TableShape, row: Row, number: number, versions: { from: number; to: number },
): void {
  const { from, to } = versions;
  let result: Row;
  try {
    result = runSteps(shape, row, from, to);
    acceptResult(shape, row, result, to);
  } catch (error) {
    throw badLine(number, `has a row of '${shape.name}' that cannot be migrated from version ${from}. Correct the row, ` +
      `the step or --dates. The cause: ${errorMessage(error).slice(0, 500)}`, `step ${shape.name}`);
  }
  try {
    // A migration tolerates some stored values that `put` refuses.
    const [issue] = issuesIn(shape, result);
    if (issue !== undefined) throw misfit(number, shape.name, issue);
    asPut(shape, result, number);
  } catch (error) {
    if (!(error instanceof BadLine)) throw error;
    const { what, kind } = error.mistake;
    throw badLine(number, `is migrated from version ${from}, and then ${what}`, `migrated ${kind}`);
  }
}

const DATE_EXAMPLE = '2030-01-31T12:00:00Z';
const DATE_ADVICE = `Write a date as a string in RFC 3339 format, with its time and zone, as in ${DATE_EXAMPLE}. `;

function misfit(number: number, table: string, { path, message }: Issue, advice = ''): OxbowError {
  const field = path.filter((step) => typeof step === 'string').join('.');
  return badLine(number, `does not fit the schema of '${table}' (${path.join('.').slice(0, 200)}: ${message.slice(0, 500)}). ` +
    `${advice}If an older app wrote the row, give --app-version. --unchecked takes rows as they are.`, `schema ${table} ${field}`);
}

function asIs(shape: TableShape, row: Row, number: number): RowEffect {
  try {
    return { table: shape.name, key: keyOfRow(shape, row), row };
  } catch (error) {
    throw badLine(number, `has no valid key in '${shape.key}': ${errorMessage(error)}`, `key ${shape.name}`);
  }
}

const DROPPED_SHOWN_MAX = 10;

function asPut(shape: TableShape, row: Row, number: number): RowEffect {
  const { name } = shape;
  try {
    return putAlone(shape, row);
  } catch (error) {
    if (!(error instanceof OxbowError) || error.code === 'invariant') throw error;
    // This error doesn't tell the key from an indexed field, but the one of `asIs` does.
    if (error.code === 'bad-key') asIs(shape, row, number);
    if (error.code === 'bad-row') mustKeepAllFields(shape, row, number);
    throw badLine(number, `has a row that \`put\` refuses for '${name}': ${error.message}`, `${error.code} ${name}`);
  }
}

/** `put` names only the first such field, and doesn't know the cures of an import. */
function mustKeepAllFields(shape: TableShape, row: Row, number: number): void {
  const dropped = fieldsDroppedBy(shape, row);
  if (dropped.length === 0) return;
  const fields = dropped.slice(0, DROPPED_SHOWN_MAX).toSorted().map(quoted).join(', ');
  throw badLine(number, `has ${fields}, which the schema of '${shape.name}' would drop. Remove that from the file, or add it ` +
    'to the schema. With --unchecked, every reader of the space would get it.');
}

type Guess = (json: unknown) => readonly unknown[];

type DateTest = (json: unknown) => boolean;

/** The pattern spares most texts the parsing. */
const isDateText: DateTest = (json) =>
  typeof json === 'string' && /^[\d+-]{10}/.test(json) && asType(json, 'Date').length > 0;

/** The path of an issue ends at a union, and may not lead into a set or a map. */
const guessesWith = (isDate: DateTest): Guess[] => [
  (json) => (datesIn(json, [], isDate).length > 0 ? [withDates(json, isDate)] : []),
  (json) => asType(withDates(json, isDate), 'Set'),
  (json) => asType(withDates(json, isDate), 'Map'),
  // The keys of a map may be texts that look like dates.
  (json) => asType(json, 'Map').filter((map) => map instanceof Map)
    .map((map) => new Map([...map].map(([key, item]) => [key, withDates(item, isDate)]))),
];

/** The dates of an export come first, because they may stand beside texts in the other forms. */
const GUESSES: readonly Guess[] = [
  ...['Date', 'bigint', 'Set', 'Map'].map((type): Guess => (json) => asType(json, type)),
  ...guessesWith(looksLikeDate),
  ...guessesWith(isDateText),
];

/** Tries the other types for the values that the schema refuses. */
function restoreTypes(row: Row, issuesOf: () => readonly Issue[]): void {
  let issues = issuesOf();
  for (const guess of GUESSES) {
    const paths = issues.map(({ path }) => path);
    if (tryTypes(row, paths, guess, issuesOf).length > 0) issues = issuesOf();
  }
}

/**
 * Changes the values at all paths, and puts back those that the schema then refuses. It asks the
 * schema only once, because a row may have thousands of dates. Returns the changes that stay.
 */
function tryTypes(
  row: Row, paths: readonly Path[], guess: Guess, issuesOf: () => readonly Issue[],
): readonly { readonly path: Path; readonly undo: () => void }[] {
  const changes = paths.flatMap((path) => {
    const [holder = {}, step = ''] = [holderOf(row, path), path.at(-1)];
    const before = holder[step];
    return guess(before).map((value) => {
      holder[step] = value;
      return { path, undo: () => void (holder[step] = before) };
    });
  });
  const refused = changes.length === 0 ? [] : issuesOf().map(({ path }) => path);
  const at = new Set(refused.map((path) => path.join('\0')));
  const around = new Set(refused.flatMap(startsOf));
  const isRefused = (path: Path): boolean =>
    around.has(path.join('\0')) || at.has('') || startsOf(path).some((start) => at.has(start));
  for (const { path, undo } of changes) if (isRefused(path)) undo();
  return changes.filter(({ path }) => !isRefused(path));
}

const startsOf = (path: Path): string[] => path.map((_, at) => path.slice(0, at + 1).join('\0'));

function issuesIn({ schema }: TableShape, row: Row): readonly Issue[] {
  try {
    const result = schema?.['~standard'].validate(row);
    if (result && 'then' in result) throw new Error('the schema is not synchronous');
    return (result?.issues ?? []).map(({ path = [], message }) => ({
      message,
      path: path.map((part) => (typeof part === 'object' ? part.key : part))
        .map((step) => (typeof step === 'number' ? step : String(step))),
    }));
  } catch (error) {
    // The app's own checks may throw for a value of another type.
    return [{ path: [], message: errorMessage(error) }];
  }
}

function datesIn(value: unknown, path: Path, isDate: DateTest): readonly Path[] {
  if (isDate(value)) return [path];
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([step, item]) => datesIn(item, [...path, step], isDate));
}

function withDates(json: unknown, isDate: DateTest): unknown {
  if (isDate(json)) return asType(json, 'Date')[0];
  if (Array.isArray(json)) return json.map((item) => withDates(item, isDate));
  const isPlain = typeof json === 'object' && json !== null &&
    Object.getPrototypeOf(json) === Object.prototype;
  if (!isPlain) return json;
  return Object.fromEntries(
    Object.entries(json).map(([name, item]) => [name, withDates(item, isDate)]));
}
