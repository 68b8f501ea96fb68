import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { defineApp, memory, mutation, withServerRules } from '@oxbow/sdk';
import { SDK_VERSION, type AppDefinition } from '@oxbow/sdk/internal';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { fuzz, testServer } from '../../app-tests/index.js';
import { describeRelease } from '../../releases/release.js';
import { withApp } from '../../cluster/app-version.js';
import { createServer } from '../../host/create-server.js';
import { openStore } from '../../in-page/index.js';
import { mustBeWholeApp } from './whole-app.js';

const own = defineApp({
  name: 'notes', version: 1, tables: {}, mutations: { add: mutation({ apply: () => undefined }) },
});
// reason: an app of 0.11 lacks the member.
const builtWith = (sdkVersion: string | undefined) => ({ ...own, sdkVersion }) as typeof own;

let folder: string;
let data: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'oxbow-release-'));
  data = join(folder, 'data');
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

test('an app of this release is accepted, also with its server rules', () => {
  expect(() => mustBeWholeApp(own)).not.toThrow();
  const declared = { ...own, needsServerRules: true };
  expect(() => mustBeWholeApp(withServerRules(declared, { add: { authorize: () => true } }))).not.toThrow();
});

test('the release of its SDK is no part of what nodes and `oxbow check` know of an app', () => {
  const other: AppDefinition = builtWith('99.0.0');
  expect(describeRelease(other)).toEqual(describeRelease(own));
  expect(withApp('1', other)).toBe(withApp('1', own));
});

describe.each([
  [undefined, '0.11 or earlier'],
  ['99.0.0', '99.0.0'],
])('an app whose SDK has the version %s', (sdkVersion, named) => {
  const app = builtWith(sdkVersion);
  const cause = `built with Oxbow ${named} and this server is ${SDK_VERSION}`;
  const refusal = { code: 'bundle-outdated', message: expect.stringContaining(cause) as string };

  test('is refused by createServer before it makes the data folder', () => {
    expect(() => createServer({ app, data, auth: { devAuth: true } })).toThrow(expect.objectContaining(refusal));
    expect(existsSync(data)).toBe(false);
  });

  test('does not become an app of this release by getting server rules', () => {
    const declared = { ...app, needsServerRules: true };
    expect(() => mustBeWholeApp(withServerRules(declared, {}))).toThrow(expect.objectContaining(refusal));
  });

  test('is refused by the test server and the fuzzer', async () => {
    const rights = () => ({ team: 'rw' as const });
    await expect(testServer({ app, rights })).rejects.toMatchObject(refusal);
    // reason: the app is checked before the other options.
    await expect(fuzz({ app } as never)).rejects.toMatchObject(refusal);
  });

  test("is refused by a group's primary before it opens its store", async () => {
    const storage = memory();
    const open = vi.spyOn(storage, 'open');
    const opened = await new Promise((resolve) => openStore(app, storage, resolve));
    expect(opened).toMatchObject({ ok: false, error: refusal });
    expect(open).not.toHaveBeenCalled();
  });
});
