import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { loadModule } from './load-source.js';
import { WatchedFiles } from './watched-files.js';

const FILES = {
  'package.json': '{ "type": "module" }',
  // Like lodash, it has no export that Node could find without running it.
  'node_modules/sums/index.js': `
    const sums = Object.assign(() => 'called', { sep: require('path').sep, folder: __dirname, calls: 0 });
    for (const name of ['sumBy']) sums[name] = (list, pick) => list.reduce((sum, one) => sum + pick(one), 0);
    module.exports = sums;`,
  'node_modules/modern/package.json': '{ "type": "module", "exports": "./index.js" }',
  'node_modules/modern/index.js': 'export default await Promise.resolve(import.meta.url);',
  'app.ts': `
    import sums, { folder, sumBy } from 'sums';
    import url from 'modern';
    const total: number = sumBy([{ price: 1 }, { price: 2 }], ({ price }) => price);
    export const found = { total, called: sums(), calls: ++sums.calls, folder, url };`,
};

test('source files import names from a CommonJS package, which stays in its folder and is loaded once', async () => {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'oxbow-source-')));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [name, text] of Object.entries(FILES)) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text);
  }
  const load = async () => (await loadModule('app', join(root, 'app.ts'), new WatchedFiles()))['found'];
  expect(await load()).toEqual({
    total: 3,
    called: 'called',
    calls: 1,
    folder: join(root, 'node_modules', 'sums'),
    url: expect.stringMatching(/node_modules\/modern\/index\.js$/),
  });
  expect(await load()).toMatchObject({ calls: 2 });
});
