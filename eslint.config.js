import { readdirSync, readFileSync } from 'node:fs';
import tseslint from 'typescript-eslint';

/**
 * Every cast explains why the compiler cannot know the type, in a `// reason:` comment on its line
 * or on the line above the statement.
 */
const castWithReason = {
  meta: { type: 'problem', messages: { reason: 'A cast needs a `// reason:` on its line or just above.' } },
  create(context) {
    const lines = context.sourceCode.lines;
    const explained = (line) => {
      for (let at = line; at >= Math.max(1, line - 3); at--) {
        if (/reason:/.test(lines[at - 1] ?? '')) return true;
      }
      return false;
    };
    const check = (node) => {
      const type = node.typeAnnotation;
      const isConst = type?.type === 'TSTypeReference' && type.typeName?.name === 'const';
      if (!isConst && !explained(node.loc.start.line) && !explained(node.loc.end.line)) {
        context.report({ node, messageId: 'reason' });
      }
    };
    return { TSAsExpression: check, TSTypeAssertion: check };
  },
};

/** Forbids file names such as `utils` that say nothing about the content. */
const honestFileName = {
  meta: { type: 'problem', messages: { name: 'Name the file for its one idea, not "{{name}}".' } },
  create(context) {
    const name = context.filename.replace(/^.*\//, '').replace(/\.[cm]?[jt]sx?$/, '');
    const junk = new Set(['utils', 'util', 'helpers', 'helper', 'common', 'types', 'manager', 'impl', 'misc']);
    return { Program: (node) => junk.has(name) && context.report({ node, messageId: 'name', data: { name } }) };
  },
};

const house = { rules: { 'cast-with-reason': castWithReason, 'honest-file-name': honestFileName } };

const pureFolders = [
  'packages/sdk/src/{model,protocol,replica,features/*/machine}/**/*.ts',
  'packages/server/src/{paxos,log,time,transactions,snapshots,space,cluster,clients,group,files,keep,calls}/**/*.ts',
];
const notInHermes = ['toSorted', 'toReversed', 'toSpliced', 'throwIfAborted']
  .map((property) => ({ property, message: 'React Native lacks it.' }));
const notInMachines = [
  { object: 'Math', property: 'random', message: 'Chance comes from the seeded generator that the machine is given.' },
  { object: 'Date', property: 'now', message: 'Time is an input.' },
  { property: 'toLocaleString', message: 'Depends on the locale.' },
  { property: 'localeCompare', message: 'Depends on the locale.' },
];
/** Only these files are linted with types, because that takes several times as long. */
const withSwitch = ['packages/sdk/src', 'packages/server/src']
  .flatMap((folder) => readdirSync(new URL(folder, import.meta.url), { recursive: true })
    .map((file) => `${folder}/${file.replaceAll('\\', '/')}`))
  .filter((file) => file.endsWith('.ts') && readFileSync(new URL(file, import.meta.url), 'utf8').includes('switch ('));
const tests = ['**/*.test.ts', '**/*.test-d.ts', '**/testing/**', 'test/**'];
/** These scripts are not linted. All others are. */
const plainScripts = [
  'scripts/{api,browsers,build,check,cluster,packages,prepare,run,setup,size,start,test,way-of-a-mutate}.mjs',
  'scripts/browsers.d.mts',
];

export default tseslint.config(
  { ignores: ['**/dist/**', '**/dist-app/**', '**/node_modules/**', '**/.tmp/**', 'site/.vitepress/{cache,.temp}/**', 'test/released/*/**', ...plainScripts] },
  ...tseslint.configs.recommended,
  {
    files: ['**/*.{ts,tsx,mts,js,mjs,cjs}'],
    plugins: { house },
    rules: {
      'house/honest-file-name': 'error',
      '@typescript-eslint/no-explicit-any': 'error',
      '@typescript-eslint/no-non-null-assertion': 'error',
      '@typescript-eslint/consistent-type-imports': 'error',
      '@typescript-eslint/no-unused-vars': ['error', { argsIgnorePattern: '^_', ignoreRestSiblings: true }],
      eqeqeq: 'error',
      'no-console': 'error',
      'max-params': ['error', 4],
    },
  },
  {
    files: ['packages/**/*.{ts,tsx}'],
    ignores: tests,
    rules: {
      'house/cast-with-reason': 'error',
      'max-len': ['error', { code: 100, comments: 100, ignoreUrls: true, ignoreStrings: true, ignoreTemplateLiterals: true }],
    },
  },
  ...withSwitch.map((file) => ({
    files: [file],
    ignores: tests,
    languageOptions: { parserOptions: { project: 'tsconfig.lint.json', tsconfigRootDir: import.meta.dirname } },
    rules: { '@typescript-eslint/switch-exhaustiveness-check': ['error', { considerDefaultExhaustiveForUnions: true }] },
  })),
  {
    files: pureFolders,
    ignores: tests,
    rules: {
      'no-restricted-globals': ['error', 'Promise', 'Intl', 'WeakRef', 'FinalizationRegistry', 'performance', 'queueMicrotask', 'setTimeout', 'setInterval', 'fetch', 'crypto', 'process'],
      'no-restricted-properties': ['error', ...notInMachines],
      'no-restricted-syntax': [
        'error',
        { selector: 'NewExpression[callee.name="Date"][arguments.length=0]', message: 'Time is an input.' },
        { selector: 'AwaitExpression', message: 'A machine never waits.' },
        { selector: ':function[async=true]', message: 'A machine never waits.' },
      ],
      'no-restricted-imports': ['error', { patterns: ['node:*'] }],
    },
  },
  { files: ['packages/sdk/src/**'], ignores: tests, rules: { 'no-restricted-properties': ['error', ...notInHermes] } },
  { files: [pureFolders[0]], ignores: tests, rules: { 'no-restricted-properties': ['error', ...notInHermes, ...notInMachines] } },
  { files: ['packages/server/src/cli/**', 'test/**/cli.ts', 'test/bench/**', 'scripts/**', 'packages/examples/*/*.mjs', 'packages/examples/{nextjs,sveltekit}/**/*.{ts,tsx}', 'packages/examples/*/src/server/main.ts', 'packages/server/bin/*', 'packages/create-oxbow/{src,template/server}/*'], rules: { 'no-console': 'off' } },
  {
    files: tests,
    rules: {
      'max-params': 'off',
      // Limits the length of comments only. A test may show what it expects in one long line.
      'max-len': ['error', { code: 10_000, comments: 100, ignoreUrls: true }],
    },
  },
  {
    files: tests,
    // The first two test the guard against `Math.random`. The third stands in for `crypto`.
    ignores: ['packages/sdk/src/{model/run/guard,open-replica}.test.ts', 'test/phones/hermes-globals.js'],
    rules: {
      'no-restricted-properties': [
        'error',
        { object: 'Math', property: 'random', message: 'A failure could not be repeated. Use `randomFor` of test/chance.ts.' },
      ],
    },
  },
);
