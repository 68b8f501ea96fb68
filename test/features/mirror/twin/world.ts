/** The servers, sessions and backends of one twin, and the things that an operator does to them. */
import { mirror, mirrorSql, mirrorStatus } from '@oxbow/sdk/mirror';
import type { OxbowError } from '@oxbow/sdk/node';
import pg from 'pg';
import type { TestContext } from 'vitest';
import { PostgresServer } from '../../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import type { Random } from '../../../shared/sim/world/random.js';
import { Stage } from '../../../shared/stage/stage.js';
import { deploymentOf, FIRST_RELEASE, type Release } from './releases.js';
import { GRANTS, OPTIONS, SPACES } from './schema.js';

const DATABASES = ['plain', 'mirrored'] as const;

type Sessions = Record<typeof DATABASES[number], pg.Client>;

export async function openWorld(
  random: Random, schema: string, version: 18 | undefined, { onTestFinished }: TestContext,
) {
  const postgres = await PostgresServer.start({ version });
  onTestFinished(() => postgres.close());
  let { app, options } = deploymentOf(FIRST_RELEASE);
  const server = { app, limits: { recoveryWaitMs: 1_000 } };
  const stage = await Stage.start(app, { onTestFinished, server });
  await postgres.admin('create role team login; create role mirror login');
  const create = (name: string, template: string) =>
    postgres.admin(`create database ${name} owner oxbow template ${template} strategy file_copy`);
  for (const name of DATABASES) await create(name, 'template0');
  const [teamRole, mirrorRole] = [random.pick(['oxbow', 'team']), random.pick(['oxbow', 'mirror'])];
  const configOf = (database: string, user: string) => ({ host: '127.0.0.1', port: postgres.port, database, user });

  const clients: pg.Client[] = [];
  const disconnect = () => Promise.all(clients.splice(0).map((client) => client.end()));
  onTestFinished(async () => void await disconnect());
  async function connect(database: string, role = 'oxbow'): Promise<pg.Client> {
    const client = new pg.Client(configOf(database, role));
    await client.connect();
    clients.push(client);
    return client;
  }
  const sessionsOf = async (role: string): Promise<Sessions> =>
    ({ plain: await connect('plain', role), mirrored: await connect('mirrored', role) });
  const [owners, teams] = [await sessionsOf('oxbow'), await sessionsOf(teamRole)];
  for (const name of DATABASES) await owners[name].query(schema + GRANTS.team);
  await owners.mirrored.query(mirrorSql(OPTIONS) + GRANTS.mirror);

  /** Returns a function that ends the backend. */
  async function startBackend(database: string, reports: OxbowError[]): Promise<() => Promise<void>> {
    // A restart of PostgreSQL ends idle connections with an error.
    const pool = new pg.Pool({ ...configOf(database, mirrorRole), application_name: 'mirror' }).on('error', () => undefined);
    const replica = await stage.device('backend', { app, dev: false, onReport: (error) => reports.push(error) });
    const end = new AbortController();
    const ended = mirror(replica, pool, { ...options, signal: end.signal })
      .finally(() => Promise.all([replica.close({ discard: true }), pool.end()]));
    const stop = () => (end.abort(), ended);
    onTestFinished(stop);
    return stop;
  }

  const reports: OxbowError[] = [];
  let stopBackend: (() => Promise<void>) | undefined;
  const start = async () => void (stopBackend ??= await startBackend('mirrored', reports));
  async function stop(): Promise<void> {
    await stopBackend?.();
    stopBackend = undefined;
  }

  async function withoutSessions(work: () => Promise<unknown>): Promise<void> {
    await disconnect();
    await work();
    Object.assign(owners, await sessionsOf('oxbow'));
    Object.assign(teams, await sessionsOf(teamRole));
  }

  /** PostgreSQL copies only a database that nobody uses. */
  async function copyDatabases(pairs: readonly (readonly [from: string, to: string])[]): Promise<void> {
    await stop();
    await withoutSessions(async () => {
      for (const [from, to] of pairs) {
        await postgres.admin(`drop database if exists ${to}`);
        await create(to, from);
      }
    });
    await start();
  }

  /** Backends and devices get the release when they start next. */
  async function deploy(release: Release): Promise<void> {
    ({ app, options } = deploymentOf(release));
    if (release.steps.length === 0) return;
    server.app = app;
    await stage.restart();
  }

  async function openDevice() {
    const device = await stage.device('ann', { app, dev: false, onReport: (error) => reports.push(error) });
    return { device, shops: await Promise.all(SPACES.map((space) => device.open(space))) };
  }

  return {
    deploy, openDevice, stage, owners, teams, reports, start, stop, startBackend, connect, copyDatabases,
    status: () => mirrorStatus(owners.mirrored, OPTIONS.name),
    restartPostgres: () => withoutSessions(() => postgres.stop().then(() => postgres.start())),
    backUpDatabases: () => copyDatabases(DATABASES.map((name) => [name, `${name}_backup`])),
    restoreDatabases: () => copyDatabases(DATABASES.map((name) => [`${name}_backup`, name])),
  };
}
