/** Runs the README's first command in a fresh copy of the repository, and plays the first act. */
import { chmodSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { freePort } from '../e2e/processes.js';
import { newWorkplace } from './made-app.js';
import { INSTALL_MS } from './programs.js';
import { shoot, visit } from './starter-page.js';

test('npm start in a fresh clone installs only the demo, gets no warning from npm or Vite, and commits a booking', async () => {
  const { bench, browser } = await newWorkplace();
  const clone = join(bench.folder, 'a clone');
  await bench.copyRepository(clone);
  const ports = { OXBOW_PORT: await freePort(), OXBOW_PAGE_PORT: await freePort() };
  const address = `http://localhost:${ports.OXBOW_PAGE_PORT}/demo.html`;
  async function start() {
    const { child, stop } = bench.start(clone, ['npm', 'start'], ports);
    onTestFinished(stop);
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream?.on('data', (text) => { output += text; });
    await expect.poll(() => output.includes(address) || child.exitCode !== null, { timeout: INSTALL_MS }).toBe(true);
    expect(output).toContain(address);
    return { output, stop };
  }

  const first = await start();
  expect(first.output).not.toMatch(/npm warn|engine|\(!\)/i);
  expect(first.output).not.toContain('"level"');
  expect(first.output).toContain('Anybody can sign in under any name');
  expect(existsSync(join(clone, 'node_modules/vitest'))).toBe(false);
  const page = await visit(browser, address);
  for (const step of ['Start the first act', 'Take both offline', 'Both book Harbour', 'Bring both online']) {
    await page.locator('[data-testid=next-step][aria-disabled=false]', { hasText: step }).click();
  }
  await page.frameLocator('[name=ben]').locator('[data-booking-id^=act-][data-title=Planning][data-stage=committed]').waitFor();
  await shoot(page, 'demo');

  await first.stop();
  chmodSync(join(clone, 'data'), 0o755);
  const { output } = await start();
  expect(output).not.toContain('Installing');
  expect(output).toMatch(/^warn: data-closed-to-others \(data .*\)\. \w/m);
}, INSTALL_MS);
