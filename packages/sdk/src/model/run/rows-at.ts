/**
 * The rows of a space as they were just before or just after an update, which an `inverse` reads.
 * Nothing is copied: the few rows that differ are laid over the rows that the replica has.
 */
import type { Effect, KeyText, Row } from '../../protocol/index.js';
import type { AppDefinition } from '../define/definition.js';
import { Hits, PRIMARY } from '../rows/reader.js';
import type { IndexHit, Range, Reader } from '../rows/reader.js';
import { Tables } from '../rows/tables.js';

/** What an update wrote in one space. `before[i]` is the row that `effects[i]` replaced. */
export interface Written {
  readonly effects: readonly Effect[];
  readonly before: readonly (Row | undefined)[] | undefined;
}

/** The effects that bring back the rows which an update has replaced. */
export const undone = ({ effects, before }: Written): readonly Effect[] =>
  effects.map(({ table, key }, i) => ({ table, key, row: before?.[i] ?? null }));

/** The rows as they were before the `later` commits, which are given in their order. */
export const rowsBefore = (app: AppDefinition, later: readonly Written[], rows: Reader): Reader =>
  (later.length === 0 ? rows : new LaidRows(app, later.flatMap(undone).reverse(), rows));

/** Shows the rows of `below` as if the effects were applied to them. */
export class LaidRows implements Reader {
  /** Only the rows of the effects. */
  readonly laid: Tables;
  readonly #keys: ReadonlySet<string>;
  readonly #below: Reader;

  constructor(app: AppDefinition, effects: readonly Effect[], below: Reader) {
    this.laid = new Tables(app);
    this.laid.apply(effects);
    this.#keys = new Set(effects.map(({ table, key }) => `${table} ${key}`));
    this.#below = below;
  }

  row(table: string, key: KeyText): Row | undefined {
    return (this.#keys.has(`${table} ${key}`) ? this.laid : this.#below).row(table, key);
  }

  scan(table: string, index: string, range: Range, reverse: boolean): Hits {
    return new YieldedHits(this.#merged(table, index, range, reverse));
  }

  *#merged(table: string, index: string, range: Range, reverse: boolean): Yielded {
    const laid = this.laid.scan(table, index, range, reverse);
    let next = laid.take();
    for (const hit of this.#below.scan(table, index, range, reverse)) {
      if (this.#keys.has(`${table} ${hit.key}`)) continue;
      for (; next !== undefined && (next.place < hit.place) !== reverse; next = laid.take()) {
        yield next;
      }
      yield hit;
    }
    if (next !== undefined) yield next;
    yield* laid;
  }
}

/** A scan of a whole table finds only the laid rows, so that `all()` lists what an update wrote. */
export class ListingLaidRows extends LaidRows {
  override scan(table: string, index: string, range: Range, reverse: boolean): Hits {
    const isWhole = index === PRIMARY && range.from === '' && range.to === undefined;
    return isWhole ? this.laid.scan(table, index, range, reverse)
      : super.scan(table, index, range, reverse);
  }
}

type Yielded = Generator<IndexHit, undefined, undefined>;

class YieldedHits extends Hits {
  readonly #hits: Yielded;

  constructor(hits: Yielded) {
    super();
    this.#hits = hits;
  }

  take(): IndexHit | undefined {
    return this.#hits.next().value;
  }
}
