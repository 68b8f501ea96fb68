import { expect, onTestFinished, test, vi } from 'vitest';
import type { StateExport } from '../snapshots/state-transfer.js';
import { seen } from '../host/testing/seen-status.js';
import { backupSource, type BackupNode } from './backup-source.js';
import type { ClusterStatus } from '../cluster/status/cluster-status.js';

/**
 * Returns a server that reports these statuses one after the other, and then repeats the last one.
 * Everything that its leader has counts as committed.
 */
function nodeOf(...statuses: readonly ClusterStatus[]): BackupNode & { readonly open: () => number } {
  const left = [...statuses];
  let open = 0;
  let slot = 0;
  let committedSlot: number | undefined;
  return {
    open: () => open,
    status: () => {
      const [status] = left.length > 1 ? left.splice(0, 1) : left;
      if (status === undefined) throw new Error('give a status');
      slot = status.nodes.find(({ isSelf }) => isSelf)?.chosenSlot ?? 0;
      committedSlot = status.nodes.find(({ name }) => name === status.leader)?.chosenSlot;
      return status;
    },
    exportState: () => {
      open += 1;
      const snapshot: StateExport = {
        head: { slot, cluster: 'k', bytes: 0 }, read: () => undefined, digest: () => undefined,
        sharedDigest: () => undefined,
        close: () => (open -= 1),
      };
      return Promise.resolve({ snapshot, committedSlot });
    },
  };
}

test('a server that lacks commits refuses a backup, and names a server that has more', async () => {
  expect(await backupSource(nodeOf(seen({ a: 5, b: 9 }, 'b')), 0)).toEqual({
    kind: 'refused',
    why: {
      code: 'backup-incomplete',
      message: "'a' lacks 4 slots of what is committed: it is being filled, or its disk is too slow. " +
        "Take the backup from 'b' (`--url`: by its own port, not through a proxy).",
    },
  });
});

test('a server that lacks commits only briefly, or during an election, waits and then gives a complete backup', async () => {
  const node = nodeOf(seen({ a: 5, b: 9 }, 'nobody'), seen({ a: 5, b: 9 }, 'b'), seen({ a: 9, b: 9 }, 'b'));
  expect(await backupSource(node)).toMatchObject({
    kind: 'given', caution: undefined, snapshot: { head: { slot: 9 } },
  });
});

test('a backup need not contain commits that were made after it was requested', async () => {
  const node = nodeOf(seen({ a: 5, b: 9 }, 'b'), seen({ a: 9, b: 12 }, 'b'));
  expect(await backupSource(node)).toMatchObject({ kind: 'given', snapshot: { head: { slot: 9 } } });
  expect(node.open()).toBe(1);
});

test('if there is no leader, a server gives a backup with a warning about what may be missing', async () => {
  const [alone, behind] = [nodeOf(seen({ a: 5 }, 'nobody')), nodeOf(seen({ a: 5, b: 9 }, 'nobody'))];
  const caution = "No leader answered when this was taken. It has all that 'a' knew as committed, up to slot 5; what was " +
    'committed last may be missing.';
  expect(await backupSource(alone, 0)).toMatchObject({ kind: 'given', caution });
  expect(await backupSource(behind, 0)).toMatchObject({
    kind: 'given', caution: `${caution} 'b' has more, up to slot 9: take one there.`,
  });
});

test('a server without data refuses a backup, even if there is no leader', async () => {
  const node = nodeOf(seen({ a: 0 }, 'nobody'));
  expect(await backupSource(node, 0)).toMatchObject({ kind: 'refused', why: { code: 'backup-incomplete' } });
  expect(node.open()).toBe(0);
});

test.each([
  ['while all nodes are up, a backup waits for a slow election', { a: 5, b: 5, c: 5 }, false],
  ['while a node is down, a backup does not wait long for a leader', { a: 5, b: 5 }, true],
])('%s', async (_, up, hasCaution) => {
  let seconds = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => seconds * 1_000);
  onTestFinished(() => clock.mockRestore());
  const [electing, led] = [nodeOf(seen(up, 'nobody')), nodeOf(seen(up, 'b'))];
  const node = () => (seconds < 20 ? electing : led);
  const source = await backupSource({
    status: () => node().status(),
    exportState: () => node().exportState(false).finally(() => (seconds += 2)),
  });
  expect(source.kind === 'given' && source.caution !== undefined).toBe(hasCaution);
  expect(source.kind).toBe('given');
});
