import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { sha256 } from './sha256.js';

it('SHA-256 agrees with that of Node for texts of all lengths, also with lone surrogates', () => {
  for (const length of [...Array(200).keys(), 70_001]) {
    const units = Array.from({ length }, (_, i) => Math.imul(i + length, 0x9e3779b1) >>> 16);
    const text = units.map((unit) => String.fromCharCode(unit)).join('');
    const bytes = Buffer.from(text, 'utf16le').swap16();
    expect(sha256(text)).toBe(createHash('sha256').update(bytes).digest('hex'));
  }
});
