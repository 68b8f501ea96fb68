/** Finds out whether the engine can run on a database, without touching the schema of the URL. */
import { randomBytes } from 'node:crypto';
import { tryLaws, type Verdict } from '../laws/laws.js';
import { Connection } from './connection.js';
import { probe, quoted, type Probes } from './schema.js';
import { SqlDatabase } from './sql-database.js';
import type { DatabaseUrl } from './url.js';

export interface DatabaseReport {
  /** What `version()` says. */
  readonly version: string;
  /** The default isolation level. */
  readonly isolation: string;
  readonly probes: Probes;
  /** Sentences about what the laws cannot show, and an operator should know. */
  readonly warnings: readonly string[];
  readonly verdicts: readonly Verdict[];
}

export interface CheckOptions {
  readonly onVerdict?: ((verdict: Verdict) => void) | undefined;
  /** Ends the check after the present law. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Runs the laws in a scratch schema, which it drops afterwards. So the user needs the right to
 * create schemas. Errors: `database-…`.
 */
export async function checkDatabase(
  url: DatabaseUrl, { onVerdict, signal }: CheckOptions = {},
): Promise<DatabaseReport> {
  const found = await Connection.using(url, describe);
  const scratch = { ...url, schema: `oxbow_check_${randomBytes(6).toString('hex')}` };
  const nodes: SqlDatabase[] = [];
  const open = async (): Promise<SqlDatabase> => {
    const node = await SqlDatabase.open(scratch);
    nodes.push(node);
    return node;
  };
  const verdicts: Verdict[] = [];
  try {
    for await (const verdict of tryLaws([await open(), await open(), await open()])) {
      verdicts.push(verdict);
      onVerdict?.(verdict);
      signal?.throwIfAborted();
    }
  } finally {
    await Promise.all(nodes.map((node) => new Promise<void>((done) => node.close(done))));
    await Connection.using(url, (connection) =>
      connection.query(`drop schema if exists ${quoted(scratch.schema)} cascade`));
  }
  return { ...found, verdicts };
}

async function describe(connection: Connection): Promise<Omit<DatabaseReport, 'verdicts'>> {
  const [found] = await connection.query<Record<'version' | 'isolation' | 'fsync', string | null>>(
    `select version() as version, current_setting('transaction_isolation') as isolation,
      current_setting('fsync', true) as fsync`);
  const probes = await probe(connection);
  const warnings: string[] = [];
  if (!probes.hasTimelines) {
    warnings.push('The database does not tell its timeline, so a failover that loses commits may ' +
      'go unnoticed. Run `oxbow accept` after one.');
  }
  if (found?.fsync === 'off') {
    warnings.push('fsync is off, so a power failure can destroy the database. Switch it on.');
  }
  return { version: found?.version ?? '', isolation: found?.isolation ?? '', probes, warnings };
}
