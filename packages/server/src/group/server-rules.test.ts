import { describe, expect, it } from 'vitest';
import { TestServer, type TestClient } from './testing/test-server.js';

const as = (role: string) => ({ payload: JSON.stringify({ role, more: { pin: 'of-the-token' } }) });

function sign(client: TestClient, args: object = {}) {
  client.bring('team', client.update('sign', args));
  client.server.settle();
  return client.entries('team').at(-1);
}

describe('a rule under `server`', () => {
  it("gets the claims of its author's connection, and nobody else hears of them", () => {
    const server = new TestServer().start();
    const ann = server.client('a', 'ann', as('manager')).open('team');
    const bob = server.client('b', 'bob', as('clerk')).open('team');
    expect(sign(ann)?.outcome).toEqual({ kind: 'applied' });
    expect(sign(bob)?.outcome).toEqual({ kind: 'rejected', code: 'forbidden' });
    expect(JSON.stringify([[...server.frames.values()], server.logged])).not.toContain('of-the-token');
  });

  it('gets the claims of a new token for the updates that follow', () => {
    const server = new TestServer().start();
    expect(sign(server.client('a', 'ann', as('manager')).open('team'))?.outcome.kind).toBe('applied');
    expect(sign(server.client('b', 'ann', as('clerk')).open('team'))?.outcome.kind).toBe('rejected');
  });

  it('gets no claims if the node that has checked the token forwards none', () => {
    const ann = new TestServer().start().client('a', 'ann').open('team');
    expect(sign(ann)?.outcome).toMatchObject({ code: 'no-claims' });
  });

  it('cannot change the claims, in production either', () => {
    const ann = new TestServer({ dev: false }).start().client('a', 'ann', as('manager')).open('team');
    expect(sign(ann, { changesClaims: true })?.outcome).toMatchObject({ code: 'mutation-failed' });
  });

  it("gets the server's time, which does not go back with its clock", () => {
    const server = new TestServer().start();
    const ann = server.client('a', 'ann', as('manager')).open('team');
    const stamp = { row: { id: 'team', total: server.now } };
    expect(sign(ann)?.effects).toContainEqual(expect.objectContaining(stamp));
    server.jumpedMs = 60_000;
    expect(sign(ann)).toMatchObject({ csn: 2, effects: [stamp] });
  });
});
