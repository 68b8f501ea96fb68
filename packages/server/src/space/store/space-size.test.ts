import { defineApp, each, table, Tables, words } from '@oxbow/sdk/internal';
import { expect, test } from 'vitest';
import { NO_BYTES, SpaceSize, withEffects } from './space-size.js';

const app = defineApp({
  name: 'notes', version: 1, mutations: {},
  tables: {
    note: table<{ id: string; text: string }>()({ key: 'id', indexes: { by: [words('text')] } }),
    card: table<{ id: string; tags: string[] }>()({ key: 'id', indexes: { by: [each('tags')] } }),
    plain: table<{ id: string; text: string }>()({ key: 'id' }),
  },
});

test('the entries of a multi-entry index count towards the size of a space', () => {
  const note = (text: string) => [{ table: 'note', key: 'a', row: { id: 'a', text } }];
  const tables = new Tables(app);
  const bounds = { spaceBytesMax: 10_000, spaceFullBytes: 5_000 };
  const size = new SpaceSize(app, bounds, tables);
  const hundred = Array.from({ length: 100 }, (_, i) => `w${i}`);
  const card = (tags: string[]) => [{ table: 'card', key: 'a', row: { id: 'a', tags } }];
  expect(size.whyFull(card([hundred.join('')]))).toBeUndefined();
  expect(size.whyFull(card(hundred))).toBe('full');
  const long = note(hundred.join(' ').repeat(4));
  expect(size.whyFull(long.map((effect) => ({ ...effect, table: 'plain' })))).toBeUndefined();
  expect(size.whyFull(long)).toBe('full');

  for (const effects of [note('one two three'), note('four')]) {
    size.change(effects);
    tables.apply(effects);
    expect(size.bytes).toBe(withEffects(app, NO_BYTES, effects, undefined).all);
  }
});

test('a full space takes the ticket of a lock, but nothing beside it', () => {
  const size = new SpaceSize(app, { spaceBytesMax: 1, spaceFullBytes: 1 }, new Tables(app));
  const rowsOf = (...tables: string[]) => tables.map((table) => ({ table, key: 'a', row: { id: 'a' } }));
  expect(size.whyFull(rowsOf('oxbowCount', 'oxbowTicket'))).toBeUndefined();
  expect(size.whyFull(rowsOf('oxbowTicket', 'oxbowJob'))).toBe('full');
});
