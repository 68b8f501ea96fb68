/**
 * Checks all pages of the docs: they are easy to read, and everything that they refer to exists.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, normalize, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };
import { anchorsIn } from './anchors.js';
import { errorCodes } from './error-codes.js';
import { generatedPages } from './generated-pages.js';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const tracked = execFileSync('git', ['ls-files', '--cached', '--others', '--exclude-standard'], { cwd: root })
  .toString().split('\n').filter((file) => file !== '' && existsSync(join(root, file)));
const read = (file: string): string => readFileSync(join(root, file), 'utf8');
/** TypeDoc decides the layout of docs/api, and api-pages.long.test.ts checks its links. */
const pages = tracked.filter((file) => file.endsWith('.md') && !file.startsWith('docs/api/'));
const sources = tracked.filter((file) =>
  /^packages\/[^/]+\/src\/.*\.tsx?$/.test(file) && !/\.test(-d)?\.ts|\/testing\//.test(file));

const LINE_CHARS_MAX = 120;
const CELL_WORDS_MAX = 40;

/** Returns the lines of a page without its code examples. */
const prose = (page: string): string[] => read(page).replace(/^```[\s\S]*?^```/gm, '').split('\n');

test('no line of text in the docs is longer than a screen is wide', () => {
  const long = pages.flatMap((page) => prose(page)
    .filter((line) => line.length > LINE_CHARS_MAX && !/^(\||\s*<|!\[)/.test(line))
    .map((line) => `${page}: ${line.slice(0, 60)}…`));
  expect(long).toEqual([]);
});

test('no table in the docs has a long text in a cell', () => {
  const wordy = pages.flatMap((page) => prose(page).filter((line) => line.startsWith('|'))
    .flatMap((line) => line.split(' | '))
    .filter((cell) => cell.split(/\s+/).length > CELL_WORDS_MAX)
    .map((cell) => `${page}: ${cell.slice(0, 60)}…`));
  expect(wordy).toEqual([]);
});

/** Matches a number that is a measure: it has a unit, alone or as the start of a range. */
const MEASURE = /\d+\.\d+(?:(?: to | and |–)[\d.]+)?\s?(?:[%×]|(?:[mµ]?s|[kMG]B|[KMG]iB|times)\b)/g;

/** Returns the releases that a text names. A cell of a table that has no word is a figure. */
function releasesNamedIn(text: string, releases: readonly string[]): string[] {
  const words = text.replace(/(?<=\|)[^|\p{L}\n]*(?=\|)/gu, '').replace(MEASURE, '');
  return [...words.matchAll(/(?<![\w.@^~=-])v?(\d+\.\d+)(?:\.\d+)?(?!\.?\w)/g)]
    .map(([, release = '']) => release).filter((release) => releases.includes(release));
}

test('the search for releases tells them from measures and from versions of libraries', () => {
  const text = 'Since 0.4, or v0.5.1. It takes 0.1 to 1.6 s with `uqr@0.1.3`.\n| 0.2 | a node of 0.10 | 0.3 ms |';
  expect(releasesNamedIn(text, ['0.1', '0.2', '0.3', '0.4', '0.5', '0.10'])).toEqual(['0.4', '0.5', '0.10']);
});

test('only the changelog and the stored formats name an earlier release', () => {
  const formats = 'docs/internals/stored-formats.md';
  const earlier = (read(formats).match(/(?<=^\| )\d+\.\d+(?= \| `)/gm) ?? [])
    .filter((release) => !manifest.version.startsWith(`${release}.`));
  expect(earlier.length).toBeGreaterThan(10);
  const texts = [
    ...tracked.filter((file) => file.endsWith('.md') && file !== 'CHANGELOG.md' && file !== formats)
      .map((file) => ({ file, text: prose(file).join('\n') })),
    ...tracked.filter((file) => file.startsWith('deploy/') && !file.endsWith('.md'))
      .map((file) => ({ file, text: read(file).match(/#.*/g)?.join('\n') ?? '' })),
  ];
  expect(texts.flatMap(({ file, text }) =>
    releasesNamedIn(text, earlier).map((release) => `${file}: ${release}`))).toEqual([]);
});

const anchorsOf = (page: string): string[] => anchorsIn(read(page));

test('every link in the docs to a section leads to a heading', () => {
  const broken = pages.flatMap((page) =>
    [...prose(page).join('\n').matchAll(/\]\((?!https?:)([^)#\s]*)#([^)\s]+)\)/g)]
      .map(([, file = '', anchor = '']) => ({
        target: file === '' ? page : normalize(join(dirname(page), file)), anchor,
      }))
      .filter(({ target, anchor }) => !anchorsOf(target).includes(anchor))
      .map(({ target, anchor }) => `${page} → ${target}#${anchor}`));
  expect(broken).toEqual([]);
});

test('the contents of the manual list each of its pages', () => {
  const contentsOf = (page: string): string =>
    (/^docs\/(internals|decisions)\//.test(page) ? `${dirname(page)}/README.md` : 'docs/README.md');
  const listed = pages.filter((page) => /^docs\/(.*\/)?[a-z-]+\.md$/.test(page) );
  expect(listed.length).toBeGreaterThan(100);
  const unlisted = listed.filter((page) =>
    !read(contentsOf(page)).includes(`](${relative(dirname(contentsOf(page)), page)})`));
  expect(unlisted).toEqual([]);
});

test('every page and section of the docs that a message or comment names exists', () => {
  const named = sources.flatMap((file) =>
    [...read(file).matchAll(/(docs\/[\w/-]+\.md)(?:, "([^"]+)")?/g)]
      .map(([, page = '', section]) => ({ file, page, section })));
  expect(named.length).toBeGreaterThan(5);
  const missing = named.filter(({ page, section }) => !existsSync(join(root, page))
    || (section !== undefined && !prose(page).some((line) => /^#+ /.test(line) && line.endsWith(` ${section}`))));
  expect(missing).toEqual([]);
});

test.each(['sdk', 'server'])('every page that the README of @oxbow/%s names is in the manual', (name) => {
  const named = read(`packages/${name}/README.md`).match(/(?<=`)[\w/-]+\.md(?=`)/g) ?? [];
  expect(named).not.toEqual([]);
  expect(named.filter((page) => !pages.includes(`docs/${page}`))).toEqual([]);
});

test.each([
  ['operate/capacity', 'how-much-data'],
  ['operate/cluster', 'a-damaged-state-without-other-nodes'],
  ['operate/cluster', 'when-a-majority-is-lost'],
  ['operate/cluster', 'when-states-differ'],
  ['operate/erasing', 'on-a-database'],
  ['operate/postgres', 'damaged-data'],
  ['features/presence', 'share-a-large-selection'],
  ['operate/server', 'behind-a-proxy'],
  ['operate/server', 'how-much-data'],
  ['operate/server', 'who-may-read-the-data'],
  ['reference/cluster', 'machines-and-zones'],
  ['reference/mirror', 'values'],
  ['reference/workspaces', 'with-tables-of-your-own'],
])('docs/%s.md keeps the section %s, which a released message names', (page, anchor) => {
  expect(anchorsOf(`docs/${page}.md`)).toContain(anchor);
});

test('every file of the repository that the docs name exists', () => {
  const missing = pages.flatMap((page) =>
    [...read(page).matchAll(/`((?:packages|test|scripts)\/[\w./-]+)`/g)].map(([, file = '']) => file)
      .filter((file) => !existsSync(join(root, file))).map((file) => `${page}: ${file}`));
  expect(missing).toEqual([]);
});

test('every function that docs/internals/start-here.md lists is in the file that it names', () => {
  const steps = [...read('docs/internals/start-here.md').matchAll(/\| `(?:\w+\.)?(\w+)` \| \[.*?\]\(\.\.\/\.\.\/(.*?)\) \|/g)];
  expect(steps.length).toBeGreaterThan(10);
  const wrong = steps.filter(([, name = '', file = '']) =>
    !new RegExp(`^(  |export function )${name}\\b[^;]*?\\(`, 'm').test(read(file)));
  expect(wrong.map(([row]) => row)).toEqual([]);
});

test('every npm command of the docs exists', () => {
  // reason: every package.json has an object with this name.
  const scriptsOf = (file: string) => (JSON.parse(read(file)) as { scripts: Record<string, string> }).scripts;
  const scripts = { ...scriptsOf('package.json'), ...scriptsOf('packages/create-oxbow/template/package.json') };
  const unknown = pages.flatMap((page) => [...read(page).matchAll(/npm run ([\w-]+)\b(?! -w)/g)]
    .filter(([, name = '']) => !(name in scripts)).map(([command]) => `${page}: ${command}`));
  expect(unknown).toEqual([]);
});

/** Returns the lines of a page's shell examples, with `''` in place of whatever is in quotes. */
const commandsOf = (page: string): string[] =>
  [...read(page).matchAll(/^ *```(?:sh|bash|shell|zsh)\n([\s\S]*?)^ *```/gm)]
    .flatMap(([, block = '']) => block.replace(/'[^']*'|"[^"]*"/g, "''").split('\n'));

test.each([
  ['a comment, which an interactive zsh takes for arguments', /(^|\s)#/],
  ['a variable without quotes, which bash splits into words and zsh does not', /\$[{\w]/],
  ['a ? or [ without quotes, which zsh refuses unless it matches a file', /\S[?[]/],
])('no shell command of the docs has %s', (_what, pattern) => {
  expect(pages.flatMap((page) =>
    commandsOf(page).filter((line) => pattern.test(line)).map((line) => `${page}: ${line}`))).toEqual([]);
});

test.each(['README.md', 'docs/start/quick-start.md', 'docs/start/starter.md', 'docs/start/installing.md'])(
  'the commands of %s use no syntax that Windows PowerShell lacks',
  (page) => {
    expect(commandsOf(page)).not.toEqual([]);
    expect(commandsOf(page).filter((line) => /&&|\|\||[<>]|\\$| -- |^(export |\w+=)/.test(line))).toEqual([]);
  },
);

test('every metric that the docs name is in their reference', () => {
  const known: readonly string[] = read('docs/reference/metrics.md').match(/(?<=`)oxbow_\w+/g) ?? [];
  const unknown = pages.flatMap((page) => (read(page).match(/(?<=`(\w+\()?)oxbow_\w+(?=[`){])/g) ?? [])
    .filter((name) => !known.includes(name.replace(/_(sum|count|bucket)$/, ''))).map((name) => `${page}: ${name}`));
  expect(unknown).toEqual([]);
});

test.each(generatedPages)('%s is what `npm run docs` would write', (page, text) => {
  expect(read(page)).toBe(text());
}, 60_000);

test('every documented error code is used in the source', () => {
  const code = sources.map(read).join('\n');
  expect(errorCodes.length).toBeGreaterThan(200);
  const unused = errorCodes.map(({ code: name }) => name)
    .filter((name) => !new RegExp(`['"\`]${name}['"\`:]`).test(code));
  expect(unused).toEqual([]);
});

test('docs/errors.md, which messages name, leads to the section of each code for operators', () => {
  const pointers = [...read('docs/errors.md').matchAll(/\((reference\/server-errors\.md#.*?)\)([^.]*)/g)];
  const listed = pointers.flatMap(([, link = '', codes = '']) =>
    [...codes.matchAll(/`(.*?)`/g)].map(([, code]) => ({ code, link })));
  expect(errorCodes.filter(({ link }) => link.startsWith('reference/'))).toMatchObject(listed);
  const anchors = anchorsOf('docs/errors.md');
  expect(listed.filter(({ link }) => !anchors.includes(link.replace(/.*#/, '')))).toEqual([]);
});
