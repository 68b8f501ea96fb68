/** Collects English prose from the documentation on this machine, as pages and as titles. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import type { Page } from './search-app.js';

const PAGE_CHARS = 3_000;
const TITLES_PER_PAGE = 34;
const FOLDERS = [fileURLToPath(new URL('../../../../node_modules', import.meta.url)), '/usr/share/perl', '/usr/share/doc', '/usr/share/man'];
const DOCUMENT = /(\.(md|pod|pm|txt|rst|d\.ts)|\.(md|txt|rst|\d\w*)\.gz)$/;

export interface Corpus {
  readonly pages: Page[];
  readonly titles: Page[];
}

/** Returns fewer pages if the machine does not have enough text. Both lists ascend by id. */
export function readCorpus(pageCount: number): Corpus {
  const lines = new Set<string>();
  let chars = 0;
  for (const line of proseLines()) {
    if (!lines.has(line)) chars += line.length + 1;
    lines.add(line);
    if (chars > (pageCount + 1) * (PAGE_CHARS + 20)) break;
  }
  const text = [...lines].join('\n');
  const pages: Page[] = [];
  for (let at = 0; pages.length < pageCount && at + PAGE_CHARS + 100 < text.length;) {
    const end = text.indexOf(' ', at + PAGE_CHARS - 5);
    const body = text.slice(at, end);
    const own = body.split('\n');
    pages.push({ id: idOf(pages.length), title: firstWords(own[own.length >> 1] ?? '', 5), body });
    at = end + 1;
  }
  const titles = [...lines].slice(0, TITLES_PER_PAGE * pageCount).map((line, at) => ({ id: idOf(at), title: firstWords(line, 8) }));
  return { pages: asLoaded(pages), titles: asLoaded(titles) };
}

const idOf = (at: number): string => (Math.imul(at + 1, 2_654_435_761) >>> 0).toString(16).padStart(8, '0');
const firstWords = (text: string, count: number): string => text.split(/\s+/).slice(0, count).join(' ');
/** Rows come from JSON in the order of their keys, and are not slices of one long string. */
const asLoaded = (rows: Page[]): Page[] => JSON.parse(JSON.stringify(rows.sort((a, b) => (a.id < b.id ? -1 : 1)))) as Page[];

/** The lines that consist mostly of plain words, which leaves out code and markup. */
function* proseLines(): Generator<string> {
  for (const path of allDocuments()) {
    const bytes = readFileSync(path);
    for (const raw of (path.endsWith('.gz') ? gunzipSync(bytes) : bytes).toString().split('\n')) {
      if (raw.length < 35 || raw.length > 2_000) continue;
      const line = raw.replace(/^[\s*#/>-]+/, '').replace(/\]\([^)]*\)|https?:\S+/g, '').trim();
      const plainWords = line.match(/(?<= |^)[A-Za-z][a-z]*[,.]?(?= |$)/g)?.length ?? 0;
      if (plainWords >= 6 && plainWords >= 0.75 * line.split(/ +/).length) yield line;
    }
  }
}

function* documentsIn(folder: string): Generator<string> {
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    if (entry.isDirectory()) yield* documentsIn(join(folder, entry.name));
    else if (entry.isFile() && DOCUMENT.test(entry.name)) yield join(folder, entry.name);
  }
}

function* allDocuments(): Generator<string> {
  for (const folder of FOLDERS) if (existsSync(folder)) yield* documentsIn(folder);
}
