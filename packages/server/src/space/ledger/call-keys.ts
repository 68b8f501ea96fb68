/**
 * The idempotency keys of calls over HTTP. A key is a row of its space, written by the same commit
 * as the rows of its call. So whatever has the one has the other: a restarted node, the next
 * leader, another partition, a backup.
 *
 * The rows share the table of `transact`, which keeps them for seven days and hides them from
 * clients. They hold only hashes, generated ids and the outcome, because they outlast an erasure of
 * the past, and an idempotency key, an argument or the key of a row may name a person.
 */
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import {
  limits, remembered, remembering, TRANSACTED_TABLE, type CommitEntry, type Effect, type Outcome,
  type Reader,
} from '@oxbow/sdk/internal';

export interface CallKey {
  /** See `keyIdOf`. */
  readonly id: string;
  /** Tells a repeat from another call under the same key. */
  readonly digest: string;
}

export interface KeyRow {
  readonly digest: string;
  readonly outcome: Outcome;
  readonly timestampUs?: number;
  readonly ids?: readonly NewId[];
}

interface NewId {
  readonly table: string;
  readonly id: string;
}

/** The first 128 bits of SHA-256. */
export const shortHash = (text: string): string =>
  bytesToHex(sha256(utf8ToBytes(text))).slice(0, limits.hashCharsMax);

/** Each user has their own keys, so nobody can use up or probe those of another. */
export const keyIdOf = (user: string | null, key: string): string =>
  `.call.${shortHash(JSON.stringify([user, key]))}`;

export const keyRowIn = (rows: Reader, { id }: CallKey): KeyRow | undefined =>
  // reason: only `keyEffects` writes rows under such ids.
  remembered(rows, id) as KeyRow | undefined;

/** The key's row comes first, and must stay the first write of its commit. */
export function keyEffects(
  rows: Reader, { id, digest }: CallKey, done: Pick<CommitEntry, 'outcome' | 'effects'>, now: number,
): readonly Effect[] {
  const ids = newIdsIn(done.effects, rows);
  return remembering(rows, id, now, { digest, outcome: done.outcome, ...ids[0] && { ids } });
}

/** What `tx.id()` returns: a UUID of version 8. */
const GENERATED_ID = /[\da-f]{8}-[\da-f]{4}-8[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}/g;
/** An answer lists no further ids. One more is stored, so that it can say `hasMoreIds`. */
export const IDS_MAX = 1_000;

/** A caller whose answer was lost has no other way to find the rows that its call has added. */
function newIdsIn(effects: readonly Effect[], before: Reader): readonly NewId[] {
  const ids = new Map<string, NewId>();
  for (const { table, key, row } of effects) {
    if (row === null || table.startsWith('.') || before.row(table, key) !== undefined) continue;
    for (const id of key.match(GENERATED_ID) ?? []) {
      if (ids.size <= IDS_MAX) ids.set(`${table} ${id}`, { table, id });
    }
  }
  return [...ids.values()];
}

/** Puts the commit's timestamp into the row of its key. It is known only after the decision. */
export function withKeyTime(
  effects: readonly Effect[], timestampUs: number | undefined,
): readonly Effect[] {
  const first = effects[0];
  const isKey = first?.table === TRANSACTED_TABLE && first.row?.['digest'] !== undefined;
  if (!isKey || timestampUs === undefined) return effects;
  return [{ ...first, row: { ...first.row, timestampUs } }, ...effects.slice(1)];
}
