/**
 * Finds the kept updates that no leader can settle (docs/reference/cluster.md). A device may hand
 * in an update, and lose its store before any server has the predecessor in another space. Only the
 * author could send the update without that predecessor, so the file stays until it is revoked.
 */
import {
  byReplica, decodeStoredFile, decodeUpdate, updateKey, type Update, type UpdateId,
} from '@oxbow/sdk/internal';
import { truthOf, type Setting } from '../setting.js';

interface Kept {
  readonly key: string;
  readonly space: string;
  readonly update: Update;
}

export const keyOf = (space: string, id: UpdateId): string => `${updateKey(id)} of ${space}`;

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
  if (files.length === 0) return new Set();
  const everKept = new Set(written.flatMap(updatesIn).map(({ key }) => key));
  const isLost = (space: string, id: UpdateId): boolean =>
    !isCommitted(setting, space, id) && !everKept.has(keyOf(space, id));
  const orphans = pendingIn(setting, files)
    .filter(({ update }) => predecessorsOf(update).some((one) => isLost(one.space, one)));
  return withFollowers(setting, files, new Set(orphans.map(({ key }) => key)));
}

/** Adds the updates in `files` that must wait for a stranded one, because their authors saw it. */
export function withFollowers(
  setting: Setting, files: readonly Uint8Array[], known: ReadonlySet<string>,
): ReadonlySet<string> {
  const stranded = new Set(known);
  const mustWait = ({ space, update }: Kept): boolean => {
    const buildsOn = [
      { replica: update.id.replica, seq: update.id.seq - 1 },
      ...byReplica(update.context.vector).map(([replica, seq]) => ({ replica, seq })),
    ];
    return predecessorsOf(update).some((one) => stranded.has(keyOf(one.space, one)))
      || buildsOn.some((one) => stranded.has(keyOf(space, one)));
  };

  const pending = pendingIn(setting, files);
  for (;;) {
    const found = pending.filter((one) => !stranded.has(one.key) && mustWait(one));
    if (found.length === 0) return stranded;
    for (const { key } of found) stranded.add(key);
  }
}

const isCommitted = (setting: Setting, space: string, id: UpdateId): boolean =>
  truthOf(setting, space).csnByUpdate.has(updateKey(id));

const pendingIn = (setting: Setting, files: readonly Uint8Array[]): readonly Kept[] =>
  files.flatMap(updatesIn).filter(({ space, update }) => !isCommitted(setting, space, update.id));

const predecessorsOf = ({ order }: Update): NonNullable<Update['order']>['follows'] =>
  (order?.follows ?? []).filter(({ standing }) => standing === undefined);
