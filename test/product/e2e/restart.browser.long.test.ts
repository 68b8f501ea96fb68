/**
 * A browser is killed and started again, as phones do with apps in the background. All saved
 * updates must still be there. The test runs in each browser engine.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { bundleForPage } from './browser.js';
import { STORING_ENGINES } from './engines/engines.js';
import { SceneServer } from './engines/scene-server.js';

const folder = mkdtempSync(join(tmpdir(), 'oxbow-restart-'));
let pages: SceneServer;

beforeAll(async () => {
  pages = await SceneServer.start(await bundleForPage(new URL('restart.page.ts', import.meta.url)));
});
afterAll(async () => {
  await pages?.close();
  rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
});

for (const engine of STORING_ENGINES) {
  test.runIf(engine.isHere)(`${engine.name} has all saved updates after it was killed and started again`, async () => {
    for (const visits of [1, 2]) {
      const heard = pages.hears();
      const kill = await engine.show(join(folder, engine.name), pages.url);
      expect(await heard).toBe(`indexeddb: ${visits}`);
      await kill();
    }
  });
}
