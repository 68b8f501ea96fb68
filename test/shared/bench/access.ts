/**
 * Compares the processor time of a commit with rights from rows and with rights in the token. Two
 * servers take turns, so that other work on the machine slows both.
 */
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { SignJWT } from 'jose';
import { Nodes } from '../../servers/cluster/nodes.js';
import { bundle } from './bundle.js';
import { Load } from './load.js';
import { median, quantile } from './statistics.js';

const scratch = fileURLToPath(new URL('../../../.tmp/bench', import.meta.url));
const ROUNDS = 15;
const LOAD = { what: 'commits', writers: 64, connections: 16 } as const;
const WARM_UP = { warmUpMs: 0, measureMs: 60_000, total: 40_000 };
const ROUND = { warmUpMs: 100, measureMs: 60_000, total: 5_000 };
const SIDES = [['token', 'bench-app.ts', 'rw'], ['access', 'access-app.ts', 'ask']] as const;

interface Side {
  readonly nodes: Nodes;
  readonly load: Load;
  readonly usedUs: number[];
}

export async function measureAccess(): Promise<Record<string, number>> {
  mkdirSync(scratch, { recursive: true });
  const folder = mkdtempSync(join(scratch, 'access-'));
  const [secret, secretFile] = [randomBytes(32).toString('hex'), join(folder, 'jwt-secret')];
  writeFileSync(secretFile, secret, { mode: 0o600 });
  const sides: Side[] = [];
  try {
    for (const [name, app, right] of SIDES) {
      const token = await new SignJWT({ spaces: { 'bench-*': right } })
        .setProtectedHeader({ alg: 'HS256' }).setSubject('bench').setExpirationTime('1h')
        .sign(Buffer.from(secret));
      const nodes = await Nodes.start({
        folder: join(folder, name), app: await bundle(app, scratch), count: 1, isAlone: true,
        auth: ['--jwt-secret-file', secretFile],
        execArgv: ['--max-semi-space-size=128'], env: { NODE_ENV: 'production' },
      });
      const load = new Load({ ...LOAD, url: nodes.url(0), token, pids: [nodes.pid(0) ?? NaN] });
      sides.push({ nodes, load, usedUs: [] });
    }
    // Servers are slower when they have just started.
    for (const { load } of sides) await load.run(WARM_UP);
    for (let round = 0; round < ROUNDS; round++) {
      for (const side of sides) side.usedUs.push(await mainUsPerCommit(side));
    }
    const [tokenUs = [], accessUs = []] = sides.map(({ usedUs }) => usedUs);
    const ratios = accessUs.map((us, round) => us / (tokenUs[round] ?? NaN));
    return {
      'token.main_us': median(tokenUs),
      'access.main_us': median(accessUs),
      'access.main_to_token': median(ratios),
      'access.main_to_token_q1': quantile(ratios, 0.25),
      'access.main_to_token_q3': quantile(ratios, 0.75),
    };
  } finally {
    for (const { load } of sides) load.close();
    for (const { nodes } of sides) await nodes.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Rules run in the main thread. The other threads do the same work on both sides. */
async function mainUsPerCommit({ load }: Side): Promise<number> {
  const { count, used: [time] } = await load.run(ROUND);
  return (time?.mainUs ?? NaN) / count;
}
