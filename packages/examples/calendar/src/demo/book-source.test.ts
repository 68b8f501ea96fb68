import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { partsOfBook } from './book-source.js';

const source = readFileSync(new URL('../app.ts', import.meta.url), 'utf8');

it('each part of book is found whole, at its line in app.ts', () => {
  const lines = source.split('\n');
  const parts = partsOfBook(source);
  expect(parts.map(({ part }) => part)).toEqual(['check', 'apply', 'alternatives', 'merge']);
  for (const { part, line, code } of parts) {
    expect(lines[line - 1]?.trim()).toBe(`${part}:${code.split('\n')[0]}`);
    expect(code).toMatch(/,$/);
  }
});

it('a part that book has lost is not taken from the next mutation', () => {
  const without = source.replace(/ +alternatives: \(\{ orElse/, '');
  expect(() => partsOfBook(without)).toThrow('has no alternatives');
});
