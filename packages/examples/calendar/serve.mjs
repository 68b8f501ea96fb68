/**
 * Serves the built page: node serve.mjs [--port 8770] [--host 127.0.0.1] [--root dist] [--server
 * URL …] [--quiet].
 *
 * It answers only GET and HEAD, and only with files below dist/. Browsers may keep files with a
 * hash in their name for ever, but must ask again for index.html. `--server` tells the page its
 * sync server. For a cluster, repeat the option or separate the URLs by commas.
 */
import { hash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { createServer } from 'node:http';
import { dirname, extname, join, normalize, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { contentType } from 'mime-types';

const HEADERS = {
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cross-origin-opener-policy': 'same-origin',
};

function answer(response, status, text) {
  response.writeHead(status, { ...HEADERS, 'content-type': 'text/plain; charset=utf-8' });
  response.end(`${text}\n`);
}

/** The file for a request path. Undefined if the path is invalid or leaves the folder. */
export function fileOf(root, requestUrl) {
  let path;
  try {
    path = decodeURIComponent(new URL(requestUrl, 'http://localhost').pathname);
  } catch {
    return undefined;
  }
  if (path.includes('\0') || path.includes('\\')) return undefined;
  const file = normalize(join(root, path.endsWith('/') ? `${path}index.html` : path));
  return file.startsWith(root.endsWith(sep) ? root : root + sep) ? file : undefined;
}

const escaped = (text) =>
  text.replace(/[&<>"]/g, (char) => `&#${char.charCodeAt(0)};`);

const WORKER = 'page-worker.js';
const hashOf = (page) => hash('sha256', page, 'base64');

/**
 * The contents of the page or of its service worker, for the given sync servers. The page gets
 * their URLs and the office's name in `<meta>` tags, which change its hash. The service worker
 * stores the page only if the hash is the expected one, so the new hash is written into the worker.
 */
async function pageFor(file, { servers, office }) {
  const text = await readFile(file, 'utf8');
  if (file.endsWith(sep + WORKER)) {
    const page = join(dirname(file), 'index.html');
    const served = hashOf(await pageFor(page, { servers, office }));
    return Buffer.from(text.replaceAll(hashOf(await readFile(page)), served));
  }
  const tag = (name, content) => `\n    <meta name="${name}" content="${escaped(content)}" />`;
  const tags = tag('sync-servers', servers.join(',')) + (office ? tag('office', office) : '');
  return Buffer.from(text.replace(/<head[^>]*>/i, (head) => head + tags));
}

async function serve({ root, servers, office }, request, response) {
  if (request.method !== 'GET' && request.method !== 'HEAD')
    return answer(response, 405, 'Only GET and HEAD.');
  const file = fileOf(root, request.url ?? '/');
  const found = file === undefined ? undefined : await stat(file).catch(() => undefined);
  if (file === undefined || found === undefined || !found.isFile())
    return answer(response, 404, 'Not found.');
  // The pages of the demo connect to any server that their address names.
  if (office && extname(file) === '.html' && file !== join(root, 'index.html'))
    return answer(response, 404, 'Not found.');
  const isPage = servers.length > 0 && (extname(file) === '.html' || file.endsWith(sep + WORKER));
  const page = isPage ? await pageFor(file, { servers, office }) : undefined;
  response.writeHead(200, {
    ...HEADERS,
    'content-type': contentType(extname(file)) || 'application/octet-stream',
    'content-length': page?.length ?? found.size,
    'cache-control': /-[\w-]{8}\.\w+$/.test(file)
      ? 'public, max-age=31536000, immutable'
      : 'no-cache',
  });
  if (request.method === 'HEAD') return response.end();
  if (page !== undefined) return response.end(page);
  createReadStream(file)
    .on('error', () => response.destroy())
    .pipe(response);
}

/**
 * Resolves with the server when it listens. With `port` 0 it listens on any free port. `servers`
 * are the URLs of the sync servers that the page connects to. `sync`: one to mount here. With
 * `office`, which is the name of the calendar, the page uses real sign-in.
 */
export function servePage({ root, port, host, servers = [], office, sync }) {
  // Java's client and `curl --http2` offer an upgrade with ordinary requests, too.
  const shouldUpgradeCallback = ({ headers }) => headers.upgrade?.toLowerCase() === 'websocket';
  const server = createServer({ shouldUpgradeCallback }, (request, response) => {
    if (sync?.handleRequest(request, response)) return;
    serve({ root, servers, office }, request, response)
      .catch(() => answer(response, 500, 'Failed.'));
  });
  server.on('upgrade', (request, socket, head) => {
    if (!sync?.handleUpgrade(request, socket, head)) socket.destroy();
  });
  return new Promise((listening, reject) => {
    server.once('error', reject);
    server.listen(port, host, () => listening(server));
  });
}

/** If the port is in use, says what to do instead of printing a stack trace. */
function explain(error, port) {
  if (error.code !== 'EADDRINUSE') throw error;
  console.error(`Port ${port} is in use by another program. Choose another one with --port.`);
  process.exit(1);
}

if (import.meta.main) {
  const { values } = parseArgs({
    options: {
      port: { type: 'string', default: '8770' },
      host: { type: 'string', default: '127.0.0.1' },
      server: { type: 'string', multiple: true, default: [] },
      root: { type: 'string', default: fileURLToPath(new URL('./dist', import.meta.url)) },
      quiet: { type: 'boolean', default: false },
    },
  });
  const wanted = {
    root: resolve(values.root),
    port: Number(values.port),
    host: values.host,
    servers: values.server.flatMap((list) => list.split(',')).filter((url) => url.trim() !== ''),
  };
  const server = await servePage(wanted).catch((error) => explain(error, values.port));
  const { port } = server.address();
  if (!values.quiet) console.log(`Calendar at http://${values.host}:${port}/`);
}
