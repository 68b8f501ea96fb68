import { describe, expect, test } from 'vitest';
import { Tombstones, type LastWrite } from './tombstones.js';

/** The row 7 has left the space `a`, and a check has asked which spaces are behind. */
function afterDeparture() {
  const questions: ((heads: ReadonlyMap<string, number> | undefined) => void)[] = [];
  const tombstones = new Tombstones({ askDue: (done) => questions.push(done), isPast: () => false }, () => false);
  const see = (space: string, csn: number, ...kinds: LastWrite['kind'][]): void => tombstones.see(
    { space, csn, kind: 'commits' }, kinds.map((kind) => ({ table: 'order', id: '7', key: 7, parts: [7], csn, kind })), 0);
  const answer = (heads?: Record<string, number>) =>
    questions.shift()?.(heads && new Map(Object.entries(heads)));
  const safety = (): boolean[] => {
    tombstones.advance();
    return tombstones.of('a').map(({ isSafeToDelete }) => isSafeToDelete);
  };
  see('a', 1, 'departure');
  tombstones.advance();
  return { tombstones, questions, see, answer, safety };
}

describe('a tombstone', () => {
  test('is safe to delete when all spaces that were behind are seen, and asks only once however many they are', () => {
    const { questions, see, answer, safety } = afterDeparture();
    const spaces = Array.from({ length: 50 }, (_, at) => `shop/${at}`);
    answer(Object.fromEntries(spaces.map((space) => [space, 2])));
    for (const space of spaces) {
      see(space, 1);
      expect(safety()).toEqual([false]);
      see(space, 2);
    }
    expect([safety(), questions]).toEqual([[true], []]);
  });

  test('waits until the space that claims its row is written', () => {
    const { tombstones, questions, see, answer, safety } = afterDeparture();
    answer({ b: 1 });
    see('b', 1, 'put');
    expect([safety(), questions]).toEqual([[false], []]);
    tombstones.wrote('b', []);
    tombstones.advance();
    answer({});
    expect(safety()).toEqual([true]);
  });

  test('follows its row through another space, and goes when the row comes back', () => {
    const { see, answer, safety } = afterDeparture();
    answer({ b: 1 });
    see('b', 2, 'departure');
    expect(safety()).toEqual([false]);
    answer({ a: 2 });
    expect(safety()).toEqual([false]);
    see('a', 2, 'put');
    expect(safety()).toEqual([]);
  });

  test('learns nothing from all rows of a space, or from a feed that cannot tell', () => {
    const { tombstones, answer, safety } = afterDeparture();
    answer({ b: 1 });
    tombstones.see({ space: 'b', csn: 2, kind: 'rows' }, [], 0);
    expect(safety()).toEqual([false]);
    answer(undefined);
    expect(safety()).toEqual([false]);
    answer({});
    expect(safety()).toEqual([true]);
  });
});
