/**
 * Writes the first table of docs/benchmarks.md. Its ratios come from the other tables of the page,
 * so it follows whichever benchmark has run last.
 */
import { figureText } from './client/figure-text.js';

interface Headline {
  readonly what: string;
  /** The heading above the table, and the beginning of the row's title. */
  readonly section: string;
  readonly row: string;
  /** The columns with which that of Oxbow is compared. */
  readonly others: readonly string[];
}

const BROWSER = 'In the browser';
const SYNC = { section: 'Sync servers', others: ['Zero', 'Hocuspocus'] };
const ETCD = { section: 'Beside etcd', others: ['etcd'] };

const HEADLINES: readonly Headline[] = [
  { what: 'time until a teammate sees a write, at a light load', row: 'the median with only', ...SYNC },
  { what: 'processor time of the server per write', row: 'processor time', ...SYNC },
  { what: 'the same at a light load', row: 'the same with only', ...SYNC },
  { what: 'memory of the server', row: 'their memory', ...SYNC },
  { what: 'bytes of a first load, with the default settings', row: 'first load', ...SYNC },
  { what: 'the same if the others compress, too', row: 'the same with WebSocket', ...SYNC },
  { what: 'weight of the client', row: 'weight of the client', ...SYNC },
  { what: 'time to open 10,000 stored rows', section: BROWSER, row: 'Cold open, all 10,000', others: ['Replicache', 'Dexie'] },
  { what: 'time to open one day of 50,000', section: BROWSER, row: 'Cold open, one day', others: ['Replicache', 'Dexie'] },
  { what: 'time of a rebase', section: BROWSER, row: 'Rebase in the same page', others: ['Replicache', 'Yjs (y-indexeddb)'] },
  { what: 'weight of a first page', section: BROWSER, row: 'Weight of a first page', others: ['Replicache', 'RxDB (Dexie)'] },
  { what: 'processor time per commit, 1 writer', row: '1 writer: processor', ...ETCD },
  { what: 'processor time per commit, 64 writers', row: '64 writers: processor', ...ETCD },
];

const PLACE = /(?<=<!-- headlines -->)[^]*?(?=<!-- end -->)/;

export function withHeadlines(page: string): string {
  const rows = HEADLINES.map(({ what, section, row, others }) => {
    const figureOf = figuresOf(page, section, row);
    const ratios = others.map((other) => {
      const ratio = figureOf('Oxbow') / figureOf(other);
      return `${other.replace(/ \(.*/, '')}: ${Number.isFinite(ratio) ? figureText(ratio) : '–'}`;
    });
    return `| [${what}](#${section.toLowerCase().replaceAll(' ', '-')}) | ${ratios.join(', ')} |`;
  });
  const table = ['| less is better | Oxbow, as a multiple of |', '| --- | --- |', ...rows];
  return page.replace(PLACE, `\n\n${table.join('\n')}\n\n`);
}

/** Reads a row of the first table in a section. A figure that is missing is NaN. */
function figuresOf(page: string, section: string, row: string): (column: string) => number {
  const [, text = ''] = page.split(`# ${section}\n`);
  const table = (/^\|[^]*?\n\n/m.exec(text)?.[0] ?? '').split('\n')
    .map((line) => line.split('|').slice(1).map((cell) => cell.trim()));
  const cells = table.find(([title]) => title?.startsWith(row));
  return (column) =>
    Number.parseFloat(cells?.[table[0]?.indexOf(column) ?? -1]?.replaceAll(/[*,]/g, '') ?? '');
}
