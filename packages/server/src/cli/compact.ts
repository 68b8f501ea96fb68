/** `oxbow compact`: gives the unused room in a running server's state back to the file system. */
import { OxbowError } from '@oxbow/sdk/internal';
import { Command } from 'commander';
import type { NodeCompacted } from '../host/compaction.js';
import { askNode, URL_FLAG, type NodeFlags } from './asking/ask-node.js';
import { say } from './program/terminal.js';

export function compactCommand(): Command {
  return new Command('compact')
    .description('Deletes expired commits and shrinks the state on the disk, one node after the other. The server keeps running.')
    .requiredOption(URL_FLAG, 'a running server, any node: http://127.0.0.1:8787')
    .option('--admin-token-file <file>', 'the token of its operators')
    .option('--cluster-secret-file <file>', 'the cluster\'s secret, instead of that token')
    .action(compact);
}

async function compact(flags: NodeFlags): Promise<void> {
  const results = await askNode<readonly NodeCompacted[]>(
    flags, { path: '/cluster/compact', method: 'POST', waitMs: Infinity });
  const failures: string[] = [];
  for (const result of results) {
    const what = results.length === 1 ? 'the state' : `the node '${result.node}'`;
    if (result.kind === 'rewritten') {
      say(`Compacted ${what} from ${megabytes(result.bytesBefore)} to ${megabytes(result.bytesAfter)}.`);
    } else if (result.kind === 'failed') {
      failures.push(`Could not compact ${what}. ${result.message}`);
    }
  }
  if (failures.length > 0) throw new OxbowError('not-compacted', failures.join('\n'));
}

const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(1)} MB`;
