/**
 * The names that a device watches, and their heads. The server has a copy of the names for as long
 * as the watch lasts, and this class brings that copy up to date, one small edit at a time.
 */
import type { SpaceId } from '../../../protocol/index.js';
import {
  LIST_EDIT_CHARS_MAX, type HeadsNews, type ListEdit,
} from '../../../protocol/wire/heads.js';
import type { Head } from './download-plan.js';

export class NameList {
  #wanted: ReadonlySet<SpaceId> = new Set();
  /** The names that the server has once it has taken `#edit`. */
  readonly #sent = new Map<SpaceId, Head>();
  /** The names that are either wanted or sent, but not both. */
  #differing = new Set<SpaceId>();
  #edit: ListEdit = { edit: 0 };
  #isTaken = false;
  /**
   * The name at which the last watch broke off. The next one begins there, because a link that
   * keeps breaking would otherwise never reach the end of a long list.
   */
  #resumeAt: SpaceId | undefined;
  /** The first name for which the last edit had no room. */
  #firstUnsent: SpaceId | undefined;

  /** True if the server has all wanted names. */
  get isSent(): boolean {
    return this.#isTaken && this.#differing.size === 0;
  }

  /** True if an edit can be sent without waiting for an answer. */
  get hasNewEdit(): boolean {
    return this.#isTaken && this.#differing.size > 0;
  }

  headOf(space: SpaceId): Head {
    return this.#sent.get(space);
  }

  want(names: ReadonlySet<SpaceId>): void {
    this.#wanted = names;
    const all = [...names];
    const start = Math.max(0, all.findIndex((space) => space === this.#resumeAt));
    this.#differing = new Set([...this.#sent.keys(), ...all.slice(start), ...all.slice(0, start)]
      .filter((space) => names.has(space) !== this.#sent.has(space)));
  }

  /** The watch has ended, so the server has no names, and the heads say nothing about it. */
  reset(): void {
    if (this.#edit.edit > 0) {
      const untold = [...this.#sent].find(([, head]) => head === undefined);
      this.#resumeAt = untold?.[0] ?? this.#firstUnsent;
      this.#sent.clear();
      this.want(this.#wanted);
    }
    this.#edit = { edit: 0 };
    this.#isTaken = false;
  }

  /** Returns the same edit until the server has taken it. */
  nextEdit(): ListEdit | undefined {
    if (!this.#isTaken) return this.#edit;
    if (this.#differing.size === 0) return undefined;
    const add: SpaceId[] = [];
    const drop: SpaceId[] = [];
    let chars = 0;
    for (const space of this.#differing) {
      chars += JSON.stringify(space).length + 1;
      if (chars > LIST_EDIT_CHARS_MAX) break;
      this.#differing.delete(space);
      (this.#sent.delete(space) ? drop : add).push(space);
    }
    for (const space of add) this.#sent.set(space, undefined);
    [this.#firstUnsent] = this.#differing;
    this.#isTaken = false;
    return this.#edit = { edit: this.#edit.edit + 1, add, drop };
  }

  take({ edits, history, heads }: HeadsNews): void {
    this.#isTaken = edits === this.#edit.edit;
    for (const [space, csn, at] of heads) {
      if (this.#sent.has(space)) this.#sent.set(space, csn === 0 ? 'absent' : { history, csn, at });
    }
  }
}
