/**
 * Refuses a data directory on a network file system. Its lock works only within one machine, so two
 * machines could write to it at once, and LMDB's memory maps are not safe there either.
 */
import fs from 'node:fs';
import { OxbowError } from '@oxbow/sdk/internal';

/** By the number that `statfs` gives on Linux, the only system that is supported in production. */
const NETWORK_FILE_SYSTEMS: ReadonlyMap<number, string> = new Map([
  [0x6969, 'NFS'], [0x517b, 'SMB'], [0xff534d42, 'SMB'], [0xfe534d42, 'SMB'],
  [0x00c36400, 'CephFS'], [0x0bd00bd0, 'Lustre'], [0x5346414f, 'AFS'], [0x6b414653, 'AFS'],
]);

/** The directory must exist. Errors: `data-unavailable`. */
export function mustBeOnLocalDisk(directory: string): void {
  const name = NETWORK_FILE_SYSTEMS.get(fs.statfsSync(directory).type);
  if (name === undefined) return;
  throw new OxbowError(
    'data-unavailable',
    `Cannot use the data directory '${directory}': it is on a network file system (${name}), where ` +
      'the data can be destroyed. Move it to a local disk or a block volume, or use PostgreSQL.',
  );
}
