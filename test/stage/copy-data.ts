import { cpSync, lstatSync } from 'node:fs';

/** Copies a server's data folder without the sockets of its lock, which are not data. */
export function copyData(from: string, to: string): void {
  cpSync(from, to, { recursive: true, filter: (path) => !lstatSync(path).isSocket() });
}
