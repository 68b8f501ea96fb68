import { afterEach, expect, test, vi } from 'vitest';
import { newPollMemory, PollingSocket } from './polling-socket.js';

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
  const socket = new PollingSocket('wss://sync.example/sync', newPollMemory());
  const reason = await new Promise((resolve) => { socket.onclose = (event) => resolve(event.reason); });
  expect(reason).toContain(expected);
});

test('each request has a signal of its own, and the end of the link aborts those that are under way', async () => {
  const signals = new Map<string, AbortSignal>();
  vi.stubGlobal('fetch', async (url: string, { signal }: { signal: AbortSignal }) => {
    const { poll, step = '' } = Object.fromEntries(new URL(url).searchParams);
    signals.set(step, signal);
    if (step === 'down-1') await new Promise(() => undefined);
    return Response.json({ to: `${poll}/${step}`, link: 'a', key: 'b' });
  });
  const socket = new PollingSocket('wss://sync.example/sync', newPollMemory());
  await expect.poll(() => signals.has('down-1')).toBe(true);
  socket.close();
  await new Promise((resolve) => { socket.onclose = resolve; });
  expect([...signals].map(([step, { aborted }]) => [step, aborted]))
    .toEqual([['open', false], ['down-0', false], ['down-1', true], ['up-0', false]]);
});
