/**
 * Load this with `node --import`. The process then gets `kill -9` when it logs an event that has a
 * file in the folder `OXBOW_KILL_AT`. It deletes the file, so one process dies for each event.
 *
 * A test that waited for the line of the log would send its signal some steps too late.
 */
import { existsSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';

const folder = process.env['OXBOW_KILL_AT'] ?? '';
const write = process.stdout.write.bind(process.stdout);

process.stdout.write = (line: string | Uint8Array): boolean => {
  const hasRoom = write(line);
  const event = /"event":"([a-z-]+)"/.exec(String(line))?.[1];
  if (event !== undefined && claim(join(folder, event))) process.kill(process.pid, 'SIGKILL');
  return hasRoom;
};

function claim(file: string): boolean {
  if (!existsSync(file)) return false;
  try {
    unlinkSync(file);
    return true;
  } catch (error) {
    // Another node was faster.
    if (existsSync(file)) throw error;
    return false;
  }
}
