import { expect, test } from 'vitest';
import { defineApp, runQuery, Tables } from '../../../model/index.js';
import { firstRows } from './apply.js';
import { textOf, textTable } from './definition.js';
import { prefixOf, type Piece } from './rows.js';
import { searchableTextOf, type LabelOf } from './searchable.js';

const app = defineApp({ name: 'notes', version: 1, tables: { body: textTable() }, mutations: {} });
const paragraph: Piece = { block: [{ type: 'paragraph' }], keep: 0 };

function read(pieces: Piece[], labelOf?: LabelOf) {
  const tables = new Tables(app);
  tables.apply(firstRows(prefixOf('a'), pieces).map((row) => ({ table: 'body', key: row.id, row: { ...row } })));
  return runQuery(app, tables, ({ body }) =>
    ({ searchable: searchableTextOf(body, 'a', labelOf), plain: textOf(body, 'a'), missing: searchableTextOf(body, 'b') })).result;
}

test('the searchable text has the words of mentions, images and footnotes, which the plain text lacks', () => {
  const footnote = [{ type: 'text', text: 'see Knu' }, { type: 'text', text: 'th' }, { type: 'mention', attrs: { label: 'Don' } }, null];
  expect(read([
    paragraph, 'Ask', { inline: { type: 'mention', attrs: { id: 'u7', label: 'Ada Lovelace' } } }, 'or',
    { inline: { type: 'mention', attrs: { id: 'grace' } } }, { inline: { type: 'hardBreak' } }, 'now',
    { inline: { type: 'footnote', content: footnote } },
    { block: [{ type: 'image', attrs: { src: 'f1', alt: 'A fence' } }], keep: 0 },
    { block: [{ type: 'heading', attrs: { id: 'top' } }], keep: 0 }, 'End',
  ])).toEqual({
    searchable: 'Ask Ada Lovelace or grace \nnow see Knuth Don \nA fence \nEnd', plain: 'Ask or \nnow \n\nEnd', missing: undefined,
  });
});

test('an app can name the words of its own nodes, and leave out others', () => {
  const pieces: Piece[] = [
    paragraph, { inline: { type: 'issueLink', attrs: { number: 42 } } },
    { inline: { type: 'emoji', attrs: { name: 'smile' } } }, { inline: { type: 'mention', attrs: { label: 'Ada' } } },
  ];
  const labelOf: LabelOf = ({ type, attrs }) => ({ issueLink: String(attrs['number']), emoji: '' })[type];
  expect(read(pieces, labelOf).searchable).toBe(' 42   Ada ');
});
