/** How the starter serves its built page, also while a new build replaces the files. */
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { brotliCompressSync, gzipSync } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import { pageFiles } from '../../../packages/create-oxbow/template/server/page-files.js';

const BUILD = {
  'index.html': 'The page',
  'assets/app-1.js': 'The script',
  'assets/app-1.js.br': brotliCompressSync('The script'),
  'assets/app-1.js.gz': gzipSync('The script'),
  'café menu.pdf': 'The menu',
  '.well-known/security.txt': 'The contact',
  '.DS_Store': 'Hidden',
};

async function serve() {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-page-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, content] of Object.entries(BUILD)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  }
  const server = createServer(pageFiles(folder));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  const get = (path: string, headers = {}) => fetch(`http://127.0.0.1:${port}${path}`, { headers });
  return { folder, get };
}

test('visitors get the build with which the server started, while another one replaces it', async () => {
  const { folder, get } = await serve();
  rmSync(join(folder, 'assets'), { recursive: true });
  writeFileSync(join(folder, 'index.html'), 'Half of the next page');
  expect(await (await get('/?from=mail')).text()).toBe('The page');
  expect(await (await get('/assets/app-1.js')).text()).toBe('The script');
});

test.each([['gzip, deflate, br', 'br'], ['gzip', 'gzip'], ['identity', null]])('a browser that accepts %s gets the encoding %s', async (accepted, encoding) => {
  const { get } = await serve();
  const response = await get('/assets/app-1.js', { 'accept-encoding': accepted });
  expect(response.headers.get('content-encoding')).toBe(encoding);
  expect(response.headers.get('content-type')).toBe('text/javascript; charset=utf-8');
  expect(await response.text()).toBe('The script');
});

test('the page is checked at each visit, and is not sent again if it is the same', async () => {
  const { get } = await serve();
  const { headers } = await get('/');
  expect(headers.get('cache-control')).toBe('no-cache');
  expect((await get('/', { 'if-none-match': headers.get('etag') })).status).toBe(304);
  expect((await get('/', { 'if-none-match': '"another"' })).status).toBe(200);
});

test.each([
  ['/café menu.pdf', 200], ['/.well-known/security.txt', 200], ['/.DS_Store', 404], ['/assets/', 404], ['/%E0%A4%A', 404],
])('%s is answered with %i', async (path, status) => {
  const { get } = await serve();
  expect((await get(path)).status).toBe(status);
});
