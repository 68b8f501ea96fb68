/**
 * Finds the kept updates that no leader can settle (docs/reference/cluster.md). A device may hand
 * in an update, and lose its store before any server has the predecessor in another space. Only the
 * author could send the update without that predecessor, so the file stays until it is revoked.
 */
import {
  byReplica, decodeStoredFile, decodeUpdate, updateKey, type Update, type UpdateId,
} from '@oxbow/sdk/protocol';
import { truthOf, type Setting } from '../setting.js';

interface Kept {
  readonly key: string;
  readonly space: string;
  readonly update: Update;
}

const keyOf = (space: string, id: UpdateId): string => `${updateKey(id)} of ${space}`;

export function updatesIn(bytes: Uint8Array): readonly Kept[] {
  const { space, file } = decodeStoredFile(Buffer.from(bytes).toString());
  return file.updates.map(({ text }) => {
    const update = decodeUpdate(text);
    return { key: keyOf(space, update.id), space, update };
  });
}

/**
 * Returns the keys of the stranded updates in `files`. Call it when all has settled, because then
 * no device has an update left to bring. A predecessor that is in any of the files that were ever
 * `written` is no excuse, since the nodes had to deliver it.
 */
export function findStranded(
  setting: Setting, files: readonly Uint8Array[], written: readonly Uint8Array[],
): ReadonlySet<string> {
  const stranded = new Set<string>();
  if (files.length === 0) return stranded;
  const everKept = new Set(written.flatMap(updatesIn).map(({ key }) => key));
  const isCommitted = (space: string, id: UpdateId): boolean =>
    truthOf(setting, space).csnByUpdate.has(updateKey(id));
  const isLost = (space: string, id: UpdateId): boolean =>
    !isCommitted(space, id) && !everKept.has(keyOf(space, id));

  const mustWait = ({ space, update: { id, context, order } }: Kept): boolean => {
    const follows = (order?.follows ?? []).filter(({ standing }) => standing === undefined);
    const buildsOn = [
      { replica: id.replica, seq: id.seq - 1 },
      ...byReplica(context.vector).map(([replica, seq]) => ({ replica, seq })),
    ];
    return follows.some((one) => isLost(one.space, one) || stranded.has(keyOf(one.space, one)))
      || buildsOn.some((one) => stranded.has(keyOf(space, one)));
  };

  const pending = files.flatMap(updatesIn).filter(({ space, update }) => !isCommitted(space, update.id));
  for (;;) {
    const found = pending.filter((one) => !stranded.has(one.key) && mustWait(one));
    if (found.length === 0) return stranded;
    for (const { key } of found) stranded.add(key);
  }
}
