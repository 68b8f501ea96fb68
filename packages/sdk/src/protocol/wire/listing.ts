/**
 * The frames with which a client asks for the names of spaces. Few pages do that, so
 * `decodeMessage` does not know them. They are sent only to a side that has said `lists` in its
 * welcome.
 *
 * | frame | field | meaning |
 * | --- | --- | --- |
 * | `list` | `pattern` | the name of a space, or a prefix and `*` |
 * | | `after` | only names after this one; empty for all |
 * | | `limit` | the most names that the answer may have |
 * | | `resumes` | skip the names that the last answers with this `after` have found unreadable |
 * | `listed` | `names` | in order; there may be fewer than `limit`, or none |
 * | | `isEnd` | no more names follow |
 * | | `code` | instead of both: why there is no answer now |
 */
import { fieldsOf, integer, list, spaceId, text } from '../data/check.js';
import type { SpaceId } from '../data/ids.js';
import * as limits from '../data/limits.js';
import { kindNamedIn } from './frames.js';
import { parsed } from './record-codec.js';

export const LISTED_NAMES_MAX = 500;

export interface ListQuestion {
  readonly pattern: string;
  readonly after: string;
  readonly limit: number;
  readonly resumes: boolean;
}

export type ListAnswer =
  | { readonly names: readonly SpaceId[]; readonly isEnd: boolean }
  | { readonly code: string };

const QUESTION_CHARS_MAX = 1_024;

export const isListQuestion = (frame: string): boolean => kindNamedIn(frame) === 'list';
export const isListAnswer = (frame: string): boolean => kindNamedIn(frame) === 'listed';

export const encodeListQuestion = (id: number, question: ListQuestion): string =>
  JSON.stringify({ kind: 'list', id, ...question });
export const encodeListAnswer = (id: number, answer: ListAnswer): string =>
  JSON.stringify({ kind: 'listed', id, ...answer });

/** Errors: `bad-message`, `message-too-large`. */
export const decodeListQuestion = (frame: string): readonly [id: number, ListQuestion] =>
  parsed(frame, 'frame', QUESTION_CHARS_MAX, (value) => {
    const { id, pattern, after, limit, resumes } = fieldsOf(value, 'frame');
    return [integer(id, 'id'), {
      pattern: spaceId(pattern, 'pattern'), after: after === '' ? '' : spaceId(after, 'after'),
      limit: integer(limit, 'limit', 1, LISTED_NAMES_MAX), resumes: resumes === true,
    }];
  });

/** Errors: `bad-message`, `message-too-large`. */
export const decodeListAnswer = (frame: string): readonly [id: number, ListAnswer] =>
  parsed(frame, 'frame', limits.frameCharsMax, (value) => {
    const { id, names, isEnd, code } = fieldsOf(value, 'frame');
    return [integer(id, 'id'), code === undefined ? {
      names: list(names, 'names', LISTED_NAMES_MAX, (name) => spaceId(name, '')),
      isEnd: isEnd === true,
    } : { code: text(code, 'code', limits.codeCharsMax) }];
  });
