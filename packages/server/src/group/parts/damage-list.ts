/**
 * The damage that a node has found in its stored data, for `oxbow cluster doctor` and the metrics.
 * A line in the log is not enough: nobody may read it before the next backup is needed.
 */
import type { SpaceId } from '@oxbow/sdk/protocol';

export interface Damage {
  /**
   * `space`: it cannot be read. `commit`: only a stored commit is damaged, so no row is lost.
   * `set-back`: a client has commits of the space that the server lacks.
   */
  readonly kind: 'space' | 'commit' | 'set-back';
  /** Undefined: it is not known which spaces are harmed. */
  readonly space?: SpaceId | undefined;
}

export interface NodeDamage {
  readonly node: string;
  /** Undefined if the node has not answered. */
  readonly found: readonly Damage[] | undefined;
}

/**
 * Damage is forgotten if it was not found again for this long. The space may have moved to another
 * node, and been mended there.
 */
const REMEMBERED_MS = 86_400_000;
const LISTED_MAX = 1_000;

const keyOf = ({ kind, space }: Damage): string => `${kind} ${space ?? ''}`;

export class DamageList {
  /** What was found last comes last. */
  readonly #found = new Map<string, { readonly damage: Damage; readonly atMs: number }>();

  /** Returns false if this damage was known already. */
  add(damage: Damage, now: number): boolean {
    const key = keyOf(damage);
    const isNews = now - (this.#found.get(key)?.atMs ?? -Infinity) >= REMEMBERED_MS;
    this.#found.delete(key);
    this.#found.set(key, { damage, atMs: now });
    const [oldest] = this.#found.keys();
    if (this.#found.size > LISTED_MAX && oldest !== undefined) this.#found.delete(oldest);
    return isNews;
  }

  /** Call this when the space was read without an error. */
  wasRead(space: SpaceId): void {
    if (this.#found.size > 0) this.#found.delete(keyOf({ kind: 'space', space }));
  }

  at(now: number): readonly Damage[] {
    return [...this.#found.values()].filter(({ atMs }) => now - atMs < REMEMBERED_MS)
      .map(({ damage }) => damage);
  }
}
