/** Measures what the store of a device holds after typing. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { file } from '@oxbow/sdk/node';
import { COLLECTIONS, type Store } from '../../../../packages/sdk/src/drivers/storage/storage.js';
import { promised } from '../../../../packages/sdk/src/host/promised.js';

const ALL_KEYS = { from: '', to: '\uffff' };

/** The sizes of a closed `file()` store, in kB. The rows are in the collection `pages`. */
export async function storedSizes(path: string): Promise<Record<string, number>> {
  const store = await promised<Store>((done) => file(path).open(done));
  const sizes = { rows_kb: 0, records_kb: 0, file_kb: 0 };
  for (const collection of COLLECTIONS) {
    const records = await promised<readonly (readonly string[])[]>((done) =>
      store.read(collection, ALL_KEYS, done));
    const kb = Buffer.byteLength(records.flat().join('')) / 1_000;
    sizes[collection === 'pages' ? 'rows_kb' : 'records_kb'] += kb;
  }
  await promised<void>((done) => store.close(done));
  for (const name of readdirSync(path, { recursive: true, encoding: 'utf8' })) {
    const stats = statSync(join(path, name));
    if (stats.isFile()) sizes.file_kb += stats.size / 1_000;
  }
  return sizes;
}
