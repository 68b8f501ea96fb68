/**
 * Planted bugs that break no guarantee of safety: the cluster only fails to serve its clients while
 * a fault lasts, or says that it does (checks/service.ts).
 */
import type { Outage } from '../outage.js';
import { only } from './partitions.js';
import { inScene, type ListedBug, type Patch, type PlantedBug } from './planted-bug.js';

const sdk = 'packages/sdk/src';
const server = 'packages/server/src';

/** A short run in four partitions, whose servers have no fault but the outage. */
const during = (outage: Outage, bugs: readonly ListedBug[], peers = 0): readonly PlantedBug[] =>
  inScene({
    servers: 3, partitions: 4, programs: 3, browsers: 0, peers, outage,
    faults: { turmoilMs: 2_500, servers: only({}) },
  }, bugs);

/** A client that tries other nodes by itself would hide what a node does wrong. */
const CLIENTS_STAY: Patch = {
  file: `${sdk}/replica/links/addresses.ts`,
  find: 'if (!this.isSeveral || now <',
  put: 'if (true || now <',
};

/** A node without any leader ends its links, which would hide what a client does wrong. */
const NODE_KEEPS_CLIENTS: Patch = {
  file: `${server}/clients/router/router.ts`,
  find: 'if (!this.#isCutOff()) return undefined;',
  put: 'return undefined;',
};

export const SERVICE_BUGS: readonly PlantedBug[] = [
  ...during('node', [
    {
      name: 'cut-off-node-keeps-its-clients',
      what: 'clients stay with a node that is cut off from the others',
      breaks: 'a client that reaches a majority commits',
      ...NODE_KEEPS_CLIENTS,
      without: CLIENTS_STAY,
    },
    {
      name: 'cut-off-node-is-ready',
      what: 'a node that is cut off from the others says that it is ready',
      breaks: 'the readiness of a node tells the truth',
      file: `${server}/engine/embedded/engine.ts`,
      find: 'const ready = hasLeader ||',
      put: 'const ready = true ||',
    },
  ]),
  ...during('link', [{
    name: 'broken-link-not-relayed',
    what: 'a node does not serve the spaces whose leader is at the other end of a broken link',
    breaks: 'a client that reaches a majority commits',
    file: `${server}/cluster/relayed-links.ts`,
    find: 'if (via === undefined) return;',
    put: 'return;',
    without: CLIENTS_STAY,
  }]),
  ...during('damage', [{
    name: 'damaged-partition-kept',
    what: 'a node keeps the damaged state of a partition, although other nodes have whole copies',
    breaks: 'a damaged state is replaced',
    file: `${server}/engine/embedded/engine.ts`,
    find: 'if (hasCopies) this.#fail(error, folder);',
    put: '',
  }]),
  ...during('majority', [{
    name: 'alone-only-without-a-link',
    what: 'peers do not sync a space without a leader as long as their link to a node is up',
    breaks: 'linked devices sync a space that has lost its majority',
    file: `${sdk}/features/peers/machine/server-links.ts`,
    find: 'return isRefused || this.areGone;',
    put: 'return this.areGone;',
    without: NODE_KEEPS_CLIENTS,
  }], 1),
  ...during('majority', [{
    name: 'online-without-a-leader',
    what: '`health.online` is true in a space that has no leader',
    breaks: '`health.online` tells the truth',
    file: `${sdk}/api/health.ts`,
    find: ' && !leaderless);',
    put: ');',
    without: NODE_KEEPS_CLIENTS,
  }]),
  ...inScene({ servers: 3, programs: 2, browsers: 0, outage: 'proxy', faults: { turmoilMs: 1_000 } }, [{
    name: 'unreachable-leader-stays',
    what: 'a leader that no client can reach does not hand over',
    breaks: 'a client that reaches a majority commits',
    file: `${server}/cluster/complaints.ts`,
    find: 'if (handOver(follower)) this.#handedOverMs = now;',
    put: '',
  }]),
  ...inScene({
    servers: 3, partitions: 4, programs: 3, browsers: 0,
    faults: { turmoilMs: 8_000, mutateEveryMs: 3_000, servers: only({ tokenMs: 2_000 }) },
  }, [{
    name: 'resting-link-outlives-its-token',
    what: 'an idle connection rests beyond the end of its token',
    breaks: 'a link ends when its token expires',
    file: `${server}/clients/connection.ts`,
    find: 'Math.min(restsUntilMs, silentAtMs, expiresAtMs, this.#pingAtMs)',
    put: 'Math.min(restsUntilMs, silentAtMs, this.#pingAtMs)',
  }]),
];
