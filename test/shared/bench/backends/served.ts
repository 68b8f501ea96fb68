/** Servers in their own processes for the app of this folder, and replicas of a backend. */
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { memory, openReplica, server, type Replica } from '@oxbow/sdk/node';
import { SignJWT } from 'jose';
import { addPeersKey } from '../../../../packages/server/src/drivers/peers/peers-file.js';
import { Nodes } from '../../../servers/cluster/nodes.js';
import { bundle } from '../bundle.js';
import app from './app.js';

export const scratch = fileURLToPath(new URL('../../../../.tmp/bench', import.meta.url));

export async function withNodes<R>(
  count: number, use: (connect: () => Promise<Replica<typeof app>>, nodes: Nodes, token: string) => Promise<R>,
  { isKeeping = false } = {},
): Promise<R> {
  mkdirSync(scratch, { recursive: true });
  const folder = mkdtempSync(join(scratch, 'backends-'));
  const [secret, secretFile] = [randomBytes(32).toString('hex'), join(folder, 'jwt-secret')];
  writeFileSync(secretFile, secret, { mode: 0o600 });
  const token = await new SignJWT({ spaces: { '*': 'all' } }).setProtectedHeader({ alg: 'HS256' })
    .setSubject('bench').setExpirationTime('1h').sign(Buffer.from(secret));
  const peersFile = join(folder, 'peers.json');
  if (isKeeping) addPeersKey(peersFile);
  const nodes = await Nodes.start({
    flags: isKeeping ? ['--peers', peersFile, '--keep', 'n=3,w=1,r=2'] : [],
    folder, app: await bundle('backends/app.ts', folder), count, isAlone: count === 1,
    auth: ['--jwt-secret-file', secretFile], env: { NODE_ENV: 'production' },
  });
  const replicas: Replica<typeof app>[] = [];
  try {
    return await use(async () => {
      const sync = [server(nodes.urls, { token })];
      const replica = await openReplica({ app, storage: memory(), dev: false, sync });
      replicas.push(replica);
      return replica;
    }, nodes, token);
  } finally {
    await Promise.all(replicas.map((replica) => replica.close({ discard: true })));
    await nodes.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}
