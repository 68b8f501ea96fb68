import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import limits from '../../../../scripts/size-limits.json' with { type: 'json' };
import { Bundles, pageScript, weightsOf } from './bundles.js';

const MODULES = fileURLToPath(new URL('../../../../node_modules', import.meta.url));

test('a first page stays within its size limit', async () => {
  const withoutTabs = "export { defineApp, indexedDb, mutation, openReplica, server, table } from '@oxbow/sdk';";
  const weights = await weightsOf(withoutTabs, MODULES);
  expect(weights.gzip_kib).toBeLessThanOrEqual(limits['a first page']);
});

test("the README's example stays within its size limit", async () => {
  const weights = await new Bundles(MODULES).weights('oxbow');
  expect(weights.gzip_kib).toBeLessThanOrEqual(limits["the README's example"]);
});

test('the README states a weight for its example that is at most 4 % below that limit', () => {
  const readme = readFileSync(new URL('../../../../README.md', import.meta.url), 'utf8');
  const [, stated] = /The example above loads about\s(\d+) KiB/.exec(readme) ?? [];
  expect(Number(stated)).toBeLessThanOrEqual(limits["the README's example"]);
  expect(Number(stated)).toBeGreaterThanOrEqual(0.96 * limits["the README's example"]);
});

test('a page and its libraries share the fetched copy of a package that the repository has too', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-bundles-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const modules = join(folder, 'node_modules');
  const packages = { yjs: "export const Doc = 'fetched';", store: "export { Doc } from 'yjs';" };
  for (const [name, code] of Object.entries(packages)) {
    mkdirSync(join(modules, name), { recursive: true });
    writeFileSync(join(modules, name, 'index.js'), code);
  }
  const page = "export { Doc as ofPage } from 'yjs'; export { Doc as ofStore } from 'store';";
  const script = await pageScript(page, fileURLToPath(new URL('.', import.meta.url)), modules);
  const exported = await import(`data:text/javascript;base64,${Buffer.from(script).toString('base64')}`);
  expect([exported.ofPage, exported.ofStore]).toEqual(['fetched', 'fetched']);
});
