/** Lets `npm run fixtures` wait for a state, since it has no `expect.poll`. */
import { setTimeout as sleep } from 'node:timers/promises';

export async function until(isTrue: () => boolean | Promise<boolean>): Promise<void> {
  const deadline = performance.now() + 120_000;
  while (!(await isTrue())) {
    if (performance.now() > deadline) throw new Error(`This has not become true: ${isTrue.toString()}`);
    await sleep(50);
  }
}
