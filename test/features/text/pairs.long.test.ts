/** Every pair of everyday actions in Tiptap, in both orders and beside y-prosemirror. */
import { PAGES } from './pairs/everyday.js';
import { afterAll, expect, it } from 'vitest';
import { compared, faultsOf } from './pairs/faults.js';
import { editor, mergesOn } from './pairs/merges.js';

afterAll(() => editor.destroy());

it('no pair of everyday actions loses content, or harms content that y-prosemirror keeps', async () => {
  const counts = { better: 0, level: 0, worse: 0 };
  const [harmed, worse]: [string[], string[]] = [[], []];
  for (const [page, html] of Object.entries(PAGES)) {
    for await (const { name, base, versions, oxbow, yjs } of mergesOn(html)) {
      oxbow.check();
      const faults = faultsOf(base, versions, oxbow);
      const verdict = compared(faults, faultsOf(base, versions, yjs));
      counts[verdict]++;
      const line = `${page}: ${name}: ${faults.join(', ')}`;
      if (verdict === 'worse') worse.push(line);
      const isOnlyForm = faults.every((fault) => fault === 'format' || fault === 'shape');
      if (faults.includes('lost') || (verdict === 'worse' && !isOnlyForm)) harmed.push(`${line}: ${String(oxbow)}`);
    }
  }
  expect(harmed).toEqual([]);
  // After an improvement, `--update` writes this file anew.
  await expect([JSON.stringify(counts), ...worse, ''].join('\n')).toMatchFileSnapshot('pairs/worse.txt');
}, 1_800_000);
