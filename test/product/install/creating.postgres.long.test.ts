/**
 * Makes an app with create-oxbow, in an empty folder outside the checkout, and uses it in a
 * browser. The app's own build checks the types of the template.
 */
import { join } from 'node:path';
import { onTestFinished, test } from 'vitest';
import { SharedPostgres } from '../../../packages/server/src/engine/postgres/testing/shared-postgres.js';
import { liveWholeLife } from './account-life.js';
import { liveAsGuests } from './guest-life.js';
import { fuzzWithoutCheck, mustWork, newWorkplace, produceOn } from './made-app.js';
import { INSTALL_MS, root } from './programs.js';
import { workTogether } from './together.js';

test('the command in the README makes an app that works with npm and on PostgreSQL', async () => {
  const { bench, browser } = await newWorkplace();
  const app = { bench, browser, folder: join(bench.folder, 'with npm/My App'), manager: 'npm' };
  await bench.run(root, 'npm', 'run', 'create', app.folder);
  await mustWork(app, 'package-lock.json');
  await liveWholeLife(app);
  await liveAsGuests(app);
  await workTogether(app);

  const database = await SharedPostgres.join();
  onTestFinished(() => database.close());
  await produceOn(database.url, app);
  await fuzzWithoutCheck(app);
}, 2 * INSTALL_MS);
