/** Lists the spaces of which this device has data. */
import type { Done } from '../../drivers/storage/storage.js';
import { failed, succeeded } from '../../drivers/storage/store-queue.js';
import { storeSilent } from '../../host/patience.js';
import type { ReplicaHost } from '../../host/replica-host.js';
import { BEHIND_ALL, readSpacesWithUpdates } from '../../host/stored-space.js';
import type { AppDefinition } from '../../model/index.js';
import { isDroppedHistory, isSpaceId, type SpaceId } from '../../protocol/index.js';
import type { SpaceHead } from '../../replica/disk/changes.js';
import type { WrittenHead } from '../../replica/disk/layout.js';
import {
  conflictPrefix, doubtedPrefix, headKey, spaceOfKey, unsealed,
} from '../../replica/disk/store-keys.js';

export const hasRows = ({ history, csn }: SpaceHead): boolean =>
  csn > 0 && !isDroppedHistory(history);

/** See `Replica.stored`. */
export function stored<A extends AppDefinition>(host: ReplicaHost<A>, done: Done<SpaceId[]>): void {
  host.beside((store, end) => {
    if (store === undefined) return done(failed(storeSilent('store-unavailable')));
    const answer = host.inTime<SpaceId[]>((result) => {
      end();
      done(result);
    });
    store.read('meta', { from: '', to: BEHIND_ALL }, (meta) => {
      if (!meta.ok) return answer(meta);
      readSpacesWithUpdates(store, (waiting) => {
        if (!waiting.ok) return answer(waiting);
        const names = new Set([...waiting.value, ...meta.value.flatMap(spaceWithData)]);
        // Memory is ahead of the disk, unless the space is still on its way from another tab.
        for (const { space, replica } of host.machine.spaces.values()) {
          const hasData = [replica.tentative, replica.conflicts(), replica.insides.state.doubted]
            .some(({ length }) => length > 0);
          if (hasData || hasRows(replica.head)) names.add(space);
          else if (replica.isLeaderTab || replica.csn > 0) names.delete(space);
        }
        answer(succeeded([...names].sort()));
      });
    });
  });
}

/** The space of a record in `meta`, if the record shows that it has data. */
function spaceWithData([key, record]: readonly [string, string]): SpaceId | [] {
  const space = spaceOfKey(key);
  if (!isSpaceId(space)) return [];
  if (key !== headKey(space)) {
    return [conflictPrefix, doubtedPrefix].some((of) => key.startsWith(of(space))) ? space : [];
  }
  const text = unsealed(record);
  // reason: the checksum shows that layout.ts has written this text.
  return text === undefined || hasRows((JSON.parse(text) as WrittenHead).head) ? space : [];
}
