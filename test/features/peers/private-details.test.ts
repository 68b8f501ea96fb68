import { describe, expect, it } from 'vitest';
import { defineApp, mutation, reject, table, unchecked } from '../../../packages/sdk/src/model/index.js';
import { World } from './world.js';

it('the author of a rejected update passes its commit on to peers without the detail', () => {
  const world = new World();
  const [ann, bob] = [world.member('ann'), world.member('bob')];
  const sent: string[] = [];
  ann.lie = (frame) => {
    sent.push(frame);
    return frame;
  };
  ann.online();
  const loan = ann.open('team').mutate('borrow', null, world.server.now);
  ann.add(1);
  world.pass(2);
  ann.offline();
  world.connect(ann, bob);
  world.pass(5);
  expect(loan.outcome).toEqual({ kind: 'rejected', code: 'no-credit', detail: { because: 'limit-of-the-bank' } });
  expect(bob.total('committed')).toBe(1);
  expect(sent.join()).toContain('no-credit');
  expect(sent.join()).not.toContain('limit-of-the-bank');
  expect([...ann.reports, ...bob.reports]).toEqual([]);
});

it('a peer keeps the arguments of a pending update only until its commit', () => {
  const world = new World();
  const [ann, bob] = [world.member('ann'), world.member('bob')];
  world.connect(ann, bob);
  ann.open('team').mutate('borrow', 'for-the-bank-only', world.server.now);
  world.pass(5);
  const { log } = bob.open('team').insides.state.layers;
  expect(log.entries.map(({ update }) => update.args)).toEqual(['for-the-bank-only']);
  bob.online();
  world.pass(10);
  expect(bob.open('team').entriesAfter(0, 9)).toMatchObject([{ outcome: { code: 'no-credit' }, body: { args: null } }]);
});

it('an author who hears of a rejection from a peer finds the detail that its own rules give', () => {
  const world = new World();
  const [ann, bob, cem] = [world.member('ann'), world.member('bob'), world.member('cem')];
  const book = (member: typeof ann) =>
    member.open('team').mutate('book', { id: member.user, room: 'red', hour: 9 }, world.server.now);
  cem.online();
  book(cem);
  world.pass(2);
  const booking = book(ann);
  world.connect(ann, bob);
  world.pass(5);
  ann.leavePeers();
  bob.online();
  world.pass(10);
  bob.offline();
  world.connect(ann, bob);
  world.pass(10);
  expect(booking.stage).toBe('committed');
  expect(booking.outcome).toEqual({ kind: 'rejected', code: 'room-taken', detail: { room: 'red', hour: 9 } });
});

describe('an author who hears of a rejection from a peer finds', () => {
  const shop = defineApp({
    name: 'test', version: 1,
    tables: { order: table<{ id: string; isConfirmed?: boolean }>()({ key: 'id' }), payment: table<{ id: string }>()({ key: 'id' }) },
    mutations: {
      order: mutation({
        args: unchecked<{ space: string; id: string }>(),
        spaces: ({ space }) => [space],
        apply: (tx, { space, id }) => tx.in(space).order.insert({ id }),
        server: { check: (_tx, { id }) => id !== 'gone' || reject('sold-out') },
      }),
      pay: mutation({
        args: unchecked<string[]>(),
        ifNeededIsRefused: 'reject',
        check: (tx, ids) => ids.every((id) => tx.order.has(id)),
        apply: (tx, ids) => tx.payment.insert({ id: ids.join() }),
      }),
      confirm: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.order.update(id, { isConfirmed: true }) }),
    },
  });

  function begin() {
    const world = new World(undefined, shop, shop);
    const ann = world.member('ann');
    const bob = world.member('bob');
    for (const member of [ann, bob]) {
      member.open('home');
      member.online();
      world.pass(1);
      member.offline();
      world.pass(3);
    }
    const call = (home: string, name: string, args: unknown) => ann.open(home).mutate(name, args, world.server.now);
    const letBobCarry = (): void => {
      world.connect(ann, bob);
      world.pass(5);
      ann.leavePeers();
      bob.online();
      world.pass(10);
      bob.offline();
      world.connect(ann, bob);
      world.pass(10);
    };
    return { bob, call, letBobCarry };
  }

  it.each(['team', 'home'])('which of the needed updates of %s was refused', (home) => {
    const { call, letBobCarry } = begin();
    call(home, 'order', { space: 'team', id: 'fine' });
    const refused = call(home, 'order', { space: 'team', id: 'gone' });
    const payment = call('team', 'pay', ['fine', 'gone']);

    letBobCarry();

    expect([payment.stage, payment.outcome]).toEqual(['committed', { kind: 'rejected', code: 'dependency-refused', detail: refused.id }]);
  });

  it('its only needed update, even before the commit of that one arrives', () => {
    const { bob, call, letBobCarry } = begin();
    const refused = call('home', 'order', { space: 'team', id: 'gone' });
    const payment = call('team', 'pay', ['gone']);
    bob.lie = (frame) => (frame.startsWith('{"kind":"signed-commits","space":"home"') ? frame.replace(/"entries":.*/, '"entries":[]}') : frame);

    letBobCarry();

    expect(refused.stage).toBe('shared');
    expect([payment.stage, payment.outcome]).toEqual(['committed', { kind: 'rejected', code: 'dependency-refused', detail: refused.id }]);
  });

  it('which table lacks the row of its rejected insert', () => {
    const { call, letBobCarry } = begin();
    call('team', 'order', { space: 'team', id: 'gone' });
    const edit = call('team', 'confirm', 'gone');

    letBobCarry();

    expect([edit.stage, edit.outcome])
      .toEqual(['committed', { kind: 'rejected', code: 'row-not-inserted', detail: { table: 'order', isTaken: false } }]);
  });
});
