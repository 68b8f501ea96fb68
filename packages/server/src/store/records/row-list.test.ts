import { expect, test } from 'vitest';
import { RowList } from './row-list.js';
import { rowKey } from './store-keys.js';
import { bytesOfRecord, sealRecord } from './store-records.js';

const recordOf = (table: string, text: string) => {
  const key = rowKey(1, table, 'k');
  return bytesOfRecord({ key, value: sealRecord(key, text) });
};

test('each list has the rows of one table, whatever their size and even if its name begins another', () => {
  const lists: unknown[] = [];
  const list = new RowList((table, json) => lists.push([table, JSON.parse(json)]));
  const long = 'é😀'.repeat(200_000);
  for (const [table, text] of [['a', 'x'], ['a', long], ['a', 'ü'], ['ab', 'y'], ['ä', '']] as const) {
    list.add(recordOf(table, JSON.stringify(text)));
  }
  list.flush();
  list.flush();
  expect(lists).toEqual([['a', ['x', long, 'ü']], ['ab', ['y']], ['ä', ['']]]);
});

test('a record is refused if any bit of it has changed, or if it is cut', () => {
  const add = (record: ReturnType<typeof recordOf>) => () => new RowList(() => undefined).add(record);
  const damage = expect.objectContaining({ code: 'store-damaged' });
  const record = recordOf('a', '["k",{"id":"k"}]');
  for (const part of ['key', 'value'] as const) {
    for (let bit = 0; bit < 8 * record[part].length; bit++) {
      const changed = record[part].map((byte, at) => (at === bit >> 3 ? byte ^ 1 << (bit & 7) : byte));
      expect(add({ ...record, [part]: changed })).toThrow(damage);
    }
  }
  for (let valueBytes = 0; valueBytes < record.valueBytes; valueBytes++) {
    expect(add({ ...record, valueBytes })).toThrow(damage);
  }
  expect(add(record)).not.toThrow();
});
