/**
 * The part of `npm run fixtures` that uses office-app.ts: files, jobs, locks, a feed and rights
 * from rows, in a data directory and in PostgreSQL. It needs PostgreSQL.
 */
import 'fake-indexeddb/auto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { enqueue, feed, lead, work, type Job } from '@oxbow/sdk/backend';
import { files } from '@oxbow/sdk/files';
import { file, indexedDb, memory, openReplica, server } from '@oxbow/sdk/node';
import { PostgresServer } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { accounts } from './accounts-app.js';
import { ACCOUNTS_SERVER } from './accounts-servers.js';
import { dumpOf } from './dump.js';
import {
  DAY, FEED, JOBS, LEASE_MS, leaveWaiting, NOTES, photoOf, signIn, SITE,
  type Office, type OfficeFacts, type StoredFacts,
} from './office.js';
import { OFFICE_SERVER, runSqliteDevice } from './office-servers.js';
import { packFolder } from './packed-folder.js';
import { fill } from './payments.js';
import { oxbow, startNode, startOnDatabase } from './servers.js';
import { readDatabase } from './stored-database.js';

/** `folder` is for temporary files. */
export async function writeOffice(folder: string, into: string): Promise<void> {
  const facts: StoredFacts = {
    node: await writeNode(join(folder, 'office'), into),
    postgres: await writePostgres(join(folder, 'postgres'), into),
  };
  writeFileSync(join(into, 'office.json'), `${JSON.stringify(facts, null, 1)}\n`);
}

/** One server, its backup with the files, and three devices whose photos it has not seen. */
async function writeNode(folder: string, into: string): Promise<OfficeFacts> {
  const [data, devices, backup] = [join(folder, 'node'), join(folder, 'devices'), join(folder, 'backup')];
  for (const path of [devices, backup]) mkdirSync(path, { recursive: true });
  const node = await startNode(data, {}, undefined, OFFICE_SERVER);
  const facts = await fillOffice(node.urls, true);

  await leaveWaiting(await signIn(node.urls, 'ann', { storage: file(join(devices, 'ann')) }), 'ann');
  await leaveWaiting(await signIn(node.urls, 'bob', { storage: indexedDb('office') }), 'bob');
  const names = (await indexedDB.databases()).map(({ name = '' }) => name).filter((name) => !name.startsWith('lock:'));
  writeFileSync(join(devices, 'bob.json'), JSON.stringify(await Promise.all(names.map(readDatabase))));
  await runSqliteDevice('leave', join(devices, 'cem.db'), node.urls[0]);
  packFolder(devices, join(into, 'office-devices.gz'));

  await node.close();
  packFolder(data, join(into, 'office-node.gz'));
  await oxbow('backup', '--data', data, '--to', join(backup, 'office.backup'), '--files', join(backup, 'files'));
  await oxbow('space', 'export', NOTES, '--data', data, '--to', join(backup, 'notes.jsonl'));
  packFolder(backup, join(into, 'office-backup.gz'));
  return facts;
}

/** A dump with the schemas `office` and `accounts`, and a device with an update that waits. */
async function writePostgres(folder: string, into: string): Promise<OfficeFacts> {
  const postgres = await PostgresServer.start();
  try {
    const node = await startOnDatabase(postgres.url, 'office', OFFICE_SERVER);
    const facts = await fillOffice(node.urls, false);
    const ann = await signIn(node.urls, 'ann', { storage: file(join(folder, 'ann')) });
    const notes = await ann.open(NOTES);
    await notes.read(() => undefined);
    ann.goOffline();
    await notes.mutate.write({ id: 'ann', photo: null, day: DAY }).until('saved');
    for (const one of [ann, node]) await one.close({ discard: true });

    const bankNode = await startOnDatabase(postgres.url, 'accounts', ACCOUNTS_SERVER);
    const bank = await openReplica({
      app: accounts, storage: memory(), sync: [server(bankNode.urls, { token: 'dev:ann' })],
    });
    writeFileSync(join(folder, 'earned-at'), String(await fill(bank)));
    for (const one of [bank, bankNode]) await one.close({ discard: true });

    writeFileSync(join(folder, 'dump.sql'), dumpOf(postgres.url));
    packFolder(folder, join(into, 'postgres.gz'));
    return facts;
  } finally {
    await postgres.close();
  }
}

/** Without S3, a server on PostgreSQL takes no files. */
async function fillOffice(urls: readonly string[], hasFiles: boolean): Promise<OfficeFacts> {
  const backend = await signIn(urls, 'backend');
  await backend.transact([SITE], { id: 'found' }, (tx) => {
    for (const id of ['ann', 'bob', 'cem', 'eve']) tx.in(SITE).member.put({ id, right: 'rw' });
    tx.in(SITE).member.put({ id: 'dan', right: 'r' });
  });
  await backend.transact([SITE], { id: 'dismiss' }, (tx) => tx.in(SITE).member.delete('eve'));

  const ann = await signIn(urls, 'ann');
  const notes = await ann.open(NOTES);
  const photo = hasFiles ? await files(notes).add(photoOf('stored')) : null;
  await notes.mutate.write({ id: 'stored', photo, day: DAY }).until('decided');
  if (photo !== null) await files(notes).stored(photo);
  const feedCsn = await followUpTo(backend, await notes.read(() => notes.summary().csn));
  await notes.mutate.write({ id: 'unfed', photo: null, day: DAY }).until('decided');

  await failOnce(backend, 'given-up', 1);
  await failOnce(backend, 'tried', 20);
  await notes.mutate.mail({ to: 'waiting' }).until('decided');
  await ann.close({ discard: true });
  const jobKeys = await (await backend.open(JOBS)).read((tx) =>
    // reason: each job of this app has these arguments.
    Object.fromEntries(tx.oxbowJobArgs.all().map(({ key, args }) => [(args as { to: string }).to, key])));

  // The backend ends while it holds the lock, so its ticket stays.
  const locks = await backend.open('locks');
  const lockToken = await new Promise<number>((held, failed) => {
    lead(locks, 'billing', { leaseMs: LEASE_MS, label: 'released' }, ({ token }) => {
      held(token);
      return new Promise(() => undefined);
    }).catch(failed);
  });
  backend.goOffline();
  await backend.close({ discard: true });
  return { jobKeys, lockToken, feedCsn };
}

/** Runs the feed until it has got this commit. Returns the number of its last commit. */
async function followUpTo(backend: Office, csn: number): Promise<number> {
  const stop = new AbortController();
  let last = 0;
  await feed(backend, { ...FEED, signal: stop.signal }, (change) => {
    last = change.csn;
    if (last >= csn) stop.abort();
  });
  return last;
}

/** Adds a job, and lets its first attempt fail. */
async function failOnce(backend: Office, to: string, attempts: number): Promise<void> {
  await backend.transact([JOBS], { id: to }, (tx) => enqueue(tx.in(JOBS), 'mail', { to }));
  const stop = new AbortController();
  const mail = (_args: unknown, { attempt }: Job): never => {
    stop.abort();
    throw new Error(`Attempt ${attempt} has found no mail server.`);
  };
  await work(await backend.open(JOBS), { mail }, { attempts, leaseMs: LEASE_MS, signal: stop.signal });
}
