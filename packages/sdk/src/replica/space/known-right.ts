/**
 * The user's right to a space, as a server has told it last. It is stored, so that a page that
 * loads offline hides the same buttons. The first right waits for a write of the space's data: a
 * space without any data leaves no record on the device.
 */
import type { Open, SpaceId } from '../../protocol/index.js';
import { rightKey, type Records } from '../disk/store-keys.js';
import type { PersistOp } from '../primitives/outputs.js';

/** What a user may do in a space: read it (`r`), or read and write it (`rw`). */
export type SpaceRight = NonNullable<Open['right']>;

export class KnownRight {
  value: SpaceRight | undefined;
  /** What the disk has. */
  stored: SpaceRight | undefined;
  readonly #key: string;

  constructor(space: SpaceId) {
    this.#key = rightKey(space);
  }

  read(meta: Records): void {
    const text = meta.find(([key]) => key === this.#key)?.[1];
    this.stored = text === 'r' || text === 'rw' ? text : undefined;
    this.value = this.stored;
  }

  /** This tab has taken over the disk, and may have slept through a change of the right. */
  takeOver(meta: Records, areRowsDropped: boolean): void {
    const told = this.value;
    this.read(meta);
    this.value = areRowsDropped ? undefined : this.stored ?? told;
  }

  /** True if the disk has a right that the user no longer has. */
  get isOutdated(): boolean {
    return this.stored !== undefined && this.stored !== this.value;
  }

  /** Adds the record to the other writes of the space, if it is due. */
  addTo(ops: readonly PersistOp[]): readonly PersistOp[] {
    const { value } = this;
    if (value === this.stored || (ops.length === 0 && !this.isOutdated)) return ops;
    this.stored = value;
    const record = { collection: 'meta', key: this.#key } as const;
    return [...ops, value ? { kind: 'put', ...record, value } : { kind: 'delete', ...record }];
  }
}
