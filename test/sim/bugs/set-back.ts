/** Planted bugs around a server that goes back to an old disk or an empty one (../set-back/). */
import type { PlantedBug } from './planted-bug.js';

const home = { setBack: 1 };
const file = 'packages/server/src/group/spaces/set-back.ts';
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
    file: 'packages/server/src/space/history-ids.ts',
    find: 'if (ours.endsWith(FIRST)) return false;',
    put: '',
  },
  {
    name: 'trimmed-log-raises-the-alarm',
    what: 'a device that was away for long is taken to have lost commits',
    breaks: 'a server that has lost nothing stalls nobody', home,
    file: 'packages/server/src/space/actor.ts',
    find: ': at <= next.at)',
    put: ': false)',
  },
  {
    name: 'past-keeps-pages-of-a-lost-history',
    what: 'a read of the past keeps the pages from before a failover',
    breaks: 'a read shows one history', home,
    file: 'packages/sdk/src/features/multi-space/past.ts',
    find: 'answer.history && answer.history !== this.#history',
    put: 'false',
  },
];
