/**
 * A backend of version 0.3 splits some texts into other words than the server does. So the digest
 * of its search would never fit, and its `transact` would try again until it gives up. The server
 * keeps no index of those words, so it finds the rows of such a search by reading the whole table.
 */
import { ALL, PRIMARY } from '../rows/reader.js';
import type { Reader } from '../rows/reader.js';
import { TableData } from '../rows/table-data.js';
import { placeWithin } from '../rows/table-shape.js';
import type { Shapes } from '../rows/table-shape.js';
import type { Transaction } from '../rows/transaction.js';

/** The rows that the transaction reads, with each index of words as version 0.3 has it. */
export function inFormerWords({ shapes }: Shapes, transaction: Transaction): Reader {
  const { reader } = transaction;
  return {
    row: (table, key) => reader.row(table, key),
    scan(table, index, range, reverse) {
      const shape = shapes.get(table)?.indexes.find(({ name }) => name === index);
      const entries = shape?.list?.formerEntries;
      if (shape?.list === undefined || entries === undefined) {
        return reader.scan(table, index, range, reverse);
      }
      transaction.readRange({ range: () => ({ table, index: PRIMARY, ...ALL }) });
      const former = { ...shape, list: { ...shape.list, entries } };
      const found = TableData.empty([former]);
      for (const { key, row } of reader.scan(table, PRIMARY, ALL, false)) {
        if (placeWithin(former, range, row, key) !== undefined) found.put(key, row, undefined);
      }
      return found.scan(index, range, reverse);
    },
  };
}
