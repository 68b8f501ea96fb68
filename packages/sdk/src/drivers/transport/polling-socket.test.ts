import { afterEach, expect, test, vi } from 'vitest';
import { PollingSocket } from './polling-socket.js';

afterEach(() => void vi.unstubAllGlobals());

/** What a browser's `fetch` gives for each kind of request. All others fail. */
test.each<[string, Record<string, object>, string]>([
  ['a redirect to a page', { follow: { status: 200, redirected: true, text: async () => '<form>' } }, 'a proxy redirects'],
  ['a redirect to another site', { manual: { type: 'opaqueredirect' } }, 'a proxy redirects'],
  ['a redirect on another origin', { 'no-cors': { type: 'opaque' } }, 'may be the redirect of a sign-in proxy'],
  ['a missing network', {}, 'Failed to fetch'],
])('a link that cannot open names %s', async (_what, answers, expected) => {
  vi.stubGlobal('fetch', async (_url: string, { mode, redirect }: RequestInit) =>
    answers[mode ?? redirect ?? 'follow'] ?? Promise.reject(new TypeError('Failed to fetch')));
  const socket = new PollingSocket('wss://sync.example/sync', {});
  const reason = await new Promise((resolve) => { socket.onclose = (event) => resolve(event.reason); });
  expect(reason).toContain(expected);
});
