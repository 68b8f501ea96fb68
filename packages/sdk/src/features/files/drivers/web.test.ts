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

test('a page sends cookies to another origin, unless the server there allows only requests without them', async () => {
  let allowed = 'same-origin';
  const fetched = vi.fn<typeof fetch>(async (_url, request) => {
    if (request?.credentials !== allowed) throw new TypeError('Failed to fetch');
    return new Response(null, { status: 204 });
  });
  vi.stubGlobal('fetch', fetched);
  vi.stubGlobal('origin', 'https://app.example');
  const get = async () => {
    fetched.mockClear();
    const isOk = await new Promise((done) => http({ method: 'GET', url: 'https://sync.example/list' }, ({ ok }) => done(ok)));
    return [isOk, ...fetched.mock.calls.map(([, request]) => request?.credentials)];
  };
  expect([await get(), await get()]).toEqual([[true, 'include', 'same-origin'], [true, 'same-origin']]);
  allowed = 'include';
  expect([await get(), await get()]).toEqual([[false, 'same-origin'], [true, 'include']]);
});
