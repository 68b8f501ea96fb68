import { afterAll, beforeAll, expect, test } from 'vitest';
import { encodeRow } from '@oxbow/sdk/internal';
import { rowOf } from '../laws/trial.js';
import { query } from '../testing/postgres-server.js';
import { SharedPostgres } from '../testing/shared-postgres.js';
import { joined, metaOf, open, refusal, SPACE, write } from '../testing/sql-nodes.js';
import { Connection } from './connection.js';
import { createTables, finishSchema } from './schema.js';
import { readDatabaseUrl } from './url.js';

let server: SharedPostgres;
beforeAll(async () => { server = await SharedPostgres.join(); });
afterAll(() => server.close());

const inSchema = (schema: string): string => `${server.url}?schema=${encodeURIComponent(schema)}`;

test.each(['missing', 'empty'])('20 nodes that find the schema %s create it once', async (name) => {
  if (name === 'empty') await query(server.url, 'create schema empty');
  const nodes = await Promise.all(Array.from({ length: 20 }, () => open(inSchema(name))));
  const metas = await Promise.all(nodes.map(metaOf));
  expect(new Set(metas.map(({ history }) => history)).size).toBe(1);
  expect(await query(server.url, `select count(*)::int from ${name}.partition`))
    .toEqual([{ count: 1024 }]);
});

test('schemas of any name share a database, each with its own history and fences', async () => {
  const [one, two] = [await joined(inSchema('a"; drop $1 --\'')), await joined(inSchema('A.b'))];
  expect([await write(one, 0), await write(two, 0)]).toEqual(['written', 'written']);
  expect((await metaOf(one)).history).not.toBe((await metaOf(two)).history);
});

test('nodes refuse a restore until it has finished, and a newer layout', async () => {
  const url = inSchema('restored');
  await Connection.using(readDatabaseUrl(url, {}), async (connection) => {
    await createTables(connection, 'restored');
    expect(await refusal(open(url))).toMatch(/^fatal database-schema-unfinished: .* restore again/);
    await finishSchema(connection, 'restored', 'new');
  });
  expect((await metaOf(await open(url))).history).toBe('new');
  await query(server.url, 'update restored.meta set layout = layout + 1');
  expect(await refusal(open(url))).toMatch(/^fatal database-layout-newer: .* Update this program/);
});

test('a schema with the tables of another program is left alone', async () => {
  await query(server.url, 'create schema shop; create table shop.meta (name text)');
  expect(await refusal(open(inSchema('shop')))).toMatch(/^fatal database-schema-foreign: .*\?schema=/);
});

test('a schema that is dropped under a node is reported, and not created again', async () => {
  const node = await joined(inSchema('dropped'));
  await write(node, 0);
  await query(server.url, 'drop schema dropped cascade');
  expect(await refusal(write(node, 1))).toMatch(/^fatal database-schema-missing: .* restore a backup/);
});

test('the view shows every row as jsonb, with U+FFFD for what jsonb refuses', async () => {
  const node = await joined(inSchema('viewed'));
  const row = { odd: '\u0000 \ud800 \udfff', fine: '😀 \\u0000 \\\\', both: '\\\u0000', at: new Date(0) };
  await write(node, 0, {
    rows: [rowOf(SPACE, 'a\u0000', encodeRow(['a\u0000', row])), rowOf(SPACE, 'deleted', null)],
  });
  expect(await query(server.url, 'select tbl, data, meta is not null as typed from viewed.rows'))
    .toEqual([{
      tbl: 't', typed: true,
      data: { odd: '\ufffd \ufffd \ufffd', fine: row.fine, both: '\\\ufffd', at: row.at.toISOString() },
    }]);
});
