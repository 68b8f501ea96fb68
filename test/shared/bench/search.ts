/**
 * `npm run bench -- search`: builds an index over English documentation with Oxbow, MiniSearch and
 * FlexSearch, and searches it. In all three, every typed word must begin a word of the row.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { runQuery, Tables } from '@oxbow/sdk/internal';
import { ranked } from '@oxbow/sdk/search';
import { Index } from 'flexsearch';
import MiniSearch from 'minisearch';
import { Random } from '../sim/world/random.js';
import { heapBytes, ownMs } from './processor-time.js';
import { readCorpus } from './search/corpus.js';
import { measureInBrowser } from './search/in-browser.js';
import { app, type Page } from './search/search-app.js';
import { documented } from './server-docs.js';

type Figures = Record<string, number>;
/** Returns the ids of the best 20 rows. */
type Find = (text: string) => readonly unknown[];
/** The first call sets up what is not part of the index, and the second one builds the index. */
type Engine = (rows: readonly Page[]) => () => Find;

const LIMIT = 20;
const QUERIES = { one_word: 'socket', common_words: 'function return', no_hit: 'function zzzq', two_letters: 'co' };

const ENGINES: Readonly<Record<string, Engine>> = {
  oxbow(rows) {
    const tables = new Tables(app);
    tables.load('page', rows.map((row) => [row.id, { ...row }]));
    const find: Find = (text) =>
      runQuery(app, tables, (tx) => ranked(tx.page.index('byWord').search(text), { limit: LIMIT })).result.map(({ row }) => row.id);
    // The first search builds the index.
    return () => (find('zzzq'), find);
  },
  minisearch: (rows) => () => {
    const index = new MiniSearch<Page>({ fields: ['title', 'body'] });
    index.addAll(rows);
    return (text) => index.search(text, { prefix: true, combineWith: 'AND', boost: { title: 2 } }).slice(0, LIMIT).map(({ id }): unknown => id);
  },
  flexsearch: (rows) => () => {
    const index = new Index({ tokenize: 'forward' });
    rows.forEach(({ title, body = '' }, at) => index.add(at, `${title}\n${body}`));
    return (text) => index.search(text, { limit: LIMIT }).map((at) => rows[Number(at)]?.id);
  },
};

const corpusFor = (isQuick: boolean) => readCorpus(isQuick ? 300 : 5_000);

export const partsOfSearch = {
  'search-page': documented('search-page', ({ isQuick }) => measureInBrowser(corpusFor(isQuick).pages)),
  'search-index': documented('search-index', measureIndexes),
};

async function measureIndexes({ isQuick }: { readonly isQuick: boolean }): Promise<Figures> {
  const { pages, titles } = corpusFor(isQuick);
  const figures: Figures = { pages: pages.length, titles: titles.length };
  const searches = isQuick ? 20 : 200;
  const known = { title: knownPages(pages, 'title', 2, searches), body: knownPages(pages, 'body', 3, searches) };

  async function measure(name: string, kind: 'pages' | 'titles', build: () => Find): Promise<void> {
    const [bytes, start] = [await usedBytes(), ownMs()];
    const find = build();
    figures[`${name}.${kind}_build_ms`] = ownMs() - start;
    figures[`${name}.${kind}_mib`] = (await usedBytes() - bytes) / 2 ** 20;
    if (find(QUERIES.common_words).length === 0) throw new Error(`${name} finds nothing`);
    if (kind === 'titles') return;
    for (const [query, text] of Object.entries(QUERIES)) figures[`${name}.${query}_ms`] = meanMs(() => find(text), isQuick ? 30 : 300);
    for (const [field, list] of Object.entries(known)) {
      const reciprocalRanks = list.map(({ id, text }) => 1 / (find(text).indexOf(id) + 1 || Infinity));
      figures[`${name}.${field}_quality`] = reciprocalRanks.reduce((sum, one) => sum + one) / list.length;
    }
  }

  for (const [name, engine] of Object.entries(ENGINES)) {
    await measure(name, 'pages', engine(pages));
    await measure(name, 'titles', engine(titles));
  }
  return figures;
}

/** Somebody looks for a page that they know, by some words of its title or of its text. */
function knownPages(pages: readonly Page[], field: 'title' | 'body', wordCount: number, count: number) {
  const random = new Random(1);
  const candidates = pages.map((page) => ({ id: page.id, words: page[field]?.toLowerCase().match(/(?<= |^)[a-z]{4,}(?= |$)/g) ?? [] }))
    .filter(({ words }) => words.length > 0);
  return Array.from({ length: count }, () => {
    const { id, words } = random.pick(candidates);
    return { id, text: Array.from({ length: wordCount }, () => random.pick(words)).join(' ') };
  });
}

/** The first third of the time lets the compiler do its work. */
function meanMs(work: () => unknown, durationMs: number): number {
  for (const end = ownMs() + durationMs / 2; ownMs() < end;) work();
  const start = ownMs();
  let runs = 0;
  for (; runs === 0 || ownMs() < start + durationMs; runs++) work();
  return (ownMs() - start) / runs;
}

/** Typed arrays are outside of the heap, and their memory is freed a little after a collection. */
async function usedBytes(): Promise<number> {
  heapBytes();
  await sleep(50);
  return heapBytes() + process.memoryUsage().arrayBuffers;
}
