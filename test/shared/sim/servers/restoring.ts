/**
 * Plans that the server loses its data and is restored from an older backup, while its clients keep
 * running. When the clients connect again, the server lacks commits that they have. Some clients
 * are also *deaf*: from shortly before the backup until the restore, their messages reach the
 * server, but they receive nothing.
 */
import type { SlotChecks } from '../checks/slots.js';
import type { Setting } from '../setting.js';
import type { Random } from '../world/random.js';
import type { Turmoil } from '../world/turmoil.js';
import type { SimNode } from './sim-node.js';

export interface RestorePlan {
  readonly setting: Setting;
  readonly random: Random;
  readonly turmoil: Turmoil;
  readonly slots: SlotChecks;
  readonly server: SimNode;
  /** The names of all clients. Some of them become deaf. */
  readonly clients: () => readonly string[];
}

export function planRestore(plan: RestorePlan): void {
  const { restore } = plan.setting.swarm;
  if (restore === undefined) return;
  const { world, network } = plan.setting;
  const { random, server } = plan;
  world.after(restore.backupAtMs, () => {
    const deaf = plan.clients().filter(() => random.chance(restore.deaf));
    for (const name of deaf) network.stopEars(name, true);
    // If some clients are deaf, take the backup a little later. Then it contains updates of these
    // clients, and they do not know yet that these are committed.
    const afterMs = deaf.length === 0 ? 0 : random.exponential(400);
    world.after(afterMs, () => server.backUp());
    world.after(afterMs + restore.restoreAfterMs, () => {
      restoreServer(plan);
      for (const name of deaf) {
        world.after(random.exponential(1_500), () => network.stopEars(name, false));
      }
    });
  });
}

function restoreServer({ setting: { truths }, server, slots, turmoil }: RestorePlan): void {
  server.restore([...truths.keys()], ({ from, csns, use }) => {
    if (!turmoil.isOn) return;
    for (const [space, truth] of truths) {
      truths.set(space, truth.restoredTo(csns.get(space) ?? 0, from));
    }
    slots.startOver();
    use();
  });
}
