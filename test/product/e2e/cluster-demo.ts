/** Runs `npm run cluster`, for its test and for its picture. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { freePort } from './processes.js';

export interface DemoProcess {
  readonly child: ChildProcess;
  readonly exitCode: Promise<unknown>;
}

/** The nodes also listen 100 ports above their first one. */
export async function portForNodes(): Promise<number> {
  const reserved = new Set<number>();
  for (;;) {
    const port = await freePort();
    if (reserved.has(port - 100)) return port - 100;
    reserved.add(port);
  }
}

export function runClusterDemo(data: string, port: number, pagePort: number): DemoProcess {
  const child = spawn(process.execPath, [
    'scripts/cluster.mjs', '--skip-build', '--data', data, '--port', `${port}`, '--page-port', `${pagePort}`,
  ]);
  return { child, exitCode: once(child, 'exit').then(([code]: unknown[]) => code) };
}
