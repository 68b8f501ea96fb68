/** `oxbow files …`: commands about the bytes of files, for a running server. */
import { Command } from 'commander';
import { OxbowError } from '@oxbow/sdk/internal';
import type { Answer } from '../asking/answer.js';
import { askNode, URL_FLAG, type NodeFlags } from '../asking/ask-node.js';
import { say } from '../program/terminal.js';

export function filesCommand(): Command {
  const part = (name: string, description: string): Command => new Command(name)
    .description(description)
    .option(URL_FLAG, 'any node, by its own port', 'http://127.0.0.1:8787')
    .option('--cluster-secret-file <file>', 'the cluster\'s secret')
    .option('--admin-token-file <file>', 'the token of --admin-token-file of serve');
  return new Command('files').description('Looks after the store of files.')
    .addCommand(part('adopt', 'Makes this cluster the owner of its S3 store, as after a restore.')
      .option('--yes', 'confirms it')
      .action((flags: NodeFlags & { readonly yes?: boolean }) => adopt(flags)))
    .addCommand(part('sweep', 'Deletes the bytes that are left of the deleted files of a space.')
      .argument('<space>', 'its name')
      .action(async (space: string, flags: NodeFlags) => {
        await sendFilesCommand(flags, `sweep?name=${encodeURIComponent(space)}`);
        say(`'${space}' has no bytes of deleted files.`);
      }));
}

async function adopt(flags: NodeFlags & { readonly yes?: boolean }): Promise<void> {
  if (flags.yes === true) return say(await sendFilesCommand(flags, 'adopt'));
  throw new OxbowError(
    'config-invalid',
    'This cluster will delete the files in its S3 store that it does not know, and the cluster that owns the store ' +
      'now will only read. If you are sure, say --yes.');
}

export async function sendFilesCommand(node: NodeFlags, path: string): Promise<string> {
  const { code, message } =
    await askNode<Answer>(node, { path: `/cluster/files/${path}`, method: 'POST', waitMs: Infinity });
  if (code !== 'done') throw new OxbowError(code, message);
  return message;
}
