import { expect, it } from 'vitest';
import * as node from '../../drivers/peers/ed25519.js';
import { GroupKey, isSigned, replicaOfKey } from './group-key.js';

const secret = new Uint8Array(32).fill(7);
const key = new GroupKey(secret);

it('the key of a group signs exactly as Node does, and checks signatures and ids alike', () => {
  const [theirs, text] = [new node.SigningKey(secret), 'ä😀'];
  const check = { key: theirs.publicKey, text, signature: theirs.sign(text) };
  expect([key.publicKey, key.sign(text)]).toEqual([check.key, check.signature]);
  const replica = replicaOfKey(key.publicKey);
  expect(replica).toBe(node.replicaOfKey(key.publicKey));
  expect(isSigned({ ...check, replica })).toBe(true);
  const other = new GroupKey(new Uint8Array(32)).publicKey;
  const wrong = [
    { text: 'a' }, { key: other }, { replica: replicaOfKey(other) }, { key: 'a' }, { key: '_'.repeat(43) },
    { signature: '' }, { signature: '%' }, { signature: '_'.repeat(86) },
  ];
  expect(wrong.filter((change) => isSigned({ ...check, ...change }))).toEqual([]);
});

it('only the same key reads a sealed text, and only with the same subject', () => {
  const sealed = key.seal('rights', 'ann');
  expect([key.seal('rights', 'ann'), key.unseal(sealed, 'ann')]).toEqual([sealed, 'rights']);
  const other = new GroupKey(new Uint8Array(32));
  expect([
    key.unseal(sealed, 'bob'), other.unseal(sealed, 'ann'), key.unseal(sealed.slice(4), 'ann'),
    key.unseal('', 'ann'), key.unseal('%', 'ann'),
  ].filter((text) => text !== undefined)).toEqual([]);
});
