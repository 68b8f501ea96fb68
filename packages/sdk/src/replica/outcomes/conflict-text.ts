/**
 * Converts conflicts to text, for the disk and for other tabs, and back. A conflict is an update
 * that the server did not apply as the user had asked. The records with which an update can be
 * undone are converted here, too. Dates, maps and similar values keep their types.
 */
import type { Effect, Outcome, Row, Value } from '../../protocol/index.js';
import { decodeValue, encodeValue } from '../../protocol/data/value.js';
import type { ConflictRecord, FinalOutcome } from './conflict.js';
import type { UndoRecord } from './undo.js';
import { exactJson } from '../../protocol/data/exact-json.js';

/** A value as JSON. `meta` says which parts are dates, maps and so on. Empty for undefined. */
type Packed = readonly [json?: unknown, meta?: unknown];
type PackedEffect = readonly [table: string, key: string, row: Packed | null];

interface Fields extends Omit<
  ConflictRecord, 'args' | 'attempt' | 'outcome' | 'effects' | 'refused' | 'overwritten' | 'left'
> {
  readonly refused?: ConflictRecord['refused'];
  readonly args: Packed;
  readonly attempt: readonly PackedEffect[];
  readonly outcome: Exclude<FinalOutcome, { readonly kind: 'rejected' }> | Rejected;
  readonly effects: readonly PackedEffect[];
  readonly overwritten?: readonly PackedEffect[] | undefined;
  readonly left?: readonly PackedEffect[] | undefined;
}
interface UndoFields extends Omit<UndoRecord, 'args' | 'suspected'> {
  readonly args: Packed;
  readonly suspected?: string;
}
interface Rejected {
  readonly kind: 'rejected';
  readonly code: string;
  readonly detail: Packed;
}

export function conflictText(record: ConflictRecord): string {
  const fields: Fields = {
    ...record,
    args: pack(record.args),
    attempt: record.attempt.map(packEffect),
    outcome: record.outcome.kind === 'rejected'
      ? { ...record.outcome, detail: pack(record.outcome.detail) }
      : record.outcome,
    effects: record.effects.map(packEffect),
    overwritten: record.overwritten?.map(packEffect),
    left: record.left?.map(packEffect),
  };
  return JSON.stringify(fields);
}

/** `text` must be an undamaged result of `conflictText`. */
export function readConflict(text: string): ConflictRecord {
  // reason: the record's checksum shows that `conflictText` has written this text.
  const fields = exactJson(text) as Fields;
  return {
    ...fields,
    args: unpack(fields.args),
    attempt: fields.attempt.map(unpackEffect),
    outcome: fields.outcome.kind === 'rejected' ? rejection(fields.outcome) : fields.outcome,
    effects: fields.effects.map(unpackEffect),
    overwritten: fields.overwritten?.map(unpackEffect),
    left: fields.left?.map(unpackEffect),
    // Older records do not have this field.
    refused: fields.refused ?? [],
  };
}

export function undoText(record: UndoRecord): string {
  const { id, csn, name, version, args, isPartial, undone, turns } = record;
  const suspected = record.suspected && conflictText(record.suspected);
  return JSON.stringify(
    { id, csn, name, version, args: pack(args), isPartial, undone, suspected, turns });
}

/** `text` must be an undamaged result of `undoText`. */
export function readUndo(text: string): UndoRecord {
  // reason: the record's checksum shows that `undoText` has written this text.
  const { args, suspected, ...fields } = exactJson(text) as UndoFields;
  const record = { ...fields, args: unpack(args) };
  return suspected === undefined ? record : { ...record, suspected: readConflict(suspected) };
}

function rejection({ code, detail }: Rejected): Outcome {
  const value = unpack(detail);
  return value === undefined ? { kind: 'rejected', code } : { kind: 'rejected', code, detail: value };
}

function pack(value: Value): Packed {
  if (value === undefined) return [];
  const { json, meta } = encodeValue(value);
  return meta === undefined ? [exactJson(json)] : [exactJson(json), exactJson(meta)];
}

const unpack = (packed: Packed): Value =>
  packed.length === 0 ? undefined : decodeValue(packed[0], packed[1], 'conflict');

const packEffect = ({ table, key, row }: Effect): PackedEffect =>
  [table, key, row === null ? null : pack(row)];

const unpackEffect = ([table, key, row]: PackedEffect): Effect =>
  // reason: `packEffect` has made this value from a row.
  ({ table, key, row: row === null ? null : (unpack(row) as Row) });
