import { deepStrictEqual } from 'node:assert';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { runs } from '../../../../../test/chance.js';
import { copiedUnits, copyValue } from './copy.js';
import { freezeValue } from './freeze.js';
import { decodeValue, encodeValue } from '../../protocol/data/value.js';
import * as modelLimits from './limits.js';
import { sameValue } from './same.js';

const anyValue = fc.letrec((tie) => ({
  value: fc.oneof(
    { depthSize: 'small' },
    fc.constantFrom(null, true, false, NaN, -0, 0, Infinity),
    fc.double(), fc.string(), fc.bigInt(), fc.date({ noInvalidDate: true }),
    fc.array(tie('value'), { maxLength: 4 }),
    fc.dictionary(fc.constantFrom('a', 'b', 'c'), tie('value'), { maxKeys: 3 }),
    fc.array(fc.tuple(tie('value'), tie('value')), { maxLength: 3 }).map((pairs) => new Map(pairs)),
    fc.array(tie('value'), { maxLength: 3 }).map((items) => new Set(items)),
  ),
})).value;

describe('copyValue', () => {
  it('returns an equal value that shares nothing with the original', async () => {
    await fc.assert(
      fc.property(anyValue, (value) => {
        const copy = copyValue(value);
        expect(copy).toEqual(value);
        expect(sameValue(copy, value)).toBe(true);
        if (typeof value === 'object' && value !== null) expect(copy).not.toBe(value);
      }),
      { numRuns: runs(1000) },
    );
  });

  it('accepts values that are nested as deeply as can be sent, and no deeper, in all kinds of containers', () => {
    const nestings: ((inner: unknown) => unknown)[] = [
      (inner) => [inner], (inner) => ({ inner }), (inner) => new Set([inner]),
      (inner) => new Map([['inner', inner]]), (inner) => new Map([[inner, 1]]),
    ];
    const innermost: unknown[] = [1, new Map([[1, 2]]), new Map([[new Set([1]), 2]])];
    for (const [nest, first] of nestings.flatMap((nest) => innermost.map((one) => [nest, one] as const))) {
      let value = nest(first);
      const taken = (): boolean => {
        try {
          copyValue(value);
          return true;
        } catch {
          return false;
        }
      };
      while (taken()) {
        const { json, meta } = encodeValue(value);
        expect(decodeValue(JSON.parse(json), meta && JSON.parse(meta), 'value')).toEqual(value);
        value = nest(value);
      }
      expect(() => encodeValue(value)).toThrow('too deeply');
    }
  });

  it('leaves out undefined properties and keeps undefined items of lists', () => {
    const copy = copyValue({ a: undefined, b: [undefined, 1] });
    expect(copy).toStrictEqual({ b: [undefined, 1] });
  });

  it('turns an object without a prototype into an ordinary one', () => {
    const value: unknown = Object.assign(Object.create(null), { a: 1 });
    expect(copyValue(value)).toStrictEqual({ a: 1 });
  });

  it('refuses values that cannot be sent', () => {
    class Money {}
    const cyclic: unknown[] = [];
    cyclic.push(cyclic);
    const refused = [
      () => 1, Symbol('s'), new Money(), new Date(NaN), cyclic, new Uint8Array(2), new Error('no'),
      new WeakMap(), [, 1], JSON.parse('{"__proto__": 1}'), { constructor: 1 }, { prototype: 1 },
      10n ** 5000n, /a/, [[() => 1]], new Map([[{}, () => 1]]),
    ];
    for (const value of refused) {
      expect(() => copyValue(value)).toThrow(expect.objectContaining({ code: 'bad-value' }));
    }
  });

  it('names the class and the field of a value that cannot be sent', () => {
    class Money {}
    const cyclic: Record<string, unknown> = {};
    cyclic['next'] = cyclic;
    const named: readonly (readonly [unknown, RegExp])[] = [
      [{ id: 1, lines: [{}, { note: undefined, price: new Money() }] }, /an instance of Money\..* field 'lines\[1\]\.price'\.$/],
      [{ photo: new Uint8Array(2) }, /an instance of Uint8Array\..* field 'photo'\.$/],
      [{ tags: new Set(['a', () => 1]) }, /a function\..* field 'tags\[1\]'\.$/],
      [{ due: new Date(NaN) }, /an invalid date\..* field 'due'\.$/],
      [cyclic, /in a cycle\..* field '(next\.){20}'\.$/],
      [new (class {})(), /an instance of a class\. Use .* all else\.$/],
    ];
    for (const [value, message] of named) expect(() => copyValue(value)).toThrow(message);
  });

  it('advises a number for the moments of Temporal, and text for its other values', () => {
    const { Instant, PlainDate, ZonedDateTime } = Temporal;
    for (const at of [new Instant(0n), new ZonedDateTime(0n, 'Europe/Berlin')]) {
      expect(() => copyValue({ at })).toThrow(". Use its epochMilliseconds, which sort by time. It is in the field 'at'.");
    }
    expect(() => copyValue(new PlainDate(2030, 1, 31))).toThrow(/an instance of PlainDate\. Use .* text for all else\.$/);
  });

  it('refuses a property with a symbol as its name, in development', () => {
    const value = { a: [{ [Symbol('s')]: 1 }] };
    expect(() => copyValue(value, true)).toThrow(expect.objectContaining({ code: 'bad-value' }));
  });

  it('refuses a value that is too large', () => {
    const sparse: unknown[] = [];
    sparse.length = 2 ** 31;
    const refused = ['x'.repeat(modelLimits.valueUnitsMax), sparse, Array(2_000_000).fill('xx')];
    for (const value of refused) {
      expect(() => copyValue(value)).toThrow(expect.objectContaining({ code: 'value-too-large' }));
    }
    const many = Object.fromEntries(Array.from({ length: 300_000 }, (_, i) => [`key-${i}`, i]));
    expect(() => copyValue(many)).toThrow(expect.objectContaining({ code: 'value-too-large' }));
  });

  it('measures one unit for each value and each char', () => {
    copyValue({ ab: 'cde', f: [1, 2] });
    // One unit for the object, two for the name 'ab', four for the text 'cde' (itself and its
    // chars), one for the name 'f', three for the list (itself and its length), and one for each
    // number.
    expect(copiedUnits()).toBe(1 + 2 + 4 + 1 + 3 + 2);
    copyValue(1);
    expect(copiedUnits()).toBe(1);
  });
});

describe('sameValue', () => {
  it('finds differences at any depth', async () => {
    await fc.assert(
      fc.property(anyValue, anyValue, (a, b) => {
        expect(sameValue(a, b)).toBe(sameValue(b, a));
        const wrapped = [{ deep: new Map([['x', a]]) }, { deep: new Map([['x', b]]) }];
        expect(sameValue(wrapped[0], wrapped[1])).toBe(sameValue(a, b));
        if (!sameValue(a, b)) expect(Object.is(a, b)).toBe(false);
      }),
      { numRuns: runs(1000) },
    );
  });

  it('distinguishes values of different types', () => {
    const kinds = [
      null, undefined, 0, -0, 1, '1', 1n, true, [], {}, [1], { 0: 1 }, new Date(1), new Date(2),
      new Map(), new Set(), new Set([1]), new Map([[1, 1]]), { a: null }, { a: 1 },
    ];
    kinds.forEach((a, i) => kinds.forEach((b, j) => expect(sameValue(a, b)).toBe(i === j)));
  });

  it('notices a property with the name of an inherited method', () => {
    expect(sameValue({}, { toString: 1 })).toBe(false);
    expect(sameValue({ valueOf: 1 }, {})).toBe(false);
  });

  it('ignores the order of properties and undefined properties', () => {
    expect(sameValue({ a: 1, b: 2 }, { b: 2, a: 1 })).toBe(true);
    expect(sameValue({ a: 1, b: undefined }, { a: 1 })).toBe(true);
    expect(sameValue({ a: 1 }, { a: 1, b: undefined })).toBe(true);
    expect(sameValue({ a: undefined, b: 1 }, { a: 1, b: undefined })).toBe(false);
  });
});

describe('freezeValue', () => {
  const builtIns: [string, () => object, (value: never) => unknown][] = [
    ['a date', () => new Date(5), (due: Date) => due.setUTCHours(1)],
    ['a map', () => new Map([['a', [1]]]), (map: Map<string, unknown>) => map.set('b', 2)],
    ['a set', () => new Set(['a']), (tags: Set<string>) => tags.add('b')],
    ['a date in a map', () => new Map([['a', new Date(5)]]), (map: Map<string, Date>) => map.get('a')?.setTime(0)],
    ['a set in a set', () => new Set([new Set([1])]), (sets: Set<Set<number>>) => [...sets][0]?.clear()],
  ];
  it.each(builtIns)('makes %s unchangeable, but equal to others and fit to be copied', (_what, make, change) => {
    const { value } = freezeValue({ value: make() });
    // reason: each case of the list has a value and a function that takes this value.
    expect(() => change(value as never)).toThrow(expect.objectContaining({ code: 'value-shared' }));
    deepStrictEqual(value, make());
    expect(value).toStrictEqual(make());
    expect(sameValue(value, make())).toBe(true);
    expect(encodeValue(value)).toEqual(encodeValue(make()));
    for (const copy of [structuredClone(value), copyValue(value)]) {
      expect(copy).toStrictEqual(make());
      // reason: the copy has the same type as the value.
      change(copy as never);
      expect(copy).not.toEqual(value);
    }
  });

  it('freezes plain data at any depth and ignores other values', () => {
    const value = freezeValue({ a: [{ b: 1 }], when: new Date(0) });
    expect(Object.isFrozen(value)).toBe(true);
    expect(Object.isFrozen(value.a[0])).toBe(true);
    expect(() => Object.assign(value.a[0] ?? {}, { b: 2 })).toThrow(TypeError);
    expect(Object.isFrozen([...freezeValue(new Set([[1]]))][0])).toBe(true);
    expect(freezeValue(7)).toBe(7);
    expect(freezeValue(null)).toBe(null);
  });
});
