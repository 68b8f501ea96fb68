/**
 * Runs a few seeds of the twin (twin/twin.ts), the even ones on PostgreSQL 18. For other seeds:
 * `SEED=7 TWINS=200 npx vitest run test/mirror/twin.postgres.long.test.ts`.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { createServer } from '@oxbow/server';
import { beforeAll, describe, test } from 'vitest';
import { PostgresServer } from '../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { isLeftOut } from '../../scripts/programs.mjs';
import { seeds } from '../chance.js';
import { newFolder } from './site.js';
import { app } from './twin/schema.js';
import { runTwin, type Places } from './twin/twin.js';

const SEEDS = seeds(Number(process.env.TWINS ?? 8));

function twinsOn(version: 18 | undefined, some: readonly number[]): void {
  let places: Places;
  beforeAll(async () => {
    const folder = newFolder();
    const postgres = await PostgresServer.start({ version, settings: { max_connections: 300 } });
    await postgres.admin('create role team login; create role mirror login');
    const oxbow = createServer({
      app, data: join(folder, 'data'), port: 0, logger: { log: () => undefined },
      auth: { authorize: (user = '') => ({ user, spaces: { '*': 'all' } }) },
    });
    const { url } = await oxbow.listen();
    places = { server: url, plain: postgres.url, mirrored: await postgres.createDatabase() };
    return async () => {
      await Promise.all([oxbow.close(), postgres.close()]);
      rmSync(folder, { recursive: true, force: true });
    };
  });

  test.concurrent.for(some)('the team sees the same with and without the mirror: seed %i', async (seed, context) => {
    context.expect(await runTwin(seed, places, context.onTestFinished)).toEqual([]);
  });
}

describe('on the installed PostgreSQL', () => twinsOn(undefined, SEEDS.filter((seed) => seed % 2 === 1)));
describe.skipIf(isLeftOut('postgres-18'))('on PostgreSQL 18', () => twinsOn(18, SEEDS.filter((seed) => seed % 2 === 0)));
