/** Checks the option `keep`, and chooses the folder in which a node keeps updates. */
import { hash } from 'node:crypto';
import { OxbowError } from '@oxbow/sdk/internal';
import { CLUSTER_NODES_MAX } from '../cluster/node-list.js';
import { FolderStore, keptIn } from '../drivers/files/folder-store.js';
import type { Quorum } from '../keep/surroundings.js';
import type { KeepDrivers } from './node-keep.js';
import type { ServerOptions } from './server-options.js';

export interface OpenKeep extends KeepDrivers {
  readonly store: FolderStore;
}

/** Touches no disk. Undefined: the server keeps no updates. Errors: `config-invalid`. */
export function openKeep(
  { keep, peers, data }: Pick<ServerOptions, 'keep' | 'peers' | 'data'>,
): OpenKeep | undefined {
  if (keep === undefined) return undefined;
  if (data === undefined) {
    throw invalid('a node on a database has no disk to keep updates on while the database is away. Leave it out, or use --data.');
  }
  if (peers === undefined) {
    throw invalid('only signed updates can be kept. Give all nodes --peers, too.');
  }
  return {
    quorum: quorumOf(keep), store: new FolderStore(keptIn(data)),
    sha256: (text) => hash('sha256', text),
  };
}

function quorumOf(keep: Partial<Quorum>): Quorum {
  if (typeof keep !== 'object' || keep === null) throw invalid('give an object, such as { n: 3, w: 1, r: 2 }.');
  const { n = 3, w = 1, r = Math.min(2, n) } = keep;
  const isUpTo = (count: number, max: number): boolean =>
    Number.isInteger(count) && count >= 1 && count <= max;
  if (isUpTo(n, CLUSTER_NODES_MAX) && isUpTo(w, n) && isUpTo(r, n)) return { n, w, r };
  throw invalid(`n must be a whole number from 1 to ${CLUSTER_NODES_MAX}, and w and r from 1 to n.`);
}

const invalid = (why: string): OxbowError =>
  new OxbowError('config-invalid', `Cannot use --keep: ${why}`);
