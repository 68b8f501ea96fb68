/** `oxbow space import` with files that a team has converted from its old database. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  caseless, defineApp, each, memory, mutation, openReplica, reject, server as serverAt, table,
  unchecked, type Replica,
} from '@oxbow/sdk/node';
import { limits, type SpaceId } from '@oxbow/sdk/internal';
import {
  acceptInvitation, createInvitation, defineWorkspaces, foundWorkspace, homeSpace, workspaceRights,
  workspaceSpace,
} from '@oxbow/sdk/workspaces';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import * as z from 'zod';
import {
  giveThrough, importFile, type Give, type Imported, type ImportFlags,
} from '../../../packages/server/src/cli/import/import-file.js';
import { silentLogger } from '../../../packages/server/src/drivers/process/log.js';
import { createServer } from '../../../packages/server/src/host/create-server.js';
import { runs } from '../../chance.js';

const TOKEN = 'a-token-for-the-operators-of-this-test';
const WAIT = { timeoutMs: 60_000 };

const Task = z.object({
  id: z.string().toLowerCase(),
  done: z.boolean().default(false),
  points: z.coerce.number().optional(),
  due: z.coerce.date().optional(),
  price: z.number().transform(Math.round).optional(),
  steps: z.array(z.object({ text: z.string(), isOpen: z.boolean().default(true) })).optional(),
  // These take any value, so that only their indexes can refuse one.
  rank: z.custom<string>().optional(),
  tags: z.array(z.custom<string>()).optional(),
});
const workspaces = defineWorkspaces({ roles: { admin: 'manage', member: 'rw' } });
const app = defineApp({
  name: 'tasks',
  version: 2,
  access: workspaces.access,
  tables: {
    ...workspaces.tables,
    task: table({ schema: Task, key: 'id', indexes: { byRank: ['rank'], byTag: [each('tags')] } }),
    room: table<{ id: string }>()({ key: 'id' }),
    booking: table<{ id: string; room: string; hour: number }>()({
      key: 'id',
      indexes: { bySlot: ['room', 'hour'] },
      unique: ['bySlot'],
      references: { room: 'room' },
      migrate: { 2: ({ place, ...booking }: { id: string; place: string; hour: number }) => ({ ...booking, room: place }) },
    }),
    product: table<{ id: string; sku: string; isRemoved?: boolean }>()({
      key: 'id',
      indexes: { bySku: [caseless('sku')] },
      unique: [{ index: 'bySku', unless: 'isRemoved' }],
    }),
    move: table<{ id: number; product: string; amount: number }>()({ key: 'id', indexes: { byProduct: ['product'] } }),
    note: table({
      schema: z.object({ id: z.string(), text: z.string(), at: z.date().optional(), kind: z.enum(['a']).optional() }),
      key: 'id',
      migrate: { 2: ({ body, ...note }: { id: string; body: string }) => ({ ...note, text: body.trim() }) },
    }),
    typed: table({
      schema: z.object({
        id: z.string(), text: z.string(), at: z.date(), any: z.unknown(),
        days: z.set(z.date()), byDay: z.map(z.string(), z.date()),
      }).partial().required({ id: true }),
      key: 'id',
    }),
    page: table({ schema: z.object({ id: z.number(), text: z.string().default('x'.repeat(20_000)) }), key: 'id' }),
  },
  constraints: {
    move: (tx, { after }) => {
      if (after === undefined) return true;
      const moves = tx.move.index('byProduct').get(after.product).all();
      if (moves.reduce((stock, { amount }) => stock + amount, 0) < 0) return reject('oversold');
      return after.amount < 100 || tx.user === 'manager';
    },
  },
  mutations: {
    ...workspaces.mutations,
    put: mutation({ args: unchecked<z.input<typeof Task>>(), apply: (tx, task) => tx.task.put(task, { overwrite: true }) }),
  },
});

const folder = mkdtempSync(join(tmpdir(), 'oxbow-written-'));
const adminTokenFile = join(folder, 'token');
const server = createServer({
  app, data: join(folder, 'data'), port: 0, logger: silentLogger, adminToken: TOKEN,
  auth: { authorize: (user = '') => ({ user, spaces: user === 'reader' ? { '*': 'rw' } : workspaceRights(user) }) },
});
let url = '';
let reader: Replica<typeof app>;

const deviceOf = (user: string) => openReplica({ app, user, storage: memory(), sync: [serverAt(url, { token: user })] });
const give: Give = (space, command) => giveThrough({ url, adminTokenFile })(space, command);
const rowsIn = (space: string, name: 'task' | 'page' | 'booking' | 'member' | 'note' | 'typed' | 'move' = 'task') =>
  reader.read([space], (tx) => tx.in(space)[name].all(), WAIT);
const task = (row: Record<string, unknown>, space?: unknown) => ({ space, table: 'task', row });

async function operate(path: string) {
  const address = url.replace('ws:', 'http:').replace('/sync', `/cluster/${path}`);
  return (await fetch(address, { headers: { authorization: `Bearer ${TOKEN}` } })).text();
}

async function load(
  lines: readonly unknown[], flags: Omit<ImportFlags, 'space'> & { space?: string } = {}, through = give,
) {
  const file = join(folder, 'file');
  writeFileSync(file, lines.map((line) => `${typeof line === 'string' ? line : JSON.stringify(line)}\n`).join(''));
  const imported: Imported[] = [];
  await importFile(file, { ...flags, space: flags.space as SpaceId | undefined }, through, (one) => imported.push(one));
  return imported;
}

beforeAll(async () => {
  writeFileSync(adminTokenFile, TOKEN, { mode: 0o600 });
  ({ url } = await server.listen());
  reader = await deviceOf('reader');
});
afterAll(async () => {
  await reader.close({ discard: true });
  await server.close();
  rmSync(folder, { recursive: true });
});

it('a row is either stored exactly as `put` stores it, or refused because `put` refuses it or drops a field', async () => {
  const rarely = (usual: fc.Arbitrary<unknown>, odd: fc.Arbitrary<unknown>) =>
    fc.oneof({ arbitrary: usual, weight: 8 }, { arbitrary: odd, weight: 1 });
  const secret = rarely(fc.constant(undefined), fc.constantFrom('hash', null));
  const scalar = fc.oneof(fc.integer(), fc.string(), fc.boolean(), fc.constant(null));
  const rows = fc.record({
    id: rarely(fc.string(), fc.constantFrom(7, 'K'.repeat(5_000))),
    done: rarely(fc.boolean(), scalar),
    points: rarely(fc.oneof(fc.integer(), fc.integer().map(String)), scalar),
    due: rarely(fc.constantFrom(5, '2030-01-31', '2030-01-31T12:00:00.000Z'), scalar),
    price: fc.nat(),
    steps: fc.array(fc.record({ text: fc.string(), isOpen: fc.boolean(), secret }, { requiredKeys: ['text'] }), { maxLength: 3 }),
    rank: rarely(scalar, fc.constantFrom({}, [1], 'x'.repeat(limits.rowCharsMax / 2))),
    tags: fc.array(rarely(scalar, fc.constant({ a: 1 })), { maxLength: 3 }),
    secret,
  }, { requiredKeys: ['id'] }).map((row) => JSON.parse(JSON.stringify(row)));
  const local = await openReplica({ app, storage: memory(), onReport: () => undefined });
  onTestFinished(() => local.close({ discard: true }));
  async function storedByPut(space: string, row: z.input<typeof Task>) {
    const open = await local.open(space);
    try {
      open.mutate.put(row);
    } catch (error) {
      expect(error).toMatchObject({ code: 'value-too-large' });
    }
    const stored = open.query((tx) => tx.task.all());
    open.close();
    return stored;
  }

  const seen = { stored: 0, refused: 0 };
  await fc.assert(fc.asyncProperty(rows, async (row) => {
    const space = `property/${seen.stored + seen.refused}`;
    const expected = await storedByPut(space, row);
    const hasSecret = [row, ...row.steps ?? []].some((part) => 'secret' in part);
    const imported = load([task(row, space)]);
    if (expected.length === 0 || hasSecret) {
      seen.refused += 1;
      await expect(imported).rejects.toMatchObject({ code: 'import-invalid' });
    } else {
      seen.stored += 1;
      await imported;
      expect(await rowsIn(space)).toStrictEqual(expected);
    }
  }), { numRuns: runs(300) });
  expect(Math.min(seen.stored, seen.refused)).toBeGreaterThan(0);
});

it('an export stays as it is, and so do rows with --unchecked, but an older app version does not skip the schema', async () => {
  await load([task({ id: 'A', price: 2.4 })], { space: 'original', appVersion: 1 });
  const stored = [{ id: 'a', done: false, price: 2 }];
  expect(await rowsIn('original')).toEqual(stored);
  const raw = { id: 'A', price: 2.4, secret: 1 };
  await load([task(raw)], { space: 'raw', unchecked: true });
  expect(await rowsIn('raw')).toEqual([raw]);
  const exported = JSON.parse(await operate('space/rows?name=raw'));
  await load([exported], { space: 'copy' });
  expect(await rowsIn('copy')).toEqual([raw]);

  const added = [{ ...exported, row: { id: 'a', done: true }, first: true, lines: 1 }, task({ id: 'b' })];
  await expect(load(added, { space: 'added' })).rejects.toThrow(/^Line 2 .* would change/);
});

it('all mistakes of a file are reported by kind, with their first lines, and nothing is written', async () => {
  const lines = Array.from({ length: 1_200 }, (_, at) => task({ id: `t${at}` }, at % 3 === 0 ? 'bad/b' : 'bad/a'));
  const change = (line: number, fields: object) => Object.assign(lines[line - 1]?.row ?? {}, fields);
  for (const line of [1_100, 7, 900, 8]) change(line, { passwordHash: 'x' });
  change(20, { steps: [{ text: 'fine' }, { text: 'not', colour: 'red' }] });
  change(30, { done: 'yes' });
  change(40, { rank: [] });
  change(1_199, { id: 'T1' });
  lines[1_199] = task({ id: 't1' }, 'bad/c');
  const error = await load([...lines, '{"table":', task({ id: 'a' }), task({ id: 'a' }, 5)]).catch((thrown) => thrown);
  expect(error.code).toBe('import-invalid');
  expect(error.message.split('\n\n')).toEqual([
    expect.stringMatching(/^Line 7 has 'passwordHash', which the schema of 'task' would drop.*\n4 lines have .*: 7, 8, 900, …$/),
    expect.stringMatching(/^Line 20 has 'steps.colour'/),
    expect.stringMatching(/^Line 30 does not fit the schema of 'task' \(done: /),
    expect.stringMatching(/^Line 40 .* in an indexed field/),
    expect.stringMatching(/^Line 1199 has the same key as line 2, in the table 'task'/),
    expect.stringMatching(/^Line 1201 is not JSON/),
    expect.stringMatching(/^Line 1202 does not name its space/),
    expect.stringMatching(/^Line 1203 has 5 in `space`/),
    'Nothing was written.',
  ]);
  expect(await operate('spaces')).not.toContain('"bad/');
});

it('rows that break `unique` or `references` within their space are refused, unless --unchecked is given', async () => {
  const long = 'x'.repeat(300);
  const book = (id: string, room: string | null, hour?: number | null, space = 'rules/a') =>
    ({ space, table: 'booking', row: { id, room, hour } });
  const sound = [
    ...Array.from({ length: 600 }, (_, hour) => book(`b${hour}`, 'blue', hour)),
    book('no-hour', 'blue'), book('no-hour-either', 'blue', null), book('no-room', null, 1), book('long', long, 1),
    book('elsewhere', 'blue', 1, 'rules/b'),
    ...[['rules/a', 'blue'], ['rules/a', long], ['rules/b', 'blue'], ['rules/b', 'red']]
      .map(([space, id]) => ({ space, table: 'room', row: { id } })),
  ];
  await load(sound, { dryRun: true });
  const broken = [...sound, book('twin', 'blue', 1), book('orphan', 'red', 1), book('longer', `${long}x`, 1)];
  const error = await load(broken).catch((thrown) => thrown);
  expect(error.message.split('\n\n')).toEqual([
    expect.stringMatching(/^Line 610 has the same values as line 2 in the unique index 'bySlot' of 'booking'/),
    expect.stringMatching(/^Line 611 .* whose 'room' is not the key of any row of 'room'.*\n2 lines .*: 611, 612.$/),
    'Nothing was written.',
  ]);
  expect(await operate('spaces')).not.toContain('"rules/');
  await load(broken, { unchecked: true });
  expect(await rowsIn('rules/a', 'booking')).toHaveLength(607);
});

it('a unique index with `caseless` and `unless` judges the rows of a file as it does those of an update', async () => {
  const rows = [{ id: 'a', sku: 'Milk' }, { id: 'b', sku: 'milk', isRemoved: true }, { id: 'c', sku: 'MILK' }];
  const error = await load(rows.map((row) => ({ table: 'product', row })), { space: 'skus' }).catch((thrown) => thrown);
  expect(error.message.split('\n\n')).toEqual([
    expect.stringMatching(/^Line 3 has the same values as line 1 in the unique index 'bySku'.*as they are.$/),
    'Nothing was written.',
  ]);
});

it('a function in `constraints` sees all rows of its space, and a row that it refuses undoes the whole import', async () => {
  const move = (id: number, product: string, amount: number, space = 'stock/a') =>
    ({ space, table: 'move', row: { id, product, amount } });
  const others = Array.from({ length: 600 }, (_, at) => move(10 + at, `product-${at}`, 1));
  // The delivery comes in another part of the file than the sale, and is too large for most users.
  const sound = [move(1, 'tea', -5), ...others, move(2, 'tea', 500), move(1, 'milk', 9, 'stock/b')];
  const broken = [...sound, move(3, 'milk', -5)];
  const error = await load(broken).catch((thrown) => thrown);
  expect(error.code).toBe('import-invalid');
  expect(error.message.split('\n\n')).toEqual([
    expect.stringMatching(/^Line 604 has a row of 'move', and its function in `constraints` rejects it with 'oversold'.*'.import'.$/),
    'Nothing was imported, and the rows that had been written are deleted again.',
  ]);
  expect([await rowsIn('stock/a', 'move'), await rowsIn('stock/b', 'move')]).toEqual([[], []]);

  await load(sound);
  expect(await rowsIn('stock/a', 'move')).toHaveLength(602);
  await load([move(1, 'milk', -5, 'stock/c')], { unchecked: true });
  await load([{ ...move(1, 'milk', -5, 'stock/exported'), appVersion: 2 }]);
  expect(await rowsIn('stock/exported', 'move')).toHaveLength(1);
});

it('constraints judge older rows as their migration will leave them, and count rows that an earlier run has written', async () => {
  const lines: object[] = Array.from({ length: 501 }, (_, id) => ({ table: 'booking', row: { id, place: 'blue', hour: id } }));
  const flags = { space: 'migrated', appVersion: 1 };
  await expect(load(lines, flags)).rejects.toThrow('501 lines have this kind of mistake');
  lines.unshift({ table: 'room', row: { id: 'blue' } });
  const stopping: Give = (space, command) =>
    (command.step === 'take' && command.from > 0 ? Promise.reject(new Error('killed')) : give(space, command));
  await expect(load(lines, flags, stopping)).rejects.toThrow('killed');
  await load(lines, flags);
  expect(await rowsIn('migrated', 'booking')).toHaveLength(501);
});

it('a dry run says what would be imported, names every space that is in use, and writes nothing', async () => {
  const lines = ['dry/a', 'dry/b', 'dry/a'].map((space, at) => task({ id: `${at}` }, space));
  const planned = await load(lines, { dryRun: true });
  expect(planned.map(({ space, rows }) => `${space} ${rows}`).toSorted()).toEqual(['dry/a 2', 'dry/b 1']);
  expect(await operate('spaces')).not.toContain('"dry/');
  await load(lines.slice(0, 2).map(({ space }) => task({ id: 'other' }, space)));
  await expect(load(lines, { dryRun: true })).rejects.toMatchObject({
    code: 'space-exists', message: expect.stringMatching(/^'dry\/a' has data.*\n'dry\/b' has data/),
  });
});

it('a file either names its spaces, or gets one from --space', async () => {
  await expect(load([task({ id: 'a' })])).rejects.toThrow('Give --space');
  await expect(load([task({ id: 'a' }, 'named')], { space: 'other' })).rejects.toThrow('Leave out --space');
});

it.each(['begin', 'take', 'end'])('an import of many spaces that is stopped at `%s` can be repeated', async (step) => {
  const spaces = Array.from({ length: 50 }, (_, at) => `${step}/${at}`);
  const lines = ['a', 'b'].flatMap((id) => spaces.map((space) => task({ id, rank: space }, space)));
  let given = 0;
  const stopping: Give = async (space, command) => {
    if (command.step === step && ++given > 20) throw new Error('killed');
    return give(space, command);
  };
  await expect(load(lines, {}, stopping)).rejects.toThrow('killed');
  const imported = await load(lines);
  expect(imported.filter(({ wasThere }) => wasThere)).toHaveLength(step === 'end' ? 20 : 0);
  for (const rank of spaces) {
    expect(await rowsIn(rank)).toEqual([{ id: 'a', rank, done: false }, { id: 'b', rank, done: false }]);
  }
});

it('rows whose defaults make them too large for one commit are spread over several', async () => {
  await load(Array.from({ length: 200 }, (_, id) => ({ table: 'page', row: { id } })), { space: 'pages' });
  expect(await rowsIn('pages', 'page')).toHaveLength(200);
});

it('a team keeps its ID as a workspace, and can invite with it', async () => {
  const workspace = { id: '7d3f1c52-9a4e-4b0a-8c61-2f5e9b7a1d04', name: 'Acme' };
  const space = workspaceSpace(workspace.id);
  await load([
    { space, table: 'workspace', row: workspace },
    { space, table: 'member', row: { user: 'ann', name: 'Ann', role: 'admin' } },
    { space: homeSpace('ann'), table: 'workspace', row: workspace },
  ]);
  const [ann, ben] = await Promise.all([deviceOf('ann'), deviceOf('ben')]);
  onTestFinished(() => ann.close({ discard: true }));
  onTestFinished(() => ben.close({ discard: true }));
  const members = await ann.open(space);
  await members.read(() => undefined, WAIT);
  const { code, receipt } = createInvitation(members, 'member');
  await receipt.until('decided');
  const home = await ben.open(homeSpace('ben'));
  const accept = (given: string) => acceptInvitation(home, { code: given, memberName: 'Ben' }).receipt.until('decided');
  expect(await accept(`${code}x`)).toMatchObject({ code: 'forbidden' });
  expect(await accept(code)).toEqual({ kind: 'applied' });
  expect(await rowsIn(space, 'member')).toMatchObject([{ user: 'ann' }, { user: 'ben' }]);

  const unfit = await reader.open(workspaceSpace('acme.com'));
  expect(() => createInvitation(unfit, 'member')).toThrow('whose ID must consist of');
});

it.each([
  ['member', { user: 42, name: 'Ann', role: 'admin' }, '(user: must be a string'],
  ['member', { user: 'ann', name: null, role: 'admin' }, '(name: must be a string'],
  ['member', { user: 'ann', name: 'Ann' }, '(role: must be one of'],
  ['member', { user: 'ann', name: 'Ann', role: 'owner' }, '(role: must be one of'],
  ['member', { user: 'ann', name: 'Ann', role: 'admin', passwordHash: 'x' }, "has 'passwordHash'"],
  ['workspace', { id: 7, name: 'Seven' }, '(id: must be a string'],
  ['workspace', { id: '7', name: 'Seven', stripeKey: 'x' }, "has 'stripeKey'"],
  ['formerWorkspace', { id: '7', notice: { reason: 'removed', name: 'Seven', key: 'x' } }, '(notice: must be'],
  ['invitation', { id: 'a', role: 'admin', by: null, endsAt: 5, secret: 'x' }, "has 'secret'"],
])('a row of `%s` that no mutation of workspaces would write is refused: %j', async (name, row, problem) => {
  await expect(load([{ space: '{7}', table: name, row }])).rejects.toThrow(problem);
});

it('an export keeps the rows of workspaces that a written file could not have', async () => {
  const row = { user: 'ann', name: 'Ann', role: 'former-role', colour: 'red' };
  await load([{ table: 'member', row, appVersion: 2 }], { space: '{exported}' });
  expect(await rowsIn('{exported}', 'member')).toEqual([row]);
});

it.each([
  [{ body: 5 }, /cannot be migrated from version 1.*trim/],
  [{ body: 'a', at: 5 }, /cannot be migrated from version 1.*at: /],
  [{ body: 'a', kind: 'unknown' }, /migrated from version 1.*kind: /],
  [{ body: 'a', passwordHash: 'x' }, /is migrated from version 1, and then has 'passwordHash'/],
])('the older row %j is refused for what its step makes of it', async (fields, problem) => {
  const lines = [{ space: 'steps', table: 'note', row: { id: 'a', ...fields } }];
  await expect(load(lines, { appVersion: 1, dryRun: true })).rejects.toThrow(problem);
  await load(lines, { appVersion: 1, dryRun: true, unchecked: true });
});

it.each([
  '2030-01-31T12:00:00.000Z', '2030-01-31T12:00:00Z', '2030-01-31T12:00:00.000456+00:00', '2030-01-31 13:00:00+01',
  '2030-01-31T12:00:00+0000', '2030-01-31T06:30:00-0530',
])('%s is a date wherever the schema or --dates says so', async (text) => {
  const at = new Date('2030-01-31T12:00:00Z');
  const space = `dates/${text.replace(' ', '_')}`;
  const lines = [
    { space, table: 'typed', row: { id: 'a', text, at: text, any: text, days: [text], byDay: [[text, text]] } },
    { space, table: 'note', row: { id: 'a', body: 'b', at: text } },
  ];
  await expect(load(lines, { appVersion: 1 })).rejects.toThrow(/^Line 1 .*'any'.*--dates[^]*Line 2 .*'at'.*--dates/);
  await load(lines, { appVersion: 1, dates: 'dates' });
  expect(await rowsIn(space, 'typed'))
    .toEqual([{ id: 'a', text, at, any: at, days: new Set([at]), byDay: new Map([[text, at]]) }]);
  expect(await rowsIn(space, 'note')).toEqual([{ id: 'a', text: 'b', at }]);
});

it.each([
  ['{"table":"room","row":{"id":"a","id":"b"}}', "has the field 'id' twice"],
  ['{"table":"room","row":{"id":"a","in":[{"x\\"":1, "x\\u0022" :2}]}}', `has the field 'x"' twice`],
  ['{"table":"room","row":{"id":"a"},"row":{"id":"b"}}', "has the field 'row' twice"],
  ['{"table":"room","row":{"id":"a","m":[[1,2],[1,3]]},"types":[[["m"],"Map"]]}', 'has `types` that do not fit'],
])('the line %s is refused, because one of its values would get lost', async (line, problem) => {
  await expect(load([line], { space: 'repeated' })).rejects.toThrow(`Line 1 ${problem}`);
});

it('the same field may occur in several objects of a line, and in its texts', async () => {
  const line = '{"table": "room", "row": {"in": {"id": 1}, "id": "\\"id\\": {", "list": [{"id": 1}, {"id": "id"}]}}';
  expect(await load([line], { space: 'not-repeated' })).toMatchObject([{ rows: 1 }]);
});

it('a row with 8,000 unknown fields is refused for those fields, and not as an endless loop', async () => {
  const fields = Object.fromEntries(Array.from({ length: 8_000 }, (_, at) => [`field${at}`, at]));
  const lines = [{ space: 'wide', table: 'note', row: { id: 'a', body: 'b', ...fields } }];
  await expect(load(lines, { appVersion: 1 })).rejects.toThrow("which the schema of 'note' would drop");
  await expect(load([task({ id: 'a', ...fields }, 'wide')])).rejects.toThrow("which the schema of 'task' would drop");
});

it('a text in an export stays a text, even if a written file could mean a date by it', async () => {
  const row = { id: 'a', any: '2030-01-31T12:00:00Z' };
  await load([{ table: 'typed', row, appVersion: 2 }], { space: 'date-text' });
  expect(await rowsIn('date-text', 'typed')).toEqual([row]);
});

it('a refused date names the format, and another refused value does not', async () => {
  const typed = (row: object) => load([{ space: 'format', table: 'typed', row: { id: 'a', ...row } }]);
  await expect(typed({ at: '2030-01-31' })).rejects.toThrow('in RFC 3339 format');
  await expect(typed({ text: 5 })).rejects.toThrow(/\)\. If an older app/);
});

it('a user who came before the import keeps their home, and an invitation adds the imported team to it', async () => {
  const [boss, early] = await Promise.all([deviceOf('boss'), deviceOf('early')]);
  onTestFinished(() => boss.close({ discard: true }));
  onTestFinished(() => early.close({ discard: true }));
  const home = await early.open(homeSpace('early'));
  await foundWorkspace(home, { name: 'Mine', memberName: 'Early' }).receipt.until('decided');
  const workspace = { id: 'late', name: 'Late' };
  const lines = [
    { space: '{late}', table: 'workspace', row: workspace },
    ...['boss', 'early'].map((user) => ({ space: '{late}', table: 'member', row: { user, name: user, role: 'admin' } })),
  ];
  await expect(load([...lines, { space: homeSpace('early'), table: 'workspace', row: workspace }]))
    .rejects.toThrow('leave its lines out');
  await load(lines);

  const members = await boss.open('{late}');
  await members.read(() => undefined, WAIT);
  const { code, receipt } = createInvitation(members, 'member');
  await receipt.until('decided');
  await acceptInvitation(home, { code, memberName: 'Early' }).receipt.until('decided');
  const listed = await home.read((tx) => tx.workspace.all(), WAIT);
  expect(listed.map(({ name }) => name).toSorted()).toEqual(['Late', 'Mine']);
  expect(await rowsIn('{late}', 'member')).toMatchObject([{ role: 'admin' }, { user: 'early', role: 'admin' }]);
});
