/**
 * The damage that a node has found in its stored data, for `oxbow cluster doctor` and the metrics.
 * A line in the log is not enough: nobody may read it before the next backup is needed.
 */
import type { SpaceId } from '@oxbow/sdk/internal';

/** What a release of the app can do to a space, with the cure. */
export const RELEASE_PROBLEMS = {
  'app-older': 'A newer version of the app has migrated the rows, so clients cannot open them. Deploy an app with that version and its steps.',
  'update-newer': 'Updates need a newer version of the app, and later work of their devices waits. Deploy an app with those mutations, or let users discard the updates.',
  'mutation-outdated': 'Updates of old pages are rejected, because a mutation lacks an `upgrade` step. Add the step.',
  'row-not-migrated': 'A `migrate` step has failed for some rows, so updates that use them or were made on them are rejected. The log names their keys. Deploy a corrected step, unless you have already.',
  'migration-stopped': 'A `migrate` step does not end or fails for too many rows, so clients cannot open them. Deploy a corrected step.',
} as const;

export type ReleaseProblem = keyof typeof RELEASE_PROBLEMS;

export interface Damage {
  /**
   * `space`: it cannot be read. `commit`: only a stored commit is damaged, so no row is lost.
   * `set-back`: a client has commits of the space that the server lacks.
   */
  readonly kind: 'space' | 'commit' | 'set-back' | ReleaseProblem;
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
  readonly #rememberedMs: number;

  constructor(rememberedMs = REMEMBERED_MS) {
    this.#rememberedMs = rememberedMs;
  }

  /** Returns false if this damage was known already. */
  add(damage: Damage, now: number): boolean {
    const key = keyOf(damage);
    const isNews = now - (this.#found.get(key)?.atMs ?? -Infinity) >= this.#rememberedMs;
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
    return [...this.#found.values()].filter(({ atMs }) => now - atMs < this.#rememberedMs)
      .map(({ damage }) => damage);
  }
}
