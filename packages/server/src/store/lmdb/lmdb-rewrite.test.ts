import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { apply, close, entry, load, purge, put, space } from '../../space/testing/store-calls.js';
import { KINDS, openStore } from './testing/file-kinds.js';

const HOME = space('home/ann');
const SECRET = 'a-text-that-must-go';

it.each(KINDS)('after `purge`, no byte of a deleted row is left in the file %j', async (kind) => {
  const path = mkdtempSync(join(tmpdir(), 'oxbow-rewrite-'));
  const times = (text: string): number => readFileSync(join(path, 'data.mdb'), 'latin1').split(text).length - 1;
  const store = openStore(kind, { path, applyDelayMs: 0 });
  try {
    let slot = 0;
    const write = (name: string, csn: number, text: string): Promise<void> =>
      apply(store, ++slot, [{
        space: space(name), entries: [entry(csn, { effects: [put(`k${csn}`, { text }), put('last', { text })] })],
      }]);
    for (let csn = 1; csn <= 40; csn++) {
      await write(HOME, csn, SECRET.repeat(csn % 7 === 0 ? 900 : 3));
      await write('team', csn, `a text that stays ${csn}`);
    }
    expect(times(SECRET)).toBeGreaterThan(40);
    await apply(store, ++slot, [{ space: HOME, entries: [], erasure: { space: HOME, what: 'space', at: 9 } }]);
    // The text of the deleted row is still in the file, so the file must be written anew.
    expect(times(SECRET)).toBeGreaterThan(0);
    const [, loaded] = await Promise.all([purge(store), load(store, space('team'))]);
    expect(loaded?.rows).toHaveLength(41);
    expect(times(SECRET)).toBe(0);
    await write('team', 41, 'more');
    expect(times(SECRET)).toBe(0);
    expect(times('a text that stays')).toBeGreaterThan(40);
  } finally {
    await close(store);
    rmSync(path, { recursive: true, force: true });
  }
});
