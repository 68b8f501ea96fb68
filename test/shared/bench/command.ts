/**
 * `npm run bench -- command` measures the processor time of a Node command that opens a store of
 * 100 rows, writes one more and exits. The programs take turns, with a new process for each sample.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { fetchedPackages } from '../../product/install/fetched-packages.js';
import { median } from './statistics.js';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const STORED_ROWS = 100;

/** Each program gets a folder and a number of rows to write. */
const PRELUDE = `
  const [, folder, count] = process.argv;
  const rows = Array.from({ length: count }, () => ({ id: String(Math.random()), title: 'Buy milk' }));
  process.on('exit', () => console.log(JSON.stringify(process.cpuUsage())));
`;

const OXBOW = `
  import { defineApp, file, mutation, openReplica, table, unchecked } from '@oxbow/sdk/node';
  const add = mutation({ args: unchecked(), apply: (tx, task) => tx.task.put(task) });
  const tables = { task: table()({ key: 'id' }) };
  const app = defineApp({ name: 'tasks', version: 1, tables, mutations: { add } });
  const replica = await openReplica({ app, storage: file(folder) });
  const team = await replica.open('team');
  for (const row of rows) team.mutate.add(row);
  await replica.close();
`;

const POUCHDB = `
  import PouchDB from 'pouchdb-node';
  const db = new PouchDB(folder);
  await db.bulkDocs(rows.map(({ id, title }) => ({ _id: id, title })));
  await db.close();
`;

interface Program {
  readonly code: string;
  /** A program that is passed as text imports the packages of the folder in which it runs. */
  readonly cwd: string;
}

export async function measureCommand(
  { isQuick, before }: { readonly isQuick: boolean; readonly before?: string | undefined },
): Promise<Record<string, number>> {
  const modules = fetchedPackages(join(root, '.tmp/bench/pouchdb-node'), { 'pouchdb-node': '9.0.0' });
  const programs = Object.entries<Program>({
    node: { code: '', cwd: root },
    oxbow: { code: OXBOW, cwd: root },
    pouchdb: { code: POUCHDB, cwd: dirname(modules) },
    ...before && { before: { code: OXBOW, cwd: before } },
  });
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-command-'));
  async function run([name, { code, cwd }]: [string, Program], rows: number): Promise<number> {
    const args = ['--input-type=module', '-e', PRELUDE + code, join(folder, name), String(rows)];
    // No variables, because Node reads the certificates of `NODE_EXTRA_CA_CERTS` at each start.
    const { stdout } = await promisify(execFile)(process.execPath, args, { cwd, env: {} });
    const { user, system } = JSON.parse(stdout) as NodeJS.CpuUsage;
    return (user + system) / 1_000;
  }
  const samples: Record<string, number[]> = {};
  try {
    for (const program of programs) await run(program, STORED_ROWS);
    for (let round = 0; round < (isQuick ? 1 : 15); round++) {
      for (const program of programs) (samples[program[0]] ??= []).push(await run(program, 1));
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
  return Object.fromEntries(Object.entries(samples).map(([name, all]) => [`${name}.cpu_ms`, median(all)]));
}
