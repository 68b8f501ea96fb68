/**
 * An update can move a row from one space to another, but the feed gives the two spaces in any
 * order. If the deletion came first, it would cascade to the team's rows, and lose the team's
 * columns. So a row that another space has now is *spared* until that space has taken it over. Only
 * a space whose commits the database still lacks can be that other space.
 */
import { keyText, type Key } from '../../model/index.js';
import type { AnyChange } from '../backend/feed/change.js';
import type { AskDue } from '../backend/feed/delivery.js';
import { Refusal, spellingsOf, timeIn, type Entry, type Work } from './changes.js';
import { isInPattern } from './options.js';
import { called, type Run } from './run.js';

/** Returns those of the keys that this space of Oxbow has in this table now. */
export type KeysIn = (space: string, table: string, keys: readonly Key[]) => Promise<Key[]>;

/** The rows that a change would delete from one table. */
export type Leaving = readonly [Work, readonly Entry[]];

export interface Spared {
  /** By the name of the table. */
  readonly entries: ReadonlyMap<string, readonly Entry[]>;
  /** Says what the space waits for. */
  readonly refusal: Refusal;
}

/**
 * So many spaces are searched side by side. Waiting for them instead would never end while they all
 * keep getting commits.
 */
const SEARCHED_AT_ONCE = 16;
const CURE = 'It is tried again when that has been copied, so look for other failures if this one lasts';

export class Moves {
  readonly #run: Run;
  readonly #keysIn: KeysIn;
  /** For each space that waits only with its deletions: up to which commit its rows are written. */
  readonly #written = new Map<string, number>();

  constructor(run: Run, keysIn: KeysIn) {
    this.#run = run;
    this.#keysIn = keysIn;
  }

  /** Returns undefined if all these rows may be deleted. */
  async among(
    leaving: readonly Leaving[], askDue: AskDue, signal: AbortSignal,
  ): Promise<Spared | undefined> {
    const [first] = leaving[0] ?? [];
    if (first === undefined) return undefined;
    const due = await called<ReadonlyMap<string, number>>(signal, askDue);
    const others = [...due].filter(([space, head]) => space !== first.space
      && isInPattern(this.#run.options.spaces, space) && head > (this.#written.get(space) ?? 0))
      .map(([space]) => space);
    const spared = new Map<string, readonly Entry[]>();
    let refusal: Refusal | undefined;
    for (const [work, entries] of leaving) {
      const spelled = entries.map((entry) => ({ entry, keys: keysFor(entry) }));
      const wanted = spelled.flatMap(({ keys }) => keys);
      for (const [space, found] of await this.#search(others, work.name, wanted)) {
        const texts = new Set(found.map(keyText));
        const moved = spelled.filter(({ keys }) => keys.some((key) => texts.has(keyText(key))));
        spared.set(work.name, [...spared.get(work.name) ?? [], ...moved.map(({ entry }) => entry)]);
        refusal ??= new Refusal(work, found[0], `it has moved to '${space}', which is still behind`, CURE);
      }
    }
    return refusal && { entries: spared, refusal };
  }

  /** Returns the spaces that have some of these keys, each with those keys. */
  async #search(
    spaces: readonly string[], table: string, keys: readonly Key[],
  ): Promise<(readonly [string, Key[]])[]> {
    const answers: (readonly [string, Key[]])[] = [];
    for (let start = 0; start < spaces.length; start += SEARCHED_AT_ONCE) {
      answers.push(...await Promise.all(spaces.slice(start, start + SEARCHED_AT_ONCE)
        .map(async (space) => [space, await this.#keysIn(space, table, keys)] as const)));
    }
    return answers.filter(([, found]) => found.length > 0);
  }

  /** The numbers of commits mean something else in another history. */
  beginRound(): void {
    this.#written.clear();
  }

  /** Spaces that wait for each other's rows go on because of this. */
  wrote({ space, csn }: AnyChange, spared: Spared | undefined): void {
    if (spared === undefined) this.#written.delete(space);
    else this.#written.set(space, csn);
  }
}

/** A key that was read from the database is a text, even if Oxbow has it as a `Date`. */
function keysFor(entry: Entry): Key[] {
  const time = typeof entry.key === 'string' ? timeIn(entry.key) : NaN;
  return [...spellingsOf(entry).keys(), ...(Number.isNaN(time) ? [] : [new Date(time)])];
}

export function sparing(work: Work, spared: Spared | undefined): Work {
  const entries = spared?.entries.get(work.name);
  if (entries === undefined) return work;
  const texts = new Set(entries.map(({ key }) => keyText(key)));
  const deleted = work.deleted.filter(({ key }) => !texts.has(keyText(key)));
  return { ...work, deleted, spared: entries };
}
