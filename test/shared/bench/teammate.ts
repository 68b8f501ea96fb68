/**
 * Shows how much of Oxbow's longer delay is the disk. It repeats the light load of end-to-end.ts,
 * and also runs Hocuspocus with a sync to disk before it passes a write on.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { runClients } from './end-to-end.js';
import { contenders, syncedHocuspocus } from './end-to-end/contenders.js';
import { scratch } from './own-server.js';

const SERVERS = { oxbow: contenders['oxbow'], hocuspocus: contenders['hocuspocus'], synced: syncedHocuspocus };

export async function measureTeammate({ isQuick }: { readonly isQuick: boolean }): Promise<Record<string, number>> {
  // All processes inherit it.
  process.env['NODE_ENV'] = 'production';
  mkdirSync(scratch, { recursive: true });
  const size = isQuick ? { teams: 1, warmUpS: 1, measureS: 2 } : { teams: 10, warmUpS: 5, measureS: 20 };
  const figures: Record<string, number> = {};
  for (const [name, start] of Object.entries(SERVERS)) {
    const folder = mkdtempSync(join(scratch, 'teammate-'));
    const running = await start?.(folder, undefined);
    if (running === undefined) throw new Error(`There is no server '${name}'.`);
    try {
      const { url, client, pids } = running;
      const measured = await runClients({
        ...size, part: 'calm', url, client, pids, profiledPid: undefined, writesPerS: 5, settleS: 0, idleS: 0, rows: 0, commits: 0,
      });
      for (const [figure, value] of Object.entries(measured)) figures[`${name}.${figure}`] = value;
    } finally {
      await running.stop();
      rmSync(folder, { recursive: true, force: true });
    }
  }
  return figures;
}
