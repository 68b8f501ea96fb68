/**
 * Runs once before all tests, and starts the PostgreSQL that `SharedPostgres` gives to test files.
 * A run without a file that needs PostgreSQL starts none.
 */
import type { TestProject } from 'vitest/node';
import { PostgresServer } from '../packages/server/src/engine/postgres/testing/postgres-server.js';

export default async function startPostgres(project: TestProject): Promise<(() => Promise<void>) | undefined> {
  // Each project inherits this file from the root, and also what the root provides.
  if (!project.isRootProject()) return undefined;
  const files = project.vitest.state.getPaths();
  if (!files.some((file) => /\.(postgres|s3)\.(long\.)?test\.ts$/u.test(file))) return undefined;
  const server = await PostgresServer.start({ settings: { max_connections: 300 } });
  await server.admin('alter role oxbow createdb');
  project.provide('sharedPostgres', server.url);
  project.provide('sharedSuperuser', server.superuser);
  return () => server.close();
}
