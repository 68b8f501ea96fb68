/**
 * The text of a batch. A batch is what a server adds to its log in one step: commits of one or more
 * spaces. Each commit (entry) has a line of its own. JSON text contains no line breaks, so a reader
 * that only stores the entries finds their ends without parsing them.
 *
 *     ["team-42",2]
 *     {"csn":7,…}
 *     {"csn":8,…}
 *
 * Older logs contain one JSON list for each batch instead, which can still be read.
 */
import { BadField, fieldsOf, integer, list, spaceId } from '../data/check.js';
import { entryOfText } from './entry-text.js';
import { OxbowError } from '../data/error.js';
import type { SpaceId } from '../data/ids.js';
import * as limits from '../data/limits.js';
import { decodeEntry, encodeEntry, parsed, readEntry } from './record-codec.js';
import type { CommitEntry } from '../data/update.js';

/** The entries of one space in a batch, in csn order. */
export interface EntryBatch {
  readonly space: SpaceId;
  readonly entries: readonly CommitEntry[];
}

type ReadEntry = (text: string) => CommitEntry;

export function encodeBatch(batches: readonly EntryBatch[]): string {
  let text = '';
  for (const { space, entries } of batches) {
    text += `[${JSON.stringify(space)},${entries.length}]\n`;
    for (const entry of entries) text += `${encodeEntry(entry)}\n`;
  }
  return text;
}

/**
 * Reads a batch and checks every field. Errors: `bad-message`, `message-too-large`. The size of a
 * batch is limited by the log's record size, not here.
 */
export const decodeBatch = (text: string): EntryBatch[] => batchesOf(text, decodeEntry);

/**
 * Like `decodeBatch`, but decodes and checks each entry only when its fields are read. For batches
 * that this program wrote, from a log that detects damage.
 */
export const readBatch = (text: string): EntryBatch[] => batchesOf(text, entryOfText);

function batchesOf(text: string, readOne: ReadEntry): EntryBatch[] {
  if (text.startsWith('[{') || text === '[]') return listOf(text);
  const batches: EntryBatch[] = [];
  for (let at = 0; at < text.length; ) {
    if (batches.length >= limits.spacesPerBatchMax) throw bad('it names too many spaces');
    const head = lineAt(text, at);
    at += head.length + 1;
    const { space, count } = parsed(head, 'batch', limits.envelopeChars, readHead);
    const entries: CommitEntry[] = [];
    for (let i = 0; i < count; i++) {
      const line = lineAt(text, at);
      at += line.length + 1;
      entries.push(readOne(line));
    }
    batches.push({ space, entries });
  }
  return batches;
}

function lineAt(text: string, at: number): string {
  const end = text.indexOf('\n', at);
  if (end < 0) throw bad('a line is missing');
  return text.slice(at, end);
}

function readHead(value: unknown): { space: SpaceId; count: number } {
  if (!Array.isArray(value) || value.length !== 2) throw new BadField('', 'is not a head');
  return { space: spaceId(value[0], 'space'), count: integer(value[1], 'entries') };
}

const listOf = (text: string): EntryBatch[] =>
  parsed(text, 'batch', Infinity, (value) => list(value, '', limits.spacesPerBatchMax, readOld));

function readOld(value: unknown): EntryBatch {
  const fields = fieldsOf(value, '');
  return {
    space: spaceId(fields.space, 'space'),
    entries: list(fields.entries, 'entries', Infinity, readEntry),
  };
}

const bad = (why: string): OxbowError =>
  new OxbowError('bad-message', `Cannot read batch: ${why}. Its log was written by another program.`);
