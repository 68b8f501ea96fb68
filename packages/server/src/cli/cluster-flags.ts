/**
 * Reads which cluster a server belongs to, from the flags of `oxbow serve`, a configuration file,
 * or both. A flag overrides the file.
 */
import { OxbowError } from '@oxbow/sdk/protocol';
import { parseLabels } from '../cluster/node-labels.js';
import { parseNodeList, type NodeList } from '../cluster/node-list.js';
import { readClusterSecret } from '../drivers/settings/settings-file.js';
import type { ClusterNodeOptions, ClusterOptions } from '../engine/embedded/cluster-options.js';
import { readClusterFile, type ClusterFile } from './cluster-file.js';

export interface ClusterFlags {
  readonly cluster?: string;
  readonly node?: string;
  readonly peer?: string;
  readonly clusterSecretFile?: string;
  readonly clusterTlsCa?: string;
  readonly clusterTlsCert?: string;
  readonly clusterTlsKey?: string;
  readonly clientUrl?: string;
  readonly peerHost?: string;
  readonly quorumReads?: boolean;
  readonly strictTime?: boolean;
  readonly config?: string;
  readonly partitions?: boolean;
  readonly together?: readonly string[];
  readonly label?: readonly string[];
  readonly preferZone?: string;
}

/** Undefined: the node belongs to no cluster. Errors: `config-invalid`. */
export function clusterOf(flags: ClusterFlags): ClusterOptions | undefined {
  const file = flags.config === undefined ? {} : readClusterFile(flags.config);
  const node = flags.node ?? file.node;
  const list = listOf(flags, file, node);
  if (list === undefined && node === undefined) {
    refuseStray(flags);
    return undefined;
  }
  if (list === undefined) throw invalid(`--node ${node ?? ''} needs --cluster a=host:port,…, --peer host:port or --config`);
  if (node === undefined) throw invalid('say which of the nodes this one is: --node');
  const quorumReads = flags.quorumReads ?? file.quorumReads;
  const strictTime = flags.strictTime ?? file.strictTime;
  const preferZone = flags.preferZone ?? file.preferZone;
  return {
    node, nodes: namedNodes(list), ...trustOf(flags, file),
    ...(flags.clientUrl === undefined ? {} : { clientUrl: flags.clientUrl }),
    ...(flags.peerHost === undefined ? {} : { peerHost: flags.peerHost }),
    ...(quorumReads === undefined ? {} : { quorumReads }),
    ...(strictTime === undefined ? {} : { strictTime }),
    ...(flags.label === undefined ? {} : { labels: parseLabels(flags.label) }),
    ...(preferZone === undefined ? {} : { preferZone }),
    ...(flags.partitions === true ? { partitions: { together: flags.together ?? [] } } : {}),
  };
}

/**
 * The spaces of `--together`, if the server itself makes its processes nodes of a cluster. Errors:
 * `config-invalid` if there is another flag of a cluster.
 */
export function togetherOf(flags: ClusterFlags): readonly string[] {
  const isFree = (flag: string): boolean => flag === '--together' || flag === '--partitions';
  const stray = clusterFlagsIn(flags).find((flag) => !isFree(flag));
  if (stray === undefined) return flags.together ?? [];
  throw new OxbowError('config-invalid', `Cannot use ${stray} with --processes, which is for a server on one machine. To use the ` +
    'cores of several machines, start several nodes on each of them: see docs/partitions.md.');
}

function listOf(
  flags: ClusterFlags, file: ClusterFile, node: string | undefined,
): NodeList | undefined {
  if (flags.cluster !== undefined && flags.peer !== undefined) {
    throw invalid('--peer is for a node that starts alone; with --cluster its address stands in the list');
  }
  if (flags.cluster !== undefined) return parseNodeList(flags.cluster);
  if (flags.peer === undefined) return file.nodes;
  if (node === undefined) throw invalid('--peer needs --node');
  return parseNodeList(`${node}=${flags.peer}`);
}

export function clusterSecretFileOf(
  flags: ClusterFlags,
  file: ClusterFile = flags.config === undefined ? {} : readClusterFile(flags.config),
): string | undefined {
  return flags.clusterSecretFile ??
    (flags.clusterTlsCa === undefined ? file.secretFile : undefined);
}

export function trustOf(
  flags: ClusterFlags, file: ClusterFile,
): Pick<ClusterOptions, 'secret' | 'tls'> {
  const { clusterTlsCa: ca, clusterTlsCert: cert, clusterTlsKey: key } = flags;
  const secretFile = clusterSecretFileOf(flags, file);
  const isGiven = [ca, cert, key].filter((path) => path !== undefined).length;
  if (isGiven > 0 && isGiven < 3) {
    throw invalid('--cluster-tls-ca, --cluster-tls-cert and --cluster-tls-key belong together');
  }
  const isWhole = ca !== undefined && cert !== undefined && key !== undefined;
  const given = isWhole ? { ca, cert, key } : undefined;
  const tls = given ?? (flags.clusterSecretFile === undefined ? file.tls : undefined);
  return {
    ...(secretFile === undefined ? {} : { secret: readClusterSecret(secretFile) }),
    ...(tls === undefined ? {} : { tls }),
  };
}

function namedNodes(list: NodeList): Readonly<Record<string, ClusterNodeOptions>> {
  return Object.fromEntries([...list].map(([name, { peerAddress, clientUrl, labels }]) => [name, {
    peer: peerAddress,
    ...(clientUrl === undefined ? {} : { client: clientUrl }),
    ...(labels === undefined ? {} : { labels }),
  }]));
}

/**
 * Refuses flags that do nothing without `--cluster`. Otherwise the operator would believe that they
 * work.
 */
function refuseStray(flags: ClusterFlags): void {
  const [stray] = clusterFlagsIn(flags);
  if (stray !== undefined) throw invalid(`${stray} needs --cluster and --node`);
}

/** The given flags that concern a cluster. */
export function clusterFlagsIn(flags: ClusterFlags): readonly string[] {
  return Object.entries({
    '--cluster': flags.cluster, '--node': flags.node, '--peer': flags.peer, '--config': flags.config,
    '--cluster-secret-file': flags.clusterSecretFile, '--cluster-tls-ca': flags.clusterTlsCa,
    '--cluster-tls-cert': flags.clusterTlsCert, '--cluster-tls-key': flags.clusterTlsKey,
    '--client-url': flags.clientUrl, '--peer-host': flags.peerHost,
    '--quorum-reads': flags.quorumReads, '--strict-time': flags.strictTime,
    '--partitions': flags.partitions, '--together': flags.together,
    '--label': flags.label, '--prefer-zone': flags.preferZone,
  }).flatMap(([name, value]) => (value === undefined ? [] : [name]));
}

function invalid(why: string): OxbowError {
  return new OxbowError('config-invalid', `Cannot start as part of a cluster: ${why}.`);
}
