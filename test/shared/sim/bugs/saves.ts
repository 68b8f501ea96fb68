/** Planted bugs in the rule that a `put` erases no unseen write (../saves/). */
import { KEPT, STAMP_KEPT, UNDISTURBED } from '../saves/checks.js';
import type { PlantedBug } from './planted-bug.js';

const UNSEEN_WRITES = 'packages/server/src/space/shown/unseen-writes.ts';
const home = { saves: 1, servers: 1, programs: 3, browsers: 0, sharing: 1, erasure: 0 };

export const SAVE_BUGS: readonly PlantedBug[] = [
  {
    name: 'every-write-counts-as-own',
    what: 'a put replaces the row that another device has written since',
    breaks: KEPT, home,
    file: UNSEEN_WRITES,
    find: '&& !isOfDevice(profile, write)',
    put: '&& write.replica === undefined',
  },
  {
    name: 'puts-in-other-spaces-are-not-judged',
    what: 'a put through `tx.in` replaces whatever is there',
    breaks: KEPT, home,
    file: 'packages/server/src/space/actor.ts',
    find: "    if (this.#unseen.areErasedByPart(effects, visit.sight)) return 'changed-meanwhile';\n",
    put: '',
  },
  {
    name: 'hidden-commits-count-as-seen',
    what: 'a commit counts as seen although a pending put has hidden its row',
    breaks: KEPT, home,
    file: 'packages/sdk/src/replica/space/replaced-rows.ts',
    find: 'if (update.context.overwrites !== true) {',
    put: 'if (csn < 0) {',
  },
  {
    name: 'own-commits-count-as-seen',
    what: 'a put erases what `server.after` has written for the pending save beneath it',
    breaks: STAMP_KEPT, home,
    file: 'packages/server/src/space/shown/unseen-values.ts',
    find: '!wasSeen(field) && ',
    put: "field !== 'stamp' && !wasSeen(field) && ",
  },
  {
    name: 'seen-rows-prove-nothing',
    what: 'a put is refused although its row is the one that its author saw',
    breaks: UNDISTURBED, home: { ...home, peers: 1 },
    file: UNSEEN_WRITES,
    find: 'seen?.[1] === quickHash(present) || ',
    put: '',
  },
];
