/** Planted bugs in presence (../clients/presences.ts). */
import { only, soundClients } from './partitions.js';
import { inScene, type PlantedBug } from './planted-bug.js';

const machine = 'packages/sdk/src/features/presence/machine';
const calm = { presence: 1, postgres: 0, members: 0, sharing: 0, peers: 0 };

export const PRESENCE_BUGS: readonly PlantedBug[] = [
  ...inScene({ ...calm, servers: 3, partitions: 4, programs: 2, browsers: 0 }, [{
    name: 'presence-not-sent-again',
    what: 'a client does not send its presence again to a new leader',
    breaks: 'at rest, presence lists exactly the connected tabs',
    faults: { ...soundClients({}), servers: only({}) },
    file: `${machine}/space-presence.ts`,
    find: 'if (syncLinks.get(link)?.servedRound(this.#space) === round) continue;',
    put: 'if (syncLinks.has(link)) continue;',
    without: {
      file: `${machine}/subscription.ts`,
      find: 'if (has !== undefined) this.#askAtMs = now + repeatMs;',
      put: 'if (has !== undefined) this.#askAtMs = Infinity;',
    },
  }]),
  ...inScene({ ...calm, servers: 1, programs: 0, browsers: 2 }, [{
    name: 'closed-tab-stays',
    what: 'the leader tab goes on showing the presence of a tab that has closed',
    breaks: 'at rest, presence lists exactly the connected tabs',
    faults: { browsers: { alone: 0, openEveryMs: 1_000, closeEveryMs: 2_000 } },
    file: `${machine}/space-presence.ts`,
    find: 'if (!companion?.serves(link, this.#space)) this.#endServing(link);',
    put: '',
  }]),
  ...inScene({ ...calm, servers: 1, programs: 4, browsers: 0, peers: 1 }, [{
    name: 'peer-names-the-user',
    what: 'a replica believes a peer about the author of a presence value',
    breaks: 'an entry of presence names its author',
    faults: { mesh: { liars: 1, aloneFromMs: 1_000, hasNewcomer: false, skewMs: 0 } },
    file: `${machine}/gossip.ts`,
    find: 'members.check(link, check, () => {',
    put: '((then: () => void) => then())(() => {',
  }]),
];
