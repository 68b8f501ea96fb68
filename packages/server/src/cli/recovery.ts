/** `oxbow recovery`: follows the return of lost work after `--recover`, and ends the waiting. */
import { OxbowError } from '@oxbow/sdk/internal';
import { Command } from 'commander';
import { recoveryDetails, recoveryText, type RecoveryReport } from '../admin/recovery-doctor.js';
import type { RecoveryMode } from '../space/ledger/history-ids.js';
import type { Answer } from './asking/answer.js';
import { askNode, URL_FLAG, type NodeFlags } from './asking/ask-node.js';
import { say } from './program/terminal.js';

type Flags = NodeFlags & { readonly json?: boolean };

export interface RecoverFlags {
  readonly recover?: boolean;
  readonly hold?: boolean;
}

export const HOLD_HELP = 'with --recover: new work waits until the recovery has ended';
export const HOLD_NOTE = 'The server takes no new work until you run `oxbow recovery end`, or its waiting period ends.';

/** Errors: `config-invalid`. */
export function recoveryModeIn({ recover, hold }: RecoverFlags): RecoveryMode | undefined {
  if (recover === true) return hold === true ? 'hold' : 'recover';
  if (hold !== true) return undefined;
  throw new OxbowError('config-invalid', 'Nothing was changed, because --hold only works in a recovery. Add --recover.');
}

export function recoveryCommand(): Command {
  const part = (name: string, description: string): Command => new Command(name)
    .description(description)
    .requiredOption(URL_FLAG, 'a running server, any node: http://127.0.0.1:8787')
    .option('--admin-token-file <file>', 'the token of its operators')
    .option('--cluster-secret-file <file>', 'the cluster\'s secret, instead of that token')
    .option('--json', 'prints JSON');
  return new Command('recovery')
    .description('Follows how devices bring lost work back after --recover.')
    .addCommand(part('status', 'Shows what has come back, what has changed, and whose work is awaited.')
      .action((flags: Flags) => ask(flags, { path: '/cluster/recovery' })))
    .addCommand(part('end', 'Ends the waiting period, so that updates no longer wait for missing devices.')
      .action((flags: Flags) => ask(flags, { path: '/cluster/recovery/end', method: 'POST' })));
}

async function ask(flags: Flags, request: Parameters<typeof askNode>[1]): Promise<void> {
  const report = await askNode<RecoveryReport | Answer>(flags, request);
  if ('code' in report) throw new OxbowError(report.code, report.message);
  const lines = [recoveryText(report), ...recoveryDetails(report)];
  say(flags.json === true ? JSON.stringify(report) : lines.join('\n'));
  if (report.unanswered.length === 0) return;
  throw new OxbowError('node-unreachable', `These nodes did not answer, or could not store the command: ${report.unanswered.join(', ')}. Run the command again when they are back.`);
}
