/**
 * The frames of named queries (docs/internals/queries.md). Each is about one space, which need not
 * be open on the link. They go only to a side that has named the feature `queries` in its welcome.
 *
 * | frame | field | meaning |
 * | --- | --- | --- |
 * | `query` | `id` | chosen by the client, and never used again on this link |
 * | | `name`, `args` | the query of the app, and its arguments before the schema has seen them |
 * | | `isLive` | "answer again whenever the result changes" |
 * | | `at` | a moment in the past, in microseconds since 1970. Not with `isLive` |
 * | `answer` | `ends` | the server has forgotten the query. Always set without `isLive` |
 * | | `value` | the result on the rows of the commit `csn` of `history` |
 * | | `minVersion` | with `value`: older versions of the app misread the rows behind it |
 * | | `code`, `message` | instead of these: why there is no result |
 * | | `isPassing` | the client should ask again, with a new id |
 * | | `isDecided` | with `forbidden`: by `access` or `reauthorize`, so no new token is needed |
 * | `unquery` | `id` | the client wants no more answers |
 *
 * Flow control counts answers as it counts commits, so the client must acknowledge them.
 */
import { fieldsOf, history, integer, spaceId, text } from '../data/check.js';
import type { SpaceId } from '../data/ids.js';
import * as limits from '../data/limits.js';
import type { EncodedValue } from '../data/value.js';
import { parsed } from './record-codec.js';
import { encodedIn, TASK_RESULT_CHARS_MAX } from './report-task.js';

export { decodeTaskArgs as decodeQueryValue } from './report-task.js';

export const QUERIES = 'queries';
/** How many pairs of a query and a space may be open on one link. */
export const QUERIES_PER_LINK_MAX = 1_024;
/** The length of the arguments as text. The server keeps them for each pair. */
export const QUERY_ARGS_CHARS_MAX = 16 * 1_024;
/** Escaping may double the arguments in the frame. */
const QUESTION_CHARS_MAX = 2 * QUERY_ARGS_CHARS_MAX + 4 * 1_024;

export interface QueryQuestion {
  readonly space: SpaceId;
  readonly name: string;
  readonly args: EncodedValue;
  readonly isLive?: boolean | undefined;
  readonly at?: number | undefined;
}

export interface QueryResult {
  readonly history: string;
  readonly csn: number;
  readonly value: EncodedValue;
  readonly minVersion?: number | undefined;
}

export interface QueryRefusal {
  readonly code: string;
  readonly message: string;
  readonly isPassing?: boolean | undefined;
  readonly isDecided?: boolean | undefined;
}

export type QueryAnswer = (QueryResult | QueryRefusal) & { readonly ends?: boolean | undefined };

export const TOO_MANY_QUERIES: QueryRefusal = {
  code: 'too-many-queries', isPassing: true,
  message: `A device can ask the server about ${QUERIES_PER_LINK_MAX} pairs of a query and a space at once. Close other queries, or name fewer spaces.`,
};

export const encodeQuery = (id: number, { space, ...rest }: QueryQuestion): string =>
  JSON.stringify({ kind: 'query', space, id, ...rest });
export const encodeUnquery = (id: number, space: SpaceId): string =>
  JSON.stringify({ kind: 'unquery', space, id });
export const encodeAnswer = (id: number, space: SpaceId, { ends, ...rest }: QueryAnswer): string =>
  JSON.stringify({ kind: 'answer', space, id, ends: ends === true || undefined, ...rest });

/** Errors: `bad-message`, `message-too-large`. */
export const decodeQuery = (frame: string): readonly [id: number, QueryQuestion] =>
  parsed(frame, 'frame', QUESTION_CHARS_MAX, (value) => {
    const { id, space, name, args, isLive, at } = fieldsOf(value, 'frame');
    return [integer(id, 'id'), {
      space: spaceId(space, 'space'), name: text(name, 'name', limits.codeCharsMax),
      args: encodedIn(args, QUERY_ARGS_CHARS_MAX),
      isLive: (isLive === true && at === undefined) || undefined,
      at: at === undefined ? undefined : integer(at, 'at'),
    }];
  });

/** Returns the id. Errors: `bad-message`, `message-too-large`. */
export const decodeUnquery = (frame: string): number =>
  parsed(frame, 'frame', QUESTION_CHARS_MAX, (value) => integer(fieldsOf(value, 'frame')['id'], 'id'));

/** Errors: `bad-message`, `message-too-large`. */
export const decodeAnswer = (frame: string): readonly [id: number, QueryAnswer] =>
  parsed(frame, 'frame', limits.frameCharsMax, (given) => {
    const fields = fieldsOf(given, 'frame');
    const { id, code, message, csn, value, minVersion } = fields;
    const ends = fields['ends'] === true;
    return [integer(id, 'id'), code === undefined ? {
      ends, history: history(fields['history'], 'history'), csn: integer(csn, 'csn'),
      value: encodedIn(value, TASK_RESULT_CHARS_MAX),
      minVersion: minVersion === undefined ? undefined : integer(minVersion, 'minVersion'),
    } : {
      ends, code: text(code, 'code', limits.codeCharsMax),
      message: text(message, 'message', limits.textCharsMax), isPassing: fields['isPassing'] === true,
      isDecided: fields['isDecided'] === true || undefined,
    }];
  });

const LAST_ANSWER = /^\{"kind":"answer","space":"(?:[^"\\]|\\.)*","id":(\d+),"ends":true/;

/** The id of the query that this result of `encodeAnswer` ends. It does not read the value. */
export function idEndedBy(frame: string): number | undefined {
  const id = LAST_ANSWER.exec(frame)?.[1];
  return id === undefined ? undefined : Number(id);
}
