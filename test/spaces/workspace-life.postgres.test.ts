/** Erasing workspaces and users on a database. workspace-life.test.ts has the other cases. */
import { eraseUser } from '@oxbow/sdk/backend';
import { expect, onTestFinished, test } from 'vitest';
import { query } from '../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { SharedPostgres } from '../../packages/server/src/engine/postgres/testing/shared-postgres.js';
import { endOf, PATIENT, roles, startSite } from './workspace-site.js';

/** Which of these texts are in any table of the server, as text or as bytes. */
async function textsInTables(url: string, texts: readonly string[]): Promise<string[]> {
  const tables = await query(url, "select tablename from pg_tables where schemaname = 'oxbow'");
  let all = '';
  for (const { tablename } of tables) all += JSON.stringify(await query(url, `select t::text from oxbow."${String(tablename)}" t`));
  return texts.filter((text) => all.includes(text) || all.includes(Buffer.from(text).toString('hex')));
}

test('a deleted workspace and an erased user are in no table of the database', async () => {
  const database = await SharedPostgres.join();
  onTestFinished(() => database.close());
  const site = await startSite(() => ({ engine: database.url }));
  site.maintain();
  const [ann, bob] = [await site.person('ann'), await site.person('bob')];
  const [party, trip] = [await ann.found('Party'), await ann.found('Trip')];
  for (const id of [party, trip]) await bob.accept(await ann.invite(id, 'viewer'));
  await bob.found('Diary');
  const texts = ['Note of Party', 'File of Party', 'Name of bob', 'Note of Diary', 'File of Diary', 'File of Trip'];
  expect(await textsInTables(database.url, texts)).toEqual(texts);

  expect(await endOf(bob.home.mutate.leaveWorkspace({ workspace: trip }))).toBe('applied');
  expect(await endOf(ann.home.mutate.deleteWorkspace({ workspace: party }))).toBe('applied');
  await expect.poll(bob.notices, PATIENT).toEqual([{ reason: 'deleted', name: 'Party' }]);
  await eraseUser(site.backend, 'bob', { ...site.access, roles });
  await expect.poll(() => textsInTables(database.url, texts), PATIENT).toEqual(['File of Trip']);
});
