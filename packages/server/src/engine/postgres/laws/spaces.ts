/** The laws of reading, the past, tidying up and erasing. */
import { ok } from 'node:assert';
import { createHash } from 'node:crypto';
import {
  COVERAGE_KEY, encodeRow, FORM_TABLE, OUTCOME_TABLE, type SpaceId,
} from '@oxbow/sdk/internal';
import { ANY_USER, type Deletion } from '../../../space/store/erasure.js';
import { SERVER_REPLICA } from '../../../space/running/migrate.js';
import type { NamesFound } from '../../../space/store/state-store.js';
import type { ErasureRecord, Kept, RowPage, TermId, TrimBounds } from '../database.js';
import { ask, commitOf, rowOf, same, type Law, type Trial } from './trial.js';

const HOUR_MS = 3_600_000;

export const spaceLaws: Readonly<Record<string, Law>> = {
  'one batch writes to several spaces, and each reads back only its own, unchanged': async (t) => {
    const [term, one, two] = [await t.join(), t.space(), t.space()];
    // Deno cannot parse the bundled command if the emoji directly follows the lone surrogate.
    const text = JSON.stringify(['\u0000😀\ud800é\\"', { z: 1e21, a: 'NULL' }]);
    const commits = [1, 2].map((csn) => ({ ...commitOf(one, csn, t.us(csn)), entry: text }));
    same(await deletionOf(t, one), undefined);
    await t.write(term, {
      commits: [commitOf(two, 1, t.us(1)), ...commits],
      rows: [rowOf(one, 'k', text), rowOf(two, 'k', 'NULL'), rowOf(two, 'l', '')],
    });
    same((await t.commits(one)).map((commit) => ({ ...commit, space: one })), commits);
    same([await t.values(one), await t.values(two)], [[text], ['NULL', '']]);
    same([await deletionOf(t, one), await t.lines(one)], [{ deleted: undefined }, []]);
  },

  'names of spaces come in order, from all ranges, and no more than were asked for': async (t) => {
    const term = await t.join();
    const spaces = [t.space(), t.space(), t.space(), t.space()].sort();
    await t.write(term, { commits: spaces.map((space) => commitOf(space, 1, t.us(1))) });
    const wanted = spaces.filter((_, at) => at !== 1);
    const ranges = wanted.map((from) => ({ from, to: `${from} ` }));
    const found = (max: number) => ask<NamesFound>((done) => t.b.readNames({ ranges, max }, done));
    same(await found(2), { names: wanted.slice(0, 2), until: wanted[2] });
    same(await found(3), { names: wanted, until: undefined });
  },

  'the head of a space is its last commit, with its time if that can be read': async (t) => {
    const term = await t.join();
    const spaces = [t.space(), t.space(), t.space()].sort();
    await t.write(term, { commits: spaces.map((space) => commitOf(space, 1, t.us(1))) });
    const entry = '{"csn":2,"at":1700000000123,"body":{"at":5,"args":null}}';
    const commits = spaces.slice(1).map((space) => ({ ...commitOf(space, 2, t.us(2)), entry }));
    await t.write(term, { commits });
    const ranges = spaces.map((from) => ({ from, to: `${from} ` }));
    const heads = spaces.map((space, n) =>
      (n === 0 ? [space, 1] as const : [space, 2, 1_700_000_000_123] as const));
    same(
      await ask<NamesFound>((done) => t.b.readNames({ ranges, max: 2, wantsHeads: true }, done)),
      { names: [], heads: heads.slice(0, 2), until: spaces[2] });
  },

  'rows come by table and key, whatever the collation is': async (t) => {
    const [term, space] = [await t.join(), t.space()];
    const keys = ['\u0002', 'B', 'a', 'a\u0000', 'a\u0000b', 'a b', 'é', '\ud7ff\u0100'];
    const rows = [FORM_TABLE, 'Z', 'a', 'a_b', 'ab'].flatMap((table) =>
      keys.map((key) => rowOf(space, key, JSON.stringify([table, key]), table)));
    await t.write(term, { rows: [...rows].reverse() });
    same(await t.values(space), rows.map(({ value }) => value));
    const { rows: [first] } = await ask<RowPage>((done) => t.b.loadRows(space, undefined, done));
    same(first?.table, FORM_TABLE);
  },

  'the longest keys name different rows, even if only their ends differ': async (t) => {
    const [term, space] = [await t.join(), t.space()];
    // An index would take a long key that compresses well.
    const start = createHash('shake256', { outputLength: 3071 }).digest('base64').slice(0, 4095);
    await t.write(term, { rows: [rowOf(space, `${start}a`, 'a'), rowOf(space, `${start}b`, 'b')] });
    await t.write(term, { rows: [rowOf(space, `${start}a`, 'c')] });
    same((await t.values(space)).sort(), ['b', 'c']);
  },

  'many rows and large rows come in pages, each row once, also in the past': async (t) => {
    await t.endTerms(HOUR_MS);
    const [term, space] = [await t.join(), t.space()];
    const rows = Array.from({ length: 2200 }, (_, at) =>
      rowOf(space, String(10_000 + at), String(at).padEnd(at === 2100 ? 1_100_000 : 0)));
    const gone = rows.filter((_, at) => at % 3 === 0);
    await t.write(term, { rows });
    const { next } = await ask<RowPage>((done) => t.b.loadRows(space, undefined, done));
    ok(next !== undefined, 'a page has a bounded size');
    const isWhole = (values: readonly (string | null)[]): boolean =>
      values.length === rows.length && rows.every(({ value }, at) => value === values[at]);
    ok(isWhole(await t.values(space)), 'the pages have all rows in order');
    await t.write(term, {
      rows: gone.map((row) => ({ ...row, value: null })),
      former: gone.map((row) => ({ ...row, untilUs: t.us(2), value: undefined })),
    });
    await ask((done) => t.c.sweep([space], done));
    ok(isWhole((await t.past(space, t.us(1))).values), 'the pages of the past have all rows');
  },

  'a sweep deletes only the keys of deleted rows, and only in its spaces': async (t) => {
    const [term, one, two] = [await t.join(), t.space(), t.space()];
    await t.write(term, { rows: [rowOf(one, 'a', 'a'), rowOf(one, 'b', 'b')] });
    await t.write(term, { rows: [rowOf(one, 'a', null), rowOf(two, 'a', null)] });
    same(await t.values(one), [null, 'b']);
    await ask((done) => t.c.sweep([one], done));
    same([await t.values(one), await t.values(two)], [['b'], [null]]);
  },

  'trimming moves the last lines to the ledger, and keeps the last commit': async (t) => {
    const [term, space] = [await t.join(), t.space()];
    const commits = ['r1', 'r2', 'r1', 'r1', 'r3'].map((replica, at) =>
      commitOf(space, at + 1, t.us(at), replica));
    const trim = (max: Kept): Promise<Kept> => ask((done) => t.c.trim(space, max, done));
    same(await trim({ entries: 1, chars: 1 }), { entries: 0, chars: 0 });
    await t.write(term, { commits });
    same(await trim({ entries: 5, chars: Infinity }), { entries: 5, chars: 50 });
    same(await trim({ entries: 2, chars: 1000 }), { entries: 2, chars: 20 });
    same(await t.lines(space), [commits[2]?.line, commits[1]?.line].map(String));
    same(await trim({ entries: 2, chars: 20 }), { entries: 2, chars: 20 });
    same(await trim({ entries: 2, chars: 0 }), { entries: 1, chars: 10 });
    same(await t.lines(space), [commits[3]?.line, commits[1]?.line].map(String));
    same(await t.csns(space), [5]);
  },

  'trimming stops at the first commit that is not covered, unless it is exact': async (t) => {
    const [term, space] = [await t.join(), t.space()];
    const commits = [1, 2, 3, 4, 5, 6].map((csn) => commitOf(space, csn, t.us(csn)));
    const coverage = encodeRow([COVERAGE_KEY, { since: 0, through: 2 }]);
    const trim = (max: TrimBounds): Promise<Kept> => ask((done) => t.c.trim(space, max, done));
    await t.write(term, { commits, rows: [rowOf(space, COVERAGE_KEY, coverage, OUTCOME_TABLE)] });
    same(await trim({ entries: 1, chars: 0 }), { entries: 4, chars: 40 });
    same(await t.csns(space), [3, 4, 5, 6]);
    same(await trim({ entries: 3, chars: 1000, isExact: true }), { entries: 3, chars: 30 });
    same(await trim({ entries: 2, chars: 1000 }), { entries: 2, chars: 20 });
  },

  'the past shows each row as it was, also between two commits of one batch': async (t) => {
    const { space } = await withPast(t);
    const seen = [];
    for (const us of [9, 10, 19, 20, 30, 40]) seen.push((await t.past(space, t.us(us))).values);
    same(seen, [[], ['a1', 'b1'], ['a1', 'b1'], ['a2'], ['a3'], ['a3']]);
  },

  'a client may name any text as the place of a page of the past': async (t) => {
    const { space } = await withPast(t);
    for (const after of ['', '\u0000', '\ud800 x', 'ff', 'c000ff', '0', 'f'.repeat(4096)]) {
      await ask<RowPage>((done) => t.b.readPast(space, Number.MAX_SAFE_INTEGER, after, done));
    }
  },

  'the past is known from when it was switched on, until it is switched off': async (t) => {
    const space = t.space();
    const since = async (): Promise<number> => (await t.past(space, t.us(9))).sinceUs;
    same(await since(), Infinity);
    await t.write(await t.join(), {}, { highestUs: t.us(5) });
    await t.endTerms(HOUR_MS);
    same(await since(), t.us(5));
    await t.write(await t.join(), {}, { highestUs: t.us(6) });
    await t.endTerms(2 * HOUR_MS);
    same(await since(), t.us(5));
    await t.endTerms();
    await trimPast(t, t.us(7));
    same(await since(), Infinity);
  },

  'trimming the past moves its beginning forward, and keeps what later moments need': async (t) => {
    const { space } = await withPast(t);
    await trimPast(t, t.us(19));
    await trimPast(t, t.us(1));
    same(await t.past(space, t.us(19)), { values: ['a1', 'b1'], sinceUs: t.us(19) });
    same((await t.past(space, t.us(0))).values, ['a1', 'b1']);
    await t.endTerms();
    await trimPast(t, 0);
    same((await t.past(space, t.us(0))).values, ['a3']);
  },

  'erasing the history leaves the present rows and the ledger': async (t) => {
    const { term, space } = await withPast(t);
    const other = await withPast(t, term);
    same(await erase(t, term, { space, what: 'history', deleted: undefined }), 'written');
    same([await t.csns(space), await t.values(space)], [[5], ['a3']]);
    same(await t.lines(space), [commitOf(space, 3, 0).line]);
    same(await t.past(space, t.us(10)), { values: ['a3'], sinceUs: t.us(50) });
    same(await deletionOf(t, space), { deleted: undefined });
    same((await t.past(other.space, t.us(10))).values, ['a1', 'b1']);
  },

  'erasing a space leaves its form, and a ledger without users': async (t) => {
    const { term, space } = await withPast(t);
    const other = await withPast(t, term);
    const own = commitOf(space, 4, t.us(40), SERVER_REPLICA);
    await t.write(term, { commits: [own], rows: [rowOf(space, 'k', 'form', FORM_TABLE)] });
    const deleted = { csn: 5, at: 123 };
    same(await erase(t, term, { space, what: 'space', deleted }), 'written');
    same([await t.csns(space), await t.values(space)], [[5], ['form']]);
    const bare = JSON.stringify({ replica: 'r1', seq: 3, user: ANY_USER });
    same(await t.lines(space), [bare, own.line].sort());
    same((await t.past(space, t.us(10))).values, ['form']);
    await erase(t, term, { space, what: 'history', deleted: undefined }, 6);
    same(await deletionOf(t, space), { deleted });
    same([await t.csns(other.space), await t.values(other.space)], [[1, 2, 3], ['a3', null]]);
  },

  'an erasure under a closed fence erases nothing': async (t) => {
    const { term, space } = await withPast(t);
    await t.dismiss(term, 2);
    same(await erase(t, term, { space, what: 'space', deleted: { csn: 5, at: 1 } }), 'fenced');
    same([await t.csns(space), await t.values(space)], [[1, 2, 3], ['a3', null]]);
  },
};

/** Row a is written at 10, 20 and 30. Row b is written at 10 and deleted at 20. */
async function withPast(t: Trial, writer?: TermId): Promise<{ term: TermId; space: SpaceId }> {
  if (writer === undefined) await t.endTerms(HOUR_MS);
  const [term, space] = [writer ?? await t.join(), t.space()];
  const until = (key: string, offset: number, value?: string) =>
    ({ space, table: 't', key, untilUs: t.us(offset), value });
  await t.write(term, {
    commits: [commitOf(space, 1, t.us(10))], former: [until('a', 10), until('b', 10)],
    rows: [rowOf(space, 'a', 'a1'), rowOf(space, 'b', 'b1')],
  });
  await t.write(term, {
    commits: [commitOf(space, 2, t.us(20)), commitOf(space, 3, t.us(30))],
    rows: [rowOf(space, 'a', 'a3'), rowOf(space, 'b', null)],
    former: [until('a', 20), until('b', 20), until('a', 30, 'a2')],
  });
  return { term, space };
}

const erase = (t: Trial, term: TermId, erasure: ErasureRecord, csn = 5): Promise<string> =>
  t.write(term, {
    erasure, commits: [commitOf(erasure.space, csn, t.us(10 * csn), SERVER_REPLICA)],
  });

const deletionOf = (
  t: Trial, space: SpaceId,
): Promise<{ readonly deleted: Deletion | undefined } | undefined> =>
  ask((done) => t.b.loadSpace(space, done));

async function trimPast(t: Trial, untilUs: number): Promise<void> {
  while (await ask<boolean>((done) => t.c.trimPast(untilUs, done)));
}
