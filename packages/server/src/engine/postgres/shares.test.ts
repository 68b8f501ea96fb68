import { expect, it } from 'vitest';
import { shareOf } from './shares.js';

/** Lets all nodes release and take once, and returns how many partitions have moved. */
function reshare(terms: string[], owners: (string | undefined)[]): number {
  const shares = terms.map((term) => shareOf(term, terms, owners));
  terms.forEach((term, at) => {
    for (let left = shares[at]?.excess ?? 0; left > 0; left--) owners[owners.indexOf(term)] = undefined;
  });
  const taken = terms.map((term) => shareOf(term, terms, owners).toTake);
  terms.forEach((term, at) => taken[at]?.forEach((partition) => (owners[partition] = term)));
  return taken.flat().length;
}

it('moves only the partitions of a new node, and keeps all shares within one of each other', () => {
  const owners = Array.from({ length: 1_024 }, (): string | undefined => undefined);
  const terms: string[] = [];
  for (let count = 1; count <= 65; count++) {
    terms.push(`t${count * 37 % 101}`);
    expect(reshare(terms, owners)).toBe(Math.floor(1_024 / count));
    const counts = terms.map((term) => owners.filter((owner) => owner === term).length);
    expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(1);
    expect(owners).not.toContain(undefined);
  }
});

it('leaves the partitions of a silent node out of the count', () => {
  expect(shareOf('a', ['a', 'b'], ['x', 'x', 'a', 'a', undefined, undefined])).toEqual({ toTake: [], excess: 0 });
  expect(shareOf('b', ['a', 'b'], ['x', 'x', 'a', 'a', undefined, undefined]).toTake).toEqual([4, 5]);
});
