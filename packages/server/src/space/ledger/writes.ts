/** Lists of the devices that have written to a row or a space, for shown/unseen-writes.ts. */
import {
  isCoordination, isShownTable, profileOf, type CommitEntry, type Effect, type ReplicaId,
} from '@oxbow/sdk/internal';
import type { LostCommit } from '../../transactions/message.js';
import { MIGRATION } from '../running/migrate.js';

/** The last commit of one device among some commits. */
export interface Write {
  /** Undefined if it may be any device, because earlier commits are no longer told apart. */
  readonly replica?: ReplicaId | undefined;
  readonly csn: number;
  /** The update's `nameOfUpdate`, if it was made in this space. */
  readonly name?: number | undefined;
  /** Set if the update is a retry of this one. */
  readonly retries?: LostCommit | undefined;
}

/** The commits of a space that are in memory, chosen or not. */
export interface Commits {
  readonly headCsn: () => number;
  /** The commits after this one, or only the later ones if the log no longer has them all. */
  readonly after: (csn: number) => readonly CommitEntry[];
}

const WRITERS_MAX = 6;

export const isOfApp = (effect: Effect): boolean =>
  isShownTable(effect) && !isCoordination(effect.table);

/** Undefined if the commit has none of the app's rows, or only gives them a newer form. */
export const writerOf = ({ id, of, body, effects }: CommitEntry): ReplicaId | undefined =>
  (body?.name !== MIGRATION && effects.some(isOfApp) ? (of?.id ?? id).replica : undefined);

/** All tabs of a browser are one device. */
export const isOfDevice = (profile: ReplicaId, { replica }: Write): boolean =>
  replica !== undefined && replica.startsWith(profile) && profileOf(replica) === profile;

/** Adds a write to a list that has the last one of each device, oldest first. */
export function addWrite(writes: Write[], write: Write & { readonly replica: ReplicaId }): void {
  const profile = profileOf(write.replica);
  const at = writes.findIndex((earlier) => isOfDevice(profile, earlier));
  if (at >= 0) writes.splice(at, 1);
  writes.push(write);
  if (writes.length > WRITERS_MAX) writes.splice(0, 2, { csn: writes[1]?.csn ?? write.csn });
}
