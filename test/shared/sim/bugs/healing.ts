/** Planted bugs that show when links between programs fall silent. */
import { HEALING } from '../healing.js';
import { inScene, type PlantedBug } from './planted-bug.js';

const machine = 'packages/sdk/src/features/peers/machine';

export const HEALING_BUGS: readonly PlantedBug[] = inScene(HEALING, [
  {
    name: 'silent-link-ended',
    what: 'a replica ends a link as soon as it is silent',
    breaks: 'a group that has lost its network finds itself again',
    file: `${machine}/peer-machine.ts`,
    find: 'silent.slice(this.#linksMax)',
    put: 'silent',
  },
  {
    name: 'silent-link-counts',
    what: 'a replica does not call a member again while it has a silent link to it',
    breaks: 'a silent link is replaced through another member',
    file: `${machine}/meetings.ts`,
    find: 'linked.has(replica) || this.#meetings.has(replica);\n    const others',
    put: 'linked.has(replica) || silent.has(replica) || this.#meetings.has(replica);\n    const others',
  },
]);
