/**
 * The lines of the two kinds of files that `oxbow space import` reads. Each line is a JSON object.
 * A plain file has only rows (row-line.ts). `oxbow space export` writes it, or a team does, and its
 * lines may name their `space`. `group.export()` writes:
 *
 *     {"oxbow":"group-export","format":1,"app":"calendar"}
 *     {"space":"trip","outcomesSince":0}         for each space, followed by
 *     {"table":"event","key":"a","row":{…}}      its rows, with those of the server's own tables
 *     {"replica":"r1","seq":7,"user":"ann",…}    and its ledger
 *     {"end":"…"}                                the SHA-256 of all lines before, see `canonical`
 */
import {
  applyTypes, decodeEffects, encodeEffects, errorMessage, exactJson, isCount, isReplicaId,
  isSpaceId, limits, OxbowError, valueForm, type KeyText, type LedgerLine, type Row, type SpaceId,
} from '@oxbow/sdk/internal';
import { badLine } from './bad-line.js';

export const GROUP_EXPORT = 'group-export';
export const EXPORT_FORMAT = 1;

export interface RowItem {
  readonly kind: 'row';
  /** Set if a line of a plain file names its space. */
  readonly space?: SpaceId;
  readonly table: string;
  /** Undefined: the row is of a plain file, and the app says which field is its key. */
  readonly key: KeyText | undefined;
  readonly row: Row;
  /** False: the row may have lost its dates, bigints, sets and maps. */
  readonly hasTypes: boolean;
  /** Set if the row is older than the rest of its space, because a step has failed for it. */
  readonly version?: number | undefined;
  /** The version of all other rows of the file. */
  readonly appVersion?: number | undefined;
  /** Set on the first line of an export, while the last one has the number of all its lines. */
  readonly isFirst?: true;
  readonly lines?: number;
}

export type ExportLine =
  | { readonly kind: 'head'; readonly app: string }
  | { readonly kind: 'space'; readonly space: SpaceId; readonly outcomesSince: number }
  | RowItem
  | { readonly kind: 'ledger'; readonly line: LedgerLine }
  | { readonly kind: 'end'; readonly sha256: string };

/** A line as it is hashed. Programs may write JSON anew with other blanks and escapes. */
export const canonical = (line: string): string => `${JSON.stringify(exactJson(line))}\n`;

/** Errors: `import-invalid`. */
export function readExportLine(text: string, number: number): ExportLine {
  const fields = fieldsIn(text, number);
  mustNotRound(text, number);
  const { oxbow, format, app, space, outcomesSince, table, end } = fields;
  if (oxbow === GROUP_EXPORT && format === EXPORT_FORMAT && typeof app === 'string') {
    return { kind: 'head', app };
  }
  if (oxbow === GROUP_EXPORT && isCount(format) && format > EXPORT_FORMAT) {
    throw new OxbowError('import-invalid', 'A newer version of Oxbow has written the file. Update the server.');
  }
  if (typeof table === 'string') return readRow(table, fields, number);
  if (isSpaceId(space) && isCount(outcomesSince)) return { kind: 'space', space, outcomesSince };
  if (typeof end === 'string') return { kind: 'end', sha256: end };
  const line = ledgerLineIn(fields);
  if (line !== undefined) return { kind: 'ledger', line };
  throw badLine(number, 'has no text in `table`. Write a row as {"table":…,"row":{…}}.');
}

type Fields = Readonly<Record<string, unknown>>;

function fieldsIn(text: string, number: number): Fields {
  let value: unknown;
  try {
    value = exactJson(text);
  } catch {
    const isSpread = /^[[{]$/.test(text);
    throw badLine(number, isSpread
      ? `begins JSON that goes on in further lines. Each object must be on one line, as \`jq -c${text === '[' ? " '.[]'" : ''}\` writes it.`
      : 'is not JSON. Each line must be one JSON object. If the file is cut off, copy or export it again.');
  }
  if (!isFields(value)) throw badLine(number, 'is not a JSON object. Each row needs a line of its own.');
  try {
    // Bounds the depth for all code that walks the line.
    for (const field of Object.values(value)) valueForm(asRow(field));
  } catch (error) {
    throw badLine(number, `has a value that no row can have: ${errorMessage(error)}`, 'value');
  }
  return value;
}

function readRow(table: string, fields: Fields, number: number): RowItem {
  const { space, key, row, types, version, appVersion, first, lines, ...rest } = fields;
  const stray = Object.keys(rest).find((name) => name !== 'table');
  if (stray !== undefined) {
    throw badLine(number, `has the field ${JSON.stringify(stray.slice(0, 64))} beside \`space\`, \`table\`, \`row\` and \`types\`. Correct its name, or move it into \`row\`.`);
  }
  if (!isFields(row) || !(key === undefined || typeof key === 'string')) {
    throw badLine(number, 'has no object in `row`, or no text in `key`. Write a row as {"table":…,"row":{…}}.');
  }
  if (space !== undefined && !isSpaceId(space)) {
    throw badLine(number, `has ${JSON.stringify(space).slice(0, 140)} in \`space\`, which is not a valid space name. ` +
      'Use a text of 1 to 128 printable ASCII characters without blanks.', 'space');
  }
  if (types !== undefined && !applyTypes(row, types)) {
    throw badLine(number, 'has `types` that do not fit its row. If you have changed the row, change them, too. A date needs its zone, as in 2030-01-31T12:00:00Z.');
  }
  mustBeStorable({ table, key: key ?? '', row: asRow(row) }, number);
  const hasTypes = types !== undefined || key !== undefined;
  const item: RowItem = {
    kind: 'row', table, key, row: asRow(row), hasTypes, ...(space !== undefined && { space }),
    ...(first === true && { isFirst: true }), ...(isCount(lines) && { lines }),
  };
  if (item.isFirst !== first || item.lines !== lines) {
    throw badLine(number, 'has a `first` or `lines` that no export has written. Remove it, or move it into `row`.');
  }
  if (isVersion(version) && isVersion(appVersion)) return { ...item, version, appVersion };
  throw badLine(number, 'has a `version` or `appVersion` that is no version of the app. Correct it, or move it into `row`.');
}

export const isVersion = (value: unknown): value is number | undefined =>
  value === undefined || (isCount(value) && value > 0);

/** `JSON.parse` rounds a long integer, such as an id of another database, without a word. */
function mustNotRound(text: string, number: number): void {
  if (!/\d{16}|\d[eE][+-]?\d/.test(text)) return;
  const outsideTexts = text.replace(/\\./g, '').replace(/"[^"]*"/g, '');
  const rounded = outsideTexts.match(/-?\d[\d.eE+-]*/g)?.find((written) => !isKept(written));
  if (rounded === undefined) return;
  const what = /^-?\d+$/.test(rounded) ? 'integer' : 'value';
  throw badLine(number, `has the ${what} ${rounded.slice(0, 40)}, which a number cannot hold exactly. Put it in quotes: ` +
    'it is then a text, or a bigint if the schema or `types` says so.', 'integer');
}

/** A fraction may be rounded, like 0.1, but only where numbers still have every integer. */
function isKept(written: string): boolean {
  const value = Math.abs(Number(written));
  if (!Number.isFinite(value)) return false;
  if (value > 0 && value <= Number.MAX_SAFE_INTEGER) return true;
  const digits = significantDigits(written);
  return [value, BigInt(value)].some((kept) => significantDigits(String(kept)) === digits);
}

const significantDigits = (written: string): string =>
  /^-?0*(\d*[1-9])?/.exec(written.replace('.', ''))?.[1] ?? '';

/** Checks the row as every reader of its commit will. Errors: `import-invalid`. */
export function mustBeStorable(
  effect: { readonly table: string; readonly key: KeyText; readonly row: Row }, number: number,
): number {
  try {
    const text = encodeEffects([effect]);
    if (text.length > limits.rowCharsMax) throw new Error(`It has more than ${limits.rowCharsMax} characters.`);
    decodeEffects(text);
    return text.length;
  } catch (error) {
    const cause = error instanceof OxbowError ? error.cause ?? error : error;
    throw badLine(number, `has a row that cannot be stored: ${errorMessage(cause)}`, 'storable');
  }
}

function ledgerLineIn({ replica, seq, user, lamport, madeAt }: Fields): LedgerLine | undefined {
  const isUser = user === null || (typeof user === 'string' && user.length <= limits.userCharsMax);
  if (!isReplicaId(replica) || !isCount(seq) || seq === 0 || !isUser) return undefined;
  if (lamport === undefined && madeAt === undefined) return { replica, seq, user };
  // With a higher counter, the space would refuse all later updates.
  const isMark = isCount(lamport) && lamport > 0 && lamport < limits.lamportMaxAt(0) &&
    isCount(madeAt) && madeAt <= limits.atMax;
  return isMark ? { replica, seq, user, lamport, madeAt } : undefined;
}

export const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

// reason: it comes from JSON, and `valueForm` checks the rest.
const asRow = (value: unknown): Row => value as Row;
