/**
 * A program that starts on intact, outdated and damaged SQLite stores. For each, it prints what the
 * app was shown, and whether the slow hashes ran, for which it changes globalThis to count calls.
 */
import { randomBytes } from 'node:crypto';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { files } from '@oxbow/sdk/files';
import { destroyStorage, memory, openReplica, server } from '@oxbow/sdk/node';
import { sqlite } from '@oxbow/sdk/sqlite';
import { openDatabase } from 'library';
import { album as app } from '../../features/files/album-app.js';

const [, , folder, url] = process.argv;
const [ROWS, NOTES] = [3_000, 'The valve is tight. '.repeat(70)];
const photo = randomBytes(100_000);

async function open(storage, offline = false) {
  const reports = new Set();
  const replica = await openReplica({
    app, storage, offline, dev: false, sync: [server(url, { token: 'dev:ann' })],
    onReport: ({ code }) => code.endsWith('-damaged') && reports.add(code),
  });
  return { replica, reports, team: await replica.open('team') };
}

const office = await open(memory());
await Array.from({ length: ROWS }, (_, n) => office.team.mutate.put({ id: `p${n}`, notes: NOTES })).at(-1).until('decided');
const first = await open(sqlite(await openDatabase(join(folder, 'whole'))));
await first.team.read(() => undefined, { timeoutMs: 120_000 });
await office.team.mutate.put({ id: 'long', notes: 'The pump is dry. '.repeat(1_000) }).until('decided');
await first.team.read(() => undefined, { timeoutMs: 120_000 });
first.replica.goOffline();
const id = await files(first.team).add(photo);
await Promise.all([office.replica.close({ discard: true }), first.replica.close()]);

let [multiplications, hashedBytes] = [0, 0];
const [{ imul }, digest] = [Math, crypto.subtle.digest.bind(crypto.subtle)];
Math.imul = (a, b) => (multiplications++, imul(a, b));
crypto.subtle.digest = (name, bytes) => ((hashedBytes += bytes.length), digest(name, bytes));

async function start(name, ...changes) {
  if (changes.length > 0) copyFileSync(join(folder, 'whole'), join(folder, name));
  const db = await openDatabase(join(folder, name));
  for (const sql of changes) if (db.prepare(sql).run().changes === 0) throw new Error(`no effect: ${sql}`);
  multiplications = hashedBytes = 0;
  const { replica, reports, team } = await open(sqlite(db), true);
  const rows = team.query((tx) => tx.page.all().length);
  const hashesRows = multiplications > ROWS * NOTES.length / 20;
  const bytes = await files(team).bytes(id, { timeoutMs: 0 }).then((read) => photo.equals(read), ({ code }) => code);
  const seen = { rows, hashesRows, photo: bytes, hashesPhoto: hashedBytes >= photo.length, reports: [...reports] };
  if (rows === 0) {
    replica.goOnline();
    seen.repaired = await team.read((tx) => tx.page.all().filter(({ notes }) => notes === NOTES).length, { timeoutMs: 120_000 });
  }
  await replica.close();
  return seen;
}

/** Zeroes one of SQLite's own pages, in a store with an unsent update. */
async function startOnBrokenFile() {
  const before = await open(sqlite(await openDatabase(join(folder, 'whole'))), true);
  before.team.mutate.put({ id: 'unsent' });
  await before.replica.close();
  const bytes = readFileSync(join(folder, 'whole'));
  // A page in the middle of a long value begins with the number of the next one, counted from 1.
  let at = 0;
  while (bytes.readUInt32BE(at) !== at / 4_096 + 2 || !bytes.subarray(at, at + 4_096).includes(NOTES)) at += 4_096;
  bytes.fill(0, at, at + 4_096);
  for (const name of ['broken', 'destroyed']) writeFileSync(join(folder, name), bytes);
  const storage = sqlite(await openDatabase(join(folder, 'destroyed')));
  const { replica, reports, team } = await open(sqlite(await openDatabase(join(folder, 'broken'))));
  await team.pending()[0].receipt.until('decided');
  const seen = { rows: team.query((tx) => tx.page.all().length), reports: [...reports], storage: replica.health.storage.status };
  return { ...seen, destroyed: await destroyStorage(storage).catch(({ code }) => code) };
}

const changeOne = (where, content) => `UPDATE oxbow_records SET content = ${content} WHERE rowid =
  (SELECT max(rowid) FROM oxbow_records WHERE length(content) > 10000 AND part = 0 AND ${where})`;
const ROW = changeOne("collection = 'pages'", "replace(content, 'tight', 'light')");
const NO_SUMS = "DELETE FROM oxbow_records WHERE collection LIKE '% sums'";

process.stdout.write(JSON.stringify({
  intact: await start('whole'),
  withoutSums: [await start('old', NO_SUMS), await start('old')],
  wrongSums: [await start('stale', "UPDATE oxbow_records SET content = '1 2 3' WHERE collection LIKE '% sums'"), await start('stale')],
  row: await start('row', ROW),
  rowWithoutSums: await start('old-row', NO_SUMS, ROW),
  firstLine: await start('line', changeOne("collection = 'pages'", `replace(content, '["page"', '["cage"')`)),
  commit: await start('commit', changeOne("collection = 'entries' AND content LIKE '%pump is%'", "replace(content, 'dry', 'wet')")),
  photo: await start('photo', changeOne("name LIKE '~ffffpiece%'", "replace(content, 'A', 'B')")),
  file: await startOnBrokenFile(),
}), () => process.exit());
