/**
 * Shows each table with a column for each field. An open row has its committed and its tentative
 * value side by side.
 */
import type { Inspector } from '../data/inspector.js';
import type { RowPair } from '../data/rows.js';
import { chip, el, facts, ItemList, table, type Item } from './dom.js';
import { filterField, pick, type Tab } from './tab.js';
import { briefWords, idWords, rowWords, valueWords } from './words.js';

const ALL = 'all tables';
/** An open row shows the other fields, too. */
const COLUMNS_MAX = 24;
const COLUMN_CHARS_MAX = 28;

export function rowsTab(inspector: Inspector, changed: () => void): Tab {
  const grids = new Map<string, Grid>();
  const tables = el('div');
  const none = el('p', { class: 'none' }, 'No such rows.');
  const of = pick<string>('Table', [ALL], changed);
  const scope = pick('Show', ['all', 'with pending writes'], changed);
  const filter = filterField('Filter by key or value', changed);
  const count = el('p', { class: 'count', role: 'status' });
  const tools = el('div', { class: 'tools' }, of.element, scope.element, filter.element, count);
  return {
    id: 'rows', title: 'Rows', element: el('div', {}, tools, none, tables),
    show(space) {
      of.offer([ALL, ...inspector.tables(space)]);
      const { rows, isCut } = inspector.rows(space, {
        table: of.value === ALL ? undefined : of.value,
        changedOnly: scope.value !== 'all', text: filter.value,
      });
      count.textContent = isCut ? `the first ${rows.length}` : `${rows.length}`;
      none.hidden = rows.length > 0;
      const names = [...new Set(rows.map((pair) => pair.table))];
      const shown = names.map((name) => {
        const grid = grids.get(name) ?? gridOf(name);
        grids.set(name, grid);
        grid.show(rows.filter((pair) => pair.table === name));
        return grid.element;
      });
      // An element that is put in again loses its focus and its scroll position.
      for (const element of [...tables.children]) {
        if (!shown.some((one) => one === element)) element.remove();
      }
      shown.forEach((element, i) => {
        const there = tables.children[i] ?? null;
        if (there !== element) tables.insertBefore(element, there);
      });
    },
  };
}

interface Grid {
  readonly element: HTMLElement;
  show(rows: readonly RowPair[]): void;
}

const rowOf = ({ tentative, committed }: RowPair) => tentative ?? committed ?? {};

function cellWords(pair: RowPair, field: string): string {
  const value = rowOf(pair)[field];
  return value === undefined ? '' : briefWords(value);
}

function gridOf(name: string): Grid {
  const list = new ItemList(`Rows of ${name}`, '');
  const head = el('div', { class: 'head' });
  const element = el('div', { class: 'grid' }, head, list.element);
  return {
    element,
    show(rows) {
      const columns = [...new Set(rows.flatMap((pair) => Object.keys(rowOf(pair))))]
        .slice(0, COLUMNS_MAX);
      const widths = columns.map((field) => Math.min(
        COLUMN_CHARS_MAX,
        Math.max(field.length, ...rows.map((pair) => cellWords(pair, field).length)),
      ));
      element.style.setProperty('--columns', widths.map((chars) => `${chars + 1}ch`).join(' '));
      head.replaceChildren(el('b', {}, name), ...columns.map((field) => el('span', { class: 'cut' }, field)));
      list.show(rows.map((pair) => itemOf(pair, columns)));
    },
  };
}

function itemOf(pair: RowPair, columns: readonly string[]): Item {
  const { committed, tentative, fields, writers } = pair;
  const kind = committed === undefined ? 'added' : tentative === undefined ? 'deleted' : 'changed';
  const isChanged = (field: string): boolean =>
    kind === 'changed' && fields.some((turn) => turn.field === field);
  return {
    key: pair.keyText,
    signature: `${rowWords(committed)} ${rowWords(tentative)} ${valueWords([writers, columns])}`,
    line: () => [
      fields.length === 0 ? chip('final', 'committed') : chip(kind, kind),
      ...columns.map((field) => el(
        isChanged(field) ? 'mark' : 'span',
        { class: 'cut', title: `${field}: ${valueWords(rowOf(pair)[field])}` }, cellWords(pair, field),
      )),
    ],
    body: () => [
      table('Both views', ['Field', 'Committed', 'Pending'], fieldRows(pair)),
      facts([['Written by', writers.map(({ id, name }) => `${name} ${idWords(id)}`).join(', ')]]),
    ],
  };
}

function fieldRows({ committed, tentative, fields }: RowPair) {
  const differing = new Set(fields.map(({ field }) => field));
  const names = new Set([...Object.keys(committed ?? {}), ...Object.keys(tentative ?? {})]);
  return [...names].map((field) => {
    const mark = differing.has(field);
    const shown = (row: typeof committed): HTMLElement | string => {
      const text = row === undefined ? '(no row)' : valueWords(row[field]);
      return mark ? el('mark', {}, text) : text;
    };
    return [field, shown(committed), shown(tentative)];
  });
}
