/** Planted bugs that show while devices upload and read files (../files/). */
import { ONLY_UPLOADS } from '../files/draw.js';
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
    faults: { uploads: { place: 'alone', contents: 8, actEveryMs: 100, graceMs: 1_500, searchMs: 1_500 } },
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
    faults: {
      uploads: {
        place: 'partitions', actEveryMs: 150, graceMs: 1_500, failEveryMs: 500,
        loseEveryMs: 0, flipEveryMs: 0, wipeEveryMs: 0,
      },
    },
    file: `${server}/files/copies/handover.ts`,
    find: 'tally.of(piece) >= majorityOf(voters)',
    put: 'tally.of(piece) >= 1',
  },
  {
    name: 'text-not-searched',
    what: 'the search for unused files reads the rows of a text one by one',
    breaks: 'no file is deleted while a row or the past names it',
    faults: { uploads: { place: 'alone', graceMs: 300, typeEveryMs: 700 } },
    file: `${server}/space/space-files.ts`,
    find: 'yield* idsFrom(textLinkOf(keyed[1]));',
    put: '',
  },
  {
    name: 'file-left-behind',
    what: 'a file does not follow its row to another space',
    breaks: 'a file follows its row, or the device says so',
    faults: {
      spaces: ['team', 'other'], turmoilMs: 4_000, servers: { eraseEveryMs: 0 },
      uploads: { place: 'alone', contents: 30, actEveryMs: 1_000, crashEveryMs: 0, shiftEveryMs: 500 },
    },
    file: 'packages/sdk/src/features/files/machine/moves.ts',
    find: 'yield* copy(move, space);',
    put: 'return true;',
  },
  {
    name: 'image-passes-for-original',
    what: 'a server on an image of the disk ignores that it is behind the bucket',
    breaks: 'a server on copied data deletes no file',
    faults: { uploads: { place: 'database', copyEveryMs: 1_000 } },
    file: `${server}/files/generation.ts`,
    find: 'isElsewhere || generation < stored',
    put: 'isElsewhere',
  },
  {
    name: 'last-copy-removed',
    what: 'a dead node is removed although the others have not found its files elsewhere',
    breaks: 'a dead node with the only copy of a file is not removed',
    faults: {
      turmoilMs: 8_000, servers: { crashEveryMs: 3_000, crashMany: 0, downMs: 5_000 },
      uploads: { place: 'cluster', diskMs: 0.5, actEveryMs: 150, graceMs: 1_500, replaceEveryMs: 700 },
    },
    file: `${server}/files/copies/removal.ts`,
    find: 'status.stranded > 0',
    put: 'false',
  },
];

export const FILE_BUGS: readonly PlantedBug[] = bugs.map(({ faults, ...bug }) =>
  ({ ...bug, home: { uploads: 1, faults: { ...faults, uploads: { ...ONLY_UPLOADS, ...faults?.uploads } } } }));
