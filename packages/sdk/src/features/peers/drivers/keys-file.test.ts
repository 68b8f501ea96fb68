import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { keysFile } from './keys-file.js';
import { areSigned, ReplicaKeys } from './replica-keys.js';

let folder = '';
beforeEach(() => { folder = mkdtempSync(join(tmpdir(), 'oxbow-keys-')); });
afterEach(() => rmSync(folder, { recursive: true }));

const open = (path: string): Promise<ReplicaKeys> =>
  ReplicaKeys.open(keysFile(path), (error) => { throw error; });

describe('a file with the keys of a replica', () => {
  it('can be read only by its owner, and still signs after a restart', async () => {
    const path = join(folder, 'keys');
    const keys = await open(path);
    const replica = keys.newId();
    if (replica === undefined) throw new Error('no key is ready');
    while (!keys.isReady) await new Promise((done) => { setTimeout(done, 1); });
    // Windows has no such modes.
    if (process.platform !== 'win32') expect(statSync(path).mode & 0o777).toBe(0o600);
    const again = await open(path);
    const key = again.publicKeyOf(replica) ?? '';
    const [signature = ''] = await again.sign(replica, ['a text']);
    expect(await areSigned([{ key, signature, text: 'a text' }])).toEqual([true]);
  });

  it('is reported if it cannot be read', async () => {
    const path = join(folder, 'keys');
    writeFileSync(path, 'no keys');
    await expect(open(path)).rejects.toMatchObject({ code: 'keys-unavailable' });
  });
});
