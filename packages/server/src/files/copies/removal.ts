/**
 * Decides whether files allow `oxbow cluster remove`. A new member votes as soon as it has the
 * rows, long before it has the files. Without this check, an operator who replaces one node after
 * the other would remove the last copies.
 */
import type { CommandResult } from '../../cluster/command.js';
import type { CopiesStatus } from './message.js';

export interface NodeCopies {
  readonly node: string;
  /** Undefined: the node is linked, but has not answered. */
  readonly status: CopiesStatus | undefined;
}

export interface Refusal {
  readonly result: CommandResult;
  /** True if waiting may be enough. */
  readonly mayPass: boolean;
}

export const filesText = (count: number): string => `${count} ${count === 1 ? 'file' : 'files'}`;

/** `nodes`: those that are linked. */
export function refusedRemoval(name: string, nodes: readonly NodeCopies[]): Refusal | undefined {
  const leaver = nodes.find(({ node }) => node === name);
  if (leaver?.status?.hasPartitions === true) {
    const message = `'${name}' still has partitions. Run \`oxbow cluster drain ${name}\` first, and remove the node when ` +
      '`oxbow cluster status` shows that it has none.';
    return { result: { code: 'node-not-empty', message }, mayPass: false };
  }
  const asked = leaver === undefined ? [{ node: name, status: undefined }] : nodes;
  const reasons = asked.flatMap(({ node, status }) => {
    if (status === undefined) return `'${node}' has not answered.`;
    if (node === name && status.leaving > 0) return `'${node}' is handing over ${filesText(status.leaving)}.`;
    if (node !== name && status.missing > 0) return `'${node}' is fetching ${filesText(status.missing)}.`;
    return status.isChecked ? [] : `'${node}' is checking its files.`;
  });
  if (reasons.length === 0) return undefined;
  const message = `'${name}' may have copies of files that are still needed. ${reasons.join(' ')} Try again later. ` +
    '`oxbow cluster doctor` shows what is left.';
  return { result: { code: 'node-not-empty', message }, mayPass: true };
}

/** A node that is down can hand nothing over, so only a file that no other node has keeps it. */
export function refusedRemovalOfDead(
  name: string, nodes: readonly NodeCopies[],
): Refusal | undefined {
  const reasons = nodes.flatMap(({ node, status }) => {
    if (status === undefined) return `'${node}' has not answered.`;
    if (status.stranded > 0) return `'${node}' has found ${filesText(status.stranded)} on no running node.`;
    return status.isChecked ? [] : `'${node}' is checking its files.`;
  });
  if (reasons.length === 0) return undefined;
  const message = `'${name}' is down, and may have the only copy of a file. ${reasons.join(' ')} Start it, or bring the files ` +
    'back with `oxbow restore --files-only`, and try again. If its disk is gone for good, say --force.';
  return { result: { code: 'node-not-empty', message }, mayPass: true };
}
