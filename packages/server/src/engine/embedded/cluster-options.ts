/** The options for a server in a cluster. They are checked before any file or port is opened. */
import { OxbowError } from '@oxbow/sdk/internal';
import { mustBeLabels, type NodeLabels } from '../../cluster/node-labels.js';
import {
  checkClientUrl, checkNodeList, mustListed, parseNodeList, splitAddress,
  type ListedNode, type NodeList,
} from '../../cluster/node-list.js';
import { nameOfMember } from '../../cluster/node-name.js';
import type { MemberNote } from '../../drivers/disk/member-note.js';
import type { NodeTrust } from '../../drivers/node-links/node-links.js';
import { isLoopback } from '../../drivers/node-links/own-address.js';

/** The addresses and labels of one node in `cluster.nodes`. */
export interface ClusterNodeOptions {
  /** The address at which other servers reach this one, as `host:port`. */
  readonly peer: string;
  /** The URL at which clients reach this server, such as `wss://a.example.com/sync`. */
  readonly client?: string;
  /** See `ClusterOptions.labels`. A server reads only its own labels here, not those of others. */
  readonly labels?: NodeLabels;
}

/** The cluster that a server belongs to. See docs/operate/cluster.md. */
export interface ClusterOptions {
  /** The name of this server. */
  readonly node: string;
  /**
   * All servers of the cluster, including this one: `a=10.0.0.1:8701,b=10.0.0.2:8701`, or an object
   * with an entry for each name. Give every server the same list.
   */
  readonly nodes: string | Readonly<Record<string, ClusterNodeOptions>>;
  /**
   * The secret with which the servers prove to each other who they are: at least 32 bytes, the same
   * on all servers. The connections between them are then not encrypted.
   */
  readonly secret?: string;
  /**
   * Certificates (mTLS) instead of `secret`, as PEM files. The connections between the servers are
   * then encrypted. Each certificate must be issued for the name of its server.
   */
  readonly tls?: { readonly ca: string; readonly cert: string; readonly key: string };
  /**
   * The URL to which other servers send clients of this one. Default: this server's entry in
   * `nodes`, or else the address on which it listens.
   */
  readonly clientUrl?: string;
  /**
   * The network interface on which this server listens for other servers. Default: loopback if its
   * own address is a loopback address, otherwise all interfaces.
   */
  readonly peerHost?: string;
  /**
   * If true, the leader asks a majority of the servers before it answers a read that must be up to
   * date. By default, it answers alone for a quarter of a second after it last heard from a
   * majority, which is correct as long as all servers' clocks run at the same speed to within a
   * thousandth. Set this if a machine can be frozen together with its clock, such as a virtual
   * machine that is being moved.
   */
  readonly quorumReads?: boolean;
  /**
   * If true, this server refuses updates while it cannot order them in time, because the voters'
   * clocks cannot be read or differ too much. Clients keep those updates and send them again. By
   * default, commits continue. Either way, the server reports `clock-unbound`.
   */
  readonly strictTime?: boolean;
  /**
   * Where this server is located. The copies of a partition are kept on different machines, and in
   * different zones where possible. Default: the server's entry in `nodes`, or else a machine of
   * its own.
   */
  readonly labels?: NodeLabels;
  /**
   * The zone where the leaders should be, near your users. Set it on all nodes, along with their
   * `labels`. If no node in this zone is running, others lead. Default: any zone.
   */
  readonly preferZone?: string;
  /**
   * Spreads the spaces over all nodes so that they share the work. Set it on every node. By
   * default, one node leads and the others hold copies.
   */
  readonly partitions?: {
    /**
     * Spaces that must stay on one node because mutations write to several of them, by name or as
     * `prefix*`.
     */
    readonly together?: readonly string[];
  };
}

/** Where this server listens for other servers, and how they prove who they are. */
export interface NodeDoor {
  readonly trust: NodeTrust;
  /** The network interface. Undefined means all interfaces. */
  readonly host: string | undefined;
  readonly port: number;
}

export interface ResolvedCluster {
  readonly node: string;
  readonly list: NodeList;
  readonly peerAddress: string;
  readonly clientUrl: string | undefined;
  /** Undefined if this server runs alone. */
  readonly door: NodeDoor | undefined;
  readonly quorumReads: boolean;
  readonly strictTime: boolean;
  readonly labels?: NodeLabels;
  readonly preferZone?: string | undefined;
  /** See `ClusterOptions.partitions`. Undefined: the cluster has no partitions. */
  readonly together?: readonly string[];
}

/** The name of a server if the options contain none. */
const LONE_NAME = 'a';
const UNLISTED = 'unlisted';

/** Checks the options and adds the defaults. Errors: `config-invalid`. */
export function resolveCluster(
  options: ClusterOptions | undefined, note: MemberNote | undefined,
): ResolvedCluster {
  const former = note === undefined ? undefined : nameOfMember(note.id);
  if (options === undefined) return lone(former ?? LONE_NAME);
  const {
    node, nodes, clientUrl, peerHost, quorumReads = false, strictTime = false, partitions, labels,
  } = options;
  const list = typeof nodes === 'string' ? parseNodeList(nodes) : checkNodeList(listed(nodes));
  const own = mustListed(list, node);
  if (former !== undefined && former !== node) throw otherName(former, node);
  const url = clientUrl ?? own.clientUrl;
  if (url !== undefined) checkClientUrl(node, url);
  const { host, port } = splitAddress(own.peerAddress);
  const place = { ...own.labels, ...(labels === undefined ? {} : mustBeLabels(labels)) };
  const { preferZone } = options;
  if (preferZone !== undefined) checkPreferred(preferZone, place);
  return {
    node, list, quorumReads, strictTime, peerAddress: own.peerAddress, clientUrl: url,
    labels: place, preferZone,
    ...(partitions === undefined ? {} : { together: partitions.together ?? [] }),
    door: {
      trust: trustOf(options), port, host: peerHost ?? (isLoopback(host) ? host : undefined),
    },
  };
}

function checkPreferred(zone: string, own: NodeLabels): void {
  mustBeLabels({ zone });
  if (own.zone !== undefined) return;
  throw new OxbowError(
    'config-invalid',
    `Cannot use --prefer-zone ${zone}: this node does not know its own zone. Give each node --label zone=….`,
  );
}

function listed(nodes: Readonly<Record<string, ClusterNodeOptions>>): [string, ListedNode][] {
  return Object.entries(nodes).map(([name, { peer, client, labels }]) => [name, {
    peerAddress: peer,
    ...(client === undefined ? {} : { clientUrl: client }),
    ...(labels === undefined ? {} : { labels: mustBeLabels(labels) }),
  }]);
}

function lone(node: string): ResolvedCluster {
  const list = new Map([[node, { peerAddress: UNLISTED }]]);
  return {
    node, list, peerAddress: UNLISTED, clientUrl: undefined, door: undefined, quorumReads: false,
    strictTime: false,
  };
}

/**
 * Returns how the servers of the cluster prove to each other who they are. This is always required,
 * even if all run on one machine.
 */
function trustOf({ node, secret, tls }: ClusterOptions): NodeTrust {
  if (secret !== undefined && tls === undefined) return { kind: 'secret', secret };
  if (tls !== undefined && secret === undefined) return { kind: 'tls', files: tls, owner: node };
  throw new OxbowError(
    'config-invalid',
    'Cannot tell how nodes prove to each other who they are: give exactly one of a cluster secret ' +
      '(--cluster-secret-file) and certificates (--cluster-tls-ca, --cluster-tls-cert, --cluster-tls-key).',
  );
}

function otherName(former: string, node: string): OxbowError {
  const message = `Cannot run as '${node}' on a data directory that belongs to node '${former}': ` +
    `give --node ${former}, or another directory.`;
  return new OxbowError('config-invalid', message);
}
