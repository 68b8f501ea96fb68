/** Asks a running node for a backup. */
import { OxbowError } from '@oxbow/sdk/internal';
import { readNode, type NodeFlags } from './ask-node.js';

/** Errors: `backup-failed`, and those of the server, such as `backup-incomplete`. */
export async function fetchBackup(
  node: NodeFlags, query: string,
): Promise<AsyncIterable<Uint8Array>> {
  try {
    return await readNode(node, { path: `/cluster/backup${query}`, waitMs: Infinity });
  } catch (cause) {
    // No node has answered. A script that takes backups needs only one code for that.
    const isAway = cause instanceof OxbowError && ['node-unreachable', 'not-found'].includes(cause.code);
    throw isAway ? new OxbowError('backup-failed', cause.message, { cause: cause.cause }) : cause;
  }
}
