/**
 * `oxbow space import` into a single server. The other ways to run one are in test/servers/ways.
 */
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { memory, server as serverAt } from '@oxbow/sdk/node';
import type { SpaceId } from '@oxbow/sdk/internal';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest';
import {
  giveThrough, importFile, type Give, type Imported, type ImportFlags,
} from '../../../packages/server/src/cli/import/import-file.js';
import { silentLogger } from '../../../packages/server/src/drivers/process/log.js';
import { createServer } from '../../../packages/server/src/host/create-server.js';
import { PageSite } from '../../../packages/server/src/in-page/testing/page-site.js';
import { tripApp } from './trip-app.js';

const TOKEN = 'a-token-for-the-operators-of-this-test';
const WAIT = { timeoutMs: 60_000 };
const app = tripApp();
const folder = mkdtempSync(join(tmpdir(), 'oxbow-import-'));
const adminTokenFile = join(folder, 'token');
let server: ReturnType<typeof createServer> | undefined;
let url = '';
let group: PageSite<typeof app>;

async function serve(version = 1): Promise<void> {
  await server?.close();
  server = createServer({
    app: tripApp(version), data: join(folder, 'data'), port: 0, logger: silentLogger, adminToken: TOKEN,
    auth: { authorize: (user = '') => ({ user, spaces: { '*': 'rw' } }) },
  });
  ({ url } = await server.listen());
}

beforeAll(async () => {
  writeFileSync(adminTokenFile, TOKEN, { mode: 0o600 });
  await serve();
});
beforeEach(async () => void (group = await new PageSite(app).start('group')));
afterEach(() => group.end());
afterAll(async () => {
  await server?.close();
  rmSync(folder, { recursive: true });
});

const give: Give = (...command) => giveThrough({ url, adminTokenFile })(...command);
const deviceOf = (user: string, storage = memory()) => group.device(user, storage, serverAt(url, { token: user }));
const operate = (path: string, method = 'GET') => fetch(
  url.replace('ws:', 'http:').replace('/sync', `/cluster/${path}`), { method, headers: { authorization: `Bearer ${TOKEN}` } });
const namesThere = async () => (await operate('spaces')).text();
const roomsIn = async (space: string) => (await deviceOf('reader')).read([space], (tx) => tx.in(space).room.all(), WAIT);

async function load(text: string, space?: string, flags: ImportFlags = {}, through = give) {
  writeFileSync(join(folder, 'file'), text);
  const imported: Imported[] = [];
  await importFile(join(folder, 'file'), { ...flags, space: space as SpaceId | undefined }, through, (one) => imported.push(one));
  return imported;
}

const rooms = (count: number, guest: unknown = 'ann'): string => Array.from({ length: count }, (_, id) =>
  `${JSON.stringify({ table: 'room', row: { id: `${id}`, guest } })}\n`).join('');

async function groupWith(...spaces: string[]): Promise<string> {
  const ann = await group.device('ann');
  for (const space of spaces) await (await ann.open(space)).mutate.book({ id: 'blue', guest: 'ann' }).until('decided');
  return group.export();
}

it('a group can move into the space of a deleted trial, and its devices bring their pending updates', async () => {
  await load(rooms(1), 'trial');
  await operate('space/delete?name=trial', 'POST');
  const storage = memory();
  const before = await group.device('bob', storage);
  const { mutate } = await before.open('trial');
  const ids = Array.from({ length: 10 }, (_, index) => `room ${index}`);
  for (const id of ids) await mutate.book({ id, guest: 'bob' }).until('decided');
  const text = await group.export();
  before.goOffline();
  await mutate.book({ id: 'pending', guest: 'bob' }).until('saved');
  await before.close({ discard: true });

  await expect(load(text)).rejects.toMatchObject({ code: 'space-deleted' });
  await load(text, undefined, { intoDeleted: true });
  const bob = await deviceOf('bob', storage);
  const trial = await bob.open('trial');
  await bob.sync(WAIT);

  expect(trial.conflicts).toEqual([]);
  expect((await roomsIn('trial')).map(({ id }) => id)).toEqual(['pending', ...ids]);
});

it('a device learns from the server what the primary had decided but not told, and its later updates are done once', async () => {
  const storage = memory();
  const before = await group.device('bob', storage);
  const { mutate } = await before.open('untold');
  await mutate.book({ id: 'red', guest: 'bob' }).until('decided');
  const ann = await (await group.device('ann')).open('untold');
  await ann.mutate.book({ id: 'pink', guest: 'ann' }).until('decided');
  group.isMute = () => true;
  ann.mutate.book({ id: 'blue', guest: 'ann' });
  await expect.poll(async () => (await group.images())[0]?.head.csn).toBe(3);
  for (const id of ['blue', 'green']) mutate.book({ id, guest: 'bob' });
  await expect.poll(async () => (await group.images())[0]?.head.csn).toBe(5);
  const text = await group.export();
  await mutate.book({ id: 'white', guest: 'bob' }).until('saved');
  await before.close({ discard: true });

  await load(text);
  const bob = await (await deviceOf('bob', storage)).open('untold');
  const guests = async () => (await roomsIn('untold')).map(({ id, guest }) => `${id} ${String(guest)}`);
  await expect.poll(guests).toEqual(['blue ann', 'green bob', 'pink ann', 'red bob', 'white bob']);
  expect(await bob.mutate.book({ id: 'black', guest: 'bob' }).until('committed')).toEqual({ kind: 'applied' });
  expect(bob.conflicts).toMatchObject([{ args: { id: 'blue' }, outcome: { code: 'taken' } }]);
  expect(await load(text)).toMatchObject([{ wasThere: true }]);
  expect(await guests()).toHaveLength(6);
});

it('an import that is stopped keeps its space closed, also after a restart, and goes on where it was', async () => {
  const early = await (await deviceOf('early')).open('large');
  const taken: number[] = [];
  const stopping: Give = async (space, command) => {
    const progress = await give(space, command);
    if (command.step === 'take' && taken.push(command.from) === 1) throw new Error('killed');
    return progress;
  };
  await expect(load(rooms(1_100), 'large', {}, stopping)).rejects.toThrow('killed');
  await expect.poll(() => early.health.stalled?.code).toBe('space-importing');
  expect(early.query((tx) => tx.room.all())).toEqual([]);
  await serve();
  const late = await (await deviceOf('late')).open('large');
  await expect.poll(() => late.health.stalled?.code).toBe('space-importing');
  await expect(load(rooms(3), 'large')).rejects.toMatchObject({ code: 'space-exists' });
  await load(rooms(1_100), 'large', {}, stopping);
  expect(taken).toEqual([0, 500, 1_000]);
  expect(await roomsIn('large')).toHaveLength(1_100);
});

it('nothing is imported if one of the spaces has data, or was deleted and the operator has not allowed that', async () => {
  const text = await groupWith('free', 'used');
  await load(rooms(2), 'used');
  await expect(load(text)).rejects.toMatchObject({ code: 'space-exists' });
  await operate('space/delete?name=used', 'POST');
  await expect(load(text)).rejects.toMatchObject({ code: 'space-deleted' });
  expect(await namesThere()).not.toContain('"free"');
  await load(text, undefined, { intoDeleted: true });
  expect(await roomsIn('used')).toEqual([{ id: 'blue', guest: 'ann' }]);
});

it('a mistake in the last row of a file is named before anything is written', async () => {
  const mistakes = [
    ['{"table":"hall","row":{"id":"a"}}', "table 'hall'"], ['{"table":".form","row":{}}', "table '.form'"],
    ['{"table":"room","row":{}}', "no valid key in 'id'"], ['{"table":"stay","row":{"id":"a"}}', 'does not fit the schema'],
  ];
  for (const [line, message] of mistakes) {
    await expect(load(rooms(500) + line, 'wrong')).rejects.toThrow(new RegExp(`^Line 501 .*${message}`));
  }
  expect(await namesThere()).not.toContain('"wrong"');
  await expect(load(rooms(2) + rooms(1), 'twice')).rejects.toThrow('Line 3 has the same key');
  expect((await operate('space/import?name=wrong', 'POST')).status).toBe(400);
});

it('rows keep their types from an export, and get them from the schema if an older version has written the file', async () => {
  const day = new Date(5);
  const stay = { id: 'a', note: day.toISOString(), from: day, until: day, cents: 5n, days: new Set([day]), beds: new Map([['x', 1]]) };
  const room = { id: 'a', guest: [day, day.toISOString(), NaN, undefined, new Map([[1n, new Set([-0])]])] };
  const ann = await deviceOf('ann');
  const { mutate } = await ann.open('typed');
  await Promise.all([mutate.stay(stay).until('decided'), mutate.book(room).until('decided')]);
  const rowsIn = (space: string) => ann.read([space], (tx) => [...tx.in(space).stay.all(), ...tx.in(space).room.all()], WAIT);
  await load(await (await operate('space/rows?name=typed')).text(), 'copied');
  expect(await rowsIn('copied')).toEqual([stay, room]);

  // As commit 4166b556 has written them.
  const iso = '"1970-01-01T00:00:00.005Z"';
  const old = `{"table":"stay","row":{"id":"a","note":${iso},"from":${iso},"until":${iso},"cents":"5","days":[${iso}],"beds":[["x",1]]}}\n` +
    `{"table":"room","row":{"id":"a","guest":${iso}}}\n`;
  await expect(load(old, 'as-dates')).rejects.toThrow(/^Line 2 .*'guest'.*--dates/);
  await load(old, 'as-dates', { dates: 'dates' });
  await load(old, 'as-text', { dates: 'text' });
  expect(await rowsIn('as-dates')).toEqual([stay, { id: 'a', guest: day }]);
  expect(await rowsIn('as-text')).toEqual([stay, { id: 'a', guest: day.toISOString() }]);
});

it('rows of an older app are migrated once, and those of a newer or another app are refused', async () => {
  await expect(load(rooms(1), 'newer', { appVersion: 2 })).rejects.toMatchObject({ code: 'app-older' });
  await expect(give('other' as SpaceId, { step: 'check', id: '0'.repeat(64), app: 'chess', origin: 'exported', from: 0, lines: [] }))
    .rejects.toThrow("of the app 'chess'");
  const text = await groupWith('older');
  await serve(2);
  await load(text);
  await load(rooms(1), 'named', { appVersion: 1 });
  await load(rooms(1, ['ann']), 'present');
  const reader = await new PageSite(tripApp(2)).device('reader', memory(), serverAt(url, { token: 'reader' }));
  const spaces = ['older', 'named', 'present'];
  expect(await reader.read(spaces, (tx) => spaces.map((space) => tx.in(space).room.all()[0]?.guest), WAIT))
    .toEqual([['ann'], ['ann'], ['ann']]);
  await reader.close({ discard: true });
  await serve();
});

it.each([0, 500])('a space whose import was stopped after %i rows cannot be exported until it has ended', async (count) => {
  const space = `half/${count}`;
  const stopping: Give = (name, command) =>
    (command.step === 'take' && command.from === count ? Promise.reject(new Error('killed')) : give(name, command));
  await expect(load(rooms(501), space, {}, stopping)).rejects.toThrow('killed');
  const refused = await operate(`space/rows?name=${space}`);
  expect(refused.status).toBe(409);
  expect(await refused.json()).toMatchObject({ code: 'space-importing' });

  await server?.close();
  server = undefined;
  const to = join(folder, 'half.jsonl');
  const command = join(import.meta.dirname, '../../../node_modules/.bin/oxbow');
  await expect(promisify(execFile)(command, ['space', 'export', space, '--data', join(folder, 'data'), '--to', to]))
    .rejects.toThrow('code: space-importing');
  expect(existsSync(to)).toBe(false);

  await serve();
  await load(rooms(501), space);
  expect((await (await operate(`space/rows?name=${space}`)).text()).trim().split('\n')).toHaveLength(501);
}, 60_000);

it('an import that is repeated after the rollback of a migration is told `app-older`, and is not retried', async () => {
  await serve(2);
  await load(rooms(1, ['ann']), 'rolled-back');
  await serve(1);
  await expect(load(rooms(1, ['ann']), 'rolled-back')).rejects.toMatchObject({ code: 'app-older' });
});
