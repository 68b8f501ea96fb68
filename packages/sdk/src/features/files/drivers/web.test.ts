import { afterEach, expect, test, vi } from 'vitest';
import { http } from './web.js';

afterEach(() => void vi.unstubAllGlobals());

test.each([
  ['on a phone names the type of its body', false, 'application/octet-stream'],
  ['of a page has no header, which would need a preflight', true, null],
])('an upload %s', async (_what, isPage, type) => {
  const fetched = vi.fn<typeof fetch>(async () => new Response(null, { status: 204 }));
  vi.stubGlobal('fetch', fetched);
  if (isPage) vi.stubGlobal('origin', 'https://app.example');
  await new Promise((done) => http({ method: 'POST', url: '/list', body: new Uint8Array() }, done));
  expect(new Headers(fetched.mock.calls[0]?.[1]?.headers).get('content-type')).toBe(type);
});
