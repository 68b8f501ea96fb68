/**
 * Runs a few seeds of the twin (twin/twin.ts), the even ones on PostgreSQL 18. For other seeds:
 * `SEED=7 TWINS=200 npx vitest run test/features/mirror/twin.postgres.long.test.ts`.
 */
import { test, vi } from 'vitest';
import { isLeftOut } from '../../../scripts/programs.mjs';
import { seeds } from '../../chance.js';
import { runTwin } from './twin/twin.js';

// Each seed has its servers in this process, and five at once starve on a busy machine.
vi.setConfig({ maxConcurrency: 2 });

for (const seed of seeds(Number(process.env.TWINS ?? 8))) {
  const version = seed % 2 === 0 ? 18 : undefined;
  test.skipIf(version === 18 && isLeftOut('postgres-18'))(
    `the team sees the same with and without the mirror: seed ${seed}`, { concurrent: true },
    async (context) => context.expect(await runTwin(seed, version, context)).toEqual([]));
}
