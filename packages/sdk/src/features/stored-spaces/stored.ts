/** Lists the spaces of which this device has data, without opening them. */
import type { Done, Store } from '../../drivers/storage/storage.js';
import { failed, succeeded } from '../../drivers/storage/store-queue.js';
import { storeSilent } from '../../host/patience.js';
import type { ReplicaHost } from '../../host/replica-host.js';
import { BEHIND_ALL, readSpacesWithUpdates } from '../../host/stored-space.js';
import type { AppDefinition } from '../../model/index.js';
import { isDroppedHistory, isSpaceId, type SpaceId } from '../../protocol/index.js';
import type { SpaceHead } from '../../replica/disk/changes.js';
import type { WrittenHead } from '../../replica/disk/layout.js';
import {
  conflictPrefix, recoverablePrefix, headKey, sealed, spaceOfKey, spaceRange, unlistedKey, unsealed,
  type Records,
} from '../../replica/disk/store-keys.js';
import type { PersistOp } from '../../replica/primitives/outputs.js';

/** The last commit that a copy of a space has. A record that was stored before 0.6 has no `at`. */
export type Position = Pick<SpaceHead, 'history' | 'csn'> & { readonly at?: number | undefined };

/** What the records in `meta` say about one space. */
export interface StoredSummary {
  /** Undefined if the store has no rows of the space, or if its main record is damaged. */
  rows: Position | undefined;
  /** The last commit for which all files of the space were on this device, and pinned. */
  files: Position | undefined;
  conflicts: number;
  /** True if the space has rows, conflicts, or records that may hold the user's work. */
  hasData: boolean;
  /** True if own commits were set aside (`SpaceState.recoverableCommits`). */
  hasOwnCommits?: boolean;
}

export const hasRows = ({ history, csn }: Position): boolean =>
  csn > 0 && !isDroppedHistory(history);

/** Undefined if a copy with this head has no rows. */
export const rowsAt = ({ history, csn, at }: Position): Position | undefined =>
  (hasRows({ history, csn }) ? { history, csn, at } : undefined);

const pinnedFilesKey = (space: SpaceId): string => `${spaceRange(space).from}pinned-files`;

/** Writes `StoredSummary.files`. */
export const pinnedFilesOp = (space: SpaceId, rows: Position): PersistOp => ({
  kind: 'put', collection: 'meta', key: pinnedFilesKey(space), value: sealed(JSON.stringify(rows)),
});

/** See `Replica.stored`. */
export function stored<A extends AppDefinition>(host: ReplicaHost<A>, done: Done<SpaceId[]>): void {
  withSummaries(host, done, (store, onDisk, answer) => readSpacesWithUpdates(store, (waiting) => {
    if (!waiting.ok) return answer(waiting);
    const names = new Set(waiting.value);
    for (const [space, { hasData }] of onDisk) if (hasData) names.add(space);
    // Memory is ahead of the disk, unless the space is still on its way from another tab.
    for (const { space, replica } of host.machine.spaces.values()) {
      const { recoverableCommits } = replica.insides.state;
      const hasData = [replica.tentative, replica.conflicts(), recoverableCommits]
        .some(({ length }) => length > 0);
      if (hasData || hasRows(replica.head)) names.add(space);
      else if (replica.isLeaderTab || replica.csn > 0) names.delete(space);
    }
    answer(succeeded([...names].sort()));
  }));
}

type Summaries = ReadonlyMap<SpaceId, Readonly<StoredSummary>>;

/** Describes each space as it is on disk. Errors: `store-unavailable`, and those of the store. */
export function readSummaries<A extends AppDefinition>(
  host: ReplicaHost<A>, done: Done<Summaries>,
): void {
  withSummaries(host, done, (_store, summaries, answer) => answer(succeeded(summaries)));
}

function withSummaries<A extends AppDefinition, T>(
  host: ReplicaHost<A>, done: Done<T>,
  use: (store: Store, summaries: Summaries, answer: Done<T>) => void,
): void {
  host.beside((store, end) => {
    if (store === undefined) return done(failed(storeSilent('store-unavailable')));
    const answer = host.inTime<T>((result) => {
      end();
      done(result);
    });
    store.read('meta', { from: '', to: BEHIND_ALL }, (meta) => {
      if (meta.ok) use(store, summariesOf(meta.value), answer);
      else answer(meta);
    });
  });
}

function summariesOf(meta: Records): Summaries {
  const summaries = new Map<SpaceId, StoredSummary>();
  for (const [key, record] of meta) {
    const space = spaceOfKey(key);
    if (!isSpaceId(space)) continue;
    const summary: StoredSummary = summaries.get(space)
      ?? { rows: undefined, files: undefined, conflicts: 0, hasData: false };
    summaries.set(space, summary);
    if (key === headKey(space)) {
      const text = unsealed(record);
      // reason: the checksum shows that layout.ts has written this text.
      const head = text === undefined ? undefined : (JSON.parse(text) as WrittenHead).head;
      summary.rows = head && rowsAt(head);
      summary.hasData ||= head === undefined || hasRows(head);
    } else if (key === pinnedFilesKey(space)) {
      const text = unsealed(record);
      // reason: the checksum shows that `pinnedFilesOp` has written this text.
      summary.files = text === undefined ? undefined : JSON.parse(text) as Position;
    } else if (key === unlistedKey(space)) {
      // The check of closed spaces opens it, which deletes the pages of the interrupted write.
      summary.hasData = true;
    } else if (key.startsWith(conflictPrefix(space))) {
      summary.conflicts += 1;
      summary.hasData = true;
    } else if (key.startsWith(recoverablePrefix(space))) {
      summary.hasData = summary.hasOwnCommits = true;
    }
  }
  return summaries;
}
