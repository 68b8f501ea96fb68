/**
 * Damages the file of a state store at random places. The store must then return the right data, or
 * an error with a code. LMDB may crash the process twice, but not at the third start. The
 * places come from a seed, so a failure can be repeated.
 */
import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import type { OxbowError } from '@oxbow/sdk/internal';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { seeds } from '../../../../../test/chance.js';
import { apply, close, entry, gone, put, space } from '../../space/testing/store-calls.js';
import { describeStore, END, SPACES } from './testing/rotten-store.js';
import { KINDS, openStore } from './testing/file-kinds.js';

const SCRIPT = fileURLToPath(new URL('../../../.tmp/rotten/program.mjs', import.meta.url));
const bundled = build({
  entryPoints: [fileURLToPath(new URL('./testing/rotten-store.ts', import.meta.url))],
  outfile: SCRIPT, bundle: true, platform: 'node', format: 'esm',
  conditions: ['oxbow-source'], external: ['lmdb'],
});
// Keep the hundreds of files of this test in memory if possible.
const base = fs.existsSync('/dev/shm') ? '/dev/shm' : tmpdir();

/** Pseudo-random numbers from a seed (xorshift). */
function draws(seed: number): (below: number) => number {
  let state = seed * 2_654_435_769 | 1;
  return (below) => {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return (state >>> 0) % below;
  };
}

describe.each(KINDS)('the file %j', (kind) => {
  const folder = fs.mkdtempSync(join(base, 'oxbow-rot-'));
  const sound = join(folder, 'sound');
  /**
   * What the damaged store may return: its contents after the last transaction, or after the one
   * before. If the newest meta page is damaged, LMDB goes back by one transaction.
   */
  const right = new Set<string>();

  function edited(name: string, seed: number): string {
    const path = join(folder, name);
    fs.rmSync(path, { recursive: true, force: true });
    fs.cpSync(sound, path, { recursive: true });
    const draw = draws(seed);
    const file = join(path, 'data.mdb');
    const bytes = fs.readFileSync(file);
    // A third of the damage is near the start of the file, where the trees begin. The rest is
    // anywhere. It changes one bit, a few bytes, or a whole page.
    const at = draw(3) === 0 ? draw(8_192) : draw(bytes.length);
    const kind = draw(4);
    if (kind === 0) bytes[at] = (bytes[at] ?? 0) ^ (1 << draw(8));
    else if (kind === 1) for (let n = 0; n < 8; n++) bytes[(at + n) % bytes.length] = draw(256);
    else if (kind === 2) bytes.fill(0, at & ~4_095, (at & ~4_095) + 4_096);
    else bytes.copy(bytes, at & ~4_095, draw(bytes.length) & ~4_095, bytes.length);
    fs.writeFileSync(file, bytes.subarray(0, fs.statSync(file).size));
    return path;
  }

  /**
   * The store gets many spaces, so that its tree has several levels. It also gets values that are
   * larger than a page, and free pages.
   */
  beforeAll(async () => {
    await bundled;
    const draw = draws(1);
    const csns = new Map<number, number>();
    const batch = (index: number) => {
      const csn = (csns.get(index) ?? 0) + 1;
      csns.set(index, csn);
      const effects = Array.from({ length: 5 }, () => {
        const long = draw(25) === 0 ? 9_000 : draw(120);
        return draw(5) === 0 ? gone(`k${draw(90)}`) : put(`k${draw(90)}`, { text: 'x'.repeat(long) });
      });
      return { space: space(`space-${index}`), entries: [entry(csn, { effects, replica: `r${draw(6)}` })] };
    };
    const all = [...Array(SPACES).keys()];
    for (const [first, last] of [[1, 59], [60, 60]] as const) {
      const store = openStore(kind, { path: sound, applyDelayMs: 1, keptEntriesMax: 20 });
      for (let slot = first; slot <= last; slot++) {
        await apply(store, slot, all.filter((index) => slot < 3 || (index + slot) % 4 === 0).map(batch));
      }
      await close(store);
      fs.cpSync(sound, join(folder, 'copy'), { recursive: true, force: true });
      right.add(await describeStore(kind, join(folder, 'copy'), Infinity));
    }
  });

  afterAll(() => fs.rmSync(folder, { recursive: true, force: true }));

  const SEEDS = 300;
  const isFine = (found: string): boolean => right.has(found) || found === 'code store-damaged';

  test('an undamaged state store opens with the newer of the two states in its file', async () => {
    expect([...right].map((text) => text.slice(0, 3))).toEqual(['59 ', '60 ']);
    fs.cpSync(sound, join(folder, 'plain'), { recursive: true });
    expect((await describeStore(kind, join(folder, 'plain'), Infinity)).startsWith('60 ')).toBe(true);
  });

  test('a start that checks the whole file finds the right data or reports the damage', async () => {
    let damagedCount = 0;
    for (const seed of seeds(SEEDS)) {
      const path = edited('case', seed);
      const found = await describeStore(kind, path, Infinity);
      if (!isFine(found)) throw new Error(`seed ${seed}: ${found.slice(0, 200)}`);
      if (found.startsWith('code')) damagedCount += 1;
    }
    // Damage in unused parts of the file does no harm. Most other damage must be found.
    expect(damagedCount).toBeGreaterThan(SEEDS / 3);
  });

  test('if the file is not checked, damage may crash LMDB, and the start after a second crash finds it', async () => {
    const paths = seeds(SEEDS / 2).map((seed, index) => edited(`open-${index}`, 999 + seed));
    let crashes = 0;
    let waiting = paths;
    while (waiting.length > 0) {
      const run = spawnSync(process.execPath, [SCRIPT, '--paths', kind, ...waiting], { maxBuffer: 1e9 });
      const lines = run.stdout.toString().split('\n').filter((line) => line.endsWith(END));
      for (const line of lines) {
        const [path = '', found = ''] = line.slice(0, -END.length).split('\t');
        if (!isFine(found)) throw new Error(`${path}: ${found.slice(0, 200)}`);
      }
      if (run.signal === null && run.status === 0) break;
      crashes += 1;
      const crashed = waiting[lines.length] ?? '';
      // The first crash is forgiven, so this process meets the damage again.
      const second = spawnSync(process.execPath, [SCRIPT, '--paths', kind, crashed], { maxBuffer: 1e9 });
      if (second.status === 0) expect(second.stdout.toString()).toContain('code store-damaged');
      // The whole file is checked now, although it is larger than `checkBytesMax`.
      const again = await describeStore(kind, crashed, 0);
      if (again !== 'code store-damaged') throw new Error(`${crashed}: ${again.slice(0, 200)}`);
      waiting = waiting.slice(lines.length + 1);
    }
    // If LMDB never crashed, checking the file before opening it would be unnecessary.
    expect(crashes).toBeGreaterThan(0);
  });

  test('the background check finds new damage before anything reads it, names the space, and lets the others go on', async () => {
    const path = edited('scrub', 3);
    fs.cpSync(sound, path, { recursive: true, force: true });
    const error = new Promise<OxbowError>((found) => {
      const store = openStore(kind, {
        path, applyDelayMs: 1, scrubEveryMs: 20,
        onDamaged: (why) => {
          store.apply(61, [{ space: space('other'), entries: [entry(1)] }], (refused) => {
            expect(refused).toBeUndefined();
            store.close(() => found(why));
          });
        },
      });
      store.opened(() => rotLeaf(join(path, 'data.mdb')));
    });
    expect(await error).toMatchObject({ code: 'store-damaged', message: expect.stringMatching(/'space-\d+'/u) as string });
    expect(await describeStore(kind, path, 0)).toBe('code store-damaged');
  });
});

/** Flips one bit of a value that is in use. */
function rotLeaf(file: string): void {
  const bytes = fs.readFileSync(file);
  const at = bytes.lastIndexOf('xxxxxxxxxx');
  const descriptor = fs.openSync(file, 'r+');
  fs.writeSync(descriptor, 'y', at);
  fs.closeSync(descriptor);
}
