import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { runs } from '../../../../../test/chance.js';
import {
  appliedEntry, bareEntry, decodeBatch, decodeEntry, decodeRows, encodeBatch, encodeEntry, encodeRow, isWellFormed, limits, MadeEntry, OxbowError, readBatch,
  storedEntry,
  type AppliedEntry, type CommitEntry, type Row,
} from '../index.js';
import { ledgerLineOf } from './ledger-line.js';
import { bare, entry, rejected, S } from '../testing/sample.js';
import { valueForm } from '../data/value.js';

/** The result of ordinary decoding. */
function expected(text: string) {
  const decoded = decodeEntry(text);
  const { csn, at, lamport, effects } = decoded;
  const rows = effects.map(({ table, key, row }) =>
    ({ table, key, text: row === null ? null : encodeRow([key, row]) }));
  return { csn, at, lamport, ledgerLine: ledgerLineOf(decoded), rows, text };
}

/** Makes two texts comparable that mean the same, such as a slash and an escaped slash. */
const meant = ({ rows, ...rest }: AppliedEntry) => ({
  ...rest, text: '',
  rows: rows.map((row) => ({ ...row, text: row.text === null ? null : decodeRows(`[${row.text}]`) })),
});

const codeOf = (task: () => unknown): string => {
  try {
    task();
  } catch (error) {
    if (error instanceof OxbowError) return error.code;
    throw error;
  }
  return 'no error';
};

const lazy = (text: string): CommitEntry => {
  const [batch] = readBatch(`["${S}",1]\n${text}\n`);
  const [found] = batch?.entries ?? [];
  if (found === undefined) throw new Error('no entry');
  return found;
};

const travels = (value: unknown): boolean => codeOf(() => valueForm(value)) === 'no error';
const rowArbitrary = fc.dictionary(fc.string(), fc.anything({
  withBigInt: true, withDate: true, withMap: true, withSet: true, maxDepth: 3,
})).filter(travels);
const keyArbitrary = fc.string({ unit: 'grapheme' }).filter(isWellFormed);

/** Reads all rows, because the texts of some are made only when they are read. */
const plainly = (entry: AppliedEntry): AppliedEntry =>
  ({ ...entry, rows: entry.rows.map(({ table, key, text }) => ({ table, key, text })) });

describe('a commit that is read from its text', () => {
  for (const [name, one] of [['plain', entry], ['refused', rejected], ['without body', bareEntry(entry)]] as const) {
    it(`has the same parts as after ordinary decoding: ${name}`, () => {
      const text = encodeEntry(one);
      expect(appliedEntry(lazy(text))).toEqual(expected(text));
      expect(appliedEntry(one)).toEqual(expected(text));
    });
  }

  it('has the same text and parts as on the server that made it, with or without the contents of its update', () => {
    const { body } = rejected;
    if (body === undefined) throw new Error('a sample without body');
    const text = encodeEntry(rejected);
    const made = new MadeEntry({ ...rejected, body });
    expect(encodeEntry(made)).toBe(text);
    expect(encodeEntry(bareEntry(made))).toBe(encodeEntry(bareEntry(rejected)));
    expect({ ...bareEntry(made) }).toEqual(bareEntry(rejected));
    expect(plainly(appliedEntry(made))).toEqual(expected(text));
  });

  it('has the same parts as after ordinary decoding, for any rows and keys', async () => {
    await fc.assert(fc.property(
      fc.array(fc.tuple(keyArbitrary, fc.option(rowArbitrary)), { maxLength: 4 }),
      fc.option(fc.string({ maxLength: 40 })), fc.anything().filter(travels),
      (rows, user, args) => {
        const effects = rows.map(([key, row]) => ({
          // reason: fast-check types rows as dictionaries.
          table: 'booking', key, row: row as Row | null,
        }));
        const body = { ...entry.body, context: { csn: 1, vector: {} }, name: 'n', version: 1, at: 7, args };
        const text = encodeEntry({ ...entry, user, effects, body });
        const made = new MadeEntry({ ...entry, user, effects, body });
        expect(encodeEntry(made)).toBe(text);
        expect(plainly(appliedEntry(made))).toEqual(expected(text));
        const found = lazy(text);
        expect(appliedEntry(found)).toEqual(expected(text));
        expect({ ...decodeEntry(encodeEntry(found)) }).toEqual(decodeEntry(text));
      },
    ), { numRuns: runs(300) });
  });

  it('is decoded in the ordinary way if it lacks a newer field, or has its fields in another order', () => {
    const text = encodeEntry(bare);
    expect(text).not.toContain('madeAt');
    expect(appliedEntry(lazy(text))).toEqual(expected(text));
    const reordered = JSON.stringify({ at: 1, ...JSON.parse(encodeEntry(entry)) });
    expect(appliedEntry(lazy(reordered)).csn).toBe(entry.csn);
  });

  it('has all fields of a decoded entry', () => {
    const text = encodeEntry(rejected);
    const { csn, at, id, lamport, user, outcome, effects, body, madeAt } = lazy(text);
    const decoded = decodeEntry(text);
    expect({ csn, at, lamport, user, outcome, effects, body, madeAt: madeAt ?? body?.at })
      .toEqual({ ...decoded, id: undefined, madeAt: decoded.body?.at });
    expect({ ...id }).toMatchObject(decoded.id);
    expect(encodeEntry(lazy(text))).toBe(text);
  });

  it('has the same parts as after ordinary decoding, even if the text is damaged', () => {
    const text = encodeEntry(entry);
    // From `madeAt` on, the text repeats the time. Damage that makes the two times differ is found
    // by the log's checksum, not here.
    const head = text.indexOf(',"madeAt":');
    for (let at = 0; at < head; at++) {
      for (const char of ['"', '}', '9', '\\']) {
        const damaged = text.slice(0, at) + char + text.slice(at + 1);
        const plain = codeOf(() => decodeEntry(damaged));
        if (plain !== 'no error') continue;
        expect(meant(appliedEntry(lazy(damaged)))).toEqual(meant(expected(damaged)));
      }
    }
  });
});

describe('a batch', () => {
  const batches = [{ space: S, entries: [entry, rejected] }, { space: S, entries: [] }];

  it('has one line for each entry, so that a reader finds its end without parsing it', () => {
    const lines = encodeBatch(batches).split('\n');
    expect(lines).toEqual([`["${S}",2]`, encodeEntry(entry), encodeEntry(rejected), `["${S}",0]`, '']);
  });

  it('keeps a value with line breaks on one line', () => {
    const broken = { ...entry, effects: [{ table: 't', key: 'a\nb', row: { text: 'c\r\n\u2028d' } }] };
    const text = encodeBatch([{ space: S, entries: [broken] }]);
    expect(decodeBatch(text)[0]?.entries[0]?.effects).toEqual(broken.effects);
    expect(readBatch(text)[0]?.entries[0]?.effects).toEqual(broken.effects);
  });

  it('can be empty', () => {
    expect([encodeBatch([]), decodeBatch(''), readBatch('')]).toEqual(['', [], []]);
  });

  it('can be read in the format of older logs', () => {
    const old = `[{"space":"${S}","entries":[${encodeEntry(entry)},${encodeEntry(rejected)}]}]`;
    expect(decodeBatch(old)).toEqual([{ space: S, entries: [entry, rejected] }]);
    expect(readBatch(old)).toEqual(decodeBatch(old));
    expect(readBatch('[]')).toEqual([]);
  });

  for (const [what, text] of [
    ['a line that is missing', `["${S}",2]\n${encodeEntry(entry)}\n`],
    ['no line break at the end', `["${S}",1]\n${encodeEntry(entry)}`],
    ['a malformed head', `{"space":"${S}"}\n`], ['a malformed space id', '["a b",0]\n'],
    ['a negative count', `["${S}",-1]\n`], ['an entry without fields', `["${S}",1]\n{}\n`],
    ['nothing but noise', 'noise\n'],
  ] as const) {
    it(`is refused if it has ${what}`, () => {
      expect([codeOf(() => decodeBatch(text)), codeOf(() => readBatch(text))])
        .toEqual(['bad-message', 'bad-message']);
    });
  }

  it('reports a mistake within an entry when the entry is read', () => {
    const [batch] = readBatch(`["${S}",1]\n{"csn":0}\n`);
    expect(batch?.entries).toHaveLength(1);
    for (const entry of batch?.entries ?? []) {
      expect([codeOf(() => entry.csn), codeOf(() => entry.outcome), codeOf(() => appliedEntry(entry))])
        .toEqual(['bad-message', 'bad-message', 'bad-message']);
    }
  });

  it('is refused if it names too many spaces', () => {
    const text = `["${S}",0]\n`.repeat(limits.spacesPerBatchMax + 1);
    expect(codeOf(() => readBatch(text))).toBe('bad-message');
  });
});

describe('a stored commit', () => {
  const long = 'x'.repeat(3_000);
  const tricky = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 3 }, fc.constantFrom(1, long, '],"madeAt":', ',"effects":['), fc.array(tie('value'), { maxLength: 2 }), tie('row')),
    row: fc.dictionary(fc.constantFrom('a', 'effects', 'madeAt', 'detail'), tie('value')),
  })).row as fc.Arbitrary<Row>;

  it('is the same as a decoded one, whatever fields its rows and its rejection have', async () => {
    await fc.assert(fc.property(fc.array(tricky, { maxLength: 3 }), fc.option(tricky), (rows, detail) => {
      const text = encodeEntry({
        ...entry, effects: rows.map((row, at) => ({ table: 't', key: `k${at}`, row })),
        ...(detail !== null && { outcome: { kind: 'rejected', code: 'no', detail } }),
      });
      expect({ ...storedEntry(text) }).toEqual(decodeEntry(text));
      expect(encodeEntry(storedEntry(text))).toBe(text);
    }), { numRuns: runs(500) });
  });

  it.each([['small', 'x'], ['large', long]])('is written in the present format if it is %s and was stored in an older one', (_size, text) => {
    const present = encodeEntry({ ...entry, effects: [{ table: 't', key: 'k', row: { text } }] });
    const older = present.replace(/,"madeAt":\d+/u, '');
    expect(older).not.toBe(present);
    expect(encodeEntry(storedEntry(older))).toBe(present);
  });

  it('names a mistake in its text without quoting its rows', () => {
    const text = encodeEntry({ ...entry, effects: [{ table: 't', key: 'k', row: { text: 'secret' } }] });
    expect(() => storedEntry(text.replace('"secret', '#secret'))).toThrow(expect.toSatisfy(
      (error: Error) => /not valid JSON/u.test(error.message) && !`${error.message} ${String(error.cause)}`.includes('secret')));
  });

  it('has its rows decoded only when they are read', () => {
    const text = encodeEntry({ ...entry, effects: [{ table: 't', key: 'k', row: { long } }] });
    const stored = storedEntry(text.replace('"table":"t"', '"table":1'));
    expect(stored.id).toEqual(entry.id);
    expect(codeOf(() => stored.effects)).toBe('bad-message');
  });
});
