/** Runs a benchmark with a single server and a folder, and removes both afterwards. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const scratch = fileURLToPath(new URL('../../../.tmp/bench', import.meta.url));

export interface OwnServer {
  readonly url: string;
  readonly pid: number;
  readonly folder: string;
}

/** `module` exports the app as `app`, and perhaps more `options` for the server. */
export async function withServer<R>(module: URL, measure: (server: OwnServer) => Promise<R>): Promise<R> {
  mkdirSync(scratch, { recursive: true });
  const folder = mkdtempSync(join(scratch, 'server-'));
  const child = fork(new URL('app-server.ts', import.meta.url), [module.href, join(folder, 'server')]);
  const exited = once(child, 'exit');
  try {
    const url = String((await Promise.race([once(child, 'message'), exited]))[0]);
    return await measure({ url, pid: child.pid ?? 0, folder });
  } finally {
    if (child.connected) child.disconnect();
    await exited;
    rmSync(folder, { recursive: true, force: true });
  }
}
