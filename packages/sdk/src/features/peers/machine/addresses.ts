/**
 * The fixed addresses of other members, as the server has told them. They are stored with their
 * space, because they are needed when no server is there.
 */
import type { FixedAddress, ReplicaId, SpaceId } from '../../../protocol/index.js';
import * as limits from '../../../protocol/data/limits.js';
import { fixedAddressesKey, type Records } from '../../../replica/disk/store-keys.js';
import type { OpenSpace } from '../../../replica/space/open-space.js';
import { putRecord, recordsOf, saveLater } from './space/records.js';

export class Addresses {
  /** The newest address comes last. */
  readonly #bySpace = new Map<SpaceId, ReadonlyMap<ReplicaId, string>>();

  of(space: SpaceId): ReadonlyMap<ReplicaId, string> {
    return this.#bySpace.get(space) ?? new Map<ReplicaId, string>();
  }

  keep({ space, replica, text }: FixedAddress, open: OpenSpace | undefined): void {
    if (this.of(space).get(replica) === text) return;
    // A program that has lost its data gets a new id, and stays at its address.
    const others = [...this.of(space)]
      .filter(([id, address]) => id !== replica && address !== text);
    const all = [...others, [replica, text] as const].slice(-limits.fixedAddressesMax);
    this.#bySpace.set(space, new Map(all));
    saveLater(open, [putRecord(fixedAddressesKey(space), all)]);
  }

  /** The space was closed. Its addresses stay on disk. */
  forget(space: SpaceId): void {
    this.#bySpace.delete(space);
  }

  /** `meta`: the stored records of the space. */
  read(space: SpaceId, meta: Records): void {
    for (const [, all] of recordsOf<[ReplicaId, string][]>(meta, fixedAddressesKey(space))) {
      this.#bySpace.set(space, new Map(all));
    }
  }
}
