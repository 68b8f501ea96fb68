/** What a server refuses or closes by itself, so that no operator has to remember it. */
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { silentLogger } from '../drivers/process/log.js';
import { app } from '../drivers/testing/test-app.js';
import { createServer } from './create-server.js';
import type { OxbowServer, ServerOptions } from './server-options.js';

const SECRET = 'a secret of more than thirty-two bytes, for tests';

function newFolder(): string {
  const folder = fs.mkdtempSync(join(tmpdir(), 'oxbow-safe-start-'));
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  return folder;
}

/** The server doesn't listen yet. */
function created(options: Partial<ServerOptions>): OxbowServer {
  const server = createServer({
    app, data: newFolder(), port: 0, auth: { secret: SECRET }, logger: silentLogger, ...options,
  });
  onTestFinished(() => server.close());
  return server;
}

describe('development tokens', () => {
  const auth = { devAuth: true } as const;
  const refusal = expect.objectContaining({ code: 'config-invalid', message: expect.stringContaining('--dev-auth') });

  test.each([{ host: '0.0.0.0' }, { host: '::' }, { behindProxy: true }])('are refused in production with %j', (place) => {
    expect(() => created({ auth, dev: false, ...place })).toThrow(refusal);
    expect(() => created({ auth, dev: true, ...place })).not.toThrow();

    vi.stubEnv('NODE_ENV', 'production');
    onTestFinished(() => void vi.unstubAllEnvs());
    expect(() => created({ auth, ...place })).toThrow(refusal);
    expect(() => created(place)).not.toThrow();
  });

  test('are accepted by a production server that only this machine can reach', () => {
    expect(() => created({ auth, dev: false })).not.toThrow();
  });
});

test.each(['forwarded', 'x-forwarded-for', 'x-real-ip'])('/metrics needs the admin token if a proxy has added %s', async (name) => {
  const adminToken = 'a'.repeat(32);
  const server = created({ adminToken });
  await server.listen();
  const statusWith = async (headers: Record<string, string>): Promise<number> =>
    (await fetch(`http://127.0.0.1:${server.address?.port}/metrics`, { headers })).status;

  expect(await statusWith({})).toBe(200);
  expect(await statusWith({ [name]: '127.0.0.1' })).toBe(401);
  expect(await statusWith({ [name]: '127.0.0.1', authorization: `Bearer ${adminToken}` })).toBe(200);
});

test('a data directory on a network file system is refused before anything is stored in it', async () => {
  const data = newFolder();
  // Mounting NFS would need root and a server.
  const onNfs = Object.assign(fs.statfsSync(data), { type: 0x6969 });
  const statfs = vi.spyOn(fs, 'statfsSync').mockReturnValue(onNfs);
  onTestFinished(() => statfs.mockRestore());

  await expect(created({ data }).listen())
    .rejects.toMatchObject({ code: 'data-unavailable', message: expect.stringContaining('NFS') });
  expect(fs.readdirSync(data).filter((name) => name !== 'lock')).toEqual([]);
});
