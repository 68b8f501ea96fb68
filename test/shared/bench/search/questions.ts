/**
 * `node scripts/run.mjs test/shared/bench/search/questions.ts FOLDER` searches the answers of the
 * Perl FAQ for each of its questions, which are not indexed. FOLDER has the files `perlfaq1.pod`
 * and so on, from Debian's package `perl-doc`.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { runQuery, Tables } from '@oxbow/sdk/internal';
import { ranked } from '@oxbow/sdk/search';
import MiniSearch from 'minisearch';
import { app } from './search-app.js';

const LIMIT = 10;
const [folder = '/usr/share/perl/5.36/pod'] = process.argv.slice(2);
const entries = readdirSync(folder).filter((name) => /^perlfaq\d\.pod$/.test(name))
  .flatMap((name) => [...readFileSync(join(folder, name), 'utf8').replace(/X<[^>]*>|\b[A-Z](?=<)/g, '').matchAll(/^=head2 (.+?)\n\n(.+?)(?=^=head[12])/gms)])
  .map(([, question = '', body = ''], at) => ({ id: String(1_000 + at), question, body }));
if (entries.length === 0) throw new Error(`${folder} has no Perl FAQ. Install perl-doc, or name another folder.`);

const tables = new Tables(app);
tables.load('page', entries.map(({ id, body }) => [id, { id, title: '', body }]));
const oxbow = (match: 'all' | 'any') => (text: string): unknown[] =>
  runQuery(app, tables, (tx) => ranked(tx.page.index('byWord').search(text), { match, limit: LIMIT })).result.map(({ row }) => row.id);

const miniSearch = new MiniSearch({ fields: ['body'] });
miniSearch.addAll(entries);

function fts5(tokenizer: string): (text: string) => unknown[] {
  const database = new DatabaseSync(':memory:');
  database.exec(`create virtual table page using fts5(id unindexed, body, tokenize = '${tokenizer}')`);
  for (const { id, body } of entries) database.prepare('insert into page values (?, ?)').run(id, body);
  return (text) => database.prepare(`select id from page where page match ? order by rank limit ${LIMIT}`)
    .all(Array.from(new Set(text.toLowerCase().match(/[a-z0-9]+/g)), (word) => `"${word}"`).join(' OR ')).map(({ id }) => id);
}

const engines = {
  'Oxbow, all words': oxbow('all'),
  'Oxbow, any word': oxbow('any'),
  'MiniSearch': (text: string) => miniSearch.search(text).slice(0, LIMIT).map(({ id }): unknown => id),
  'SQLite FTS5': fts5('unicode61'),
  'SQLite FTS5 with stemming': fts5('porter'),
};
console.log(`| ${entries.length} questions | find nothing | answer among the first ${LIMIT} | mean reciprocal rank |\n| --- | ---: | ---: | ---: |`);
for (const [name, find] of Object.entries(engines)) {
  const results = entries.map(({ id, question }) => ({ id, found: find(question) }));
  const ranks = results.map(({ id, found }) => found.indexOf(id) + 1).filter((rank) => rank > 0);
  const quality = ranks.reduce((sum, rank) => sum + 1 / rank, 0) / entries.length;
  console.log(`| ${name} | ${results.filter(({ found }) => found.length === 0).length} | ${ranks.length} | ${quality.toFixed(2)} |`);
}
