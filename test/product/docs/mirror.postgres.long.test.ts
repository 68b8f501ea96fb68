/** Runs the commands and files of docs/backend/mirror.md as printed, and `oxbow mirror init`. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text as textOf } from 'node:stream/consumers';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { mirrorStatus } from '@oxbow/sdk/mirror';
import { memory, openReplica, server, type App } from '@oxbow/sdk/node';
import type { AnyTables } from '@oxbow/sdk/internal';
import { transformSync } from 'esbuild';
import pg from 'pg';
import { afterAll, beforeAll, expect, test, type TestContext } from 'vitest';
import { PostgresServer, query } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { Nodes } from '../../servers/cluster/nodes.js';
import { newFolder, oxbow, tokenFor } from '../../features/mirror/site.js';

/** The guide and its reference, with each shell command on one line. */
const page = ['backend/mirror', 'reference/mirror']
  .map((name) => readFileSync(new URL(`../../../docs/${name}.md`, import.meta.url), 'utf8')).join('')
  .replaceAll(/\\\n +/g, '');
const START = 'Sync an existing table to devices';
const sectionOf = (title: string): string => page.split(/^## /m).find((text) => text.startsWith(`${title}\n`)) ?? '';
const filesIn = (text: string): Record<string, string> => Object.fromEntries(
  [...text.matchAll(/```\w+\n(?:\/\/|--) ([\w.]+)\n([\s\S]*?)```/g)].map(([, name = '', code = '']) => [name, code]));

/** Removes what Prettier may change: white space, and commas before a closing brace. */
const withoutLayout = (code: string): string => code.replaceAll(/\s/g, '').replaceAll(',}', '}').replace(/,$/, '');

const FILE_HEADER = /^(?:\/\/|--) mirror[\w-]*\.(?:ts|sql)\n/m;

const top = newFolder();
let postgres: PostgresServer;
beforeAll(async () => {
  postgres = await PostgresServer.start();
});
afterAll(async () => {
  await postgres.close();
  rmSync(top, { recursive: true });
});

/** Writes the files into a new folder. */
function project(name: string, files: Record<string, string>) {
  const cwd = join(top, name);
  mkdirSync(cwd);
  for (const [file, code] of Object.entries({ ...files, 'package.json': '{"type":"module"}' })) {
    writeFileSync(join(cwd, file), code);
    if (file.endsWith('.ts')) writeFileSync(join(cwd, file.replace(/ts$/, 'js')), transformSync(code, { loader: 'ts' }).code);
  }
  const run = async (file: string, env = {}) => (await promisify(execFile)(process.execPath, [file], { cwd, env })).stdout;
  return { cwd, run };
}

/** Starts a server for app.js, and backend.js. Returns what a reader of the space sees. */
async function serve({ onTestFinished }: TestContext, cwd: string, rights: object, env: NodeJS.ProcessEnv) {
  const nodes = await Nodes.start({
    folder: cwd, app: join(cwd, 'app.js'), count: 1, isAlone: true, auth: ['--jwt-secret-file', join(top, 'secret')],
  });
  onTestFinished(() => nodes.stop());
  const token = await tokenFor('backend', rights);
  const startBackend = () => {
    const started = spawn(process.execPath, ['backend.js'], {
      cwd, stdio: 'inherit', env: { ...env, OXBOW_URL: nodes.url(0), OXBOW_TOKEN: token },
    });
    onTestFinished(() => void started.kill('SIGKILL'));
    return started;
  };
  const backend = startBackend();
  // reason: the page's module exports an app.
  const { default: app } = await import(pathToFileURL(join(cwd, 'app.js')).href) as { default: App<AnyTables, object> };
  const sync = [server(nodes.url(0), { token: await tokenFor('reader', { '*': 'r' }) })];
  const replica = await openReplica({ app, storage: memory(), sync });
  onTestFinished(() => replica.close({ discard: true }));
  const rows = async (space: string, table: string) =>
    (await replica.open(space)).read((tx) => tx[table]?.all(), { timeoutMs: 60_000 });
  return { url: nodes.url(0), rows, backend, startBackend, app };
}

test.concurrent('three commands and two short files bring the rows of a database to a device', async (context) => {
  const url = await postgres.createDatabase();
  await query(url, "create table products (id serial primary key, name text, cost int default 7); insert into products (name) values ('Saw')");
  const section = sectionOf(START);
  const files = filesIn(section);
  const commands = [...section.matchAll(/^oxbow (.*) ([>|]) (.*)$/gm)];
  context.expect(commands.length + Object.values(files).join('').split('\n').filter(Boolean).length).toBeLessThanOrEqual(23);
  for (const [, args = '', sign, target = ''] of commands) {
    const printed = await oxbow(...args.split(' ').map((arg) => (arg === '"$DATABASE_URL"' ? url : arg)));
    if (sign === '>') files[target] = printed;
    else await query(url, printed);
  }
  const { cwd } = project('start', files);
  const { rows } = await serve(context, cwd, { catalogue: 'rw', 'feeds/mirror-main': 'all' }, { DATABASE_URL: url });
  await context.expect.poll(() => rows('catalogue', 'products')).toEqual([{ id: 1, name: 'Saw' }]);
});

test.concurrent('the shop takes an order offline, books it, and has a price changed by a request', async (context) => {
  const { expect, onTestFinished } = context;
  const url = await postgres.createDatabase();
  const section = readFileSync(new URL('../../../docs/examples/mirror.md', import.meta.url), 'utf8');
  const files = filesIn(section);
  const { cwd, run } = project('shop', files);
  await query(url, `${files['shop.sql']} insert into products values (7, 1, 'Saw', 900); insert into stock values (7, 1, 3)`);
  await query(url, await run('migration.js'));
  const erp = createServer((request, response) => void textOf(request)
    .then((cents) => query(url, 'update products set cents = $1 where id = $2', [cents, request.url?.split('/')[2]]))
    .then(() => response.end())).listen(0, '127.0.0.1');
  await once(erp, 'listening');
  onTestFinished(() => void erp.close());
  const { rows, backend, url: OXBOW_URL } = await serve(
    context, cwd, { 'shop/*': 'all', 'jobs/erp': 'all', 'feeds/*': 'all' },
    // reason: the server listens on a port.
    { DATABASE_URL: url, ERP_URL: `http://127.0.0.1:${(erp.address() as AddressInfo).port}` });
  await expect.poll(() => rows('shop/1', 'stock')).toHaveLength(1);

  const printed = await run('device.js', { OXBOW_URL, OXBOW_TOKEN: await tokenFor('ann', { 'shop/1': 'rw', 'jobs/erp': 'w' }) });
  expect(printed).toBe(/```\n\n```\n([^`]*)```/.exec(section)?.[1]);
  await expect.poll(() => query(url, 'select * from orders')).toMatchObject([{ product_id: 7, amount: 2, oxbow_space: 'shop/1' }]);
  await expect.poll(() => rows('shop/1', 'request')).toMatchObject([{ state: 'done' }]);
  await expect.poll(() => rows('shop/1', 'product')).toMatchObject([{ cents: 950 }]);
  await expect.poll(() => query(url, 'select oxbow_space, state from price_requests')).toEqual([{ oxbow_space: 'shop/1', state: 'done' }]);
  await query(url, 'update stock set count = count - 2; insert into bookings select id, 1 from orders');
  await expect.poll(() => rows('shop/1', 'booking')).toHaveLength(1);
  expect(await rows('shop/1', 'stock')).toEqual([{ product: 7, count: 1 }]);

  const pool = new pg.Pool({ connectionString: url });
  const status = await mirrorStatus(pool, 'erp').finally(() => pool.end());
  expect(status.failures).toEqual([]);
  for (const field of Object.keys(status)) expect(sectionOf('The status of the mirror')).toContain(`\`${field}\``);
  backend.kill('SIGKILL');
  await query(url, /^drop schema .*/m.exec(page)?.[0] ?? '');
  expect(await query(url, 'select from pg_trigger where not tgisinternal')).toEqual([]);
});

test.concurrent('a release of the shop’s feed keeps the team’s values, and copies the edits that it has missed', async (context) => {
  const { expect, onTestFinished } = context;
  const url = await postgres.createDatabase();
  const files = filesIn(readFileSync(new URL('../../../docs/examples/mirror.md', import.meta.url), 'utf8'));
  const { cwd, run } = project('release', files);
  await query(url, files['shop.sql'] ?? '');
  await query(url, await run('migration.js'));
  const shop = await serve(context, cwd, { '*': 'all' }, { DATABASE_URL: url });
  const sync = [server(shop.url, { token: await tokenFor('writer', { '*': 'all' }) })];
  const writer = await openReplica({ app: shop.app, storage: memory(), sync });
  onTestFinished(() => writer.close({ discard: true }));
  const put = (id: string, state: string) =>
    writer.transact(['shop/1'], { id: id + state }, (tx) =>
      tx.in('shop/1')['request']?.put({ id, product: 7, cents: 950, state }));
  const copies = () => query(url, 'select * from price_requests order by id');
  const [first = '', second = '', third = ''] = [1, 2, 3].map((n) => `00000000-0000-4000-8000-00000000000${n}`);
  for (const id of [first, second, third]) await put(id, 'open');
  await expect.poll(copies).toHaveLength(3);

  shop.backend.kill('SIGKILL');
  await once(shop.backend, 'exit');
  await query(url, 'alter table price_requests add cents int');
  await query(url, "update price_requests set state = 'checked', cents = 1 where id = $1", [first]);
  await put(third, 'refused');
  // The release treats `cents` like `state`, and its revision makes the feed send all rows.
  const release = (files['backend.ts'] ?? '')
    .replace("name: 'requests'", "$&, revision: '2'")
    .replace('{ state: row.state', '$&, cents: row.cents')
    .replace('id, state,', '$& cents,')
    .replace('$3, $4)\n', () => '$3, $5, $4)\n')
    .replace('row.state, values', '$&, row.cents')
    .replace(/state = case.*?end,/s, (clause) => clause + clause.replaceAll('state', 'cents'));
  writeFileSync(join(cwd, 'backend.js'), transformSync(release, { loader: 'ts' }).code);
  shop.startBackend();
  const received = { cents: 950 };
  await expect.poll(copies, { timeout: 60_000 }).toMatchObject([
    { state: 'checked', cents: 1, received }, { state: 'open', received }, { state: 'refused', received },
  ]);
  await query(url, filesIn(sectionOf('Copy another field with the feed'))['backfill.sql'] ?? '');
  expect(await copies()).toMatchObject([{ cents: 1 }, { cents: 950 }, { cents: 950 }]);
});

test.concurrent('init keeps odd names, changes nothing, and its schemas accept the values of all usual types', async (context) => {
  const { expect } = context;
  const url = await postgres.createDatabase();
  await query(url, `
    create extension hstore; create schema "My Shop"; create type mood as enum ('glad', 'it''s "fine"'); create domain big as bigint;
    create table "My Shop"."Price ""list""; $body$" (
      "Item No" int, "it's" text, "a\\b" big not null, constructor numeric, key timestamptz, doc jsonb, moods mood[],
      day date, ok boolean, ratio real, "$body$" int default 1, primary key ("it's", "Item No"));
    insert into "My Shop"."Price ""list""; $body$"
    values (1, 'x', 5, 1.50, '2026-01-01Z', '{"a": 1}', '{glad}', '2026-01-02', true, 0.5);
    create table "user" (id uuid not null unique, "$body$" int, tags hstore default 'a=>1, b=>null', grid int[][] default '{{1}}', undeclared int[]);
    insert into "user" (id, undeclared) values (gen_random_uuid(), '{{2}}'); create table loose (a int);`);
  const init = (...args: string[]) => oxbow('mirror', 'init', '--database', url, ...args);
  const objects = () => query(url, 'select (select count(*) from pg_class), (select count(*) from pg_proc) as functions');
  const before = await objects();
  const printed = await init('My Shop.Price "list"; $body$:*', 'user:*', '--space', `'odd/' || "$body$"`, '--spaces', 'odd/*');
  expect(await objects()).toEqual(before);
  const [, tables = '', options = '', sql = ''] = printed.split(FILE_HEADER);
  await query(url, sql);
  const { cwd } = project('odd', { ...filesIn(sectionOf(START)), 'mirrored-tables.ts': tables, 'mirror-options.ts': options });
  const { rows } = await serve(context, cwd, { 'odd/*': 'rw', 'feeds/mirror-main': 'all' }, { DATABASE_URL: url });
  await expect.poll(() => rows('odd/1', 'Price_list_body_')).toEqual([{
    key_: '["x", 1]', 'Item No': 1, "it's": 'x', 'a\\b': 5n, constructor_: '1.50', key: new Date('2026-01-01Z'),
    doc: { a: 1 }, moods: ['glad'], day: '2026-01-02', ok: true, ratio: 0.5, $body$: 1,
  }]);
  await query(url, 'update "user" set "$body$" = 2');
  await expect.poll(() => rows('odd/2', 'user_')).toMatchObject([{ tags: { a: '1', b: null }, grid: [[1]], undeclared: [[2]] }]);
  await expect(init('loose')).rejects.toThrow(/public.loose has no key/);
  await expect(init('User')).rejects.toThrow(/has no table 'User'/);
  await expect(init('user:*', '--space', 'shop', '--spaces', '*')).rejects.toThrow(/column "shop" does not exist/);
});

test.concurrent('init prints only the key and the columns that it was given, and has no default', async ({ expect }) => {
  const url = await postgres.createDatabase();
  await query(url, 'create table staff (id int primary key, name text, password_hash text)');
  const init = (table: string) => oxbow('mirror', 'init', '--database', url, table);

  const printed = await init('staff:name');
  expect(printed).toContain("columns: 'id, name',");
  expect(printed).not.toContain('password_hash');
  expect(await init('staff:*')).toContain("columns: 'id, name, password_hash',");
  await expect(init('staff')).rejects.toThrow(/Name the columns of 'staff'.*It has id,name,password_hash/);
  await expect(init('staff:nmae')).rejects.toThrow(/has no column 'nmae'/);
});

test.concurrent('init follows the foreign keys, so that each store gets its rentals and payments', async (context) => {
  const { expect } = context;
  const url = await postgres.createDatabase();
  const section = sectionOf('Take the space from a parent');
  await query(url, `${filesIn(section)['rentals.sql']}
    insert into store values (1, 'North'), (2, 'South'); insert into inventory values (7, 1);
    insert into rental values (8, 7); insert into payment values (9, 8, 2.50)`);
  const args = [.../^oxbow (.*)$/m.exec(section)?.[1]?.matchAll(/"(.*?)"|'(.*?)'|\S+/g) ?? []]
    .map(([word, double, single]) => (double === '$DATABASE_URL' ? url : double ?? single ?? word));
  const [, tables = '', options = '', sql = ''] = (await oxbow(...args)).split(FILE_HEADER);
  const shown = /```js\nconst read = {([^`]*)};\n```/.exec(section)?.[1] ?? 'missing';
  expect(withoutLayout(options)).toContain(withoutLayout(shown));
  await query(url, sql);
  const { cwd } = project('stores', { ...filesIn(sectionOf(START)), 'mirrored-tables.ts': tables, 'mirror-options.ts': options });
  const { rows } = await serve(context, cwd, { 'store/*': 'rw', 'feeds/mirror-main': 'all' }, { DATABASE_URL: url });
  const payments = () => Promise.all(['store/1', 'store/2'].map((store) => rows(store, 'payment')));
  const payment = { payment_id: 9, rental_id: 8, amount: '2.50' };
  await expect.poll(payments).toEqual([[payment], []]);
  await query(url, 'update inventory set store_id = 2');
  await expect.poll(payments).toEqual([[], [payment]]);

  await query(url, `create table staff (id int primary key, store_id int);
    alter table payment add staff_id int not null default 1, add foreign key (staff_id) references staff not valid`);
  expect(await oxbow(...args, '--only', 'options')).toMatch(/Another chain.* to public.inventory\s+parents: \[\s+{ foreignKey: 'staff_id'/);
  expect(await oxbow(...args, '--only', 'options', '--through', 'inventory')).toMatch(/Another chain.* to public.staff\s+parents: \[\s+{ foreignKey: 'rental_id'/);

  await query(url, 'alter table rental add deleted_at timestamptz');
  const { stderr } = await promisify(execFile)(process.execPath, ['packages/server/bin/oxbow.js', ...args]);
  expect(stderr).toMatch(/^Warning: public.rental takes its space from public.inventory, so its own column deleted_at is ignored.*\n$/);
});

test('the files of the page and those of init pass the type checker', async () => {
  const files = ['start', 'shop', 'odd', 'stores'].flatMap((name) =>
    readdirSync(join(top, name)).filter((file) => file.endsWith('.ts')).map((file) => join(top, name, file)));
  const flags = ['--ignoreConfig', '--noEmit', '--strict', '--skipLibCheck', '--module', 'nodenext', '--types', 'node'];
  const checked = promisify(execFile)(process.execPath, ['node_modules/typescript-7/bin/tsc', ...flags, ...files]);
  expect(await checked.catch((error: { stdout: string }) => error)).toMatchObject({ stdout: '' });
});
