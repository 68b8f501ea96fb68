/**
 * The operator's list of nodes: `a=host:port,b=host:port`, or the same in a configuration file.
 * Mistakes are reported at once. Otherwise a cluster with a misspelt name could run for a long time
 * with one node less than planned, and nobody would notice before another node fails (Chandra et
 * al., "Paxos Made Live", PODC'07 §6.3).
 */
import { OxbowError } from '@oxbow/sdk/internal';
import type { NodeLabels } from './node-labels.js';
import { isNodeName } from './node-name.js';

/** Each node has links with all others, and should lead at least four of the 256 slots. */
export const CLUSTER_NODES_MAX = 64;

export interface ListedNode {
  /** The `host:port` at which other nodes reach it. */
  readonly peerAddress: string;
  /** The URL at which clients reach it. Undefined: the node announces it itself. */
  readonly clientUrl?: string;
  /** Each node takes only its own labels from the list, and announces them. */
  readonly labels?: NodeLabels;
}

/** Nodes by name, sorted by name. */
export type NodeList = ReadonlyMap<string, ListedNode>;

/** Reads `a=host:port,b=host:port`. Errors: `config-invalid`. */
export function parseNodeList(text: string): NodeList {
  const entries = text.split(',').map((part): [string, ListedNode] => {
    const [name = '', peerAddress = '', ...rest] = part.trim().split('=');
    if (rest.length > 0 || peerAddress === '') throw invalid(`'${part}' is not name=host:port`);
    return [name, { peerAddress }];
  });
  return checkNodeList(entries);
}

/**
 * Sorts the list, and refuses invalid or duplicate names and addresses. Errors: `config-invalid`.
 */
export function checkNodeList(entries: Iterable<readonly [string, ListedNode]>): NodeList {
  const list = new Map<string, ListedNode>();
  const namesByAddress = new Map<string, string>();
  for (const [name, node] of entries) {
    if (!isNodeName(name)) {
      throw invalid(`'${name}' is not a valid name: use 1 to 32 characters of a-z, 0-9 and inner hyphens`);
    }
    if (list.has(name)) throw invalid(`'${name}' is listed twice`);
    checkAddress(name, node.peerAddress);
    if (node.clientUrl !== undefined) checkClientUrl(name, node.clientUrl);
    const other = namesByAddress.get(node.peerAddress);
    if (other !== undefined) throw invalid(`'${other}' and '${name}' have the same address`);
    namesByAddress.set(node.peerAddress, name);
    list.set(name, node);
  }
  if (list.size > CLUSTER_NODES_MAX) throw invalid(`it names ${list.size} nodes, more than ${CLUSTER_NODES_MAX}`);
  return new Map([...list].sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** Returns this node's own entry. Errors: `config-invalid`. */
export function mustListed(list: NodeList, node: string): ListedNode {
  const own = list.get(node);
  if (own !== undefined) return own;
  const names = [...list.keys()].join(', ');
  throw invalid(`this node's name, '${node}', is not in it (it names ${names})`);
}

/** Errors: `config-invalid`. */
export function checkClientUrl(name: string, url: string): void {
  if (/^wss?:\/\/[^\s/?#]+(\/[^\s?#]*)?$/.test(url)) return;
  throw invalid(`'${url}', where clients reach '${name}', is not ws://host:port/path or wss://…`);
}

/** Splits the address of a listed node: `host:port`, `[::1]:port`. */
export function splitAddress(address: string): { readonly host: string; readonly port: number } {
  const colon = address.lastIndexOf(':');
  const host = address.slice(0, colon).replace(/^\[(.*)\]$/, '$1');
  return { host, port: Number(address.slice(colon + 1)) };
}

function checkAddress(name: string, address: string): void {
  const [, host = '', port = ''] = /^(\[[0-9a-fA-F:.]+\]|[^\s:/[\]]+):(\d{1,5})$/.exec(address) ?? [];
  if (host !== '' && Number(port) >= 1 && Number(port) <= 65_535) return;
  throw invalid(`'${address}', the address of '${name}', is not host:port`);
}

function invalid(why: string): OxbowError {
  return new OxbowError(
    'config-invalid',
    `Cannot use the list of nodes: ${why}. Give all nodes the same list, as in a=10.0.0.1:8701,b=10.0.0.2:8701.`,
  );
}
