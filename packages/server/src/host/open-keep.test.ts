import { expect, test } from 'vitest';
import { keepOf } from '../cli/serve.js';
import { openKeep } from './open-keep.js';

const base = { data: 'unused', peers: { file: 'unused' } };
const quorumOf = (flag: string): unknown => openKeep({ ...base, keep: keepOf(flag) })?.quorum;

test('--keep takes n, w and r in any order, and has a default for each', () => {
  expect(quorumOf('r=1,n=5,w=2')).toEqual({ n: 5, w: 2, r: 1 });
  expect(quorumOf('w=1')).toEqual({ n: 3, w: 1, r: 2 });
  expect(quorumOf('n=1')).toEqual({ n: 1, w: 1, r: 1 });
});

test.each(['', '3', 'n=3,n=2', 'x=1', 'n=0', 'w=4', 'n=2,r=3', 'n=1.5', 'n=3,', 'n=999'])('--keep %j is refused', (flag) => {
  expect(() => quorumOf(flag)).toThrow(expect.objectContaining({ code: 'config-invalid' }));
});

test('keep is refused without peers, and on a database', () => {
  expect(() => openKeep({ data: 'unused', keep: {} })).toThrow('--peers');
  expect(() => openKeep({ peers: base.peers, keep: {} })).toThrow('no disk');
});
