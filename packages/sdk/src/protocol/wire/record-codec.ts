/**
 * Turns updates and commits (entries) into text and back. Messages, stores and the server's log use
 * exactly the same text. A commit is sent on many links, so the text of each object is made once
 * and remembered. This is safe because updates and commits never change.
 */
import {
  BadField, fieldsOf, integer, keyString, list, name, replicaId, spaceId, text, vector, within,
  type Fields,
} from '../data/check.js';
import { OxbowError } from '../data/error.js';
import { withCure } from '../data/with-cure.js';
import type { ReplicaId, UpdateId } from '../data/ids.js';
import * as limits from '../data/limits.js';
import type { PageRow } from './message.js';
import type {
  CommitEntry, Context, EditedRow, Effect, FormerPlace, LedgerLine, Mark, Needs, Order, Outcome,
  PlaceOfUpdate, Predecessor, ReplacedRow, Row, Update, UpdateBody,
} from '../data/update.js';
import type { SeenUpdate } from '../data/seen-update.js';
import { decodeValue, encodeValue, isPlain, valueFields } from '../data/value.js';
import { exactJson } from '../data/exact-json.js';
import { explain } from '../data/explain.js';

const texts = new WeakMap<object, string>();
/**
 * The property in which some commits keep their own text (made-entry.ts). A WeakMap would be slowed
 * down by ten thousand new commits a second.
 */
export const OWN_TEXT: unique symbol = Symbol('own text');
/** The property in which such a commit keeps a copy without the update itself (the body). */
export const OWN_BARE: unique symbol = Symbol('own bare entry');
const bareEntries = new WeakMap<CommitEntry, CommitEntry>();

/**
 * The text of an update, at most `limits.updateCharsMax`. Errors: `bad-value`, `message-too-large`.
 */
export function encodeUpdate(update: Update): string {
  return remembered(update, limits.updateCharsMax, updateText);
}

/**
 * The text of an entry, at most `limits.entryCharsMax`. Errors: `bad-value`, `message-too-large`.
 */
export function encodeEntry(entry: CommitEntry & { readonly [OWN_TEXT]?: string }): string {
  return entry[OWN_TEXT] ?? remembered(entry, limits.entryCharsMax, entryText);
}

/**
 * The commit without the update itself (the body), for a receiver that has the update already. The
 * text of this form is also made only once.
 */
export function bareEntry(entry: CommitEntry & { readonly [OWN_BARE]?: CommitEntry }): CommitEntry {
  const own = entry[OWN_BARE];
  if (own !== undefined) return own;
  if (entry.body === undefined) return entry;
  let bare = bareEntries.get(entry);
  if (bare === undefined) {
    const { csn, at, timestampUs, id, lamport, user, outcome, effects, body, parts, of } = entry;
    bare = {
      csn, at, timestampUs, id, lamport, user, outcome, effects, madeAt: body.at, parts, of,
    };
    bareEntries.set(entry, bare);
  }
  return bare;
}

/** Rows of a page as text: `[[key,row],[key,row,meta],…]`. */
export const encodeRows = (rows: readonly PageRow[]): string => ofLines(rowLines(rows));

/** The text of each row on a line of its own. JSON text contains no line breaks. */
export const rowLines = (rows: readonly PageRow[]): string =>
  remembered(rows, Infinity, (all) => all.map(encodeRow).join('\n'));

/** Turns the result of `rowLines` into that of `encodeRows`. */
export const ofLines = (lines: string): string => `[${lines.replaceAll('\n', ',')}]`;

/**
 * Call this if you have made the text of each row already, so that `encodeRows` need not make it
 * again.
 */
export function rememberRowLines(rows: readonly PageRow[], lines: string): void {
  texts.set(rows, lines);
}

export function encodeRow([key, row]: PageRow): string {
  const { json, meta } = encodeValue(row);
  return meta === undefined
    ? `[${JSON.stringify(key)},${json}]`
    : `[${JSON.stringify(key)},${json},${meta}]`;
}

/** Reads an update. Errors: `bad-message`. */
export const decodeUpdate = (string: string): Update =>
  parsed(string, 'update', limits.updateCharsMax, readUpdate);

/** Reads a commit. Errors: `bad-message`. */
export const decodeEntry = (string: string): CommitEntry =>
  parsed(string, 'entry', limits.entryCharsMax, readEntry);

/** Reads the rows of a page. Errors: `bad-message`. */
export const decodeRows = (string: string): PageRow[] =>
  parsed(string, 'rows', limits.frameCharsMax, (value) => readRows(value, ''));

/** Parses and reads a text. Any mistake becomes one `bad-message` that says where it is. */
export function parsed<T>(
  string: string, what: string, charsMax: number, read: (value: unknown) => T,
): T {
  if (string.length > charsMax) {
    throw new OxbowError(
      'message-too-large',
      withCure(
        `Cannot read ${what}: found ${string.length} chars, at most ${charsMax} are allowed.`,
        explain('Send less at once.'),
      ),
    );
  }
  try {
    return read(exactJson(string));
  } catch (error) {
    if (!(error instanceof BadField) && !(error instanceof SyntaxError)) throw error;
    // The message of a `SyntaxError` quotes the text, and users' data must stay out of logs.
    const cause = error instanceof BadField ? error : undefined;
    throw new OxbowError(
      'bad-message',
      withCure(
        `Cannot read ${what}: ${cause?.message ?? 'it is not valid JSON'}.`,
        explain('It is damaged, or the other side speaks another protocol.'),
      ),
      { cause },
    );
  }
}

function remembered<T extends object>(
  thing: T, charsMax: number, make: (thing: T) => string,
): string {
  let string = texts.get(thing);
  if (string === undefined) {
    string = make(thing);
    if (string.length > charsMax) {
      throw new OxbowError(
        'message-too-large',
        withCure(
          `Cannot send ${string.length} chars: at most ${charsMax} are allowed.`,
          explain('Write less at once.'),
        ),
      );
    }
    texts.set(thing, string);
  }
  return string;
}

/**
 * Makes the text of an update without remembering it, for a store, which needs it only once. If all
 * values are plain, one call of `JSON.stringify` does it, several times faster than joining parts.
 */
export function updateText(update: Update): string {
  const { id, lamport, order, inserts } = update;
  const edits = update.edits?.map(editTuple);
  if (isPlain(update.args)) {
    return JSON.stringify({ id: idOf(id), lamport, ...bodyOf(update), order, inserts, edits });
  }
  const rest = JSON.stringify({ order, inserts, edits }).slice(1);
  return `{"id":${idText(id)},"lamport":${lamport},${bodyFields(update)}` +
    `${rest === '}' ? '' : ','}${rest}`;
}

const SETTLED = [undefined, 'committed', 'unsure'] as const;

/**
 * One update may edit thousands of rows, so it names a replica and a space only once, and gives
 * each time as the difference to the one before.
 */
function editTuple(edit: EditedRow, index: number, all: readonly EditedRow[]): unknown[] {
  const { seq, at, row, needsProof, isReference = false, settled, replica, space } = edit;
  const last = all[index - 1];
  const isSame = last?.replica === replica && last.space === space;
  const flags = Number(needsProof) + 2 * SETTLED.indexOf(settled) + 8 * Number(isReference);
  return [seq, row, flags, at - (last?.at ?? 0), ...isSame ? [] : [replica, space]];
}

function readEdits(value: unknown): EditedRow[] {
  let last: EditedRow | undefined;
  return list(value, 'edits', limits.updateCharsMax, (one) => {
    const parts = list(one, '', 6, (part) => part);
    const [seq, row, given, later, replica = last?.replica, space = last?.space] = parts;
    const flags = integer(given, 'flags');
    const at = (last?.at ?? 0) + integer(later, 'at', Number.MIN_SAFE_INTEGER);
    return last = {
      ...idIn({ replica, seq }), space: spaceId(space, 'space'), row: integer(row, 'row'),
      at: integer(at, 'at'), needsProof: flags % 2 === 1, settled: SETTLED[(flags >> 1) % 4],
      ...(flags >= 8 && { isReference: true }),
    };
  });
}

const readInserts = (value: unknown): number[] =>
  list(value, 'inserts', limits.updateCharsMax, (row) => integer(row, ''));

/**
 * Makes the text of a commit with its update. A server sends some clients commits without the
 * update. So the text without it is made first, and remembered for them.
 */
const entryText = (entry: CommitEntry): string =>
  withBody(entry.body, remembered(bareEntry(entry), limits.entryCharsMax, bareText));

/** Makes the text without remembering it, like `updateText`. */
export const entryTextAlone = (entry: CommitEntry & { readonly [OWN_TEXT]?: string }): string =>
  entry[OWN_TEXT] ?? commitText(entry, entry.madeAt ?? entry.body?.at, entry.body);

export const withBody = (body: UpdateBody | undefined, bare: string): string =>
  body === undefined ? bare : `${bare.slice(0, -1)},"body":${bodyText(body)}}`;

const bodyText = (body: UpdateBody): string =>
  isPlain(body.args) ? JSON.stringify(bodyOf(body)) : `{${bodyFields(body)}}`;

type BareFields = Omit<CommitEntry, 'body' | 'madeAt'> & { readonly madeAt?: number | undefined };

/** Makes the text of a commit without the update itself (the body). */
export const bareText = (fields: BareFields, madeAt = fields.madeAt): string =>
  commitText(fields, madeAt);

/**
 * The fields always have the same order, whatever their order in the object is, because
 * entry-text.ts relies on it.
 *
 * The timestamp is written into the outcome, where all stored commits have it.
 */
function commitText(fields: BareFields, madeAt: number | undefined, body?: UpdateBody): string {
  const { csn, at, id, lamport, user, outcome, effects, parts, of } = fields;
  const us = fields.timestampUs;
  if (isPlainOutcome(outcome) && isPlain(body?.args) && effects.every(({ row }) => isPlain(row))) {
    return JSON.stringify({
      csn, at, id: idOf(id), lamport, user, outcome: { us, ...outcomeOf(outcome) },
      effects: effects.map(effectOf), madeAt, parts, of, body: body && bodyOf(body),
    });
  }
  const rest = JSON.stringify({ madeAt, parts, of }).slice(1);
  const timed = us === undefined ? '' : `"us":${us},`;
  const bare = `{"csn":${csn},"at":${at},"id":${idText(id)},"lamport":${lamport},` +
    `"user":${JSON.stringify(user)},"outcome":{${timed}${outcomeText(outcome).slice(1)},` +
    `"effects":[${effects.map(effectText).join(',')}]${rest === '}' ? '' : ','}${rest}`;
  return withBody(body, bare);
}

const isPlainOutcome = (outcome: Outcome): boolean =>
  outcome.kind !== 'rejected' || isPlain(outcome.detail);

const idOf = ({ replica, seq }: UpdateId): UpdateId => ({ replica, seq });
const bodyOf = (body: UpdateBody): UpdateBody => {
  const { context, name, version, at, args, formerly, needs, app, rescued } = body;
  return {
    context, name, version, at, args, formerly: formerly && idOf(formerly), needs, app, rescued,
  };
};
const effectOf = ({ table, key, row }: Effect): Effect => ({ table, key, row });

function outcomeOf(outcome: Outcome): Outcome {
  if (outcome.kind !== 'rejected') return outcome;
  return { kind: outcome.kind, code: outcome.code, detail: outcome.detail };
}

const idText = (id: UpdateId): string => `{"replica":"${id.replica}","seq":${id.seq}}`;

function bodyFields(body: UpdateBody): string {
  const { context, name, version, at, args, formerly, needs, app, rescued } = body;
  return `"context":${JSON.stringify(context)},"name":${JSON.stringify(name)},` +
    `"version":${version},"at":${at}${valueFields('args', args)}` +
    `${formerly === undefined ? '' : `,"formerly":${idText(formerly)}`}` +
    `${needs === undefined ? '' : `,"needs":${JSON.stringify(needs)}`}` +
    `${app === undefined ? '' : `,"app":${app}`}` +
    `${rescued === true ? ',"rescued":true' : ''}`;
}

export function outcomeText(outcome: Outcome): string {
  if (outcome.kind !== 'rejected') return JSON.stringify(outcome);
  return `{"kind":"rejected","code":${JSON.stringify(outcome.code)}` +
    `${valueFields('detail', outcome.detail)}}`;
}

export function effectText(effect: Effect): string {
  return `{"table":${JSON.stringify(effect.table)},"key":${JSON.stringify(effect.key)}` +
    `${valueFields('row', effect.row)}}`;
}

export function readUpdate(value: unknown): Update {
  const fields = fieldsOf(value, '');
  return {
    id: readId(fields.id, 'id'),
    lamport: integer(fields.lamport, 'lamport', 1, limits.lamportMax),
    ...readBody(fields),
    ...(fields.order !== undefined && { order: readOrder(fields.order) }),
    ...(fields.inserts !== undefined && { inserts: readInserts(fields.inserts) }),
    ...(fields.edits !== undefined && { edits: readEdits(fields.edits) }),
  };
}

function readOrder(value: unknown): Order {
  const { follows, isOvertaken, isIncomplete } = fieldsOf(value, 'order');
  return {
    follows: list(follows, 'order', limits.needsMax, (one): Predecessor => {
      const fields = fieldsOf(one, '');
      const { space, at, isNeeded, ofPeer, standing } = fields;
      return {
        space: spaceId(space, 'space'), ...idIn(fields), at: integer(at, 'at', 0, limits.atMax),
        ...(isNeeded === true && { isNeeded }),
        ...((ofPeer === 'seen' || ofPeer === 'used') && { ofPeer }),
        ...((standing === 'refused' || standing === 'unknown') && { standing }),
      };
    }),
    ...(isOvertaken === true && { isOvertaken }),
    ...(isIncomplete === true && { isIncomplete }),
  };
}

type Writable<T> = { -readonly [K in keyof T]: T[K] };

/** Optional fields are assigned, because spreads would take longer than all checks together. */
export function readEntry(value: unknown): CommitEntry {
  const fields = fieldsOf(value, '');
  const { parts, of, body, madeAt } = fields;
  const { us } = fieldsOf(fields.outcome, 'outcome');
  const entry: Writable<CommitEntry> = {
    csn: integer(fields.csn, 'csn', 1),
    at: integer(fields.at, 'at', 0, limits.atMax),
    id: readId(fields.id, 'id'),
    lamport: integer(fields.lamport, 'lamport', 1, limits.lamportMax),
    user: readUser(fields.user, 'user'),
    outcome: readOutcome(fields.outcome),
    effects: list(fields.effects, 'effects', limits.effectsPerEntryMax, readEffect),
  };
  if (us !== undefined) entry.timestampUs = integer(us, 'us');
  if (parts !== undefined) entry.parts = vector(parts, 'parts', spaceId);
  if (of !== undefined) entry.of = readPlace(of);
  if (body !== undefined) entry.body = inField(body, 'body', readBody);
  else if (madeAt !== undefined) entry.madeAt = integer(madeAt, 'madeAt', 0, limits.atMax);
  return entry;
}

/** Reads an object in a field. The path of an error is put together only if there is an error. */
function inField<T>(value: unknown, path: string, read: (fields: Fields) => T): T {
  const fields = fieldsOf(value, path);
  try {
    return read(fields);
  } catch (error) {
    throw within(error, path);
  }
}

function readPlace(value: unknown): PlaceOfUpdate {
  const { space, csn, id } = fieldsOf(value, 'of');
  return { space: spaceId(space, 'of'), csn: integer(csn, 'of', 1), id: readId(id, 'of') };
}

const readId = (value: unknown, path: string): UpdateId => inField(value, path, idIn);

const idIn = ({ replica, seq }: Fields): UpdateId =>
  ({ replica: replicaId(replica, 'replica'), seq: integer(seq, 'seq', 1) });

function readBody(fields: Fields): UpdateBody {
  const { formerly, needs, app, rescued } = fields;
  const at = integer(fields.at, 'at', 0, limits.atMax);
  const body: Writable<UpdateBody> = {
    context: readContext(fields.context, at),
    name: name(fields.name, 'name', limits.nameCharsMax),
    version: integer(fields.version, 'version'),
    args: decodeValue(fields.args, fields.argsMeta, 'args'),
    at,
  };
  if (formerly !== undefined) body.formerly = readId(formerly, 'formerly');
  if (needs !== undefined) body.needs = readNeeds(needs, 'needs');
  if (app !== undefined) body.app = integer(app, 'app', 1);
  if (rescued === true) body.rescued = rescued;
  return body;
}

function readContext(value: unknown, at: number): Context {
  const fields = fieldsOf(value, 'context');
  const context: Writable<Context> = {
    csn: integer(fields.csn, 'context.csn'), vector: vector(fields.vector, 'context.vector'),
  };
  if (fields.aheadMs !== undefined) context.aheadMs = integer(fields.aheadMs, 'aheadMs', 1, at);
  if (fields.spaces !== undefined) context.spaces = vector(fields.spaces, 'spaces', spaceId);
  if (fields.dates !== undefined) context.dates = vector(fields.dates, 'dates', spaceId);
  if (fields.histories !== undefined) {
    context.histories = Object.fromEntries(Object.entries(fieldsOf(fields.histories, 'histories'))
      .map(([space, history]) => [spaceId(space, 'histories'), replicaId(history, 'histories')]));
  }
  if (fields.awaited !== undefined) context.awaited = vector(fields.awaited, 'awaited');
  if (fields.seen !== undefined) {
    context.seen = list(fields.seen, 'seen', limits.awaitedMax, readSeen);
  }
  if (fields.lost !== undefined) context.lost = vector(fields.lost, 'lost');
  if (fields.lostResult !== undefined) {
    context.lostResult = vector(fields.lostResult, 'lostResult', spaceId, 0);
  }
  if (fields.isUnsure === true) context.isUnsure = true;
  if (fields.sawFailedRow === true) context.sawFailedRow = true;
  if (fields.isExpendable === true) context.isExpendable = true;
  if (fields.was !== undefined) context.was = inField(fields.was, 'was', readFormerPlace);
  if (fields.replaced !== undefined) {
    context.replaced = list(fields.replaced, 'replaced', limits.replacedMax, readReplaced);
  }
  if (fields.overwrites === true) context.overwrites = true;
  if (fields.inserted !== undefined) context.inserted = readInserts(fields.inserted);
  return context;
}

function readReplaced(value: unknown): ReplacedRow {
  const [name, hash, csn, seen, shown, earlier] = list(value, '', 6, (part) => part);
  const row = [integer(name, '[0]'), readHash(hash), integer(csn, '[2]')] as const;
  if (seen === undefined) return row;
  const writers = list(seen, '[3]', limits.seenWritersMax, readHash);
  if (shown === undefined) return [...row, writers];
  return [
    ...row, writers, list(shown, '[4]', limits.updateCharsMax, readHash),
    list(earlier, '[5]', limits.earlierValuesMax, readHash),
  ];
}

const readHash = (value: unknown): number => integer(value, '', -(2 ** 31));

function readSeen(value: unknown): SeenUpdate {
  const fields = fieldsOf(value, '');
  const seen = { ...idIn(fields), at: integer(fields.at, 'at', 0, limits.atMax) };
  if (fields.formerly === undefined) return seen;
  return { ...seen, formerly: readId(fields.formerly, 'formerly') };
}

const readNumbers = (
  { history, after, csns }: Fields,
): Pick<FormerPlace, 'history' | 'after' | 'csns'> => ({
  history: replicaId(history, 'history'), after: vector(after, 'after', spaceId, 0),
  ...(csns !== undefined && { csns: vector(csns, 'csns', spaceId) }),
});

const readPrior = ({ id, formerly, after, user }: Fields): FormerPlace['prior'] => ({
  id: readId(id, 'id'), after: integer(after, 'after'),
  ...(user !== undefined && { user: readUser(user, 'user') }),
  ...(formerly !== undefined && { formerly: readId(formerly, 'formerly') }),
});

function readFormerPlace(fields: Fields): FormerPlace {
  const { at, us, prior, later, left, next, isLost, outcome, rows } = fields;
  return {
    ...readNumbers(fields), at: integer(at, 'at'), us: integer(us, 'us'),
    ...(prior !== undefined && { prior: inField(prior, 'prior', readPrior) }),
    ...(later !== undefined && {
      later: list(later, 'later', limits.laterPlacesMax, (one) => readNumbers(fieldsOf(one, ''))),
    }),
    ...(left !== undefined && { left: integer(left, 'left') }),
    ...(next !== undefined && { next: vector(next, 'next', spaceId, 0) }),
    ...(outcome !== undefined && { outcome: readOutcome(outcome) }),
    ...(rows !== undefined && { rows: vector(rows, 'rows', spaceId, 0) }),
    ...(isLost === true && { isLost }),
  };
}

function readNeeds(value: unknown, path: string): Needs {
  const { policy, seqs: given, undoes, undone, undoneAs, retries } = fieldsOf(value, path);
  if (policy !== 'reject' && policy !== 'review') throw new BadField(path, explain('has no policy'));
  const found = fieldsOf(given, path);
  const seqs: Record<ReplicaId, number[]> = {};
  let room: number = limits.needsMax;
  for (const replica in found) {
    if (!Object.hasOwn(found, replica)) continue;
    const of = list(found[replica], path, room, (seq) => integer(seq, '', 1));
    room -= Math.max(1, of.length);
    if (room < 0) throw new BadField(path, explain('names too many updates'));
    seqs[replicaId(replica, path)] = of;
  }
  if (retries !== undefined) {
    const { hasRun, argsHash } = fieldsOf(retries, path);
    const conflict = { ...readSeen(retries), ...(hasRun === true && { hasRun }) };
    const changed = argsHash !== undefined && { argsHash: integer(argsHash, path) };
    return { policy, seqs, retries: { ...conflict, ...changed } };
  }
  if (undoes === undefined) return { policy, seqs };
  const needs: Writable<Needs> = { policy, seqs, undoes: readId(undoes, path) };
  if (undone !== undefined) needs.undone = readSeen(undone);
  if (undoneAs === undefined) return needs;
  const outcome = readOutcome(undoneAs);
  if (outcome.kind === 'rejected') throw new BadField(path, explain('undoes a rejection'));
  return { ...needs, undoneAs: outcome };
}

export function readOutcome(value: unknown): Outcome {
  const fields = fieldsOf(value, 'outcome');
  switch (fields.kind) {
    case 'applied':
      return { kind: 'applied' };
    case 'merged':
      return { kind: 'merged' };
    case 'alternative':
      return { kind: 'alternative', index: integer(fields.index, 'outcome.index') };
    case 'rejected': {
      const code = text(fields.code, 'outcome.code', limits.codeCharsMax);
      const detail = decodeValue(fields.detail, fields.detailMeta, 'outcome.detail');
      return detail === undefined ? { kind: 'rejected', code } : { kind: 'rejected', code, detail };
    }
    default:
      throw new BadField('outcome.kind', explain('is not an outcome'));
  }
}

export function readEffect(value: unknown): Effect {
  const fields = fieldsOf(value, '');
  const table = name(fields.table, 'table', limits.tableCharsMax);
  const key = keyString(fields.key, 'key', limits.keyCharsMax);
  const row = fields.row === null ? null : readRow(fields.row, fields.rowMeta, 'row');
  return { table, key, row };
}

function readRow(json: unknown, meta: unknown, path: string): Row {
  fieldsOf(json, path);
  // Check the decoded value, too: `meta` can turn the row into something else, such as a list.
  return fieldsOf(decodeValue(json, meta, path), path);
}

export function readRows(value: unknown, path: string): PageRow[] {
  return list(value, path, limits.rowsPerPageMax, (item): PageRow => {
    if (!Array.isArray(item) || item.length < 2 || item.length > 3) {
      throw new BadField('', explain('is not a row'));
    }
    const key = keyString(item[0], '[0]', limits.keyCharsMax);
    return [key, readRow(item[1], item[2], '[1]')];
  });
}

export function readUser(value: unknown, path: string): string | null {
  return value === null ? null : text(value, path, limits.userCharsMax);
}

export function readLedgerLine(value: unknown): LedgerLine {
  const fields = fieldsOf(value, '');
  const line: LedgerLine = {
    replica: replicaId(fields.replica, 'replica'),
    seq: integer(fields.seq, 'seq', 1),
    user: readUser(fields.user, 'user'),
  };
  return fields.lamport === undefined ? line : { ...line, ...readMark(value) };
}

export function readMark(value: unknown): Mark {
  const fields = fieldsOf(value, '');
  return {
    seq: integer(fields.seq, 'seq', 1),
    lamport: integer(fields.lamport, 'lamport', 1, limits.lamportMax),
    madeAt: integer(fields.madeAt, 'madeAt', 0, limits.atMax),
  };
}

