/** The app of creating.postgres.long.test.ts, made by the packed create-oxbow and with pnpm. */
import { join } from 'node:path';
import { test } from 'vitest';
import { mustWork, newWorkplace } from './made-app.js';
import { INSTALL_MS, root } from './programs.js';

test('the packed create-oxbow needs no clone, and makes an app that works with pnpm', async () => {
  const { bench, browser } = await newWorkplace();
  await bench.run(root, 'npm', 'pack', '-w', 'packages/create-oxbow', '--pack-destination', bench.folder);
  await bench.run(bench.folder, 'sh', '-c', 'tar -xzf create-oxbow-*.tgz');
  await bench.run(bench.folder, 'node', 'package/src/main.js', 'with pnpm/My App', '--yes', '--pm', 'pnpm');
  await mustWork({ bench, browser, folder: join(bench.folder, 'with pnpm/My App'), manager: 'pnpm' }, 'pnpm-lock.yaml');
}, INSTALL_MS);
