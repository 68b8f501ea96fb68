/**
 * The `detail` of a rejection is for the author of the update. It may quote what a `server` rule
 * knows, or rows of a space that other readers of the commit may not see. The log has the detail,
 * and these functions leave it out of what other clients get: of the commit, and of the row that
 * keeps the outcome for an author who is offline (outcomes.ts).
 *
 * A signed commit can reach every reader, because peers pass its text on unchanged. So the server
 * signs only `publicEntry`, and sends the author the detail without a signature.
 */
import {
  copyCommit, OUTCOME_TABLE, type AppDefinition, type CommitEntry, type Effect, type ReplicaId,
  type Row,
} from '@oxbow/sdk/internal';
import { SERVER_REPLICA } from '../running/migrate.js';

/** The user of a client, as the reader of one space. */
export interface Addressee {
  readonly user: string | null;
  readonly owns: (replica: ReplicaId) => boolean;
}

/** All clients share one copy of a commit, so that its text and its signature are made once. */
const stripped = new WeakMap<CommitEntry, CommitEntry>();

/** Returns the commit with only the details that are meant for this user. */
export function entryFor(entry: CommitEntry, to: Addressee): CommitEntry {
  if (hasDetail(entry)) return entry.user === to.user ? entry : withoutDetails(entry);
  if (!hasDetailRows(entry)) return entry;
  const isOwner = entry.effects.some((effect) => isDetailRow(effect) && isFor(effect.row, to));
  if (!isOwner) return withoutDetails(entry);
  return copyCommit(entry, { effects: entry.effects.map((effect) => effectFor(effect, to)) });
}

/**
 * Returns the commit as peers may pass it on. An author may get its commit from a peer, so the
 * detail stays if any reader could find it by running the mutation.
 */
export function publicEntry(entry: CommitEntry, app: AppDefinition): CommitEntry {
  if (!hasDetail(entry)) return hasDetailRows(entry) ? withoutDetails(entry) : entry;
  const mutation = app.definitions.get(entry.body?.name ?? '');
  const isOpen = mutation !== undefined && (mutation.server ?? mutation.spaces) === undefined;
  return isOpen ? entry : withoutDetails(entry);
}

/** `to`: undefined for a row that anybody may get. */
export function effectFor(effect: Effect, to?: Addressee): Effect {
  return isDetailRow(effect) ? { ...effect, row: outcomeRowFor(effect.row, to) } : effect;
}

/** The same for a row of the table with outcomes. */
export function outcomeRowFor(row: Row, to?: Addressee): Row {
  if (!('detail' in row) || (to !== undefined && isFor(row, to))) return row;
  return Object.fromEntries(Object.entries(row).filter(([field]) => field !== 'detail'));
}

function withoutDetails(entry: CommitEntry): CommitEntry {
  let copy = stripped.get(entry);
  if (copy === undefined) {
    const { outcome, effects } = entry;
    const told = outcome.kind === 'rejected' ? { kind: outcome.kind, code: outcome.code } : outcome;
    copy = copyCommit(entry, { outcome: told, effects: effects.map((one) => effectFor(one)) });
    stripped.set(entry, copy);
  }
  return copy;
}

const hasDetail = ({ outcome }: CommitEntry): boolean =>
  outcome.kind === 'rejected' && outcome.detail !== undefined;

const hasDetailRows = ({ id, effects }: CommitEntry): boolean =>
  id.replica === SERVER_REPLICA && effects.some(isDetailRow);

const isDetailRow = (effect: Effect): effect is Effect & { readonly row: Row } =>
  effect.table === OUTCOME_TABLE && effect.row !== null && 'detail' in effect.row;

// reason: `outcomeEffect` writes the id of a replica into this field.
const isFor = (row: Row, { owns }: Addressee): boolean => owns(row['replica'] as ReplicaId);
