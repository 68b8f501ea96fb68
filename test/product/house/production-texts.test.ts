/** A page that is built for production lacks the texts of programmers' mistakes (explain.ts). */
import { fileURLToPath } from 'node:url';
import { runInNewContext } from 'node:vm';
import { build, type BuildOptions } from 'esbuild';
import { expect, test } from 'vitest';

const MISTAKE = `import { defineApp } from '@oxbow/sdk';
  try { defineApp({ name: 'shop', version: 0, tables: {}, mutations: {} }); } catch (error) { keep(error); }`;
const TEXT = 'must be a positive integer';
const PRODUCTION = { 'process.env.NODE_ENV': '"production"' };

async function run(options: BuildOptions, globals = {}, contents = MISTAKE) {
  const { outputFiles = [] } = await build({
    stdin: { contents, resolveDir: fileURLToPath(new URL('.', import.meta.url)) },
    bundle: true, minify: true, write: false, logLevel: 'error', ...options,
  });
  const script = outputFiles.map(({ text }) => text).join('');
  const errors: (Error & { code: string })[] = [];
  runInNewContext(script, { keep: errors.push.bind(errors), TextEncoder, TextDecoder, ...globals });
  return { script, error: errors[0] };
}

test.each([[[]], [['oxbow-source']]])('in production, the error keeps its code, its stack and a link (conditions: %j)', async (conditions) => {
  const { script, error } = await run({ define: PRODUCTION, conditions });
  expect(script).not.toContain(TEXT);
  expect(error?.code).toBe('bad-app');
  expect(error?.message).toContain("'bad-app' in @oxbow/sdk/docs/errors.md");
  expect(error?.stack).toMatch(/\n\s+at /);
});

test('in production, an unknown option is refused without the search for the nearest name', async () => {
  const misspelled = MISTAKE.replace('version: 0', 'version: 1, constraint: {}');
  const { script, error } = await run({ define: PRODUCTION, conditions: ['oxbow-source'] }, {}, misspelled);
  expect(error?.code).toBe('bad-app');
  expect(script).not.toContain('nearest');
});

test.each<[string, BuildOptions, object]>([
  ['a page in development', { define: { 'process.env.NODE_ENV': '"development"' } }, {}],
  ['a page whose bundler leaves NODE_ENV alone', { define: { 'process.env.NODE_ENV': 'process.env.NODE_ENV' } }, {}],
  ['a server in production', { platform: 'node', format: 'iife', define: PRODUCTION }, { process }],
])('%s has the whole message', async (_, options, globals) => {
  expect((await run(options, globals)).error?.message).toContain(TEXT);
});
