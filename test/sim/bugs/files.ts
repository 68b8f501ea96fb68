/** Planted bugs that show while devices upload and read files (../files/). */
import type { ListedBug, PlantedBug } from './planted-bug.js';

const server = 'packages/server/src';

const bugs: readonly ListedBug[] = [
  {
    name: 'stored-after-one-copy',
    what: 'a file is stored when one node has it',
    breaks: 'a stored file is on a majority of the voters',
    faults: { uploads: { place: 'cluster' } },
    file: `${server}/files/copies/quorum.ts`,
    find: 'Math.floor(voters.length / 2) + 1;',
    put: 'Math.min(voters.length, 1);',
  },
  {
    name: 'mark-not-cleared',
    what: 'a commit that names a marked file leaves the mark',
    breaks: 'no file is deleted while a row or the past names it',
    faults: { uploads: { place: 'alone', contents: 3, graceMs: 1_500, searchMs: 700 } },
    file: `${server}/space/space-files.ts`,
    find: 'if (marked.length === 0) return effects;',
    put: 'if (marked.length >= 0) return effects;',
  },
  {
    name: 'folder-without-place',
    what: 'all uploads of one content have the same folder',
    breaks: 'a stored file is on a majority of the voters',
    faults: { uploads: { place: 'alone', contents: 3, graceMs: 300, searchMs: 200, deleteMs: 300 } },
    file: `${server}/group/tasks/file-tasks.ts`,
    find: 'place: `${actor.nextCsn}-${random}`',
    put: 'place: `1-${id.slice(-16)}`',
  },
  {
    name: 'unsent-only-after-a-search',
    what: 'a file that an update names counts as unsent only when the leader tab has looked at it',
    breaks: 'a file that an update names and the server lacks is unsent',
    faults: { uploads: { place: 'alone', contents: 3, graceMs: 300, searchMs: 200, deleteMs: 300 } },
    file: 'packages/sdk/src/features/files/machine/cache.ts',
    find: '(copy.isUnnamed !== true || this.#isAnnounced(open.replica, copy));',
    put: 'false;',
  },
  {
    name: 'leaver-deletes-early',
    what: 'a node that has left a group deletes a file when one member has it',
    breaks: 'a stored file is on a majority of the voters',
    faults: { uploads: { place: 'partitions' } },
    file: `${server}/files/copies/handover.ts`,
    find: 'tally.of(piece) >= majorityOf(voters)',
    put: 'tally.of(piece) >= 1',
  },
];

export const FILE_BUGS: readonly PlantedBug[] =
  bugs.map(({ faults, ...bug }) => ({ ...bug, home: { uploads: 1, ...(faults && { faults }) } }));
