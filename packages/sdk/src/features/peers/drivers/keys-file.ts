/** The keys of a replica in a file that only its owner can read, for programs in Node. */
import { readFile, writeFile } from 'node:fs/promises';
import { renameOver, syncFile } from '../../../drivers/disk/index.js';
import type { ReplicaId } from '../../../protocol/index.js';
import { ED25519, type KeyStore, type ReplicaKey } from './replica-keys.js';

interface StoredKey {
  readonly replica: ReplicaId;
  readonly publicKey: string;
  /** PKCS #8 as base64. */
  readonly privateKey: string;
}

/**
 * Stores the keys for `peers()` in this file. Anyone who has the file can write in this replica's
 * name, so don't copy it along with the data.
 *
 * @example
 * ```ts
 * peers({
 *   keys: keysFile('box.keys'),
 *   connection: () => new RTCPeerConnection(),
 * });
 * ```
 */
export function keysFile(path: string): KeyStore {
  const stored = async (): Promise<readonly StoredKey[]> => {
    try {
      // reason: only `add` writes the file.
      return JSON.parse(await readFile(path, 'utf8')) as StoredKey[];
    } catch (error) {
      if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return [];
      throw error;
    }
  };
  return {
    isFile: true,
    read: async () => Promise.all((await stored()).map(opened)),
    add: async ({ replica, publicKey, privateKey }) => {
      const bytes = Buffer.from(await crypto.subtle.exportKey('pkcs8', privateKey));
      const all = [...await stored(), { replica, publicKey, privateKey: bytes.toString('base64') }];
      const fresh = `${path}.new`;
      await writeFile(fresh, JSON.stringify(all), { mode: 0o600 });
      syncFile(fresh);
      renameOver(fresh, path);
    },
  };
}

async function opened({ privateKey, ...key }: StoredKey): Promise<ReplicaKey> {
  const bytes = Buffer.from(privateKey, 'base64');
  return { ...key, privateKey: await crypto.subtle.importKey('pkcs8', bytes, ED25519, true, ['sign']) };
}
