/** Planted bugs that show when clients close spaces and open them again. */
import { NO_MONEY } from '../money.js';
import type { Scene } from '../swarm.js';
import { inScene, type PlantedBug } from './planted-bug.js';

const replica = 'packages/sdk/src/replica';

const CLOSING: Scene = {
  servers: 1, programs: 3, browsers: 0, sharing: 1, rights: 0, erasure: 0, files: 0, closing: 1,
  faults: {
    spaces: ['team', 'other'], turmoilMs: 6_000, restore: undefined, app: {},
    money: { ...NO_MONEY, gifts: 0.5 },
  },
};

export const CLOSING_BUGS: readonly PlantedBug[] = inScene(CLOSING, [
  {
    name: 'close-drops-waiting-updates',
    what: 'a closed space leaves the memory although updates wait in it',
    breaks: 'a closed space stays until it is saved and its updates are settled',
    file: `${replica}/space/unasked-spaces.ts`,
    find: 'open.hasWork || isNeeded(open)',
    put: 'isNeeded(open)',
  },
  {
    name: 'close-drops-waiting-part',
    what: 'a closed space leaves the memory although a waiting update of another space writes to it',
    breaks: 'a closed space stays until it is saved and its updates are settled',
    file: `${replica}/machine.ts`,
    find: 'this.joint?.isNeeded(open.space) === true',
    put: 'false',
  },
  {
    name: 'close-does-not-save',
    what: 'a closed space leaves the memory before the disk has what the app saw in it',
    breaks: 'a closed space stays until it is saved and its updates are settled',
    file: `${replica}/space/unasked-spaces.ts`,
    find: 'if (isSaved(open) && !(open.needsCheckpoint && mayCheckpoint())) drop(open);',
    put: 'drop(open);',
  },
  {
    name: 'reopened-space-stays-detached',
    what: 'a space that is opened again while it is being closed does not return to its links',
    breaks: 'everything settles once the faults are over',
    file: `${replica}/space/unasked-spaces.ts`,
    find: 'if (isLinked) this.#config.attach(open);',
    put: 'if (isLinked) open.isDetached = true;',
  },
]);
