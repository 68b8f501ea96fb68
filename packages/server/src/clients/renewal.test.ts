import type { Hello } from '@oxbow/sdk/internal';
import { expect, test } from 'vitest';
import { replicaOf } from '../group/testing/test-server.js';
import { Renewal, RENEWAL_MS } from './renewal.js';

function scene() {
  const steps: unknown[] = [];
  const clock = { now: 0 };
  const renewal = new Renewal('old', {
    now: () => clock.now,
    verify: (token) => steps.push(token), askForToken: (number) => steps.push(number),
  });
  const begin = (name: string): void => renewal.begin(() => steps.push(name));
  return { steps, clock, renewal, begin };
}

const hello: Hello = { kind: 'hello', versions: [1, 2], app: 'a', appVersion: 1, replica: replicaOf('r') };

test('a call during a renewal waits for another one, and a repeated first hello is no answer', () => {
  const { steps, renewal, begin } = scene();
  begin('first');
  renewal.verified();
  begin('second');
  renewal.onHello({ ...hello, token: 'old' });
  renewal.onHello({ ...hello, token: 'fresh', renewal: 1 });
  renewal.verified();
  expect(steps).toEqual(['old', 1, 'fresh', 'fresh', 'first']);
  renewal.end();
  expect(steps.at(-1)).toBe('second');
});

test('a renewal is overdue if the client shows no token, however often it is begun', () => {
  const { clock, renewal, begin } = scene();
  begin('first');
  renewal.verified();
  clock.now = RENEWAL_MS - 1;
  begin('second');
  expect(renewal.isOverdue).toBe(false);
  clock.now = RENEWAL_MS;
  expect(renewal.isOverdue).toBe(true);
});
