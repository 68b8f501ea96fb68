/** Planted bugs in `keepOffline`, and in the work of closed spaces (../offline/). */
import type { Feature } from '../combined.js';
import type { ListedBug, PlantedBug } from './planted-bug.js';

const features = 'packages/sdk/src/features';
const plan = `${features}/offline/machine/download-plan.ts`;
const downloader = `${features}/offline/downloader.ts`;
const leader = 'packages/server/src/group/heads/listed-heads.ts';

const ON_DISK = 'a finished download has all earlier commits on disk';
const CURRENT = 'a space that is kept offline becomes current';

/** `among`: the other features that the run needs. */
const bugs: readonly (ListedBug & { readonly among?: readonly Feature[] })[] = [
  {
    name: 'offline-done-before-saved',
    what: 'a space counts as downloaded before the disk has it',
    breaks: ON_DISK,
    file: `${features}/stored-spaces/refresh.ts`,
    find: 'job.result = result;',
    put: 'this.#end(job, succeeded(result));',
  },
  {
    name: 'offline-wait-trusts-old-heads',
    what: 'a wait for the downloads ends without asking the server for the newest heads',
    breaks: ON_DISK,
    file: downloader,
    find: 'if (watch !== undefined && (mark?.watch !== watch || !mark.isReached)) return false;',
    put: 'if (watch !== undefined && mark?.watch !== watch) return false;',
  },
  {
    name: 'offline-ignores-restore',
    what: 'a copy from before a restore counts as current if it has enough commits',
    breaks: ON_DISK,
    among: ['restore'],
    file: plan,
    find: 'ours?.history === head.history &&',
    put: 'ours !== undefined &&',
  },
  {
    name: 'offline-misses-forget',
    what: 'a space that the app has forgotten still counts as downloaded',
    breaks: CURRENT,
    file: downloader,
    find: 'this.#plan.dropped(news.space);',
    put: 'return;',
  },
  {
    name: 'offline-misses-lost-store',
    what: 'the spaces of a store that was deleted still count as downloaded',
    breaks: CURRENT,
    file: downloader,
    find: "if (news.kind === 'replaced') this.#readStore();",
    put: "if (news.kind === 'replaced') return;",
  },
  {
    name: 'offline-keeps-lost-space',
    what: 'a device does not ask about a stored space that the server no longer lists',
    breaks: 'a stored copy goes when its right ends',
    among: ['rights from rows', 'several spaces'],
    file: plan,
    find: "return isStored ? head === 'absent' : !isAsked;",
    put: 'return !isStored && !isAsked;',
  },
  {
    name: 'offline-refetches-everything',
    what: 'each new list of heads makes a device load all its spaces',
    breaks: 'a reconnect fetches only the spaces that have changed',
    file: plan,
    find: 'return endsWith(rows, head) &&',
    put: 'return false &&',
  },
  {
    name: 'list-keeps-its-first-rights',
    what: 'a leader does not run the rule again for a list when the rows that it has read change',
    breaks: 'a device knows only the heads that its user may read',
    among: ['rights from rows', 'several spaces'],
    file: leader,
    find: 'for (const one of ground.names) this.#unsettle(one);',
    put: 'for (const one of ground.names) if (!one.mayRead) this.#unsettle(one);',
  },
  {
    name: 'list-repeats-heads',
    what: 'a node sends a head again although it has not changed',
    breaks: 'a list is sent only the heads that have changed',
    among: ['rights from rows', 'several spaces'],
    file: 'packages/server/src/host/questions/list-watch.ts',
    find: 'watched.head?.[1] === csn &&',
    put: 'false &&',
  },
  {
    name: 'closed-conflicts-not-counted',
    what: 'the conflicts of a space are not listed until it has been opened',
    breaks: 'every tab lists the unfinished work in the store',
    file: `${features}/stored-spaces/unfinished.ts`,
    find: 'conflicts.set(space, stored.conflicts);',
    put: 'conflicts.set(space, 0);',
  },
  {
    name: 'tab-counts-only-its-spaces',
    what: 'a tab counts only the unsynced updates of the spaces that it has open',
    breaks: 'every tab counts the unsynced updates in the store',
    among: ['rights from rows', 'several spaces'],
    file: `${features}/tabs/tab-host.ts`,
    find: 'Math.max(unsynced, this.#toldUnsynced)',
    put: 'unsynced',
  },
  {
    name: 'discarded-work-returns',
    what: 'discarded updates get new ids instead of being deleted',
    breaks: 'discarded work is never sent',
    among: ['rights from rows', 'several spaces'],
    file: `${features}/stored-spaces/discard.ts`,
    find: 'settler.forget(entries);',
    put: '',
  },
];

export const OFFLINE_BUGS: readonly PlantedBug[] = bugs.map(({ among = [], ...bug }) =>
  ({ ...bug, home: { combined: 1, features: ['offline spaces', ...among], servers: 1, browsers: 0, rights: 0 } }));
