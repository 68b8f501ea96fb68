/** A backend that keeps nothing when it restarts. Each of its jobs sets a cell of its own. */
import { BackendSpace } from '../../../../packages/sdk/src/features/backend/backend-space.js';
import { Worker } from '../../../../packages/sdk/src/features/backend/jobs/worker.js';
import type { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import { Violation } from '../checks/checkers.js';
import { awaited } from '../train/cast.js';
import { EPOCH_MS } from '../world/world.js';
import { BOOKS, Device, JOBS, type app, type Scenery, type Server } from './cast.js';

const DONE = 'open/done';

export function startBackend(scenery: Scenery, name: string): Device {
  const { world } = scenery;
  const device = new Device('backend', { ...scenery, disaster: { ...scenery.disaster, tabs: 1 } }, name);
  device.switchOn();
  for (const host of device.hosts) {
    const open = (space: string): SpaceReplica<typeof app> => awaited(world, (done) => host.open(space, done));
    const [queue, results] = [open(JOBS), open(DONE)];
    const { clock, entropy } = host.config;
    const space = new BackendSpace({ id: JOBS, replica: queue, clock, entropy, report: ({ code }) => world.trace(`the worker reports ${code}`) });
    new Worker(space, { atOnce: 3, attempts: 20, pauseMs: 200, timeoutMs: 60_000, leaseMs: 10_000, timetables: [] }, {
      run: ({ args }, done) => {
        const receipt = results.mutate('set', { id: args, value: 1 }, clock.now());
        const poll = (): void => void clock.after(50, () => (receipt.stage === 'committed' ? done() : poll()));
        poll();
        return () => undefined;
      },
      failed: (error) => { throw error; },
    });
  }
  return device;
}

/** A backend takes a lock in the books, and is never seen again. */
export function lockBooks(scenery: Scenery): void {
  const { world } = scenery;
  const device = new Device('backend', scenery, 'backend+books');
  device.switchOn();
  const books: SpaceReplica<typeof app> = awaited(world, (done) => device.hosts[0]?.open(BOOKS, done));
  books.mutate('oxbowTake', { id: 'ticket', name: 'month-end', leaseMs: 10_000, label: null }, EPOCH_MS + world.now);
  world.run(world.now + 500);
  device.switchOff();
}

export function checkJobs(server: Server, shops: readonly string[]): void {
  const cells = server.rows(DONE, 'cell');
  const ordered = shops.flatMap((shop) => server.rows(shop, 'cell')).map(({ id }) => String(id)).filter((id) => id.startsWith('order'));
  const missing = ordered.find((id) => !cells.some((cell) => cell['id'] === id));
  if (missing) throw new Violation('a job takes effect at least once', `${missing} was never done`);
}
