/**
 * Reads the configuration file of a cluster, for operators who prefer one file for all nodes to
 * flags for each:
 *
 *     {
 *       "nodes": {
 *         "a": { "peer": "10.0.0.1:8701", "client": "wss://a.example.org/sync" },
 *         "b": { "peer": "10.0.0.2:8701", "labels": { "machine": "m2", "zone": "north" } }
 *       },
 *       "node": "a",
 *       "secretFile": "/etc/oxbow/cluster-secret"
 *     }
 *
 * Instead of `secretFile` it may have `"tls": { "ca": "…", "cert": "…", "key": "…" }`. It may also
 * have the flags that are marked `isInFile`. Paths are relative to the file's folder.
 */
import { dirname, resolve } from 'node:path';
import { mustBeLabels } from '../cluster/node-labels.js';
import { checkNodeList, type ListedNode, type NodeList } from '../cluster/node-list.js';
import { readJson, type Setting } from '../drivers/settings/setting.js';
import { CLUSTER, type ClusterFlag, type ClusterFlags } from './flags/serve-flags.js';

export interface ClusterFile extends ClusterFlags {
  readonly nodes?: NodeList;
  readonly secretFile?: string;
  readonly tls?: { readonly ca: string; readonly cert: string; readonly key: string };
}

const FLAGS = Object.entries<ClusterFlag>(CLUSTER).filter(([, { isInFile }]) => isInFile);

/** Errors: `config-invalid`. */
export function readClusterFile(path: string): ClusterFile {
  const file = readJson(path, 'configuration');
  file.fields('nodes', ...FLAGS.map(([key]) => key), 'secretFile', 'tls');
  const [nodes, secretFile, tls] = [file.field('nodes'), file.field('secretFile'), file.field('tls')];
  const flags = FLAGS.flatMap(([key, { takes }]) => {
    const given = file.field(key).given;
    return given ? [[key, takes === undefined ? given.flag() : given.text()] as const] : [];
  });
  const beside = (name: Setting): string => resolve(dirname(path), name.text());
  const pems = tls.given?.fields('ca', 'cert', 'key');
  return {
    ...(nodes.given && { nodes: nodesOf(nodes) }),
    ...Object.fromEntries(flags),
    ...(secretFile.given && { secretFile: beside(secretFile) }),
    ...(pems && { tls: { ca: beside(pems.ca), cert: beside(pems.cert), key: beside(pems.key) } }),
  };
}

function nodesOf(nodes: Setting): NodeList {
  let list: NodeList = new Map();
  for (const [name, entry] of nodes.entries()) {
    const { peer, client, labels } = entry.fields('peer', 'client', 'labels');
    const node: ListedNode = {
      peerAddress: peer.text(),
      ...(client.given && { clientUrl: client.text() }),
      ...(labels.given && { labels: labels.checkedBy(mustBeLabels) }),
    };
    // The list is checked after each node, so that an error has the line of that node.
    list = entry.checkedBy(() => checkNodeList([...list, [name, node]]));
  }
  return list;
}
