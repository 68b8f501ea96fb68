/** What a simulated client does to forget a space. */
import { forget } from '../../../../packages/sdk/src/features/stored-spaces/forget.js';
import type { ReplicaHost } from '../../../../packages/sdk/src/host/replica-host.js';
import { Violation } from '../checks/checkers.js';
import type { Setting } from '../setting.js';
import { deviceNamed, userOf } from '../world/network.js';
import type { Process } from '../world/world.js';
import type { app } from './app.js';
import { spaceId } from './open-space.js';

const REFUSALS = /^(space-open|space-unsynced|replica-closed|store-.*)$/;

/** Call this after the client has closed the space. */
export function forgetSpace(
  { world, access, shown }: Setting, process: Process, host: ReplicaHost<typeof app>, space: string,
): void {
  access?.excuse(userOf(process), space);
  shown.forgot(deviceNamed(process.name), space);
  forget(host, spaceId(space), process.bound((result) => {
    world.trace(`${process.name} forgets ${space}: ${result.ok ? 'done' : result.error.code}`);
    if (result.ok || REFUSALS.test(result.error.code)) return;
    throw new Violation('`forget` fails only as documented', result.error.message);
  }));
}
