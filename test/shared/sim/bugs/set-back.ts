/** Planted bugs around a server that goes back to an old disk or an empty one (../set-back/). */
import type { PlantedBug } from './planted-bug.js';

const home = { setBack: 1 };
const file = 'packages/server/src/group/spaces/set-back.ts';
const plan = 'packages/sdk/src/features/offline/machine/download-plan.ts';
const CURRENT = 'a copy that is called current ends with the last commit of the server';
const KEEPS = 'a device keeps its work until an operator decides';

export const SET_BACK_BUGS: readonly PlantedBug[] = [
  {
    name: 'commits-are-only-counted',
    what: 'a server notices lost commits only while it has fewer than the device',
    breaks: 'no healthy device has rows that the server lacks', home, file,
    find: 'return last !== undefined && csn > 0 &&',
    put: 'return false &&',
  },
  {
    name: 'trimmed-commits-are-trusted',
    what: 'a server notices no loss once it has trimmed the commit with that number',
    breaks: KEEPS, home, file,
    find: ' || authorsAhead(claim, actor).length > 0',
    put: '',
  },
  {
    name: 'lost-invitation-wipes-the-device',
    what: 'a user whose invitation was lost is told to delete the rows',
    breaks: KEEPS, home, file,
    find: ': claim.last !== undefined;',
    put: ': false;',
  },
  {
    name: 'empty-server-wipes-devices',
    what: 'a server that began without data takes itself for a restored one',
    breaks: KEEPS, home,
    file: 'packages/server/src/space/ledger/history-ids.ts',
    find: 'if (isFirstHistory(ours)) return false;',
    put: '',
  },
  {
    name: 'trimmed-log-raises-the-alarm',
    what: 'a device that was away for long is taken to have lost commits',
    breaks: 'a server that has lost nothing stalls nobody', home,
    file: 'packages/server/src/space/actor.ts',
    find: ': at <= next.at;',
    put: ': false;',
  },
  {
    name: 'offline-trusts-a-longer-copy',
    what: 'a closed space counts as current if it has more commits than the server',
    breaks: CURRENT, home, file: plan,
    find: 'this.#entries.get(space)?.confirmedIn === this.#era',
    put: 'rows?.csn !== head.csn',
  },
  {
    name: 'offline-only-counts-commits',
    what: 'a closed space counts as current if it has as many commits as the server',
    breaks: CURRENT, home, file: plan,
    find: ' && (head.at ?? ours.at) === ours.at',
    put: '',
  },
  {
    name: 'offline-abandons-unlisted-copy',
    what: 'a stored space is no longer watched once it has left the list',
    breaks: 'a copy that was kept offline loses what the server has dropped', home, file: plan,
    find: 'unlisted.length - at > UNLISTED_MAX',
    put: 'at >= 0',
  },
  {
    name: 'past-keeps-pages-of-a-lost-history',
    what: 'a read of the past keeps the pages from before a failover',
    breaks: 'a read shows one history', home,
    file: 'packages/sdk/src/features/multi-space/past.ts',
    find: 'answer.history && answer.history !== this.#history',
    put: 'false',
  },
  {
    name: 'anonymous-connection-frees-the-store',
    what: 'a store forgets its owner when it connects without a token',
    breaks: 'no update is committed in the name of another user than its author', home,
    file: 'packages/sdk/src/replica/identity/identity.ts',
    find: 'user === null ? this.#profile.user ?? this.#profile.owner : undefined',
    put: 'undefined',
  },
];
