/** What Node loads of the built SDK, which is a bundle (scripts/bundle-sdk.mjs). */
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { describe, expect, test } from 'vitest';

const root = fileURLToPath(new URL('../../..', import.meta.url));

async function printedBy(code: string, ...flags: string[]): Promise<unknown> {
  const args = [...flags, '--input-type=module', '-e', code];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: root });
  return JSON.parse(stdout);
}

describe('in Node, the built SDK', () => {
  test('has the same exports as for bundlers, and one copy of whatever its entries share', async () => {
    const found = await printedBy(`
      import { readFileSync } from 'node:fs';
      const { exports } = JSON.parse(readFileSync('packages/sdk/package.json', 'utf8'));
      const twins = new Map();
      const wrong = [];
      let shared = 0;
      for (const [path, { module }] of Object.entries(exports).filter(([, { node }]) => node)) {
        const bundled = await import('@oxbow/sdk' + path.slice(1));
        const plain = await import('./packages/sdk/' + module);
        if (Object.keys(bundled).join() !== Object.keys(plain).join()) wrong.push(path);
        for (const [name, value] of Object.entries(plain)) {
          if (Object(value) !== value) continue;
          if (twins.has(value)) shared += 1;
          else twins.set(value, bundled[name]);
          if (twins.get(value) !== bundled[name] || value === bundled[name]) wrong.push(path + ' ' + name);
        }
      }
      console.log(JSON.stringify({ wrong, isAnyShared: shared > 0 }));
    `);
    expect(found).toEqual({ wrong: [], isAnyShared: true });
  });

  test('opens and deletes a store in IndexedDB without a warning', async () => {
    const warnings = await printedBy(`
      import 'fake-indexeddb/auto';
      import { defineApp, destroyStorage, indexedDb, openReplica } from '@oxbow/sdk';
      const warnings = [];
      process.addListener('warning', ({ message }) => warnings.push(message));
      const app = defineApp({ name: 'empty', version: 1, tables: {}, mutations: {} });
      const replica = await openReplica({ app, storage: indexedDb('empty') });
      await replica.close();
      await destroyStorage(indexedDb('empty'));
      setImmediate(() => console.log(JSON.stringify(warnings)));
    `);
    expect(warnings).toEqual([]);
  });

  test('has stack traces that lead to the source', async () => {
    const stack = await printedBy(`
      import { openReplica } from '@oxbow/sdk/node';
      await openReplica().catch(({ stack }) => console.log(JSON.stringify(stack)));
    `, '--enable-source-maps');
    expect(stack).toMatch(/at openReplica \(.*sdk.src.open-replica\.ts:\d+/);
  });

  test('loads few files for a short program, and neither peers nor a WebSocket without a use', async () => {
    const urls = await printedBy(`
      import { Session } from 'node:inspector';
      const session = new Session();
      const urls = [];
      session.connect();
      session.on('Debugger.scriptParsed', ({ params }) => urls.push(params.url));
      const { defineApp, memory, openReplica } = await import('@oxbow/sdk/node');
      const app = defineApp({ name: 'empty', version: 1, tables: {}, mutations: {} });
      const replica = await openReplica({ app, storage: memory() });
      await replica.stored();
      await replica.close();
      session.post('Debugger.enable');
      console.log(JSON.stringify(urls));
    `) as string[];
    const own = urls.filter((url) => url.includes('/sdk/dist/'));
    expect(own.length).toBeGreaterThan(0);
    expect(own.length).toBeLessThan(50);
    expect(urls.filter((url) => /node_modules\/ws\/|node-peers/.test(url))).toEqual([]);
  });
});
