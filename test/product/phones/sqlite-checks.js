/**
 * A program that runs the storage laws, and what else must hold on SQLite, with one library. It
 * prints a list of failures.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { sqlite } from '@oxbow/sdk/sqlite';
import { lawsFor } from '@oxbow/sdk/storage';
import { openDatabase } from 'library';
import { connectionTo } from '../../../packages/sdk/src/drivers/sqlite/connection.js';
import {
  closed, openStore, put, read, refused, remove, result, value, write,
} from '../../../packages/sdk/src/drivers/laws/storage-laws.js';

const [, , folder, journal] = process.argv;
const query = (db, sql) => connectionTo(db).query(sql);

async function database(place) {
  const db = await openDatabase(join(folder, place));
  await query(db, `PRAGMA journal_mode = ${journal}`);
  return db;
}

const databases = new Map();
function shared(place) {
  if (!databases.has(place)) databases.set(place, database(place));
  return databases.get(place);
}

const bench = {
  kind: 'sqlite',
  storage: (place) => ({
    open: (done) => void shared(place).then((db) => sqlite(db).open(done)),
    destroy: (done) => void shared(place).then((db) => sqlite(db).destroy(done)),
  }),
  async writtenByNewerCode(place) {
    await closed(await openStore(bench.storage(place)));
    await query(await shared(place), 'UPDATE oxbow_format SET format = 999');
  },
};

const isOnDisk = (place, text) => readdirSync(folder).filter((file) => file.startsWith(place))
  .some((file) => readFileSync(join(folder, file)).includes(text));

const checks = {
  ...Object.fromEntries(lawsFor(bench).map((law) => [law.name, () => law.run(bench)])),

  async 'another connection is refused while the store is open, and can read afterwards'() {
    const store = await openStore(bench.storage('locked'));
    const other = await openDatabase(join(folder, 'locked'));
    await refused('store-in-use', result((done) => sqlite(other).open(done)));
    await write(store, [put('meta', 'a', '1')]);
    await closed(store);
    assert.equal((await query(other, 'SELECT * FROM oxbow_records')).length, 1);
  },

  async 'a write that does not fit leaves nothing behind, and the store goes on'() {
    const store = await openStore(bench.storage('full'));
    await write(store, [put('meta', 'a', 'old')]);
    await query(await shared('full'), 'PRAGMA max_page_count = 50');
    const ops = [put('meta', 'a', 'new'), put('pages', 'p', 'x'.repeat(1_000_000))];
    await refused('store-full', result((done) => store.write(ops, done)));
    assert.deepEqual(await read(store, 'meta'), [['a', 'old']]);
    await query(await shared('full'), 'PRAGMA max_page_count = 5000');
    await write(store, ops);
    await closed(store);
  },

  async 'a database that refuses writes for a while loses nothing, and the store goes on'() {
    const store = await openStore(bench.storage('refusing'));
    await write(store, [put('meta', 'a', 'old')]);
    await query(await shared('refusing'), 'PRAGMA query_only = ON');
    await refused('store-failed', result((done) => store.write([put('meta', 'a', 'new')], done)));
    await query(await shared('refusing'), 'PRAGMA query_only = OFF');
    await write(store, [put('meta', 'b', 'later')]);
    assert.deepEqual(await read(store, 'meta'), [['a', 'old'], ['b', 'later']]);
    await closed(store);
  },

  async 'no file has the text of a destroyed store'() {
    const store = await openStore(bench.storage('erased'));
    await write(store, [put('pages', 'p', 'secret'.repeat(5_000)), put('pages', 'q', 'secret')]);
    await write(store, [remove('pages', 'p')]);
    await closed(store);
    // With a write-ahead log, closing a file in this process would free SQLite's locks on it.
    if (journal !== 'WAL') assert.ok(isOnDisk('erased', 'secret'));
    await value(result((done) => bench.storage('erased').destroy(done)));
    assert.ok(!isOnDisk('erased', 'secret'));
  },

  async 'a file that is no database is reported, and left as it is'() {
    writeFileSync(join(folder, 'letter'), 'Dear Ann. '.repeat(100));
    const storage = sqlite(await openDatabase(join(folder, 'letter')));
    const error = await refused('store-damaged', result((done) => storage.open(done)));
    assert.match(error.message, /not a database.*delete its file/);
    assert.equal(readFileSync(join(folder, 'letter'), 'utf8'), 'Dear Ann. '.repeat(100));
  },

  async 'a connection whose rows have an unknown form is refused before it takes a write'() {
    const connection = connectionTo(await database('wrapped'));
    const storage = sqlite({
      getAllAsync: async (sql, values) => (await connection.query(sql, values)).map((row) => ({ row })),
      runAsync: () => assert.fail('nothing may be written'),
    });
    const error = await refused('store-unavailable', result((done) => storage.open(done)));
    assert.match(error.message, /default options/);
  },

  async "an object of Expo is never collected, which would end the next login's connection"() {
    const db = new WeakRef({ getAllAsync: assert.fail, runAsync: assert.fail });
    sqlite(db.deref());
    await setImmediate();
    globalThis.gc();
    assert.ok(db.deref());
  },

  async 'a checksum that is confirmed too late neither outlives its record nor vouches for the next'() {
    const store = await openStore(bench.storage('sums'));
    await write(store, ['gone', 'replaced'].map((key) => put('pages', key, 'x'.repeat(10_000))));
    const pairs = await read(store, 'pages');
    await write(store, [remove('pages', 'gone'), put('pages', 'replaced', 'y'.repeat(10_000))]);
    for (const { check } of pairs) check.confirm();
    await setImmediate();
    assert.deepEqual((await read(store, 'pages')).map(({ check }) => check.isIntact), [false]);
    await closed(store);
    assert.deepEqual(await query(await shared('sums'), "SELECT * FROM oxbow_records WHERE name = 'gone'"), []);
  },

  async 'a promise of a database is refused with the cure'() {
    assert.throws(() => sqlite(database('promised')), { code: 'bad-argument', message: /await it/ });
  },
};

const failures = [];
for (const [name, check] of Object.entries(checks)) {
  await check().catch((error) => failures.push(`${name}: ${error.message}`));
}
process.stdout.write(JSON.stringify({ checks: Object.keys(checks).length, failures }));
