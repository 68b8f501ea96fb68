/** A quick check for every run. tutorial.long.test.ts also runs the app that these edits make. */
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { root } from './programs.js';
import { TutorialPage } from './tutorial-page.js';

test('each edit of the tutorial fits exactly one place in the starter', () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-tutorial-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  cpSync(join(root, 'packages/create-oxbow/template/src'), join(folder, 'src'), { recursive: true });
  const tutorial = new TutorialPage(folder);
  for (let [block] = tutorial.remaining; block !== undefined; [block] = tutorial.remaining) {
    if (block.language === 'sh' || block.language === 'text') tutorial.next(block.language);
    else tutorial.edit(block.heading);
  }
  expect(readFileSync(join(folder, 'src/app/app.ts'), 'utf8')).toContain('version: 2,');
});
