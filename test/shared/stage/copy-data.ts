import { cpSync, lstatSync } from 'node:fs';

/** Leaves out the sockets that lock the folder. */
export function copyData(from: string, to: string): void {
  cpSync(from, to, { recursive: true, filter: (path) => !lstatSync(path).isSocket() });
}
