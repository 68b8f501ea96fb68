/**
 * Deletes a closed space from this device. The space is deleted in memory, and then saved like any
 * other change. Deleting its records directly would race with a write or an `open`, and would lose
 * the numbers of the updates that were made here.
 */
import type { Done } from '../../drivers/storage/storage.js';
import { failed, succeeded } from '../../drivers/storage/store-queue.js';
import { replicaClosed } from '../../host/closing.js';
import { storeSilent } from '../../host/patience.js';
import type { ReplicaHost } from '../../host/replica-host.js';
import type { AppDefinition } from '../../model/index.js';
import { OxbowError, type SpaceId } from '../../protocol/index.js';
import { awaitsRecovery } from './recovery.js';

/** The leader tab may change while a call waits, so the call is repeated after this time. */
const AGAIN_MS = 500;
const ATTEMPTS_MAX = 60;

/** See `Replica.forget`. */
export function forget<A extends AppDefinition>(
  host: ReplicaHost<A>, space: SpaceId, done: Done<void>,
): void {
  const { machine, config: { clock } } = host;
  const stops: (() => void)[] = [];
  let isOver = false;
  const end: Done<void> = (result) => {
    if (isOver) return;
    isOver = true;
    for (const stop of stops) stop();
    done(result);
  };

  const attempt = (): void => {
    if (isOver) return;
    if (host.isClosed) return end(failed(replicaClosed()));
    if (host.isAsked(space)) return end(failed(spaceOpen(space)));
    const open = machine.spaces.get(space);
    if (open === undefined) {
      if (host.isLeaderTab) host.want(space, (opened) => (opened.ok ? attempt() : end(opened)));
      else stops.push(host.forgetElsewhere?.(space, end) ?? (() => undefined));
      return;
    }
    const isCarrying = open.replica.tentative.length > 0 && machine.isNeeded(open);
    const hasConflicts = open.replica.conflicts().length > 0;
    const hasFiles = (host.files?.health(space)?.unsynced ?? 0) > 0;
    const mayBeLost = awaitsRecovery(machine, open);
    if (open.replica.awaitedCount > 0 || hasConflicts || isCarrying || hasFiles || mayBeLost
      || machine.joint?.isNeeded(space) === true) {
      return end(failed(spaceUnsynced(space)));
    }
    if (host.isAskedElsewhere?.(space) === true) return end(failed(spaceOpen(space)));
    // A peer's message is being checked, or the leader tab has yet to hear of an acknowledgement.
    if (open.hasWork || machine.isNeeded(open)) return;
    // The tab that would send the updates of these receipts again may be gone.
    open.replica.insides.settler.parted.clear();
    machine.release(open, host.now);
    const { store } = host;
    const onSaved = (): void => {
      // A tab that has lost the store counts its writes as done, so the next attempt must decide.
      if (host.store === store) end(succeeded(undefined));
    };
    if (host.isLeaderTab) machine.dropRows(open, onSaved);
    // The end of the turn closes the space here, and tells the leader tab.
    else clock.soon(() => { if (!machine.spaces.has(space)) attempt(); });
  };

  const repeat = (left: number): void => {
    if (left === 0) return end(failed(machine.saveError ?? storeSilent()));
    stops.push(clock.after(AGAIN_MS, () => repeat(left - 1)));
    attempt();
  };
  repeat(ATTEMPTS_MAX);
}

const spaceOpen = (space: SpaceId): OxbowError => new OxbowError(
  'space-open', `Space '${space}' is in use, in this tab or in another one. Close it first.`,
);

const spaceUnsynced = (space: SpaceId): OxbowError => new OxbowError(
  'space-unsynced',
  `Updates, files or conflicts wait in space '${space}'. Let them reach the server, and dismiss `
    + 'the conflicts.',
);
