/**
 * All limits and periods of the links between nodes, with assertions about how they depend on each
 * other.
 */
import { invariant } from '@oxbow/sdk/internal';
import { allChannels, type NodeChannel } from '../../cluster/node-links.js';
import { CLUSTER_NODES_MAX } from '../../cluster/node-list.js';
import { paxosLimits } from '../../paxos/data/limits.js';

export interface NodeLinkLimits {
  /** The largest payload of a frame after the other node has proven who it is. */
  readonly frameBytesMax: number;
  /**
   * The largest payload of a frame before the other node has proven who it is. It is small, so that
   * strangers can use little of our memory.
   */
  readonly helloBytesMax: number;
  /** How many bytes may wait for the network. Beyond this, `send` refuses frames. */
  readonly bufferedBytesMax: Readonly<Record<NodeChannel, number>>;
  readonly pingMs: number;
  /** After this many ping periods without a byte from the other node, the link is cut. */
  readonly quietPeriodsMax: number;
  /** How long two nodes may take to prove who they are. */
  readonly greetingMs: number;
  readonly dialMs: number;
  readonly backoffMinMs: number;
  readonly backoffMaxMs: number;
  /**
   * The longest wait between two attempts if another process uses this node's name. Only an
   * operator can change that.
   */
  readonly backoffTakenMaxMs: number;
  /**
   * If a connection was open for this long, the next attempt begins with the shortest wait again.
   */
  readonly provenMs: number;
  /** How long the node with the greater name waits for the other one to connect. */
  readonly patienceMs: number;
  /**
   * How many connections may be open whose node has not proven who it is. Beyond this, the oldest
   * one is closed.
   */
  readonly unprovenMax: number;
  /**
   * How many nodes can be connected at the same time, including those to which this node does not
   * connect by itself.
   */
  readonly peersMax: number;
}

const MI = 1024 * 1024;
/** Besides the members, some nodes may wait to be added. */
const PEERS_MAX = CLUSTER_NODES_MAX + 16;

export const nodeLinkLimits: NodeLinkLimits = {
  frameBytesMax: 16 * MI,
  helloBytesMax: 1_024,
  bufferedBytesMax: { control: 64 * MI, bulk: 32 * MI, passed: 64 * MI, files: 32 * MI },
  pingMs: 500,
  quietPeriodsMax: 6,
  greetingMs: 5_000,
  dialMs: 3_000,
  backoffMinMs: 50,
  backoffMaxMs: 1_000,
  backoffTakenMaxMs: 60_000,
  provenMs: 2_000,
  patienceMs: 1_000,
  unprovenMax: allChannels.length * PEERS_MAX,
  peersMax: PEERS_MAX,
};

/** Throws `invariant` if the limits contradict each other. */
export function checkNodeLinkLimits(limits: NodeLinkLimits): void {
  invariant(limits.frameBytesMax > paxosLimits.messageBytesMax, 'any message fits into a frame');
  for (const bytes of Object.values(limits.bufferedBytesMax)) {
    invariant(bytes > limits.frameBytesMax, 'any frame can be sent over an idle link');
  }
  invariant(limits.quietPeriodsMax >= 2, 'one late ping cuts nothing');
  invariant(limits.backoffMinMs <= limits.backoffMaxMs, 'backoff grows');
  invariant(limits.backoffMaxMs <= limits.backoffTakenMaxMs, 'a name that is taken is asked for less often');
  const greetings = allChannels.length * limits.peersMax;
  invariant(limits.unprovenMax >= greetings, 'all peers may greet at once, on all channels');
}

checkNodeLinkLimits(nodeLinkLimits);
