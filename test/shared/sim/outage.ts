/**
 * Draws the *outage* of a run: one fault of a cluster that lasts until the clients have shown that
 * they are served all the same. servers/outages.ts causes it, and checks/service.ts judges it.
 */
import type { Random } from './world/random.js';

/**
 * - `node`: a node is cut off from the others.
 * - `link`: the link between two nodes is broken.
 * - `direction`: nothing gets from one node to another, but the way back works.
 * - `majority`: a space loses the majority of its nodes.
 * - `proxy`: clients cannot reach the leader, although the other nodes can.
 * - `damage`: a row is damaged on the disk of one node.
 *
 * On a database, `node` kills a node, `link` cuts one off from the database, `direction` cuts one
 * off from the other nodes, and `majority` takes the database away (servers/database-outage.ts).
 */
export const OUTAGES = ['node', 'link', 'direction', 'majority', 'proxy', 'damage'] as const;
export type Outage = (typeof OUTAGES)[number];

/** Probability that a run with several servers has an outage. */
const CHANCE = 0.5;

export function drawOutage(
  random: Random, hasPeers: boolean, kinds: readonly Outage[] = OUTAGES,
): Outage | undefined {
  // Few runs have both a cluster and peers, so these use their chance.
  if (hasPeers && random.chance(CHANCE)) return 'majority';
  return random.chance(CHANCE) ? random.pick(kinds) : undefined;
}
