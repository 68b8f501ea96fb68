/**
 * The rights of a client are checked when it greets the server. So a new right takes effect with
 * the next greeting.
 */
import { describe, expect, it } from 'vitest';
import type { SpaceId } from '../protocol/index.js';
import { refusedRetryMs } from '../protocol/data/limits.js';
import { items, put, world } from './testing/world.js';

/**
 * Like the real server, this one checks the rights when the client greets. At first the client may
 * open only `home`.
 */
function withRights() {
  const { clock, server, start, open } = world();
  const granted = new Set(['home']);
  let claims: ReadonlySet<string> = new Set();
  server.refuseHello = () => {
    claims = new Set(granted);
    return undefined;
  };
  server.refuseOpen = (space) => (claims.has(space) ? undefined : { code: 'forbidden', message: 'No.' });
  const { host } = start();
  const home = open(host, 'home');
  const greetings = (): number => server.heard.filter(({ kind }) => kind === 'hello').length;
  // reason: test data may use any text as an id.
  const stalled = (name: string) => host.facts(name as SpaceId)?.stalled?.code;
  return { clock, host, open, home, granted, greetings, stalled };
}

describe('a new right', () => {
  it('takes effect at once if the client connected a minute ago, because it connects again', () => {
    const { clock, host, open, granted } = withRights();
    clock.pass(60_000);
    granted.add('party');
    const receipt = open(host, 'party').mutate('put', put('x'), clock.now());
    clock.pass(100);
    expect(receipt.stage).toBe('committed');
  });

  it('takes effect within minutes, even if the client has lacked it for an hour and has reported that', () => {
    const { clock, host, open, home, granted, greetings, stalled } = withRights();
    const party = open(host, 'party');
    const said = new Set<string | undefined>();
    host.machine.onHealthChange(() => said.add(stalled('party')));
    clock.pass(3_600_000);
    expect(greetings()).toBeLessThan(10 + 3_600_000 / refusedRetryMs);
    expect([...said]).toEqual(['forbidden']);
    granted.add('party');
    const receipt = party.mutate('put', put('x'), clock.now());
    clock.pass(refusedRetryMs + 1_000);
    expect([receipt.stage, stalled('party')]).toEqual(['committed', undefined]);
    const before = greetings();
    clock.pass(3_600_000);
    expect(greetings()).toBe(before);
    home.mutate('put', put('y'), clock.now());
    clock.pass(100);
    expect(items(home, 'committed')).toEqual(['y@a']);
  });
});
