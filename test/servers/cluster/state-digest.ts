/**
 * Computes a short digest of all data that a node has. Two nodes with equal data have equal
 * digests.
 */
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { adminTokenOf } from '../../../packages/server/src/admin/admin-http.js';
import { saveBackup } from '../../../packages/server/src/backup/backup-file.js';
import { readClusterSecret } from '../../../packages/server/src/drivers/settings/settings-file.js';
import type { Nodes } from './nodes.js';

export async function stateDigest(nodes: Nodes, node: number, folder: string): Promise<string> {
  const token = adminTokenOf(readClusterSecret(nodes.secretFile));
  const headers = { authorization: `Bearer ${token}` };
  const response = await fetch(nodes.http(node, '/cluster/backup'), { headers });
  if (!response.ok || response.body === null) throw new Error(`node ${node}: ${response.status}`);
  const into = mkdtempSync(join(folder, 'state-'));
  return (await saveBackup(response.body, into, 'state')).report.digest;
}
