import { describe, expect, it } from 'vitest';
import { encodeMessage, limits } from '@oxbow/sdk/internal';
import { isTooDeep } from './nesting.js';
import { replicaOf, spaceOf, TestServer } from '../group/testing/test-server.js';

const LONG = 10_000;
const nested = (depth: number): string => '['.repeat(depth) + ']'.repeat(depth);

describe('a message with too many nested brackets', () => {
  it('is found, whether its brackets are closed or not', () => {
    expect(isTooDeep('['.repeat(LONG))).toBe(true);
    expect(isTooDeep('{"a":'.repeat(LONG))).toBe(true);
    expect(isTooDeep(`{"text":"${'x'.repeat(LONG)}\\"","more":${nested(1_000)}}`)).toBe(true);
  });

  it('is distinguished from one that has brackets in strings, or many brackets side by side', () => {
    expect(isTooDeep(JSON.stringify({ text: `"\\${'['.repeat(LONG)}\\` }))).toBe(false);
    expect(isTooDeep(`[${'[{}],'.repeat(LONG)}[]]`)).toBe(false);
    expect(isTooDeep(`["${'['.repeat(LONG)}`)).toBe(false);
  });

  it('has more levels than the deepest value that is allowed', () => {
    let args: unknown = 'x'.repeat(LONG);
    for (let depth = 0; depth < limits.valueDepthMax; depth++) args = new Set([args]);
    const update = {
      id: { replica: replicaOf('r1'), seq: 1 }, lamport: 1, context: { csn: 0, vector: {} },
      name: 'add', version: 1, args, at: 5,
    };
    const frame = encodeMessage({ kind: 'updates', space: spaceOf('team'), updates: [update] });
    expect(isTooDeep(frame)).toBe(false);
  });

  it('ends the connection before it is parsed', () => {
    const server = new TestServer().start();
    const ann = server.client('r1');
    ann.sayText(`{"kind":"ping","more":${nested(LONG)}}`);
    expect(ann.fails).toEqual(['bad-message']);
    expect(ann.all('pong')).toEqual([]);
    expect(ann.closedWith).toBe('bad-message');
  });
});
