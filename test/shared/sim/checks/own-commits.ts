/**
 * A restore may take back a user's right together with the user's work. The device then deletes
 * the space, but its own commits are the only record of that work. So it must list each lost one
 * as a conflict when the right returns. A mere count of them is not enough.
 */
import { updateKey } from '@oxbow/sdk/internal';
import type { OpenSpace } from '../clients/open-space.js';
import { truthOf, type Setting } from '../setting.js';
import { checkRolledBack, type Truth } from './checkers.js';

export class OwnCommits {
  readonly #setting: Setting;
  /** What each open space had when the device last looked at it. */
  readonly #held = new WeakMap<OpenSpace, { readonly truth: Truth; readonly keys: string[] }>();
  /** By space: what the device had when a restored server told it that the right has ended. */
  readonly #owed = new Map<string, Set<string>>();

  constructor(setting: Setting) {
    this.#setting = setting;
  }

  look(open: OpenSpace): void {
    const { members, restore } = this.#setting.swarm;
    if (members === undefined || restore === undefined) return;
    const { name, truth, replica: { insides: { state } } } = open;
    if (!state.isDropped) {
      const own = state.kept.entries().filter(({ id }) => state.ids.wasOurs(id.replica));
      this.#held.set(open, { truth, keys: own.map(({ id }) => updateKey(id)) });
      return;
    }
    const held = this.#held.get(open);
    this.#held.delete(open);
    if (held === undefined || held.truth === truthOf(this.#setting, name)) return;
    this.#owed.set(name, new Set([...this.#owed.get(name) ?? [], ...held.keys]));
  }

  /** The app has asked to delete all of this space. */
  forgotten(space: string): void {
    this.#owed.delete(space);
  }

  /** `listed`: the updates that `conflicts` has listed as `rolled-back`. */
  check(space: string, saved: ReadonlyMap<string, string>, listed: ReadonlySet<string>): void {
    const truth = truthOf(this.#setting, space);
    if (truth.wasErased) return;
    const owed = [...saved].filter(([key]) => this.#owed.get(space)?.has(key));
    checkRolledBack(truth, new Map(owed), { keys: listed, counted: 0 });
  }
}
