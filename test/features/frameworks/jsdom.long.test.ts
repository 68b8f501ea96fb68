/** Runs the tests of docs/build/testing.md in a project whose default environment is jsdom. */
import { spawnSync } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { projectOf } from '../../product/docs/framework-recipes.js';
import { fetchedPackages } from '../../product/install/fetched-packages.js';

test('Vue and React components can be tested, and a test with a server says which environment it needs', () => {
  const folder = resolve('.tmp/jsdom-project');
  const versions = {
    vitest: '^5', jsdom: '^31', vue: '^3', '@vitejs/plugin-vue': '^6', '@testing-library/vue': '^8',
    react: '^19', 'react-dom': '^19', '@testing-library/react': '^16', '@testing-library/dom': '^10',
  };
  const modules = fetchedPackages(folder, versions, ['--include=optional']);
  // Vitest treats linked packages as source, unlike those of a user.
  for (const part of ['sdk/package.json', 'sdk/dist', 'server/package.json', 'server/dist']) {
    cpSync(join('packages', part), join(modules, '@oxbow', part), { recursive: true });
  }
  for (const recipe of ['Vue', 'React'] as const) cpSync(projectOf(recipe), folder, { recursive: true });
  const save = (name: string, text: string): void => writeFileSync(join(folder, name), text);
  const pages = ['docs/build/testing.md', 'docs/examples/testing.md'].map((page) => readFileSync(page, 'utf8'));
  for (const [, name = '', code = ''] of pages.join('').matchAll(/```tsx?\n\/\/ ([\w.]+)\n(.*?)```/gs)) {
    // Vitest would take the whole comment in this file for its own.
    const inNode = `// @vitest-${'environment'} node\n${code}`;
    save(name, name === 'deadline.test.ts' ? inNode : code);
    if (name === 'devices.test.ts') save('in-node.test.ts', inNode);
  }
  save('tsconfig.json', '{ "compilerOptions": { "jsx": "react-jsx" } }');
  save('vitest.config.mjs', `import vue from '@vitejs/plugin-vue';
    export default { plugins: [vue()], test: { environment: 'jsdom', maxWorkers: 1, testTimeout: 120_000 } };`);

  const { stdout, stderr } = spawnSync(process.execPath, [join(modules, 'vitest/vitest.mjs'), 'run'], {
    cwd: folder, encoding: 'utf8', env: { ...process.env, NO_COLOR: '1' },
  });
  expect(stdout, stderr).toMatch(/Tests +1 failed \| 6 passed/);
  expect(stderr).toMatch(/devices\.test\.ts.*\n.*test environment such as jsdom/);
}, 900_000);
