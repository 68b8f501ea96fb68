import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { Bundles } from './bundles.js';

test('a first page weighs at most 91 KiB', async () => {
  const bundles = new Bundles(fileURLToPath(new URL('../../../node_modules', import.meta.url)));
  expect((await bundles.weights('oxbow')).gzip_kib).toBeLessThanOrEqual(91);
});
