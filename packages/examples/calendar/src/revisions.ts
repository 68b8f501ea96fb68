/**
 * Counts the changes of a booking for the SEQUENCE of its feeds (RFC 5545 §3.8.7.4). A subscriber
 * may ignore an event whose number hasn't risen, so the count can't come from a clock, which may go
 * back. It must also survive a cancellation, because an undo brings the booking back under its id.
 * The mutations count by themselves, so a change from a page of any version is counted.
 *
 * An event also shows the name of its room. Each room has a count of its own, which is added to
 * that of the booking, so that renaming a room doesn't have to rewrite its bookings.
 */
import type { ReadTx, Tx } from '@oxbow/sdk';
import type { Booking } from './shapes.js';
import type { tables } from './tables.js';

type Reading = ReadTx<typeof tables>;
type Writing = Tx<typeof tables>;
type Revised = Pick<Booking, 'revision'>;

/** After this time, every subscriber has dropped a cancelled event. */
const KEPT_MS = 30 * 86_400_000;

export const nextRevision = ({ revision = 0 }: Revised): Revised => ({ revision: revision + 1 });

export const sequenceOf = (tx: Reading, { room, revision = 0 }: Booking): number =>
  revision + (tx.roomRevision.get(room)?.revision ?? 0);

/** The booking takes its room's count along, because that of the next room may be lower. */
export const revisionAfterMove = (tx: Reading, was: Booking): Revised =>
  ({ revision: sequenceOf(tx, was) + 1 });

/** Renaming, removing or bringing back a room changes the location of its events. */
export function reviseRoom(tx: Writing, id: string): void {
  const { revision = 0 } = tx.roomRevision.get(id) ?? {};
  tx.roomRevision.put({ id, revision: revision + 1, changedAt: tx.now });
}

/** Keeps the count of a cancelled booking. It also deletes two old ones, so they don't pile up. */
export function keepRevision(tx: Writing, was: Booking): void {
  const old = tx.formerRevision.index('byAge').between([0], [Math.max(tx.now - KEPT_MS, 0)]);
  for (const each of old.limit(2).all()) tx.formerRevision.delete(each.id);
  const former = { id: was.id, revision: sequenceOf(tx, was), cancelledAt: tx.now };
  tx.formerRevision.put(former, { overwrite: true });
}

/** The revision with which a booking starts. It goes on counting if the id was cancelled before. */
export function resumeRevision(tx: Writing, id: string): Revised {
  const former = tx.formerRevision.get(id);
  if (former === undefined) return {};
  tx.formerRevision.delete(id);
  return nextRevision(former);
}
