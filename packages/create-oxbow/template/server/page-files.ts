/**
 * Serves the built page from memory. `npm run build` empties and refills its folder while this
 * server runs, and visitors must keep getting the page that matches the server until it restarts.
 */
import { hash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { extname, join, sep } from 'node:path';
import { contentType } from 'mime-types';

/** The build has compressed the files, and has given the copies these endings. */
const ENCODINGS = [
  { name: 'br', ending: '.br' },
  { name: 'gzip', ending: '.gz' },
];

interface PageFile {
  bytes: Buffer;
  etag: string;
}

export function pageFiles(folder: string) {
  const files = readFiles(folder);

  return (request: IncomingMessage, response: ServerResponse): void => {
    const [asked = '/'] = (request.url ?? '/').split('?');
    const path = decoded(asked).replace(/\/$/, '/index.html');
    const accepted = request.headers['accept-encoding']?.split(/\s*,\s*/) ?? [];
    const encoding = ENCODINGS.find(
      ({ name, ending }) => accepted.includes(name) && files.has(path + ending),
    );
    const file = files.get(path + (encoding?.ending ?? ''));
    if (file === undefined) {
      response.writeHead(404).end();
      return;
    }

    // The name of an asset changes with its content.
    const isAsset = path.startsWith('/assets/');
    response.setHeader('cache-control', isAsset ? 'max-age=31536000, immutable' : 'no-cache');
    response.setHeader('vary', 'accept-encoding');
    response.setHeader('etag', file.etag);
    if (request.headers['if-none-match'] === file.etag) {
      response.writeHead(304).end();
      return;
    }
    if (encoding) response.setHeader('content-encoding', encoding.name);
    response.setHeader('content-type', contentType(extname(path)) || 'application/octet-stream');
    response.setHeader('content-length', file.bytes.length);
    response.end(file.bytes);
  };
}

function readFiles(folder: string): Map<string, PageFile> {
  const files = new Map<string, PageFile>();
  for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
    const path = `/${name.replaceAll(sep, '/')}`;
    const isHidden = /\/\.(?!well-known\/)/.test(path);
    if (isHidden || !statSync(join(folder, name)).isFile()) continue;
    const bytes = readFileSync(join(folder, name));
    files.set(path, { bytes, etag: `"${hash('sha256', bytes, 'base64url')}"` });
  }
  return files;
}

/** A path with a broken escape stays as it is, so it finds no file. */
function decoded(path: string): string {
  try {
    return decodeURIComponent(path);
  } catch {
    return path;
  }
}
