import { expect, onTestFinished, test } from 'vitest';
import { silentLogger } from '../drivers/process/log.js';
import { app } from '../drivers/testing/test-app.js';
import { createServer } from './create-server.js';
import { PostgresServer, query } from '../engine/postgres/testing/postgres-server.js';

test('a node refuses a database without checksums and leaves it empty, unless the URL accepts that', async () => {
  const postgres = await PostgresServer.start({ hasChecksums: false });
  onTestFinished(() => postgres.close());
  const listen = (engine: string) => {
    const server = createServer({ app, engine, port: 0, auth: { devAuth: true }, logger: silentLogger });
    onTestFinished(() => server.close());
    return server.listen();
  };
  const schemas = () => query(postgres.url, "select from pg_namespace where nspname = 'oxbow'");

  await expect(listen(postgres.url))
    .rejects.toMatchObject({ code: 'database-unsuitable', message: expect.stringContaining('pg_checksums') });
  expect(await schemas()).toEqual([]);

  await listen(`${postgres.url}?data_checksums=off`);
  expect(await schemas()).toHaveLength(1);
});
