import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import limits from '../../../scripts/size-limits.json' with { type: 'json' };
import { Bundles } from './bundles.js';

test('a first page stays within its size limit', async () => {
  const bundles = new Bundles(fileURLToPath(new URL('../../../node_modules', import.meta.url)));
  expect((await bundles.weights('oxbow')).gzip_kib).toBeLessThanOrEqual(limits['a first page']);
});
