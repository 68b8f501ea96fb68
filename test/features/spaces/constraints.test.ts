/** Constraints hold on each path of a write to a real server, and people learn of them. */
import { Client, StreamableHTTPClientTransport } from '@modelcontextprotocol/client';
import { defineApp, reject, table, type Receipt, type Replica, type Space } from '@oxbow/sdk';
import { coordination } from '@oxbow/sdk/backend';
import { tryMutate } from '@oxbow/sdk/forms';
import { inspect } from '@oxbow/sdk/inspector';
import { mirrored } from '@oxbow/sdk/mirror';
import { openText, textMutation, textTable } from '@oxbow/sdk/text';
import { restoreOverwritten } from '@oxbow/sdk/undo';
import { defineWorkspaces } from '@oxbow/sdk/workspaces';
import { describe, expect, onTestFinished, test } from 'vitest';
import { post } from '../calls/shop.js';
import { eventually, World } from '../groups/world.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';
import { app, appWithJobs, roomsApp } from './rooms-app.js';

const blue = (id: string, hour: number, more = {}) => ({ id, room: 'blue', hour, ...more });
const NOT_UNIQUE = {
  kind: 'rejected', code: 'not-unique',
  detail: { table: 'booking', index: 'bySlot', fields: ['room', 'hour'], key: expect.any(String) },
};
const slotsIn = (space: Space<typeof app>) => space.query((tx) => tx.booking.all().map(({ id, room, hour }) => `${id}: ${room} ${hour}`));
const committed = (receipt: Receipt) => receipt.until('decided');

/** Ann and Bob both know the rooms `blue` and `red`, and the booking `nine`. */
async function begin(server = {}) {
  const stage = await Stage.start(app, { server });
  const [annsDevice, bobsDevice] = [await stage.device('ann'), await stage.device('bob')];
  const [ann, bob] = [await annsDevice.open('team'), await bobsDevice.open('team')];
  ann.mutate.addRoom('blue');
  ann.mutate.addRoom('red');
  await committed(ann.mutate.book(blue('nine', 9)));
  await bob.read(() => undefined);
  return { stage, annsDevice, bobsDevice, ann, bob };
}

describe('a conflict', () => {
  test('names the updates in its way and no others, and the inspector names the constraint', async () => {
    const { ann, bob, bobsDevice } = await begin();
    const inspector = inspect(bobsDevice);
    bobsDevice.goOffline();
    const late = [
      bob.mutate.book(blue('twin', 10)),
      bob.mutate.book({ id: 'orphan', room: 'red', hour: 1 }),
      bob.mutate.move({ id: 'nine', hour: 2 }),
      bob.mutate.addRoom('white'),
      bob.mutate.book(blue('second choice', 10, { orElse: ['green'] })),
    ];
    const first = [
      ann.mutate.book(blue('ten', 10)),
      ann.mutate.removeRoom('red'),
      ann.mutate.book(blue('nine', 9, { isPaid: true })),
      ann.mutate.addRoom('green'),
      ann.mutate.addRoom('white'),
    ] as const;
    await committed(ann.mutate.book(blue('unrelated', 20)));
    bobsDevice.goOnline();
    await Promise.all(late.map(committed));

    const told = bob.conflicts.map(({ outcome, obstacles }) => ['code' in outcome ? outcome.code : outcome.kind, obstacles.map(({ id }) => id)]);
    expect(told).toEqual([
      ['not-unique', [first[0].id]],
      ['reference-missing', [first[1].id]],
      ['paid', [first[2].id]],
      ['key-in-use', [first[4].id]],
      ['alternative', [first[0].id, first[3].id]],
    ]);
    expect(inspector.updates('team').slice(0, 6).map(({ constraint }) => constraint).reverse()).toEqual([
      undefined, 'unique booking.bySlot', 'references booking.room', 'constraints.booking', 'insert into room',
      'unique booking.bySlot',
    ]);
  });

  test('of a deletion names the update that has added a child', async () => {
    const { ann, bob, bobsDevice } = await begin();
    bobsDevice.goOffline();
    const removal = bob.mutate.removeRoom('red');
    const child = ann.mutate.book({ id: 'child', room: 'red', hour: 1 });
    await committed(child);
    bobsDevice.goOnline();
    await committed(removal);
    expect(bob.conflicts).toMatchObject([{ outcome: { code: 'still-referenced' }, obstacles: [{ id: child.id, user: 'ann' }] }]);
  });
});

describe('constraints hold', () => {
  test('offline, where a rejected update is applied once its obstacle is gone', async () => {
    const { ann, bob, bobsDevice } = await begin();
    bobsDevice.goOffline();
    const receipt = bob.mutate.book(blue('twin', 9));
    expect(receipt.outcome).toEqual(NOT_UNIQUE);
    expect(inspect(bobsDevice).updates('team')[0]?.constraint).toBe('unique booking.bySlot');
    await committed(ann.mutate.move({ id: 'nine', hour: 8 }));
    bobsDevice.goOnline();
    expect(await committed(receipt)).toEqual({ kind: 'applied' });
  });

  test('for tryMutate', async () => {
    const { bob } = await begin();
    expect(tryMutate(bob, 'book', blue('twin', 9))).toEqual(NOT_UNIQUE);
    expect(bob.pending()).toEqual([]);
  });

  test('for an undo', async () => {
    const { ann } = await begin();
    const moved = ann.mutate.move({ id: 'nine', hour: 10 });
    await committed(ann.mutate.book(blue('newcomer', 9)));
    expect(await committed(moved.undo())).toEqual(NOT_UNIQUE);
    expect(slotsIn(ann)).toEqual(['newcomer: blue 9', 'nine: blue 10']);
  });

  test('for restoreOverwritten', async () => {
    const { ann, bob, bobsDevice } = await begin();
    bobsDevice.goOffline();
    const undo = bob.mutate.move({ id: 'nine', hour: 10 }).undo();
    await committed(ann.mutate.move({ id: 'nine', hour: 11 }));
    bobsDevice.goOnline();
    await committed(undo);
    await committed(bob.mutate.book(blue('newcomer', 11)));
    await expect.poll(() => bob.conflicts, PATIENT).toMatchObject([{ changed: 'undo' }]);
    expect(() => bob.conflicts.map((conflict) => restoreOverwritten(bob, conflict))).toThrow("rejected with 'not-unique'");
    expect(slotsIn(bob)).toEqual(['newcomer: blue 11', 'nine: blue 9']);
  });

  test('for transact, even if the backend does not know them', async () => {
    const { stage, annsDevice, ann } = await begin();
    const book = (replica: Replica<typeof app>) =>
      replica.transact(['team'], { id: 'twin' }, (tx) => tx.in('team').booking.put(blue('twin', 9)));
    expect(await book(annsDevice)).toEqual(NOT_UNIQUE);
    await expect(book(await stage.device('older', { app: roomsApp(false) })))
      .rejects.toMatchObject({ code: 'not-unique', detail: { table: 'booking', index: 'bySlot' } });
    await committed(ann.mutate.move({ id: 'nine', hour: 8 }));
    expect(await book(annsDevice)).toMatchObject({ kind: 'applied' });
  });

  test('for calls over HTTP and MCP', async () => {
    const { stage } = await begin({ calls: true });
    const url = stage.url.replace('ws:', 'http:');
    const call = { space: 'team', args: blue('twin', 9) };
    expect(await post(`${url}/call/book`, 'ann', call)).toEqual({ status: 409, body: { outcome: NOT_UNIQUE } });
    const client = new Client({ name: 'agent', version: '1' });
    onTestFinished(() => client.close());
    const requestInit = { headers: { authorization: 'Bearer ann' } };
    await client.connect(new StreamableHTTPClientTransport(new URL(`${url}/mcp`), { requestInit }));
    const answer = await client.callTool({ name: 'book', arguments: call });
    expect(answer.isError).toBe(true);
    expect(JSON.stringify(answer)).toContain('not-unique');
  });

  test('for work that returns in a recovery', async () => {
    const { stage, annsDevice, ann, bob } = await begin({ limits: { recoveryWaitMs: 0 } });
    const backup = await stage.backUp();
    await committed(ann.mutate.book(blue('lost', 10)));
    annsDevice.goOffline();
    await stage.restore(backup, '--recover');
    await expect.poll(() => slotsIn(bob), PATIENT).toEqual(['nine: blue 9']);
    await committed(bob.mutate.book(blue('newcomer', 10)));
    annsDevice.goOnline();
    await expect.poll(() => ann.conflicts, PATIENT).toMatchObject([{ args: { id: 'lost' }, outcome: NOT_UNIQUE }]);
    expect(slotsIn(ann)).toEqual(['newcomer: blue 10', 'nine: blue 9']);
  });

  test('in a group without a server', async () => {
    // reason: a world runs any app, but has the type of its own.
    const world = new World({ app } as never);
    onTestFinished(() => world.end());
    const devices = await world.groupOf('ann', 'bob');
    // reason: as above.
    const [ann, bob] = devices.map(({ team }) => team) as unknown as [Space<typeof app>, Space<typeof app>];
    await committed(ann.mutate.addRoom('blue'));
    await eventually(() => bob.query((tx) => tx.room.has('blue'))).toBe(true);
    const receipts = [ann.mutate.book(blue('hers', 9)), bob.mutate.book(blue('his', 9))];
    expect(receipts.map(({ outcome }) => outcome.kind)).toEqual(['applied', 'applied']);
    const outcomes = await Promise.all(receipts.map(committed));
    expect(outcomes).toEqual(expect.arrayContaining([{ kind: 'applied' }, NOT_UNIQUE]));
  });
});

test('an edit of a text is told which constraint its server rule has broken', async () => {
  const tables = { body: textTable(), edited: table<{ id: string }>({ key: 'id' }) };
  const write = textMutation<typeof tables>()({
    table: 'body', allow: () => true, server: { after: (tx, { text }) => tx.edited.put({ id: text }) },
  });
  const constraints = { edited: () => reject('locked') };
  const stage = await Stage.start(defineApp({ name: 'notes', version: 1, tables, constraints, mutations: { write } }));
  const team = await (await stage.device('ann')).open('team');
  const text = openText(team, 'write', 'note');
  text.replace([{ from: 0, to: 0, insert: 'Hello' }]);
  text.close();
  await expect.poll(() => team.conflicts, PATIENT).toMatchObject([{ outcome: { code: 'locked' } }]);
});

test('a job of a call with an idempotency key has the same key after a dropped attempt', async () => {
  async function jobsOf(takenHour: number) {
    const { stage, ann } = await begin({ calls: true, app: appWithJobs });
    const url = `${stage.url.replace('ws:', 'http:')}/call/book`;
    await committed(ann.mutate.move({ id: 'nine', hour: takenHour }));
    const keys = () => ann.read((tx) => tx.oxbowJob.all().map(({ key }) => key));
    const earlier = await keys();
    const { body } = await post(url, 'ann', { space: 'team', args: blue('new', 10, { orElse: ['red'] }) }, 'key');
    return { outcome: body['outcome'], keys: (await keys()).filter((key) => !earlier.includes(key)) };
  }
  const { outcome, keys } = await jobsOf(8);
  expect([outcome, keys.length]).toEqual([{ kind: 'applied' }, 1]);
  expect(await jobsOf(10)).toEqual({ outcome: { kind: 'alternative', index: 0 }, keys });
});

describe('defineApp refuses a constraint that would stop the owner of a table', () => {
  type Thing = { id: string; code: string };
  const workspaces = defineWorkspaces({ roles: { admin: 'manage' } });
  const product = (options = {}) => mirrored({ product: table<Thing>({ key: 'id', indexes: { byCode: ['code'] }, ...options }) }).tables;
  const owned = { ...product(), ...coordination.tables, ...workspaces.tables, body: textTable() };
  const write = textMutation<typeof owned>()({ table: 'body', allow: () => true });
  const define = (tables: object, constraints = {}) => () =>
    defineApp({ name: 'shop', version: 1, tables: { ...owned, ...tables }, constraints, mutations: { write } });

  test.each([
    ['product', 'which your database owns. Enforce the rule there'],
    ['body', 'Put the rule into `allow`'],
    ['oxbowJob', 'which Oxbow itself writes. Read the table in a check'],
    ['member', 'which Oxbow itself writes'],
  ])('%s', (name, cure) => {
    expect(define({}, { [name]: () => true })).toThrow(cure);
    expect(define({ order: table<Thing>({ key: 'id', references: { id: name } }) })).toThrow(cure);
  });

  test('whose own definition declares it', () => {
    expect(define(product({ unique: ['byCode'] }))).toThrow('which your database owns');
    expect(define({ ...product({ references: { code: 'order' } }), order: table<Thing>({ key: 'id' }) })).toThrow('which your database owns');
  });
});
