/**
 * The frames with which a client watches the *heads* of many spaces: the number of each one's last
 * commit. It is long polling. Each question gets one answer, as soon as there is news and after
 * `HEADS_BEAT_MS` at the latest. So a client that reads slowly is sent nothing more. These frames
 * go only to a side that has named the feature `heads` in its welcome.
 *
 * | frame | field | meaning |
 * | --- | --- | --- |
 * | `watch` | `id` | chosen by the client, and never used again on this link |
 * | | `turn` | how many answers the client has. 0 begins the watch |
 * | | `pattern` | the name of a space, or a prefix and `*` |
 * | | `list` | an edit of the names that are watched instead of the pattern |
 * | | `mark` | "tell me when I have every head up to the timestamp `at`", or up to the present |
 * | | `yields` | the watch may be ended with `server-busy`, so that others get their turn |
 * | | `ends` | the watch is over |
 * | `heads` | `turn` | that of the question |
 * | | `heads` | pairs of a space and a csn of `history`. A later one may be lower |
 * | | `edits` | how many edits the list has had. Missing: the pattern is watched |
 * | | `isListed` | every space has been named once |
 * | | `asks` | the app's `access` decides on some spaces, so the list may go out of date |
 * | | `isPartial` | the token does not let the user read every space that the pattern may have |
 * | | `lacksPast` | the app has reports, but the server keeps no past for them |
 * | | `mark` | is reached, but for the spaces in `held`. Or `code`: it cannot be reached |
 * | | `code` | instead of all: the watch has ended, and why |
 *
 * The watch of a list begins with the empty edit 0. It tells the head of each new name, and then
 * each change. The csn is 0 if the space is empty or may not be read.
 * Its marks are always for the present, and their answers have no timestamp. `isListed` is
 * false while no leader can be found to watch some of the names.
 */
import { BadField, fieldsOf, history, integer, list, spaceId, text } from '../data/check.js';
import type { SpaceId } from '../data/ids.js';
import * as limits from '../data/limits.js';
import { kindNamedIn } from './frames.js';
import { parsed } from './record-codec.js';

export const HEADS_PER_ANSWER_MAX = 4_096;
export const HEADS_BEAT_MS = 5_000;
/** A side that has heard nothing of a watch for this long ends it. */
export const HEADS_SILENT_MS = 4 * HEADS_BEAT_MS;

/** The beat of a list is slower, because devices are many and mostly idle. */
export const LIST_BEAT_MS = 25_000;
/** The names of one edit, as JSON. */
export const LIST_EDIT_CHARS_MAX = 12_000;

/** `at` is the time of the commit, which tells it from a lost one with the same number. */
export type SpaceAndCsn = readonly [space: SpaceId, csn: number, at?: number];

export interface ListEdit {
  /** The edits of a watch are numbered. The next one is sent when the server has taken this one. */
  readonly edit: number;
  readonly add?: readonly SpaceId[] | undefined;
  readonly drop?: readonly SpaceId[] | undefined;
}

export interface HeadsQuestion {
  readonly turn: number;
  readonly pattern: string;
  readonly list?: ListEdit | undefined;
  /** `at` is in microseconds since 1970. The answer repeats `serial`. */
  readonly mark?: { readonly serial: number; readonly at?: number | undefined } | undefined;
  /**
   * Set by devices, which are many and can wait. Their watches take turns when a node is full, and
   * never take the place of a backend's.
   */
  readonly yields?: boolean | undefined;
  readonly ends?: boolean | undefined;
}

export type MarkAnswer =
  /** A transaction holds the spaces in `held`. It may still commit with an earlier timestamp. */
  | { readonly serial: number; readonly at: number; readonly held: readonly SpaceId[] }
  | { readonly serial: number; readonly code: string };

export interface HeadsNews {
  readonly turn: number;
  /** Empty: no leader has answered yet. */
  readonly history: string;
  readonly heads: readonly SpaceAndCsn[];
  readonly edits?: number | undefined;
  readonly isListed: boolean;
  readonly asks: boolean;
  readonly isPartial?: boolean | undefined;
  readonly lacksPast?: boolean | undefined;
  readonly mark?: MarkAnswer | undefined;
}

export type HeadsAnswer = HeadsNews | { readonly code: string };

const QUESTION_CHARS_MAX = LIST_EDIT_CHARS_MAX + 1_024;

export const isHeadsQuestion = (frame: string): boolean => kindNamedIn(frame) === 'watch';

export const encodeHeadsQuestion = (id: number, question: HeadsQuestion): string =>
  JSON.stringify({ kind: 'watch', id, ...question });
export const encodeHeadsAnswer = (id: number, answer: HeadsAnswer): string =>
  JSON.stringify({ kind: 'heads', id, ...answer });

/** Errors: `bad-message`, `message-too-large`. */
export const decodeHeadsQuestion = (frame: string): readonly [id: number, HeadsQuestion] =>
  parsed(frame, 'frame', QUESTION_CHARS_MAX, (value) => {
    const { id, turn, pattern, list: edit, mark, yields, ends } = fieldsOf(value, 'frame');
    return [integer(id, 'id'), {
      turn: integer(turn, 'turn'), pattern: spaceId(pattern, 'pattern'),
      list: edit === undefined ? undefined : readEdit(edit),
      mark: mark === undefined ? undefined : readMarkQuestion(mark),
      yields: yields === true ? true : undefined,
      ends: ends === true ? true : undefined,
    }];
  });

function readEdit(value: unknown): ListEdit {
  const { edit, add = [], drop = [] } = fieldsOf(value, 'list');
  return { edit: integer(edit, 'edit'), add: readNames(add, 'add'), drop: readNames(drop, 'drop') };
}

const readNames = (value: unknown, field: string): readonly SpaceId[] =>
  list(value, field, limits.spacesPerBatchMax, (space) => spaceId(space, ''));

function readMarkQuestion(value: unknown): HeadsQuestion['mark'] {
  const { serial, at } = fieldsOf(value, 'mark');
  return { serial: integer(serial, 'serial'), at: at === undefined ? at : integer(at, 'at') };
}

/** Errors: `bad-message`, `message-too-large`. */
export const decodeHeadsAnswer = (frame: string): readonly [id: number, HeadsAnswer] =>
  parsed(frame, 'frame', limits.frameCharsMax, (value) => {
    const fields = fieldsOf(value, 'frame');
    const { id, code, turn, heads, edits, isListed, asks, mark } = fields;
    return [integer(id, 'id'), code !== undefined ? { code: readCode(code) } : {
      turn: integer(turn, 'turn'), history: history(fields['history'], 'history'),
      heads: list(heads, 'heads', HEADS_PER_ANSWER_MAX, readHead),
      ...(edits !== undefined && { edits: integer(edits, 'edits') }),
      isListed: isListed === true, asks: asks === true,
      ...(fields['isPartial'] === true && { isPartial: true }),
      ...(fields['lacksPast'] === true && { lacksPast: true }),
      mark: mark === undefined ? undefined : readMarkAnswer(mark),
    }];
  });

const readCode = (code: unknown): string => text(code, 'code', limits.codeCharsMax);

function readHead(value: unknown): SpaceAndCsn {
  if (!Array.isArray(value)) throw new BadField('', 'is not a space and a number');
  const [space, csn, at]: readonly unknown[] = value;
  const head = [spaceId(space, ''), integer(csn, '')] as const;
  return at === undefined ? head : [...head, integer(at, '')];
}

function readMarkAnswer(value: unknown): MarkAnswer {
  const fields = fieldsOf(value, 'mark');
  const { at, held, code } = fields;
  const serial = integer(fields['serial'], 'serial');
  return code !== undefined ? { serial, code: readCode(code) } : {
    serial, at: integer(at, 'at'), held: readNames(held, 'held'),
  };
}
