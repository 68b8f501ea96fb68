/**
 * Reads which cluster a server belongs to, from the flags of `oxbow serve`, a configuration file,
 * or both. A flag overrides the file.
 */
import { OxbowError } from '@oxbow/sdk/internal';
import { parseLabels } from '../cluster/node-labels.js';
import { parseNodeList, type NodeList } from '../cluster/node-list.js';
import { readClusterSecret } from '../drivers/settings/settings-file.js';
import type { ClusterNodeOptions, ClusterOptions } from '../engine/embedded/cluster-options.js';
import { readClusterFile, type ClusterFile } from './cluster-file.js';
import { givenIn } from './flags/flag-table.js';
import { CLUSTER, type ClusterFlag, type ClusterFlags } from './flags/serve-flags.js';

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
  const passed = givenIn<ClusterFlag>(CLUSTER, { ...file, ...flags })
    .filter(({ row }) => row.isPassed);
  return {
    ...Object.fromEntries(passed.map(({ key, value }) => [key, value])),
    node, nodes: namedNodes(list), ...trustOf(flags, file),
    ...(flags.label === undefined ? {} : { labels: parseLabels(flags.label) }),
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
    'cores of several machines, start several nodes on each of them: see ' +
    'docs/reference/cluster.md, "Machines and zones".');
}

function listOf(
  flags: ClusterFlags, file: ClusterFile, node: string | undefined,
): NodeList | undefined {
  if (flags.cluster !== undefined && flags.peer !== undefined) {
    throw invalid('--peer is for a node that starts alone; with --cluster its address stands in the list');
  }
  if (flags.cluster !== undefined) return parseNodeList(flags.cluster);
  if (flags.peer === undefined) return file.nodes;
  if (node === undefined) throw invalid('--peer needs --node. For sync between devices, see --peers');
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

const clusterFlagsIn = (flags: ClusterFlags): readonly string[] =>
  givenIn<ClusterFlag>(CLUSTER, flags).map(({ name }) => name);

function invalid(why: string): OxbowError {
  return new OxbowError('config-invalid', `Cannot start as part of a cluster: ${why}.`);
}
