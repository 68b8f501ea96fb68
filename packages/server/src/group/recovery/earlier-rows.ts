/**
 * The rows that recovered commits have replaced. An order that read a price in another space left
 * no trace there, so a later change of that price cannot know that it should wait for the order.
 * Instead, the order reads the price as it was at its time.
 *
 * These rows are only in memory. Without them the order ends differently, and its author is told.
 */
import {
  encodeEffects, isShownTable, type Effect, type Reader, type SpaceId,
} from '@oxbow/sdk/internal';
import { RECOVERED_TABLE } from '../../space/ledger/recovered.js';

/** For all groups of a node, and for one space, whose rows may have to fit into a message. */
const CHARS_MAX = 64 * 1024 * 1024;
const SPACE_CHARS_MAX = 1024 * 1024;

interface Replaced {
  chars: number;
  /** Each commit's old timestamp, and the rows that it found. The oldest comes first. */
  readonly commits: { readonly us: number; readonly before: readonly Effect[] }[];
}

export class EarlierRows {
  readonly #bySpace = new Map<SpaceId, Replaced>();
  readonly #ofNode: { earlierChars: number };

  constructor(ofNode: { earlierChars: number }) {
    this.#ofNode = ofNode;
  }

  /** Call it before a commit changes the rows. */
  note(space: SpaceId, effects: readonly Effect[], rows: Reader): void {
    const us = effects.find(({ table }) => table === RECOVERED_TABLE)?.row?.['us'];
    const replaced = this.#bySpace.get(space) ?? { chars: 0, commits: [] };
    if (typeof us !== 'number' || this.#ofNode.earlierChars > CHARS_MAX) return;
    const before = effects.filter(isShownTable)
      .map(({ table, key }) => ({ table, key, row: rows.row(table, key) ?? null }));
    const { length } = encodeEffects(before);
    if (replaced.chars + length > SPACE_CHARS_MAX) return;
    replaced.commits.push({ us, before });
    replaced.chars += length;
    this.#ofNode.earlierChars += length;
    this.#bySpace.set(space, replaced);
  }

  /** The rows that were different at this old timestamp. */
  at(space: SpaceId, us: number): Effect[] {
    const later = this.#bySpace.get(space)?.commits.filter((one) => one.us > us) ?? [];
    const rows = later.reverse().flatMap(({ before }) => before);
    return [...new Map(rows.map((one) => [`${one.table} ${one.key}`, one])).values()];
  }

  /** Forgets one space, or all of them. */
  forget(space?: SpaceId): void {
    for (const one of space === undefined ? this.#bySpace.keys() : [space]) {
      this.#ofNode.earlierChars -= this.#bySpace.get(one)?.chars ?? 0;
      this.#bySpace.delete(one);
    }
  }
}
