/** Reads a space as if a few of its rows were different, without copying the others. */
import type { Effect } from '../../protocol/index.js';
import { Hits, type IndexHit, type Reader } from './reader.js';
import type { Shapes } from './table-shape.js';
import { Tables } from './tables.js';

export function withRows(app: Shapes, base: Reader, rows: readonly Effect[]): Reader {
  const replacements = new Tables(app);
  replacements.apply(rows);
  const replaced = new Set(rows.map(({ table, key }) => `${table} ${key}`));
  return {
    row(table, key) {
      // The reader of a remote space must hear of every key, because its node checks them all.
      const row = base.row(table, key);
      return replaced.has(`${table} ${key}`) ? replacements.row(table, key) : row;
    },
    scan: (table, index, range, reverse) => new GeneratedHits(function* merge() {
      const others = replacements.scan(table, index, range, reverse);
      let other = others.take();
      for (const hit of base.scan(table, index, range, reverse)) {
        if (replaced.has(`${table} ${hit.key}`)) continue;
        for (; other && (other.indexKey < hit.indexKey) !== reverse; other = others.take()) {
          yield other;
        }
        yield hit;
      }
      for (; other; other = others.take()) yield other;
    }()),
  };
}

class GeneratedHits extends Hits {
  readonly #hits: Iterator<IndexHit, void>;

  constructor(hits: Iterator<IndexHit, void>) {
    super();
    this.#hits = hits;
  }

  take(): IndexHit | undefined {
    return this.#hits.next().value ?? undefined;
  }
}
