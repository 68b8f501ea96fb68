/**
 * The frames with which a server runs a mutation for a caller that has no replica, such as an HTTP
 * request. The caller opens the space without asking for commits, so it gets no rows. The leader
 * numbers the update, and answers when its commit is final. No page loads this file.
 *
 * | frame | field | meaning |
 * | --- | --- | --- |
 * | `call` | `replica` | the id under which the update is written. One link uses it at a time |
 * | | `name`, `version`, `args` | as in an update |
 * | | `key` | the idempotency key, and a digest of what was asked under it |
 * | `called` | `entry` | the commit of the call |
 * | | `outcome`, `timestampUs` | instead, for a repeat (`isRepeat`) or if the right has ended |
 * | | `ids` | with either, if the call has a key: the generated ids in the keys of its new rows |
 * | | `code`, `message`, `retryMs` | instead: why the call was not executed |
 */
import {
  fieldsOf, integer, list, name, replicaId, spaceId, text, type Fields,
} from '../data/check.js';
import type { ReplicaId, SpaceId } from '../data/ids.js';
import * as limits from '../data/limits.js';
import type { CommitEntry, Outcome, Value } from '../data/update.js';
import { decodeValue, valueFields } from '../data/value.js';
import {
  bareEntry, encodeEntry, outcomeText, parsed, readEntry, readOutcome,
} from './record-codec.js';

/** A feature of `Hello` and `Welcome`. A leader announces it only to a client that names it. */
export const CALLS = 'calls';
export const CALL_KEY_CHARS_MAX = 255;

export interface CallFrame {
  readonly kind: 'call';
  readonly space: SpaceId;
  /** Chosen by the caller. The answer repeats it. */
  readonly id: number;
  readonly replica: ReplicaId;
  readonly name: string;
  readonly version: number;
  readonly args: Value;
  readonly key?: { readonly text: string; readonly digest: string } | undefined;
}

export interface CallResult {
  readonly outcome: Outcome;
  readonly timestampUs?: number | undefined;
  readonly isRepeat?: boolean | undefined;
  readonly ids?: readonly { readonly table: string; readonly id: string }[] | undefined;
}

export interface CallRefusal {
  readonly code: string;
  readonly message: string;
  /** See `Fail.retryMs`. */
  readonly retryMs?: number | undefined;
}

export type CallAnswer =
  | { readonly entry: CommitEntry; readonly ids?: CallResult['ids'] } | CallResult | CallRefusal;

/** Errors: `bad-value`. */
export function encodeCall({ space, id, replica, name, version, args, key }: CallFrame): string {
  const head = JSON.stringify({ kind: 'call', space, id, replica, name, version, key });
  return `${head.slice(0, -1)}${valueFields('args', args)}}`;
}

/** Errors: `bad-message`, `message-too-large`. */
export const decodeCall = (frame: string): CallFrame =>
  parsed(frame, 'frame', limits.updateCharsMax, (value) => {
    const fields = fieldsOf(value, 'frame');
    return {
      kind: 'call',
      space: spaceId(fields.space, 'space'),
      id: integer(fields.id, 'id'),
      replica: replicaId(fields.replica, 'replica'),
      name: name(fields.name, 'name', limits.nameCharsMax),
      version: integer(fields.version, 'version'),
      args: decodeValue(fields.args, fields.argsMeta, 'args'),
      key: fields.key === undefined ? undefined : readKey(fieldsOf(fields.key, 'key')),
    };
  });

const readKey = (fields: Fields): CallFrame['key'] => ({
  text: text(fields.text, 'key.text', CALL_KEY_CHARS_MAX),
  digest: text(fields.digest, 'key.digest', limits.hashCharsMax),
});

export function encodeCalled(space: SpaceId, id: number, answer: CallAnswer): string {
  const start = (fields?: object): string =>
    JSON.stringify({ kind: 'called', space, id, ...fields }).slice(0, -1);
  if ('entry' in answer) return `${start({ ids: answer.ids })},"entry":${encodeEntry(bareEntry(answer.entry))}}`;
  if ('code' in answer) {
    const { code, message, retryMs } = answer;
    return `${start({ code, message: message.slice(0, limits.textCharsMax), retryMs })}}`;
  }
  const { outcome, timestampUs, isRepeat, ids } = answer;
  return `${start({ timestampUs, isRepeat, ids })},"outcome":${outcomeText(outcome)}}`;
}

/** Errors: `bad-message`, `message-too-large`. */
export const decodeCalled = (frame: string): readonly [id: number, CallAnswer] =>
  parsed(frame, 'frame', limits.frameCharsMax, (value) => {
    const fields = fieldsOf(value, 'frame');
    return [integer(fields.id, 'id'), readAnswer(fields)];
  });

function readAnswer(fields: Fields): CallAnswer {
  const optional = (field: string): number | undefined =>
    (fields[field] === undefined ? undefined : integer(fields[field], field));
  const ids = fields.ids === undefined ? undefined
    : list(fields.ids, 'ids', limits.effectsPerEntryMax, (item) => {
      const { table, id } = fieldsOf(item, '');
      return { table: text(table, 'table', limits.tableCharsMax), id: text(id, 'id', limits.keyCharsMax) };
    });
  if (fields.entry !== undefined) return { entry: readEntry(fields.entry), ids };
  if (fields.code === undefined) {
    const isRepeat = fields.isRepeat === true;
    return { outcome: readOutcome(fields.outcome), timestampUs: optional('timestampUs'), isRepeat, ids };
  }
  return {
    code: text(fields.code, 'code', limits.codeCharsMax),
    message: text(fields.message, 'message', limits.textCharsMax),
    retryMs: optional('retryMs'),
  };
}
