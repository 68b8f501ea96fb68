/**
 * Real browsers connect by hand, at the speed of people, and say in our words why they cannot. The
 * scenes run in a network of their own (by-hand/scenes.ts), which only Linux offers.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { inContainer } from '../../../packages/sdk/src/drivers/disk/testing/container.js';
import { ENGINES, SCENE_MS } from './engines/engines.js';

const ARRIVED = 'the note has arrived';
const here = ENGINES.filter(({ isHere }) => isHere).map(({ name }) => name);

describe.runIf(process.platform === 'linux' && here.length > 0)('devices that connect by hand', () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-by-hand-'));
  let results: ReadonlyMap<string, string>;

  beforeAll(async () => {
    const scenes = fileURLToPath(new URL('by-hand/scenes.ts', import.meta.url));
    // `--net` is one more option for `unshare`.
    const [program = '', ...args] = inContainer([
      '--net', process.execPath, '--conditions=oxbow-source', '--import', 'tsx', scenes, folder, ...here,
    ]);
    const { stdout } = await promisify(execFile)(program, args, { timeout: SCENE_MS, killSignal: 'SIGKILL' });
    results = new Map(stdout.trim().split('\n').map((line) => JSON.parse(line) as [string, string]));
  }, SCENE_MS);
  afterAll(() => rmSync(folder, { recursive: true, force: true, maxRetries: 10 }));

  for (const name of ['Chromium', 'Firefox']) {
    const itHere = it.runIf(here.includes(name));
    for (const other of ['Chromium', 'Firefox']) {
      it.runIf(here.includes(name) && here.includes(other))(`connect if the answer of ${name} takes 50 seconds to reach ${other}`, () => {
        expect(results.get(`${name} answers ${other}`)).toBe(ARRIVED);
      });
    }

    itHere(`connect at once after a tab of ${name} was closed and opened again`, () => {
      expect(results.get(`${name} opened again`)).toBe(ARRIVED);
    });

    itHere(`fail in ${name} if the other device is gone`, () => {
      expect(results.get(`${name} with a device that is gone`)).toBe('peer-failed');
    });

    itHere(`say in ${name} that there is no address without a network`, () => {
      expect(results.get(`${name} without a network`)).toBe('no-address no-address');
    });
  }

  it.runIf(here.includes('WebKit'))('say in WebKitGTK that there is no WebRTC', () => {
    expect(results.get('WebKit without a network')).toBe('peers-unsupported peers-unsupported');
  });

  it.runIf(here.includes('Chromium'))('say so if Chromium makes no more connections', () => {
    expect(results.get('Chromium with 500 connections')).toBe('peer-failed');
  });
});
