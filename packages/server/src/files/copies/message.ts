/**
 * What nodes ask each other about chunks. A frame has four bytes with the length of its head, the
 * head as JSON in ASCII, and then the bytes of a piece, if there is one.
 *
 * | question | the answer has |
 * | --- | --- |
 * | `put`, with the bytes | nothing: the piece is on disk |
 * | `get` | `pieces` with this piece and its bytes, or without it |
 * | `has` | `pieces` and `isMember` |
 * | `check` | the same, with only those of the named pieces whose hashes are right |
 * | `status` | `status` |
 */
import {
  fieldsIn, fromUtf8, isCount, isFileId, isSpaceId, parseJson, toUtf8, type Piece,
} from '@oxbow/sdk/internal';
import { isPlace } from '../chunk-store.js';
import type { PlacedFile } from '../file-copies.js';

export type Question =
  | { readonly kind: 'put'; readonly file: PlacedFile; readonly piece: Piece }
  | { readonly kind: 'get'; readonly file: PlacedFile; readonly piece: Piece; readonly hash: string }
  /** `isWanted`: a member that lacks pieces should fetch them. */
  | { readonly kind: 'has'; readonly file: PlacedFile; readonly isWanted: boolean }
  | { readonly kind: 'check'; readonly file: PlacedFile; readonly pieces: readonly Piece[] }
  | { readonly kind: 'status' };

/** The files of one node. */
export interface CopiesStatus {
  /** False: the node is comparing rows and folders, so the numbers may be too low. */
  readonly isChecked: boolean;
  /** Stored files of its groups of which it lacks a piece. */
  readonly missing: number;
  /** Those of the missing files that it has not found on the nodes that it can reach. */
  readonly stranded: number;
  /** Files of the spaces that it leads of which no node has some piece. */
  readonly lost: number;
  /** Files of groups that it has left, which it keeps until the members have them. */
  readonly leaving: number;
  /** See `CopyingEngine.hasPartitions`. */
  readonly hasPartitions: boolean;
}

export interface Answer {
  readonly failure?: { readonly isFull: boolean; readonly message: string } | undefined;
  readonly pieces?: readonly Piece[] | undefined;
  readonly isMember?: boolean | undefined;
  readonly status?: CopiesStatus | undefined;
}

export type Head =
  | { readonly number: number; readonly question: Question }
  | { readonly number: number; readonly answer: Answer };

const LENGTH_BYTES = 4;

export function encodeHead(head: Head): Uint8Array {
  const text = toUtf8(JSON.stringify(head).replace(/[^ -~]/g, (char) =>
    `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`));
  const bytes = new Uint8Array(LENGTH_BYTES + text.length);
  new DataView(bytes.buffer).setUint32(0, text.length);
  bytes.set(text, LENGTH_BYTES);
  return bytes;
}

/** Undefined: the frame is invalid, or has a question that only a newer version knows. */
export function decodeFrame(
  frame: Uint8Array,
): { readonly head: Head; readonly bytes: Uint8Array } | undefined {
  if (frame.length < LENGTH_BYTES) return undefined;
  const end = LENGTH_BYTES + new DataView(frame.buffer, frame.byteOffset).getUint32(0);
  if (end > frame.length) return undefined;
  const text = fromUtf8(frame.subarray(LENGTH_BYTES, end));
  const head = headOf(fieldsIn(parseJson(text)));
  return head && { head, bytes: frame.subarray(end) };
}

type Fields = Readonly<Record<string, unknown>>;

function headOf(fields: Fields): Head | undefined {
  const { number } = fields;
  if (!isCount(number)) return undefined;
  if ('answer' in fields) return { number, answer: answerOf(fieldsIn(fields['answer'])) };
  const question = questionOf(fieldsIn(fields['question']));
  return question && { number, question };
}

/** Space, place and piece become a path, so they are checked although the sender is trusted. */
function questionOf({ kind, file: named, piece, hash, ...more }: Fields): Question | undefined {
  if (kind === 'status') return { kind };
  const { space, place, id } = fieldsIn(named);
  if (!isSpaceId(space) || typeof place !== 'string' || !isPlace(place) || !isFileId(id)) {
    return undefined;
  }
  const file = { space, place, id };
  if (kind === 'has') return { kind, file, isWanted: more['isWanted'] === true };
  if (kind === 'check') return { kind, file, pieces: piecesOf(more['pieces']) ?? [] };
  if (!isPiece(piece)) return undefined;
  if (kind === 'put') return { kind, file, piece };
  return kind === 'get' && typeof hash === 'string' ? { kind, file, piece, hash } : undefined;
}

function answerOf({ failure, pieces, isMember, status }: Fields): Answer {
  const { isFull, message } = fieldsIn(failure);
  return {
    failure: typeof message === 'string' ? { isFull: isFull === true, message } : undefined,
    pieces: piecesOf(pieces),
    isMember: isMember === true,
    status: statusOf(fieldsIn(status)),
  };
}

function statusOf(fields: Fields): CopiesStatus | undefined {
  const { missing, stranded, lost, leaving, ...flags } = fields;
  if (!isCount(missing) || !isCount(stranded)) return undefined;
  if (!isCount(lost) || !isCount(leaving)) return undefined;
  return {
    missing, stranded, lost, leaving,
    isChecked: flags['isChecked'] === true, hasPartitions: flags['hasPartitions'] === true,
  };
}

const isPiece = (value: unknown): value is Piece => value === 'list' || isCount(value);

const piecesOf = (value: unknown): readonly Piece[] | undefined =>
  (Array.isArray(value) ? value.filter(isPiece) : undefined);
