/**
 * Writes the summaries in docs/reference/benchmarks.md and in the README. Their ratios come from
 * the tables of docs/reference/benchmarks.md, so they follow whichever benchmark has run last.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { figureText } from './client/figure-text.js';

export const PAGE = new URL('../../../docs/reference/benchmarks.md', import.meta.url);
export const README = new URL('../../../README.md', import.meta.url);

interface Headline {
  readonly what: string;
  /** The heading above the table, and the beginning of the row's title. */
  readonly section: string;
  readonly row: string;
  /** The beginning of the table's title, if it isn't the first table of its section. */
  readonly table?: string;
  /** The columns with which that of Oxbow is compared. */
  readonly others: readonly string[];
  readonly isInReadme?: true;
  /** Set for a count of bytes, which is the same in every run. */
  readonly isExact?: true;
}

const BROWSER = 'In the browser';
const SYNC = { section: 'Sync servers', others: ['Zero', 'Hocuspocus'] };
const ETCD = { section: 'Beside etcd', others: ['etcd'] };

const HEADLINES: readonly Headline[] = [
  { what: 'time until a teammate sees a write, at a light load', row: 'the median with only', ...SYNC, isInReadme: true },
  { what: 'processor time of the server per write, with 1,000 clients', row: 'processor time', ...SYNC, isInReadme: true },
  { what: 'the same at a light load', row: 'the same with only', ...SYNC },
  { what: 'memory of the server', row: 'their memory', ...SYNC },
  { what: 'bytes of a first load, with the default settings', row: 'first load', ...SYNC, isExact: true },
  { what: 'the same if the others compress, too', row: 'the same with WebSocket', ...SYNC, isExact: true },
  { what: 'weight of the client', row: 'weight of the client', ...SYNC, isInReadme: true, isExact: true },
  { what: 'time to open 10,000 stored rows', section: BROWSER, row: 'Cold open, all 10,000', others: ['Replicache', 'Dexie'], isInReadme: true },
  { what: 'time to open one day out of 50,000 rows', section: BROWSER, row: 'Cold open, one day', others: ['Replicache', 'Dexie'], isInReadme: true },
  { what: 'time to start an app with 20 tables and 50,000 rows', section: 'Starting an app with 20 tables', row: 'a cold start', others: ['Replicache', 'Dexie'], isInReadme: true },
  { what: 'time to open a space with 100,000 rows', section: 'A large space', table: 'elapsed time, ms', row: 'cold open', others: ['Replicache', 'Dexie'], isInReadme: true },
  { what: 'time to reapply offline changes (rebase)', section: BROWSER, row: 'Rebase in the same page', others: ['Replicache', 'Yjs (y-indexeddb)'], isInReadme: true },
  { what: 'weight of a first page', section: BROWSER, row: 'Weight of a first page', others: ['Replicache', 'RxDB (Dexie)'], isExact: true },
  { what: 'processor time per commit, 1 writer', row: '1 writer: processor', ...ETCD },
  { what: 'processor time per commit, 64 writers', row: '64 writers: processor', ...ETCD },
];

/**
 * The runs of a benchmark can't show a smaller factor than this, as docs/reference/benchmarks.md
 * says.
 */
const NOISE = 1.3;
/** A smaller factor would be printed as 1. */
const ROUNDING = 1.05;

const PLACE = /(?<=<!-- headlines -->)[^]*?(?=<!-- end -->)/;

/** Saves a new text of docs/reference/benchmarks.md, and brings both summaries up to date. */
export function writePage(page: string): void {
  writeFileSync(PAGE, withHeadlines(page));
  writeFileSync(README, readmeWithHeadlines(readFileSync(README, 'utf8'), page));
}

export const withHeadlines = (page: string): string =>
  page.replace(PLACE, summaryOf(page, HEADLINES, ''));

export function readmeWithHeadlines(readme: string, page: string): string {
  const headlines = HEADLINES.filter(({ isInReadme }) => isInReadme);
  return readme.replace(PLACE, summaryOf(page, headlines, 'docs/reference/benchmarks.md'));
}

function summaryOf(page: string, headlines: readonly Headline[], pathToPage: string): string {
  const rows = headlines.map((headline) => {
    const { what, section, others, isExact } = headline;
    const figureOf = figuresOf(page, headline);
    const [ahead, level, behind]: [string[], string[], string[]] = [[], [], []];
    for (const other of others) {
      const ratio = figureOf('Oxbow') / figureOf(other);
      const factor = Number.isFinite(ratio) ? figureText(ratio) : '–';
      const text = `${factor} × ${other.replace(/ \(.*/, '')}`;
      if (Math.max(ratio, 1 / ratio) < (isExact ? ROUNDING : NOISE)) level.push(text);
      else (ratio < 1 ? ahead : behind).push(text);
    }
    const link = `${pathToPage}#${section.toLowerCase().replaceAll(' ', '-')}`;
    return `| [${what}](${link}) | ${ahead.join(', ')} | ${level.join(', ')} | ${behind.join(', ')} |`;
  });
  const titles = '| less is better | Oxbow is ahead | level (within the noise) | Oxbow is behind |';
  return `\n\n${[titles, '| --- | --- | --- | --- |', ...rows].join('\n')}\n\n`;
}

/** Reads the row of a headline. A figure that is missing is NaN. */
function figuresOf(page: string, headline: Headline): (column: string) => number {
  const { section, row, table: start = '' } = headline;
  const [, text = ''] = page.split(`# ${section}\n`);
  const table = (text.split('\n\n').find((part) => part.startsWith(`| ${start}`)) ?? '').split('\n')
    .map((line) => line.split('|').slice(1).map((cell) => cell.trim()));
  const cells = table.find(([title]) => title?.startsWith(row));
  return (column) =>
    Number.parseFloat(cells?.[table[0]?.indexOf(column) ?? -1]?.replaceAll(/[*,]/g, '') ?? '');
}
