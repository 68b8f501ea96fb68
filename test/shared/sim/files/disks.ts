/** The chunks on the disks of the simulated servers, and their faults. */
import { createHash } from 'node:crypto';
import { folderKey, type Done, type Folder } from '../../../../packages/server/src/files/chunk-store.js';
import { MemoryChunkStore } from '../../../../packages/server/src/files/testing/memory-chunk-store.js';
import type { Random } from '../world/random.js';
import type { Process } from '../world/world.js';
import type { FileSwarm } from './draw.js';

export const sha256 = (bytes: Uint8Array): Buffer => createHash('sha256').update(bytes).digest();

export function flipped(bytes: Uint8Array, random: Random): Uint8Array<ArrayBuffer> {
  const at = random.int(0, Math.max(1, bytes.length));
  return Uint8Array.from(bytes, (byte, index) => (index === at ? byte ^ 1 << random.int(0, 8) : byte));
}

export interface SimChunksParts {
  readonly process: Process;
  readonly random: Random;
  readonly swarm: FileSwarm;
  /** Set if all servers share these chunks, as in a bucket. */
  readonly shared: Map<string, Uint8Array> | undefined;
  /** Called when the server has deleted these keys of a folder. */
  readonly deleted: (folder: Folder, pieces: ReadonlyMap<string, Uint8Array>) => void;
}

/** Calls take time, overtake each other, and are lost in a crash. */
export class SimChunks extends MemoryChunkStore {
  override readonly bytes: Map<string, Uint8Array>;
  readonly #parts: SimChunksParts;

  constructor(parts: SimChunksParts) {
    const { process, random, swarm, shared } = parts;
    super((task) => void process.clock.after(random.exponential(swarm.diskMs), task), shared !== undefined);
    this.bytes = shared ?? new Map();
    this.#parts = parts;
  }

  override deleteFolder(folder: Folder, done: Done): void {
    const { process, random, swarm, deleted } = this.#parts;
    process.clock.after(random.exponential(swarm.deleteMs), () => {
      const pieces = new Map([...this.bytes].filter(([key]) => key.startsWith(`${folderKey(folder)}/`)));
      for (const key of pieces.keys()) this.bytes.delete(key);
      deleted(folder, pieces);
      process.clock.after(random.exponential(swarm.diskMs), done);
    });
  }
}
