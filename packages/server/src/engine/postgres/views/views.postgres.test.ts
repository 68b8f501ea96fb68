import { afterAll, beforeAll, expect, test } from 'vitest';
import * as z from 'zod';
import {
  defineApp, encodeRow, mutation, OUTCOME_TABLE, table, unchecked, type AppDefinition, type Row,
} from '@oxbow/sdk/internal';
import { memory, openReplica, server as serverAt } from '@oxbow/sdk/node';
import { silentLogger } from '../../../drivers/process/log.js';
import { createServer } from '../../../host/create-server.js';
import { readDatabaseUrl } from '../sql/url.js';
import { PostgresServer, query, type SqlRow } from '../testing/postgres-server.js';
import { applyViews } from './apply.js';
import { viewsOf, type ViewsOptions } from './views.js';

let postgres: PostgresServer;
beforeAll(async () => {
  postgres = await PostgresServer.start();
}, 60_000);
afterAll(() => postgres.close());

const sql = (text: string, values?: unknown[]): Promise<SqlRow[]> => query(postgres.url, text, values);
const apply = (app: AppDefinition, options: Partial<ViewsOptions> = {}): Promise<void> =>
  applyViews(readDatabaseUrl(postgres.url), viewsOf(app, { from: 'oxbow', ...options }));
const columnsOf = async (schema: string, view: string): Promise<string[]> => (await sql(
  `select column_name || ' ' || data_type as text from information_schema.columns
  where table_schema = $1 and table_name = $2 order by ordinal_position`, [schema, view],
)).map(({ text }) => String(text));

/** An app whose tables have these fields beside `id`. */
const appOf = (name: string, fields: z.ZodRawShape, names = ['item']): AppDefinition => defineApp({
  name, version: 1, mutations: {},
  tables: Object.fromEntries(names.map((one) =>
    [one, table({ schema: z.object({ id: z.string(), ...fields as object }), key: 'id' })])),
});

/** Stores rows that no schema has checked, as an older version of the app may have. */
async function store(space: string, rows: readonly Row[], tableName = 'item'): Promise<void> {
  await sql(
    `insert into oxbow.row select $1, $2, int4send(at::int), value
    from unnest($3::text[]) with ordinality as given (value, at)`,
    [space, tableName, rows.map((row, at) => encodeRow([String(at), row]))]);
}

const Booking = z.object({ id: z.string(), room: z.enum(['blue', 'red']), start: z.date() });
const rooms = defineApp({
  name: 'rooms', version: 1,
  tables: { booking: table({ schema: Booking, key: 'id' }) },
  mutations: {
    book: mutation({ args: Booking, apply: (tx, booking) => tx.booking.put(booking, { overwrite: true }) }),
    cancel: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.booking.delete(id) }),
  },
});

test('a view shows a booking as soon as its receipt says committed, and analysts see nothing else', async () => {
  await apply(rooms);
  const server = createServer({
    app: rooms, engine: postgres.url, port: 0, auth: { devAuth: true }, logger: silentLogger,
  });
  const { url } = await server.listen();
  const replica = await openReplica({ app: rooms, storage: memory(), sync: [serverAt(url, { token: 'dev:ann' })] });
  try {
    const team = await replica.open('team');
    for (const id of ['1', '2', '3', '4', '5']) {
      const booking = { id, room: 'blue', start: new Date(Number(id) * 1e12) } as const;
      await team.mutate.book(booking).until('decided');
      expect(await sql('select space, id, room, start from rooms.booking')).toEqual([{ space: 'team', ...booking }]);
      await team.mutate.cancel(id).until('decided');
      expect(await sql('select * from rooms.booking')).toEqual([]);
    }
  } finally {
    await replica.close({ discard: true });
    await server.close();
  }
  await store('team', [{ kind: 'rejected', detail: 'a private detail' }], OUTCOME_TABLE);
  expect(JSON.stringify(await sql('select * from oxbow.rows'))).not.toContain('a private detail');

  await store('team', [{ id: 'a row of another table' }], 'salary');
  await postgres.admin('create role analyst; grant usage on schema rooms to analyst; ' +
    'grant select on all tables in schema rooms to analyst', postgres.url);
  const asAnalyst = (text: string): Promise<unknown> => postgres.admin(`set role analyst; ${text}`, postgres.url);
  await expect(asAnalyst('select * from oxbow.rows')).rejects.toThrow('permission denied');
  // PostgreSQL runs the cheapest condition first, unless the view is a security barrier.
  expect(await asAnalyst(`create function pg_temp.shown(text) returns bool cost 0.0001 language plpgsql
    as $$ begin raise 'saw %', $1; end $$; set enable_indexscan = off; set enable_bitmapscan = off;
    select * from rooms.booking where pg_temp.shown(space)`)).toEqual([]);
  await expect(sql('delete from rooms.booking')).rejects.toThrow('cannot delete from view');
});

test('a column has the value if its type fits, and is null for every other value', async () => {
  const fields = {
    text: z.string().nullable(), whole: z.int().optional(), real: z.union([z.number(), z.int()]),
    flag: z.boolean(), date: z.date().nullish(), big: z.bigint(), list: z.array(z.string()),
  };
  await apply(appOf('typed', fields));
  expect(await columnsOf('typed', 'item')).toEqual([
    'space text', 'data jsonb', 'id text', 'text text', 'whole bigint', 'real double precision',
    'flag boolean', 'date timestamp with time zone', 'big numeric', 'list jsonb',
  ]);
  const cases: [value: unknown, columns: object][] = [
    ['blue', { text: 'blue' }], ['12', { text: '12' }], ['true', { text: 'true' }], ['NaN', { text: 'NaN' }],
    ['2026-02-30T00:00:00.000Z', { text: '2026-02-30T00:00:00.000Z' }],
    ['a\0\ud800\\u0000', { text: 'a\ufffd\ufffd\\u0000' }],
    [-7, { whole: '-7', real: -7 }], [1.5, { real: 1.5 }], [1e21, { real: 1e21 }],
    [Number.MAX_VALUE, { real: Number.MAX_VALUE }], [Number.MIN_VALUE, { real: Number.MIN_VALUE }],
    [NaN, { real: NaN }], [-Infinity, { real: -Infinity }], [false, { flag: false }],
    [new Date(1_234), { date: new Date(1_234) }], [new Date(8.64e15), {}], [new Date(-8.64e15), {}],
    [new Date('0000-06-01T00:00:00Z'), {}], [-(10n ** 4_000n), { big: `-1${'0'.repeat(4_000)}` }],
    [null, {}], [undefined, {}], [[1], {}], [{ a: new Date(0) }, {}], [new Set([1]), {}], [new Map([[1, 2]]), {}],
  ];
  await store('typed', cases.map(([value], at) =>
    ({ ...Object.fromEntries(Object.keys(fields).map((name) => [name, value])), id: String(at) })));
  const rows = await sql(`select text, whole, real, flag, date, big from typed.item where space = 'typed' order by id::int`);
  const empty = { text: null, whole: null, real: null, flag: null, date: null, big: null };
  expect(rows).toEqual(cases.map(([, columns]) => ({ ...empty, ...columns })));
  expect(await sql(`select id from typed.item where space = 'typed' and list is null`)).toHaveLength(2);
});

test.each(['on', 'off'])('names stay names, and each gets its own column (standard_conforming_strings = %s)', async (setting) => {
  const long = 'ä'.repeat(40);
  const names = [
    '"; drop table oxbow.row; --', "'); drop table oxbow.row; --", 'back\\', "\\'", 'a.b', 'a\\.b', '$1', ':name',
    'line\nbreak', 'line\tbreak', 'nul\0', '\ud800 alone', '\u202e', '😀'.repeat(20), 'select', 'Id',
    'space', 'data', 'data_field', `${long}1`, `${long}2`,
  ];
  const tables = ['t'.repeat(63), `${'t'.repeat(63)}1`, `${'t'.repeat(63)}2`];
  const app = appOf(`odd-${setting}`, Object.fromEntries(names.map((name) => [name, z.date()])), tables);
  await apply(rooms);
  const { createSchema, views } = viewsOf(app, { from: 'oxbow', into: `it's "${setting}"` });
  await query(
    { connectionString: postgres.url, options: `-c standard_conforming_strings=${setting}` },
    createSchema + views.map((view) => view.sql).join(''));
  expect(new Set(views.map(({ name }) => name)).size).toBe(3);
  await store(setting, [{ id: 'x', ...Object.fromEntries(names.map((name, at) => [name, new Date(at)])) }], tables[2]);
  const [row = {}] = await sql(`select * from "it's ""${setting}"""."${views[2]?.name ?? ''}" where space = $1`, [setting]);
  expect(Object.values(row).slice(3)).toEqual(names.map((_, at) => new Date(at)));
  expect(Object.keys(row)).toEqual(expect.arrayContaining(['space_field', 'data_field', ...names.slice(0, 8)]));
});

test('a view gains a column and keeps its grants; other changes need --drop-first, and change nothing without it', async () => {
  await apply(appOf('changing', { a: z.string() }));
  await sql('grant select on changing.item to public');
  await apply(appOf('changing', { a: z.string(), b: z.int() }));
  expect(await sql(`select has_table_privilege('public', 'changing.item', 'select') as may`)).toEqual([{ may: true }]);
  const changed = appOf('changing', { b: z.string() }, ['added', 'item']);
  await expect(apply(changed)).rejects.toMatchObject({ code: 'view-in-the-way', message: expect.stringContaining('--drop-first') as string });
  expect(await columnsOf('changing', 'added')).toEqual([]);
  await apply(changed, { dropsFirst: true });
  expect((await columnsOf('changing', 'item')).slice(3)).toEqual(['b text']);
  await expect(async () => apply(changed, { into: 'oxbow' })).rejects.toMatchObject({ code: 'config-invalid' });
});
