import { expect, it } from 'vitest';
import { metaKey } from './store-keys.js';
import { isSound, openRecord, sealBytes, sealOf, sealOfBytes, sealRecord } from './store-records.js';

const TEXTS = ['', '0', '{"csn":1}', 'Grüße, 世界 🚲', '\ud800 alone', 'x'.repeat(5_000), 'ü'.repeat(5_000)];

for (const text of TEXTS) {
  it(`a record has the same checksum and bytes, whether it is written as text or as bytes: ${JSON.stringify(text.slice(0, 12))}`, () => {
    const key = metaKey('history');
    const bytes = sealBytes(key, text);
    expect(bytes).toEqual(Buffer.from(sealRecord(key, text)));
    expect(sealOfBytes(bytes)).toBe(sealOf(sealRecord(key, text)));
    expect(isSound(key, bytes)).toBe(true);
    expect(isSound(metaKey('bound'), bytes)).toBe(false);
    expect(openRecord(key, bytes.toString())).toBe(bytes.toString().slice(8));
  });
}
