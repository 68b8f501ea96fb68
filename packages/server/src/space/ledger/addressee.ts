/**
 * Decides which form of a commit a client gets. The log has the arguments of an update and the
 * detail of its rejection, and so have the devices of its author. Everybody else gets the public
 * form (the SDK's public-entry.ts).
 */
import {
  copyCommit, hasPrivateDetails, isDetailRow, publicEntry, publicOutcomeRow, type CommitEntry,
  type ReplicaId, type Row,
} from '@oxbow/sdk/internal';
import { SERVER_REPLICA } from '../running/migrate.js';

/** The user of a client, as the reader of one space. */
export interface Addressee {
  readonly user: string | null;
  /** True if the updates of this replica are the user's own. */
  readonly owns: (replica: ReplicaId) => boolean;
}

export function entryFor(entry: CommitEntry, to: Addressee): CommitEntry {
  if (entry.id.replica === SERVER_REPLICA) return withOwnDetailRows(entry, to);
  return isAuthor(to, entry) ? entry : publicEntry(entry);
}

/** Visitors who aren't signed in all have the user null, so only their replicas tell them apart. */
const isAuthor = ({ user, owns }: Addressee, entry: CommitEntry): boolean =>
  entry.user === user && (user !== null || owns(entry.id.replica));

function withOwnDetailRows(entry: CommitEntry, to: Addressee): CommitEntry {
  const isOwner = hasPrivateDetails(entry)
    && entry.effects.some((effect) => isDetailRow(effect) && isFor(effect.row, to));
  if (!isOwner) return publicEntry(entry);
  const effects = entry.effects.map((effect) =>
    (isDetailRow(effect) ? { ...effect, row: outcomeRowFor(effect.row, to) } : effect));
  return copyCommit(publicEntry(entry), { effects });
}

/** For a row of the table with outcomes. */
export const outcomeRowFor = (row: Row, to: Addressee): Row =>
  ('detail' in row && !isFor(row, to) ? publicOutcomeRow(row) : row);

// reason: `outcomeEffect` writes the id of a replica into this field.
const isFor = (row: Row, { owns }: Addressee): boolean => owns(row['replica'] as ReplicaId);
