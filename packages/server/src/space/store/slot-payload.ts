/**
 * Reads the payload of a log entry as the batches that a store applies. The group and the thread
 * that writes the state both read it, because bytes pass between threads much faster than objects.
 */
import { encodeBatch, readBatch, type SpaceId } from '@oxbow/sdk/internal';
import { hasParts, hasTransactions, isControlEntry, PARTS_MARK } from '../../log/log-format.js';
import {
  decodeLogEntry, encodeLogEntry, spaceOfRecord, type LogEntry,
} from '../../transactions/log-records.js';
import { decodeErasure, encodeErasure, type Erasure } from './erasure.js';
import { batchesOfMoved, decodeMoved, encodeMoved } from './moved-spaces.js';
import type { SpaceEntries } from './state-store.js';

/** Errors: `log-newer`, and `bad-message` if this version cannot read the payload. */
export function readPayload(
  payload: Uint8Array, utf8: { decode(bytes: Uint8Array): string },
): readonly SpaceEntries[] {
  const moved = decodeMoved(payload);
  if (moved !== undefined) return batchesOfMoved(moved);
  if (isControlEntry(payload)) return [batchOfErasure(decodeErasure(payload))];
  if (hasTransactions(payload)) return batchesOf(decodeLogEntry(utf8.decode(payload)));
  const batch = hasParts(payload) ? payload.subarray(PARTS_MARK.length) : payload;
  return readBatch(utf8.decode(batch));
}

/** The reverse of `readPayload`, for a batch that does not come from a log. */
export function payloadOf(
  { space, entries, records, erasure, isMoved }: SpaceEntries,
  utf8: { encode(text: string): Uint8Array },
): Uint8Array {
  if (erasure !== undefined) return encodeErasure(erasure);
  if (isMoved === true) return encodeMoved({ spaces: [space], isLast: false });
  const batches = entries.length === 0 ? [] : [{ space, entries }];
  return utf8.encode(records ? encodeLogEntry({ records, batches }) : encodeBatch(batches));
}

export const batchOfErasure = (erasure: Erasure): SpaceEntries =>
  ({ space: erasure.space, entries: [], erasure });

/** Puts the transaction records of each space to its commits. */
function batchesOf({ records, batches }: LogEntry): readonly SpaceEntries[] {
  const spaces = new Map<SpaceId, SpaceEntries>(batches.map((batch) => [batch.space, batch]));
  for (const record of records) {
    const space = spaceOfRecord(record);
    const { entries = [], records: earlier = [] } = spaces.get(space) ?? {};
    spaces.set(space, { space, entries, records: [...earlier, record] });
  }
  return [...spaces.values()];
}
