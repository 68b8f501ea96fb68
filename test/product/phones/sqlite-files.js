/**
 * Files on SQLite, without WebCrypto as in React Native. It adds a file offline, opens the database
 * anew, and prints what it finds before the upload, after it, and with an empty cache.
 */
import { randomBytes } from 'node:crypto';
import { files } from '@oxbow/sdk/files';
import { openReplica, server } from '@oxbow/sdk/node';
import { sqlite } from '@oxbow/sdk/sqlite';
import { openDatabase } from 'library';
import { album as app } from '../../features/files/album-app.js';

const [, , path, url] = process.argv;
const bytes = randomBytes(5 * 2 ** 20 + 1);
delete Object.getPrototypeOf(crypto).subtle;

async function open() {
  const db = await openDatabase(path);
  const replica = await openReplica({
    app, storage: sqlite(db), fallbackToMemory: false, offline: true,
    sync: [server(url, { token: 'dev:ann' })],
  });
  const team = await replica.open('team');
  return { db, replica, team, photos: files(team) };
}

const before = await open();
const id = await before.photos.add(bytes);
await before.replica.close({ discard: true });
before.db.close();

const { db, replica, team, photos } = await open();
const isRight = async () => bytes.equals(Buffer.from(await (await photos.blob(id)).arrayBuffer()));
const records = () => db.prepare("SELECT count(*) AS n FROM oxbow_records WHERE name LIKE '~ffff%'").get().n;
const found = { offline: await isRight(), hasRecords: records() > 0 };
replica.goOnline();
await photos.stored(id);
files(team, { cacheBytes: 0 });
while (records() > 0) await new Promise((resolve) => setTimeout(resolve, 20));
process.stdout.write(JSON.stringify({ ...found, fromServer: await isRight() }));
await replica.close({ discard: true });
