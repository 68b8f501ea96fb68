/** `oxbow space rewind`: sets spaces back to a moment of the past (group/tasks/rewind-task.ts). */
import { setTimeout as sleep } from 'node:timers/promises';
import { OxbowError, type SpaceId } from '@oxbow/sdk/internal';
import {
  REWIND_MS, type RewindAnswer, type RewindCommand, type Rewound,
} from '../group/tasks/rewind-task.js';
import { askNode, type NodeFlags } from './asking/ask-node.js';
import { say } from './program/terminal.js';

/** These pass: a leader is elected, or the space moves. */
const PASSING = ['not-leader', 'server-busy', 'server-starting'];
const ATTEMPTS_MAX = 40;
const PAUSE_MS = 250;

/** Nothing is changed before the past of all spaces was read, and `confirm` has resolved. */
export async function rewind(
  node: NodeFlags, spaces: readonly SpaceId[], target: Omit<RewindCommand, 'isTrial'>,
  confirm: (what: string) => Promise<void>,
): Promise<void> {
  const moment = new Date(target.atUs / 1_000).toISOString();
  const all = { written: 0, deleted: 0, kept: 0 };
  for (const space of spaces) {
    const { written, deleted, kept } = await give(node, space, { ...target, isTrial: true });
    if (kept === undefined && !target.withRights) {
      throw new OxbowError('protocol-version', `The node that has '${space}' runs an older release, which would also rewind the tables that give rights. Update it, or pass --with-rights. Nothing was changed.`);
    }
    all.kept += kept ?? 0;
    all.written += written;
    all.deleted += deleted;
  }
  if (all.kept > 0) {
    say(`Changed rows that give rights stay as they are: ${all.kept}. To rewind them too, pass --with-rights.`);
  }
  await confirm(`This sets ${spaces.length === 1 ? `'${spaces[0]}'` : `${spaces.length} spaces`} back to ${moment}: ` +
    `${all.written} rows are written, and ${all.deleted} deleted, also on all devices.`);
  const { wallMs } = await askNode<{ wallMs: number }>(node, { path: '/cluster/status' });
  say(`To take this back, rewind to ${new Date(wallMs).toISOString()}${target.withRights ? ' with --with-rights' : ''}.`);
  // The clocks of the nodes differ a little, and these commits must come after that moment.
  await sleep(PAUSE_MS);
  for (const space of spaces) {
    const { written, deleted } = await give(node, space, { ...target, isTrial: false });
    say(`'${space}' is as at ${moment}: ${written} rows written, ${deleted} deleted.`);
  }
}

/** A command may be repeated: it then finds less to change. */
async function give(
  node: NodeFlags, space: SpaceId, { atUs, isTrial, withRights }: RewindCommand,
): Promise<Rewound> {
  const path = `/cluster/space/rewind?name=${encodeURIComponent(space)}&at=${atUs}` +
    `${isTrial ? '&trial' : ''}${withRights ? '&with-rights' : ''}`;
  for (let attempts = 1; ; attempts++) {
    const answer = await askNode<RewindAnswer>(node, { path, method: 'POST', waitMs: 2 * REWIND_MS });
    if (!('code' in answer)) return answer;
    if (!PASSING.includes(answer.code) || attempts === ATTEMPTS_MAX) {
      throw new OxbowError(answer.code, answer.message);
    }
    await sleep(PAUSE_MS);
  }
}
