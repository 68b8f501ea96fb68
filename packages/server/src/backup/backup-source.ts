/**
 * Decides whether a server may give a backup. A server that was just started, and waits to be added
 * to a cluster, has valid but empty data. Nobody would notice that before the backup is needed. So
 * a backup must contain everything that was committed when it was requested. Otherwise it is
 * refused.
 *
 * There is one exception. If the cluster has no leader, no server knows what was committed, and a
 * backup is needed most. Then the backup is given, with a warning about what may be missing
 * (patience.ts says when).
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Advice } from '../cluster/outputs.js';
import type { StateExport } from '../snapshots/state-transfer.js';
import { furthestMember, type ClusterStatus } from '../cluster/status/cluster-status.js';
import { patience, PATIENCE_MS } from './patience.js';

export interface BackupSnapshot {
  readonly snapshot: StateExport;
  /**
   * The last log entry that was committed when the backup was requested. Undefined if no leader has
   * answered.
   */
  readonly committedSlot: number | undefined;
}

export interface BackupNode {
  status(): ClusterStatus;
  /** `withPast`: see `StateStore.exportState`. */
  exportState(withPast: boolean): Promise<BackupSnapshot>;
}

export type BackupSource =
  | { readonly kind: 'given'; readonly snapshot: StateExport; readonly caution: string | undefined }
  | { readonly kind: 'refused'; readonly why: Advice };

const POLL_MS = 50;

export async function backupSource(
  node: BackupNode, patienceMs = PATIENCE_MS, withPast = false,
): Promise<BackupSource> {
  const givesUp = patience(patienceMs);
  // The last log entry that was committed when the leader first answered. Later entries need not be
  // in the backup.
  let committed: number | undefined;
  // Once a leader has answered, another node is the better source if this one stays behind.
  let levelAt = Infinity;
  for (;;) {
    const status = node.status();
    const isLast = committed === undefined ? givesUp(status) : performance.now() >= levelAt;
    const { standing } = status;
    if (standing === 'fresh' || standing === 'forgetful') {
      return refused(status, 'has no data: it waits to be added, or to get the state of another node');
    }
    if (standing === 'member') {
      const { snapshot, committedSlot } = await node.exportState(withPast);
      if (committed === undefined) levelAt = performance.now() + patienceMs;
      committed ??= committedSlot;
      const { slot } = snapshot.head;
      const lack = lackOf(slot, committed);
      if (lack === undefined && (committed !== undefined || isLast)) {
        const caution = committed === undefined ? cautionOf(status, slot) : undefined;
        return { kind: 'given', snapshot, caution };
      }
      snapshot.close();
      if (isLast && lack !== undefined) return refused(status, lack);
    } else if (isLast) {
      return refused(status, 'is still starting');
    }
    // With `ref: false`, a process whose server is closed does not wait for this timer.
    await sleep(POLL_MS, undefined, { ref: false });
  }
}

function lackOf(slot: number, committed: number | undefined): string | undefined {
  if (slot >= (committed ?? 1)) return undefined;
  if (committed === undefined) return 'has no data: it has not received a state yet';
  return `lacks ${committed - slot} slots of what is committed: it is being filled, or its disk is too slow`;
}

function refused(status: ClusterStatus, why: string): BackupSource {
  const { name, isSelf } = furthestMember(status) ?? { isSelf: true };
  const cure = isSelf
    ? 'Take the backup from another node.'
    : `Take the backup from '${name}' (\`--url\`: by its own port, not through a proxy).`;
  return { kind: 'refused', why: { code: 'backup-incomplete', message: `'${status.node}' ${why}. ${cure}` } };
}

function cautionOf(status: ClusterStatus, slot: number): string {
  const caution = `No leader answered when this was taken. It has all that '${status.node}' knew as committed, up to slot ` +
    `${slot}; what was committed last may be missing.`;
  const { name, appliedSlot = 0 } = furthestMember(status) ?? {};
  if (name === undefined || appliedSlot <= slot) return caution;
  return `${caution} '${name}' has more, up to slot ${appliedSlot}: take one there.`;
}
