/**
 * The built SDK, bundled by Metro with React Native's Babel preset, in Hermes. The last build of
 * that engine on npm is older than the one in today's apps, and has fewer built-ins.
 */
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { expect, test } from 'vitest';
import { fetchedPackages } from '../install/fetched-packages.js';
import { here, run } from './with-library.js';

const LIBRARIES = ['@noble/hashes', 'copy-anything', 'idb', 'superjson', 'uuid'];

test('in Hermes a replica writes offline, starts again, rebases and syncs', async () => {
  const folder = here('../../../.tmp/hermes');
  const modules = fetchedPackages(folder, {
    // Metro needs Babel 7.
    '@babel/core': '7.29.21', '@babel/runtime': '7.29.20', '@react-native/metro-babel-transformer': '0.89.1',
    'abort-controller': '3.0.0', 'hermes-engine-cli': '0.12.0', metro: '0.88.2',
  });
  const app = join(folder, 'app');
  rmSync(app, { recursive: true, force: true });
  const copy = (from: string, to: string): void =>
    cpSync(here(`../../../${from}`), join(app, 'node_modules', to), { recursive: true });
  for (const name of ['package.json', 'dist']) copy(`packages/sdk/${name}`, `@oxbow/sdk/${name}`);
  for (const name of LIBRARIES) copy(`node_modules/${name}`, name);
  cpSync(here('hermes-globals.js'), join(app, 'globals.js'));
  await build({
    entryPoints: [here('hermes-scene.js')], outfile: join(app, 'scene.js'),
    bundle: true, format: 'esm', packages: 'external', logLevel: 'error',
    // Only the server of the tests may use this function, and it does not change its copies.
    banner: { js: 'const structuredClone = (value) => value;' },
  });
  writeFileSync(join(app, 'index.js'), "import './globals.js'; import './scene.js';");
  writeFileSync(join(folder, 'metro.config.js'), `module.exports = {
    maxWorkers: 1, cacheStores: ({ FileStore }) => [new FileStore({ root: __dirname + "/cache" })],
    resolver: { useWatchman: false, unstable_conditionNames: ['react-native'] },
    transformer: { babelTransformerPath: require.resolve('@react-native/metro-babel-transformer') },
  };`);
  const metro = [join(modules, 'metro/src/cli.js'), 'build', 'app/index.js'];
  await run(process.execPath, [...metro, '--out', 'app/bundle.js', '--platform', 'android', '--minify', 'false'], { cwd: folder });

  const system = process.platform === 'darwin' ? 'osx-bin' : 'linux64-bin';
  const { stdout } = await run(join(modules, 'hermes-engine-cli', system, 'hermes'), ['-w', join(app, 'bundle.js')], { timeout: 240_000 });
  expect(stdout).toBe(`${JSON.stringify({
    rows: ['first blue 5', 'last green 5', 'moved red 5'], stored: ['team'], exported: true,
    aborted: 'AbortError', reports: [], sqlite: ['meta', '~00e9 0020~d83d~de00', 0, '\u00010000'],
  })}\n`);
}, 600_000);
