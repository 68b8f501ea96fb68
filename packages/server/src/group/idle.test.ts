import { afterEach, expect, it, vi } from 'vitest';
import { ClientConnection } from '../clients/connection.js';
import { SpaceActor } from '../space/actor.js';
import { TestServer } from './testing/test-server.js';

afterEach(() => vi.restoreAllMocks());

function crowded() {
  const server = new TestServer().start();
  const clients = Array.from({ length: 50 }, (_, at) => server.client(`r${at}`, `user${at}`).open(`home/${at}`));
  server.pass(1_000);
  return { server, clients };
}

it('a tick touches no idle space, and measures one that has changed', () => {
  const { server, clients: [first] } = crowded();
  const measured = vi.spyOn(SpaceActor.prototype, 'fullness', 'get');
  server.pass(5_000);
  expect(measured).not.toHaveBeenCalled();
  const before = server.machine.gauges();
  first?.bring('home/0', first.update('add', { id: 'c', by: 1 }));
  server.settle();
  server.pass(1_000);
  expect(measured.mock.contexts).toMatchObject([{ space: 'home/0' }]);
  expect(server.machine.gauges().spacesBytes).toBeGreaterThan(before.spacesBytes);
  expect(server.machine.gauges().spaceFullest).toBeGreaterThan(before.spaceFullest);
});

it('a tick visits no idle connection, and a silent one is still closed', () => {
  const { server, clients } = crowded();
  const visits = vi.spyOn(ClientConnection.prototype, 'tick');
  server.pass(5_000);
  expect(visits).not.toHaveBeenCalled();
  server.pass(90_000);
  expect(new Set(clients.map(({ closedWith }) => closedWith))).toEqual(new Set(['link-silent']));
});

it('the token of an idle connection ends in time, also if the clock jumps', () => {
  const server = new TestServer().start();
  const [soon, late] = [3_000, 3_600_000].map((ms) => server.client(`r${ms}`, 'ann', { expiresAtMs: server.now + ms }));
  server.pass(2_700);
  expect(soon?.closedWith).toBeUndefined();
  server.pass(600);
  expect([soon?.closedWith, late?.closedWith]).toEqual(['token-expired', undefined]);
  server.now += 3_600_000;
  server.pass(1);
  expect(late?.closedWith).toBe('token-expired');
});
