/** Reads what strangers send to the routes for files. Nothing here throws. */
import { isFileId, type FileRequest } from '@oxbow/sdk/internal';
import { parse } from 'range-parser';
import { pieceOfName } from './chunk-store.js';

/** The reverse of `fileTarget`. Undefined: this is no address of a file. */
export function readTarget(target: string): FileRequest | undefined {
  const [, path = '', name, query = ''] = /^([^/?]*)(?:\/([^/?]*))?\?(.*)$/s.exec(target) ?? [];
  const id = decoded(path);
  const piece = name === undefined ? undefined : pieceOfName(name);
  const fields = new Map(query.split('&').map((field) => {
    const [key = '', ...value] = field.split('=');
    return [key, decoded(value.join('='))];
  }));
  const [grant, signature] = [fields.get('grant'), fields.get('signature')];
  if (!isFileId(id) || (name !== undefined && piece === undefined)) return undefined;
  if (grant === undefined || signature === undefined) return undefined;
  const whole = { id, piece, grant, signature, type: fields.get('type'), name: fields.get('name') };
  if (!fields.has('part')) return whole;
  const [, from, to] = /^(\d{1,9})-(\d{1,9})$/.exec(fields.get('part') ?? '') ?? [];
  const isPart = typeof piece === 'number' && Number(from) <= Number(to);
  return isPart ? { ...whole, part: [Number(from), Number(to)] } : undefined;
}

function decoded(text: string): string | undefined {
  try {
    return decodeURIComponent(text);
  } catch (error) {
    if (error instanceof URIError) return undefined;
    throw error;
  }
}

/** The bytes with from ≤ offset < to. */
export interface ByteRange {
  readonly from: number;
  readonly to: number;
}

/** A bit in the `code` that `range-parser` returns. */
const MALFORMED = 1;

/**
 * Reads the header `Range` (RFC 9110 §14). Undefined: send the whole file, as the RFC allows for a
 * header that is invalid or has several ranges.
 */
export function readRange(header: string, size: number): ByteRange | 'unsatisfiable' | undefined {
  const { code, type, ranges } = parse(size, header);
  if (type !== 'bytes' || header.includes(',') || (code & MALFORMED) !== 0) return undefined;
  const [range] = ranges;
  return range === undefined ? 'unsatisfiable' : { from: range.start, to: range.end + 1 };
}
