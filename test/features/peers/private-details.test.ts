import { expect, it } from 'vitest';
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
