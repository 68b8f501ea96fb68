/** Planted bugs that show while nodes keep updates (../keep/). */
import type { ListedBug, PlantedBug } from './planted-bug.js';

const keep = 'packages/server/src/keep';

const bugs: readonly ListedBug[] = [
  {
    name: 'kept-before-the-sync',
    what: 'a node answers before a kept file is on its disk',
    breaks: 'a colleague sees the updates that the nodes have kept',
    faults: { keep: { diskMs: 150 } },
    file: `${keep}/shelf.ts`,
    find: 'this.#write(stored, bytes, end);',
    put: 'done(); this.#write(stored, bytes, end);',
  },
  {
    name: 'kept-deleted-when-sent',
    what: 'a node deletes a kept file as soon as it has sent it to the leader',
    breaks: 'an update that W nodes have kept is committed',
    faults: { keep: { relapses: 2 } },
    file: `${keep}/handoff.ts`,
    find: '      // The leader has the commits.\n',
    put: 'this.#shelf.shrink(stored, undefined, () => undefined);\n',
  },
  {
    name: 'older-kept-file-wins',
    what: 'a node prefers the older one of two kept files',
    breaks: 'a colleague sees the updates that the nodes have kept',
    file: `${keep}/shelf.ts`,
    find: 'former.version >= stored.version',
    put: 'former.version <= stored.version',
  },
  {
    name: 'stranger-fetches-kept-files',
    what: 'a stranger fetches kept files with the certificate of a member',
    breaks: 'a kept file goes only to members',
    faults: { keep: { workers: 3 } },
    file: `${keep}/keep-client.ts`,
    find: ' && user === this.#claims.user',
    put: '',
  },
];

export const KEEP_BUGS: readonly PlantedBug[] =
  bugs.map(({ faults, ...bug }) => ({ ...bug, home: { keep: 1, partitions: 0, browsers: 0, ...(faults && { faults }) } }));
