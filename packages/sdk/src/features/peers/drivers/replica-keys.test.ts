import { createHash } from 'node:crypto';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { replicaOfKeyHash, type OxbowError } from '../../../protocol/index.js';
import { areSigned, ReplicaKeys, type KeyStore, type ReplicaKey } from './replica-keys.js';

class MemoryKeys implements KeyStore {
  readonly isFile = false;
  readonly keys: ReplicaKey[] = [];

  async read(): Promise<readonly ReplicaKey[]> {
    return [...this.keys];
  }

  async add(key: ReplicaKey): Promise<void> {
    this.keys.push(key);
  }
}

const open = (store: KeyStore, reports: OxbowError[] = []): Promise<ReplicaKeys> =>
  ReplicaKeys.open(store, (error) => reports.push(error));

describe('the keys of a profile', () => {
  it('sign texts, also after the next start, and nobody else can', async () => {
    const store = new MemoryKeys();
    const keys = await open(store);
    const replica = keys.newId();
    if (replica === undefined) throw new Error('no key is ready');
    const again = await open(store);
    const key = again.publicKeyOf(replica) ?? '';
    const [signature = ''] = await again.sign(replica, ['a text']);
    const checks = [
      { key, signature, text: 'a text' }, { key, signature, text: 'another text' },
      { key: 'no key', signature, text: 'a text' }, { key, signature: '?', text: 'a text' },
    ];
    expect(await areSigned(checks)).toEqual([true, false, false, false]);
    const hash = createHash('sha256').update(Buffer.from(key, 'base64url')).digest('hex');
    expect(replica).toBe(replicaOfKeyHash(hash));
  });

  it('are never given out twice, and the next one is made in the background', async () => {
    const keys = await open(new MemoryKeys());
    const first = keys.newId();
    expect(keys.newId()).toBeUndefined();
    while (!keys.isReady) await new Promise((done) => { setTimeout(done, 1); });
    expect(keys.newId()).not.toBe(first);
  });

  it('report a store that cannot keep them', async () => {
    const store = new MemoryKeys();
    store.add = () => Promise.reject(new Error('full'));
    const reports: OxbowError[] = [];
    const keys = await open(store, reports);
    keys.newId();
    while (reports.length === 0) await new Promise((done) => { setTimeout(done, 1); });
    expect(reports).toMatchObject([{ code: 'keys-unavailable' }]);
    expect(reports[0]?.message).toContain('private windows');
    await expect.poll(() => keys.isReady).toBe(true);
  });

  it('name the browsers that have Ed25519 if this one has not', async () => {
    const refused = new DOMException('Algorithm: Unrecognized name', 'NotSupportedError');
    const spy = vi.spyOn(crypto.subtle, 'generateKey').mockRejectedValue(refused);
    onTestFinished(() => spy.mockRestore());
    await expect(open(new MemoryKeys())).rejects.toThrow('Chrome 137, Firefox 136 or Safari 17');
  });
});
