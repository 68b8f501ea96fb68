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
