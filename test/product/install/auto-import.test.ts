/** What an editor offers in an app that depends on the packed packages. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { beforeAll, describe, expect, test } from 'vitest';
import { Editor, type Suggestion } from './editor.js';
import { root, userEnvironment } from './programs.js';

const INTERNAL = /^@oxbow\/sdk\/internal(\/disk)?$/;
const PATIENCE_MS = 120_000;

const changelog = readFileSync(join(root, 'CHANGELOG.md'), 'utf8');
const isGone = (name: string): boolean => new RegExp(`\`${name}\`\\s+is\\s+gone`).test(changelog);

/** Each export of the last release, as its entry and its name. */
const released = readFileSync(join(root, 'packages/sdk/released-api.txt'), 'utf8').trim().split('\n').map((line) => {
  const [entry = '', name = ''] = line.split(/:? /);
  return { entry, name };
});

let app: string;

beforeAll(() => {
  app = mkdtempSync(join(tmpdir(), 'oxbow-editor-'));
  for (const name of ['sdk', 'server']) {
    const folder = join(app, 'node_modules/@oxbow', name);
    mkdirSync(folder, { recursive: true });
    // The packages are built already, and other tests are using them.
    const env = { ...userEnvironment(), npm_config_pack_destination: folder };
    execFileSync('npm pack --silent --ignore-scripts', { cwd: join(root, 'packages', name), env, shell: true });
    execFileSync('tar', ['-xzf', ...readdirSync(folder), '--strip-components=1'], { cwd: folder });
  }
  symlinkSync(join(root, 'node_modules/@standard-schema'), join(app, 'node_modules/@standard-schema'), 'junction');
  const dependencies = { '@oxbow/sdk': '*', '@oxbow/server': '*' };
  writeFileSync(join(app, 'package.json'), JSON.stringify({ type: 'module', dependencies }));
  return () => rmSync(app, { recursive: true, force: true });
}, PATIENCE_MS);

describe.each(['preserve', 'nodenext'])('in an app whose `module` is %s', { timeout: PATIENCE_MS }, (module) => {
  let editor: Editor;
  let imports: Suggestion[];

  beforeAll(async () => {
    const compilerOptions = { module, strict: true, skipLibCheck: true };
    writeFileSync(join(app, 'tsconfig.json'), JSON.stringify({ compilerOptions }));
    writeFileSync(join(app, 'main.ts'), '');
    editor = new Editor(join(app, 'main.ts'));
    const values = await editor.suggestionsAfter("import '@oxbow/sdk';\n");
    const types = await editor.suggestionsAfter("import '@oxbow/sdk';\nlet value: ");
    imports = [...values, ...types].filter(({ from }) => from?.includes('oxbow'));
    return () => editor.close();
  }, PATIENCE_MS);

  test('auto-import shows every name of an internal entry as deprecated', () => {
    const internal = imports.filter(({ from = '' }) => INTERNAL.test(from));
    expect(internal.length).toBeGreaterThan(300);
    expect(internal.filter(({ isDeprecated }) => !isDeprecated)).toEqual([]);
  });

  test('auto-import takes a public name from a public entry, even if an internal one has it too', () => {
    expect(imports).toContainEqual({ name: 'defineApp', from: '@oxbow/sdk', isDeprecated: false });
    const offered = new Set(imports.filter(({ from = '' }) => !INTERNAL.test(from)).map(({ name }) => name));
    const hidden = released.filter(({ name }) => !offered.has(name) && !isGone(name));
    expect(hidden).toEqual([]);
  });

  test("every name that the server's declarations import from an internal entry compiles", async () => {
    const dist = join(app, 'node_modules/@oxbow/server/dist');
    const statements = readdirSync(dist, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.d.ts'))
      .flatMap((file) => [...readFileSync(join(dist, file), 'utf8').matchAll(/^import .*\{(.*)\} from '(.*)'/gm)]);
    const lines = statements.filter(([, , entry = '']) => INTERNAL.test(entry))
      .flatMap(([, names = '', entry]) => names.split(',').map((name) => ({ name: /(?:type )?(\w+)/.exec(name)?.[1], entry })))
      .map(({ name, entry }, index) => `import { ${name} as name${index} } from '${entry}';`);
    expect(lines.length).toBeGreaterThan(100);
    expect(await editor.errorsIn(lines.join('\n'))).toEqual([]);
  });

  test('a deprecated name keeps its type', async () => {
    const text = "import { updateKey } from '@oxbow/sdk/internal';\nupdateKey(7);";
    expect(await editor.errorsIn(text)).toEqual([expect.stringContaining("parameter of type 'UpdateId'")]);
  });
});

test('a bundler finds the same code in the internal entries, with or without the condition `module`', () => {
  const entries = ['internal', 'internal/disk'];
  const manifest = JSON.parse(readFileSync(join(root, 'packages/sdk/package.json'), 'utf8'));
  function exportsOf(entry: string, conditions: string[]): string[] | undefined {
    const { metafile } = buildSync({
      stdin: { contents: `export * from '@oxbow/sdk/${entry}';`, resolveDir: app },
      bundle: true, write: false, metafile: true, format: 'esm', platform: 'neutral', conditions,
      external: ['node:*', ...Object.keys(manifest.dependencies)],
    });
    return Object.values(metafile.outputs)[0]?.exports;
  }
  for (const entry of entries) {
    const wanted = exportsOf(entry, ['module']);
    expect(wanted?.length).toBeGreaterThan(0);
    expect(exportsOf(entry, [])).toEqual(wanted);
  }
}, PATIENCE_MS);
