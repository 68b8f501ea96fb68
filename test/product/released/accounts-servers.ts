/** What tests and `npm run fixtures` need for servers with accounts-app.ts. All keep the past. */
import { join } from 'node:path';
import { build } from 'esbuild';
import { openLmdbStore, partitionsIn, StateFile } from '../../../packages/server/src/store/lmdb/state-file.js';
import type { ServerOptions } from '../../../packages/server/src/index.js';
import type { TransactionRecord } from '../../../packages/server/src/transactions/log-records.js';
import { accounts } from './accounts-app.js';
import type { Program } from './builds.js';

/** Longer than anybody will run these tests, so that the stored past does not end. */
export const HISTORY_DAYS = 36_500;

export const ACCOUNTS_SERVER: Pick<ServerOptions, 'app' | 'limits'> = {
  app: accounts, limits: { historyMs: HISTORY_DAYS * 86_400_000 },
};

/** The times of one folder, in `accounts.json`. */
export interface Times {
  /** When all was written. Ids of `transact` and certificates of peers end some days later. */
  readonly writtenAt: number;
  /** For the data of each server: a time at which only `EARNED` was committed. */
  readonly earnedAt: Readonly<Record<'node' | 'partitions' | 'dividing' | 'processes', number>>;
}

/** Builds the app into `folder`, for the command `oxbow`. Returns the path of the module. */
export async function bundledAccounts(folder: string): Promise<string> {
  const outfile = join(folder, 'accounts-app.mjs');
  await build({
    entryPoints: [join(import.meta.dirname, 'accounts-app.ts')], outfile,
    bundle: true, platform: 'node', format: 'esm', conditions: ['oxbow-source'],
  });
  return outfile;
}

export const todaysProgram = async (folder: string): Promise<Program> =>
  ({ command: 'packages/server/bin/oxbow.js', app: await bundledAccounts(folder) });

/** The spaces that wait for the decision of another group, in the state of a stopped node. */
export async function heldSpaces(data: string): Promise<string[]> {
  const partitions = new StateFile({ kind: 'partitions', path: partitionsIn(data) });
  const stores = [
    openLmdbStore({ path: join(data, 'state') }),
    ...(await partitions.stored()).map((group) => partitions.store(group)),
  ];
  const records = await Promise.all(stores.map((store) => new Promise<readonly TransactionRecord[]>((resolve, reject) =>
    store.unsettled((found, error) => (found === undefined ? reject(error) : resolve(found))))));
  for (const store of stores) await new Promise<void>((done) => store.close(done));
  await new Promise<void>((done) => partitions.close(done));
  return records.flat().flatMap((record) => (record.word === 'prepared' ? [record.space] : [])).sort();
}
