/**
 * The least that a server must do with a chunk. A POST is hashed, written, synced and renamed. A
 * GET is read and hashed. The argument is its folder, and it tells its parent its port.
 */
import { createHash } from 'node:crypto';
import * as fs from 'node:fs/promises';
import { createServer, type IncomingMessage } from 'node:http';
import { basename, join } from 'node:path';

const [folder = ''] = process.argv.slice(2);

async function answer(request: IncomingMessage): Promise<Buffer | undefined> {
  const path = join(folder, basename(request.url ?? ''));
  const isRead = request.method === 'GET';
  const bytes = isRead ? await fs.readFile(path) : Buffer.concat(await request.toArray());
  createHash('sha256').update(bytes).digest();
  if (isRead) return bytes;
  await fs.writeFile(`${path}.new`, bytes, { flush: true });
  await fs.rename(`${path}.new`, path);
  const handle = await fs.open(folder);
  await handle.sync().finally(() => handle.close());
  return undefined;
}

const server = createServer((request, response) => void answer(request).then((bytes) => response.end(bytes)));
server.listen(0, '127.0.0.1', () => process.send?.(server.address() ?? {}));
process.once('disconnect', () => process.exit());
