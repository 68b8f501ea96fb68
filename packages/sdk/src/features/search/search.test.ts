import { describe, expect, it, onTestFinished, test, vi } from 'vitest';
import {
  defineApp, memory, mutation, openReplica, table, unchecked, words, type ReadTx,
} from '../../index.js';
import { Hits, runQuery, Tables, type IndexHit, type Reader } from '../../model/index.js';
import { Chance } from '../../model/rows/chance.js';
import { BLOCK_CHARS } from '../../model/words/word-index.js';
import { prepareSearch, ranked, snippet, type SnippetOptions } from '../../entries/search.js';

interface Page { readonly id: string; readonly title: string; readonly body?: string; readonly site?: string }

let blocksBuilt = 0;
vi.mock(import('../../model/words/block.js'), async (original) => {
  const { Block } = await original();
  return {
    Block: class extends Block {
      constructor(...given: ConstructorParameters<typeof Block>) {
        super(...given);
        blocksBuilt += 1;
      }
    },
  };
});

const app = defineApp({
  name: 'wiki', version: 1,
  tables: {
    page: table<Page>()({
      key: 'id',
      indexes: { byWord: [words({ title: 10, body: 1 })], inSite: ['site', words('title', 'body')], byTitle: ['title'] },
    }),
  },
  mutations: {
    put: mutation({ args: unchecked<Page[]>(), apply: (tx, pages) => pages.forEach((page) => tx.page.put(page)) }),
    remove: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.page.delete(id) }),
    rank: mutation({
      args: unchecked<string>(),
      apply: (tx, text) => void ranked(tx.page.index('byWord').search(text)),
    }),
  },
});
type WikiTx = ReadTx<typeof app>;
const failure = (code: string): unknown => expect.objectContaining({ code });
const best = (text: string) => (tx: WikiTx): string[] => ranked(tx.page.index('byWord').search(text)).map(({ row }) => row.id);

async function open(pages: Page[] = []) {
  const replica = await openReplica({ app, storage: memory(), onReport: () => undefined });
  onTestFinished(() => replica.close({ discard: true }));
  const wiki = await replica.open('wiki');
  wiki.mutate.put(pages);
  return { replica, wiki };
}

describe('ranked', () => {
  it.each<[string, string, Omit<Page, 'id'>, Omit<Page, 'id'>]>([
    ['a word in a field with a higher weight', 'fence', { title: 'Paint', body: 'fence fence' }, { title: 'Fence', body: 'a b' }],
    ['a word that occurs more often', 'fence', { title: 'x', body: 'fence a b' }, { title: 'x', body: 'fence a fence' }],
    ['a shorter row', 'fence', { title: 'x', body: 'fence a b c d' }, { title: 'x', body: 'fence' }],
    ['a whole word over its beginning', 'fen', { title: 'x', body: 'fence fences' }, { title: 'x', body: 'fen a' }],
    ['the rarer of two words', 'the fence', { title: 'x', body: 'the the fence' }, { title: 'x', body: 'the fence fence' }],
  ])('prefers %s', async (_, typed, worse, better) => {
    const others = Array.from({ length: 9 }, (_, at) => ({ id: `other${at}`, title: 'the' }));
    const { wiki } = await open([{ id: 'a', ...worse }, { id: 'b', ...better }, ...others]);
    expect(wiki.query(best(typed))).toEqual(['b', 'a']);
  });

  it('applies `where` before `limit`, and lists rows without a score if no word was typed', async () => {
    const { wiki } = await open(['a', 'b', 'c', 'd'].map((id) => ({ id, title: 'same', site: id < 'd' ? 'one' : 'two' })));
    const where = ({ id }: Page): boolean => id !== 'a';
    const find = (text: string, limit: number) => wiki.query((tx) =>
      ranked(tx.page.index('inSite').search('one', text), { limit, where }).map(({ row, score }) => [row.id, score > 0]));
    expect(find('sa', 1)).toEqual([['b', true]]);
    expect(find('sa', 0)).toEqual([]);
    expect(find(' ?', Infinity)).toEqual([['b', false], ['c', false]]);
  });

  it('gives the beginning of the whole order for each limit, with equal scores in the order of their keys', async () => {
    const pages = Array.from({ length: 50 }, (_, at) => ({ id: `k${10 + at}`, title: 'x', body: `fence${at % 3} `.repeat(1 + at * 7 % 5) }));
    const { wiki } = await open(pages);
    const find = (limit: number) => wiki.query((tx) => ranked(tx.page.index('byWord').search('fence'), { limit }));
    const all = find(Infinity);
    expect(all).toHaveLength(50);
    expect(all).toEqual([...all].sort((a, b) => b.score - a.score || (a.row.id < b.row.id ? -1 : 1)));
    for (const limit of [1, 2, 7, 24, 49]) expect(find(limit)).toEqual(all.slice(0, limit));
  });

  it('runs a live query again only if a row with a typed word changes', async () => {
    const { wiki } = await open([{ id: 'a', title: 'x', body: 'green fence' }]);
    let runs = 0;
    const live = wiki.live((tx) => (runs += 1, best('fence gr')(tx)));
    live.subscribe(() => undefined);
    expect(live.get()).toEqual(['a']);
    const before = runs;
    wiki.mutate.put([{ id: 'b', title: 'red door' }]);
    expect([live.get(), runs]).toEqual([['a'], before]);
    wiki.mutate.put([{ id: 'b', title: 'green fence' }]);
    expect(live.get()).toEqual(['b', 'a']);
  });

  it('ranks the rows of many spaces together, even if their keys are equal', async () => {
    const { replica } = await open([{ id: 'a', title: 'x', body: 'fence' }]);
    (await replica.open('other')).mutate.put([{ id: 'a', title: 'fence' }]);
    const both = await replica.across(['wiki', 'other']);
    await expect.poll(() => both.loading).toBe(false);
    await prepareSearch(both, 'page', 'byWord');
    expect(both.query((tx) => ranked(tx.page.index('byWord').search('fence')).map(({ row }) => row.title))).toEqual(['fence', 'x']);
  });

  it('gives the rows of `search`, and the same scores with any kind of index', () => {
    const WORDS = ['a', 'ab', 'Abc', 'b', 'BA', 'Café', 'cafe', '東京', '\uffff'];
    const some = (seed: number, count: number): string =>
      Array.from({ length: count }, (_, at) => WORDS[(seed * seed + 7 * at * seed + at) % 31 % WORDS.length]).join(' ');
    const tables = new Tables(app);
    for (let at = 0; at < 60; at++) {
      const row = { id: `k${at}`, site: at % 3 === 0 ? '' : 's', title: some(at, at % 3), body: some(at + 1, at % 7) };
      tables.apply([{ table: 'page', key: row.id, row }]);
      tables.scan('page', 'byWord', { from: '', to: '' }, false);
    }
    const plain: Reader = {
      row: (name, key) => tables.row(name, key),
      scan(...asked) {
        const hits = tables.scan(...asked);
        return new class extends Hits {
          take(): IndexHit | undefined {
            const hit = hits.take();
            return hit && { indexKey: hit.indexKey, key: hit.key, row: hit.row };
          }
        }();
      },
    };
    for (let at = 0; at < 40; at++) {
      const scanOf = ({ page }: WikiTx) => (at % 2 === 0
        ? page.index('byWord').search(some(at, 1 + at % 3)) : page.index('inSite').search(at % 4 === 1 ? '' : 's', some(at, 1 + at % 3)));
      const [fromBlocks, fromRows] = [tables, plain].map((reader) => runQuery(app, reader, (tx) => ranked(scanOf(tx), { limit: 99 })).result);
      expect(fromRows).toEqual(fromBlocks);
      expect(fromBlocks?.map(({ row }) => row.id).sort()).toEqual(runQuery(app, tables, (tx) => scanOf(tx).all().map(({ id }) => id).sort()).result);
    }
  });

  it('refuses anything but a plain search in a query', async () => {
    const { wiki } = await open([{ id: 'a', title: 'a' }]);
    const calls: ((tx: WikiTx) => unknown)[] = [
      ...['a', ''].map((text) => ({ page }: WikiTx) => ranked(page.index('byWord').search(text), { where: (async () => false) as never })),
      ({ page }) => ranked(page.index('byWord').search('a').limit(5)),
      ({ page }) => ranked(page.index('byWord').search('a').reverse()),
      ({ page }) => ranked(page.index('byWord').search('a').before(['b'])),
      ({ page }) => ranked(page.index('byTitle')),
      ({ page }) => (page.index('byWord').search(''), ranked(page.index('byWord'))),
      ({ page }) => ranked(page.index('byWord').search('a').all() as never),
      () => ranked(undefined as never),
      ...[5, { limit: -1 }, { limit: NaN }, { limit: '5' }, { where: 1 }, { match: 'some' }].map((options) =>
        ({ page }: WikiTx) => ranked(page.index('byWord').search('a'), options as never)),
    ];
    for (const call of calls) expect(() => wiki.query(call)).toThrow(failure('bad-query'));
    expect(wiki.mutate.rank('a').outcome).toMatchObject({ kind: 'rejected', code: 'mutation-failed' });
    expect(JSON.stringify(wiki.mutate.rank('a').outcome)).toContain('only a query');
  });
});

const pagesOf = (...bodies: string[]): Page[] => bodies.map((body, at) => ({ id: `p${at}`, title: '', body }));
const bodies = (text: string, match: 'all' | 'any') => (tx: WikiTx) =>
  ranked(tx.page.index('byWord').search(text), { match, limit: Infinity }).map(({ row }) => row.body);

describe('ranking by any of the words', () => {
  it('answers a whole question, with more and rarer words first', async () => {
    const { wiki } = await open(pagesOf('the door', 'the roof', 'old fence', 'painted fence', 'the wall', 'an idea'));
    const question = 'How do I paint the fence?';
    expect(wiki.query(bodies(question, 'all'))).toEqual([]);
    expect(wiki.query(bodies(question, 'any'))).toEqual(['painted fence', 'old fence', 'the door', 'the roof', 'the wall']);
    expect(wiki.query(bodies('which i', 'any'))).toEqual(['an idea']);
  });

  it('follows each of the words in a live query, even after one that no row has', async () => {
    const { wiki } = await open();
    const live = wiki.live(bodies('unheard of fence', 'any'));
    live.subscribe(() => undefined);
    expect(live.get()).toEqual([]);
    wiki.mutate.put(pagesOf('of course'));
    expect(live.get()).toEqual(['of course']);
  });
});

describe.each(['all', 'any'] as const)('in a script without spaces, ranking by %s of the words', (match) => {
  it.each([
    ['上海', `${'下个月我们部门要'.repeat(50)}去上海参加会议`, '早上看海'],
    ['上海会议', '去上海参加会议', '议会早上看海'],
    ['ประชุม', 'พรุ่งนี้มีการประชุมที่สำนักงาน', 'ประ ะชุม'],
    ['สำนัก', 'ที่สำนักงาน', 'นัก'],
    ['ｻｰﾊﾞｰ', 'データベースサーバーの設定', 'バーとサーバ'],
    ['うちあわせ', '明日のうちあわせについて', 'うちのしあわせ'],
  ])('puts the row with %s first, and follows its changes', async (typed, better, worse) => {
    const { wiki } = await open(pagesOf(worse, 'English'));
    const live = wiki.live(bodies(typed, match));
    live.subscribe(() => undefined);
    const before = live.get();
    wiki.mutate.put(pagesOf(worse, better));
    expect(live.get()[0]).toBe(better);
    wiki.mutate.put(pagesOf(worse, 'English'));
    expect(live.get()).toEqual(before);
  });

  it('begins with exactly the rows that contain the typed text, and misses no row of `search`', async () => {
    const SIGNS = ['上', '海', '𠀀', 'の', 'バ', 'サ', 'ร', 'ชุ'];
    const chance = new Chance({ replica: 'r', seq: 1 } as never, 0);
    const some = (length: number): string => Array.from({ length }, () => SIGNS[Math.floor(chance.random() * SIGNS.length)]).join('');
    const texts = Array.from({ length: 40 }, (_, at) => `${some(at)}、${some(2 * at)}`);
    const { wiki } = await open(pagesOf(...texts));
    for (let round = 0; round < 100; round++) {
      const typed = some(1 + round % 4);
      const [found, containing] = [wiki.query(bodies(typed, match)), texts.filter((text) => text.includes(typed))];
      expect(found.slice(0, containing.length).sort()).toEqual(containing.sort());
      expect(wiki.query((tx) => tx.page.index('byWord').search(typed).all()).filter(({ body }) => !found.includes(body))).toEqual([]);
    }
  });
});

describe('the index of pairs', () => {
  it('does not take the scattered pairs of a word for that word', async () => {
    const { wiki } = await open(pagesOf('バーとサーバ'));
    expect(wiki.query(bodies('サーバー', 'all'))).toEqual([]);
  });

  it('takes a row with more pairs than a row may have words', async () => {
    const sign = (at: number): string => String.fromCharCode(0x4e00 + at);
    const long = Array.from({ length: 22_500 }, (_, at) => sign(at % 150) + sign(Math.floor(at / 150))).join('');
    const { wiki } = await open(pagesOf(`${long}データサーバー`));
    expect(wiki.query(best('サーバー'))).toEqual(['p0']);
  });

  it('is built by prepareSearch', async () => {
    const { wiki } = await open(pagesOf('データサーバー'));
    await prepareSearch(wiki, 'page', 'byWord');
    blocksBuilt = 0;
    expect([wiki.query(best('サーバー')), blocksBuilt]).toEqual([['p0'], 0]);
  });
});

describe('faults that other search libraries have had', () => {
  const titled = (...titles: string[]): Page[] => titles.map((title) => ({ id: title, title }));

  it('words such as "constructor" are found like any other', async () => {
    const { wiki } = await open(titled('a constructor', 'a __proto__', 'a toString'));
    const scores = (text: string) => wiki.query((tx) => ranked(tx.page.index('byWord').search(text)).map(({ score }) => score > 0));
    expect(['con', 'constructor', '__proto__', 'tostring', 'valueOf'].map(scores)).toEqual([[true], [true], [true], [true], []]);
  });

  it('every beginning of a word finds it, and a missing second word finds nothing', async () => {
    const { wiki } = await open(titled('Reconnaissance'));
    for (let end = 1; end <= 14; end++) expect(wiki.query(best('reconnaissance'.slice(0, end)))).toHaveLength(1);
    expect(wiki.query(best('reconnaissance foo'))).toEqual([]);
  });

  it('the typed word itself comes before longer words', async () => {
    const { wiki } = await open(titled('seafood breader', 'breadfruit', 'bread', 'Wileroltingen', 'Wil'));
    expect(wiki.query(best('bread'))).toEqual(['bread', 'breadfruit', 'seafood breader']);
    expect(wiki.query(best('wil'))).toEqual(['Wil', 'Wileroltingen']);
  });

  it('a changed or deleted row loses its words, and other rows keep theirs', async () => {
    const body = `${'filler '.repeat(200)}user`;
    const { wiki } = await open(['a', 'b', 'c'].map((id) => ({ id, title: 'abc', body })));
    expect(wiki.query(best('abc user'))).toEqual(['a', 'b', 'c']);
    wiki.mutate.put([{ id: 'a', title: 'abcd' }]);
    wiki.mutate.remove('b');
    expect(['user', 'abc', 'abcd'].map((text) => wiki.query(best(text)).sort())).toEqual([['c'], ['a', 'c'], ['a']]);
  });

  it('a mark stays on its word after wide characters, and on each of hundreds of words', () => {
    const marked = (text: string, typed: string) => snippet(text, typed, { chars: Infinity }).flatMap((part) => (part.isMatch ? part.text : []));
    expect(marked('there’s no 😀 ﬁle İn our compiler', 'compiler')).toEqual(['compiler']);
    const many = Array.from({ length: 600 }, (_, at) => `term${at}`);
    expect(marked(many.join(' '), 'term')).toEqual(many);
  });
});

describe('prepareSearch', () => {
  async function withUnsentPages() {
    const opened = await open();
    const body = 'fence'.padEnd(BLOCK_CHARS / 2);
    for (let at = 0; at < 8; at++) opened.wiki.mutate.put([{ id: `p${at}`, title: 'page', body }]);
    blocksBuilt = 0;
    return opened;
  }

  it('builds one block at a time while rows change, and leaves nothing for the searches', async () => {
    const { wiki } = await withUnsentPages();
    const prepared = prepareSearch(wiki, 'page', 'byWord');
    expect(blocksBuilt).toBe(1);
    wiki.mutate.put([{ id: 'p0', title: 'door' }, { id: 'p7', title: 'door' }]);
    await prepared;
    const before = blocksBuilt;
    expect(['door', 'fence', 'page', 'x', 'y'].map((text) => wiki.query(best(text)).length)).toEqual([2, 6, 6, 0, 0]);
    expect(blocksBuilt).toBe(before);
  });

  it('is not needed for unsent rows to be split only once', async () => {
    const { wiki } = await withUnsentPages();
    for (const text of ['a', 'b', 'c', 'd', 'e']) wiki.query(best(text));
    expect(blocksBuilt).toBe(4);
  });

  it('ends when the space is closed', async () => {
    const { wiki } = await withUnsentPages();
    await Promise.all([prepareSearch(wiki, 'page', 'byWord'), wiki.close()]);
    expect(blocksBuilt).toBe(1);
  });

  it('refuses an index without words', async () => {
    const { wiki } = await open();
    for (const asked of [[wiki, 'page', 'byTitle'], [wiki, 'page', 'none'], [wiki, 'none', 'byWord'], [{}, 'page', 'byWord']]) {
      await expect(Reflect.apply(prepareSearch, undefined, asked)).rejects.toEqual(failure('bad-argument'));
    }
  });
});

describe('snippet', () => {
  const shown = (text: string | undefined, typed: string, options?: SnippetOptions): string =>
    snippet(text, typed, options).map((part) => (part.isMatch ? `[${part.text}]` : part.text)).join('');

  it.each([
    ['Crème brûlée for two', 'BRUL tw', 'Crème [brûlée] for [two]'],
    ['un cafe\u0301, s’il', 'café il', 'un [cafe\u0301], s’[il]'],
    ['Die Straße—ÆON', 'strass aeon', 'Die [Straße]—[ÆON]'],
    ['私は東京のホテルに', '東京 ホテ', '私は[東京]の[ホテ]ルに'],
    ['ガイドとカフェ', 'カフ', 'ガイドと[カフ]ェ'],
    ['서울의 호텔 😀 𠀀', '호 𠀀', '서울의 [호텔] 😀 [𠀀]'],
    ['โรงแรมabc', 'โรง', '[โรง]แรมabc'],
    ['ระบบมีการประชุมที่นี่', 'ประชุม', 'ระบบมีการ[ประชุม]ที่นี่'],
    ['ﾃﾞｰﾀｻｰﾊﾞｰの設定', 'サーバー', 'ﾃﾞｰﾀ[ｻｰﾊﾞｰ]の設定'],
    ['早上去上海看海', '上海', '早上去[上海]看海'],
    ['새iPad를', 'ipa', '새[iPad]를'],
    ['a scab and a cab', 'cab', 'a scab and a [cab]'],
    ['<b>bold</b>', '', '<b>bold</b>'],
    [undefined, 'a', ''],
  ])('marks the found words in %s', (text, typed, expected) => {
    expect(shown(text, typed)).toBe(expected);
  });

  it('takes the passage with the most different typed words, and cuts between words', () => {
    const filler = ' lorem ipsum'.repeat(20);
    const text = `red red red${filler} the red wooden fence${filler}`;
    expect(shown(text, 'red fence', { chars: 40 })).toBe('…the [red] wooden [fence] lorem ipsum lorem…');
    expect(shown(text, 'none', { chars: 20, ellipsis: '' })).toBe('red red red lorem');
    expect(shown(`${filler} end`, 'end', { chars: 20 })).toBe('…lorem ipsum [end]');
  });

  it('prefers the long words of a question, and marks its short words only where they are whole', () => {
    const text = `What is a door?${' lorem ipsum'.repeat(20)} a trellis and so on${' lorem'.repeat(9)}`;
    expect(shown(text, 'what is a trellis', { match: 'any', chars: 20 })).toBe('…[a] [trellis] and so on…');
  });

  it('reads a long text only up to the passage that has all typed words', () => {
    const text = `Handbook. ${'We painted the fence. '.repeat(5_000)}`;
    const reads = vi.spyOn(String.prototype, 'codePointAt');
    const passage = shown(text, 'handbook', { chars: 20 });
    const count = reads.mock.calls.length;
    reads.mockRestore();
    expect([passage, count > 0 && count < 1_000]).toEqual(['[Handbook]. We painted…', true]);
  });

  it('takes a list of texts, as `words` does', () => {
    expect(snippet(['sweet', 'slow'], 'slo')).toEqual([{ text: 'sweet, ', isMatch: false }, { text: 'slow', isMatch: true }]);
  });

  it.each(['👨‍👩‍👧', '👍🏽', '🇸🇪', '❤️'])('does not cut within %s', (sign) => {
    for (let chars = sign.length; chars < 20; chars++) {
      expect(shown(sign.repeat(12), 'cat', { chars })).toBe(`${sign.repeat(Math.floor(chars / sign.length))}…`);
    }
  });

  it('returns a piece of the text that is short enough, has a match, and splits no character', () => {
    const PIECES = ['😀', '𠀀', ' ', 'ab', 'é', 'x'.repeat(70), '東', '\u0301', '. '];
    for (let seed = 1; seed < 400; seed++) {
      const text = Array.from({ length: seed % 23 }, (_, at) => PIECES[(seed * (at + 3) + at * at) % 37 % PIECES.length]).join('');
      const chars = 2 + seed % 29;
      const parts = snippet(text, '東', { chars, ellipsis: '' });
      const piece = parts.map((part) => part.text).join('');
      expect([text.includes(piece), piece.length <= chars, parts.some((part) => /\p{Cs}/u.test(part.text))]).toEqual([true, true, false]);
      expect(parts.some(({ isMatch }) => isMatch)).toBe(text.includes('東'));
    }
  });
});

test('snippet refuses arguments of the wrong kind', () => {
  for (const asked of [[5, 'a'], [['a', 5], 'a'], ['a', undefined], ['a', 'a', 80], ['a', 'a', { chars: 0 }], ['a', 'a', { match: 'some' }], ['a', 'a', { ellipsis: 1 }]]) {
    expect(() => Reflect.apply(snippet, undefined, asked)).toThrow(failure('bad-argument'));
  }
});
