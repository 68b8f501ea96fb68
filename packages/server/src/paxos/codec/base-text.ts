/**
 * Converts a `Base` to text and back. When a node copies its saved tables to another node, the
 * `Base` tells the receiver which log entry comes next. It travels as text, together with the copy
 * (snapshots/state-transfer.ts).
 */
import { bytesIn } from '@oxbow/sdk/internal';
import { hex } from '@scure/base';
import type { Base } from '../data/record.js';
import { FieldReader } from './field-reader.js';
import { FieldSizer, FieldWriter } from './fields.js';
import { PartReader, PartWriter } from './parts.js';

/** Increase this number if you change the format in a way that older servers would misread. */
const VERSION = 1;
/**
 * Adds the highest timestamp that the copied tables contain. It is written only if there is one.
 * Then all nodes can read it, because they can read the timestamps in the log.
 */
const TIMED_VERSION = 2;

export function baseToText(base: Base, timestampUs = 0): string {
  const sizer = new FieldSizer();
  put(new PartWriter(sizer), base, timestampUs);
  const bytes = new Uint8Array(sizer.size);
  const writer = new FieldWriter();
  writer.moveTo(bytes, 0);
  put(new PartWriter(writer), base, timestampUs);
  return hex.encode(bytes);
}

/** Errors: `bad-snapshot` if the text is not a valid `Base`. */
export const baseFromText = (text: string): Base => read(text).base;

/**
 * The highest timestamp in the copied tables, in microseconds since 1970. 0: there is none. Errors:
 * as above.
 */
export const timestampIn = (text: string): number => read(text).timestampUs;

function read(text: string): { readonly base: Base; readonly timestampUs: number } {
  const fields = new FieldReader(bytesIn(hex, text) ?? new Uint8Array(), 'bad-snapshot');
  const version = fields.u8();
  if (version !== VERSION && version !== TIMED_VERSION) {
    fields.fail(`the base has version ${version}, this program knows ${TIMED_VERSION}`);
  }
  const base = new PartReader(fields).base();
  const timestampUs = version === TIMED_VERSION ? fields.number() : 0;
  fields.end();
  return { base, timestampUs };
}

function put(parts: PartWriter, base: Base, timestampUs: number): void {
  parts.fields.u8(timestampUs === 0 ? VERSION : TIMED_VERSION);
  parts.base(base);
  if (timestampUs > 0) parts.fields.number(timestampUs);
}
