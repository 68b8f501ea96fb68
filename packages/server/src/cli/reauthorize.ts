/** `oxbow reauthorize`: the same as `OxbowServer.reauthorize`, for a server that runs by itself. */
import { OxbowError } from '@oxbow/sdk/internal';
import { Command } from 'commander';
import type { Answer } from './asking/answer.js';
import { askNode, URL_FLAG, type NodeFlags } from './asking/ask-node.js';
import { say } from './program/terminal.js';

export function reauthorizeCommand(): Command {
  return new Command('reauthorize')
    .description('Checks the rights of a user\'s open connections again, on all nodes. Clients show a fresh token.')
    .argument('[user]', 'the `sub` of the user\'s tokens')
    .option('--all', 'the connections of all users, as after a secret has leaked')
    .requiredOption(URL_FLAG, 'a running server, any node: http://127.0.0.1:8787')
    .option('--admin-token-file <file>', 'the token of its operators')
    .option('--cluster-secret-file <file>', 'the cluster\'s secret, instead of that token')
    .action(async (user: string | undefined, flags: NodeFlags & { all?: boolean }) => {
      if ((user === undefined) !== (flags.all === true)) {
        throw new OxbowError('config-invalid', 'Name a user, or give --all.');
      }
      const path = user === undefined
        ? '/cluster/reauthorize-all' : `/cluster/reauthorize?user=${encodeURIComponent(user)}`;
      const { code, message } = await askNode<Answer>(flags, { path, method: 'POST' });
      if (code !== 'done') throw new OxbowError(code, message);
      say(message);
    });
}
