import { execFileSync } from 'node:child_process';
import type { Row } from '@oxbow/sdk/internal';
import { expect, test } from 'vitest';
import { rowBytes } from './row-bytes.js';

const COUNT = 20_000;

/** Measures in a process of its own, where nothing else uses the heap. */
const heapBytesOf = (make: (id: number) => Row): number => Number(execFileSync(process.execPath, ['--expose-gc', '-p', `
  const used = () => (gc(), process.memoryUsage().heapUsed);
  const before = used();
  const rows = Array.from({ length: ${COUNT} }, (_, id) => (${String(make)})(id));
  String((used() - before) / rows.length)`]));

test.for<[string, (id: number) => Row]>([
  ['dates', (id) => ({ id, from: new Date(1e12 + id), to: new Date(2e12 + id), at: new Date(3e12 + id) })],
  ['bigints', (id) => ({ id, counts: Array.from({ length: 50 }, (_, at) => BigInt(id * at)) })],
  ['pairs of numbers', (id) => JSON.parse(JSON.stringify({ id, path: Array.from({ length: 20 }, (_, at) => [at, id]) }))],
  ['points', (id) => JSON.parse(JSON.stringify({ id, path: Array.from({ length: 20 }, (_, at) => ({ x: at + 0.5, y: id + 0.5 })) }))],
  ['empty objects', (id) => JSON.parse(JSON.stringify({ id, cells: Array.from({ length: 20 }, () => ({})) }))],
  ['sets', (id) => ({ id, groups: Array.from({ length: 10 }, (_, at) => new Set([at])) })],
  ['long keys', (id) => JSON.parse(JSON.stringify({ id, seen: { [`${id}`.padEnd(1_000, 'x')]: true } }))],
  ['Japanese text', (id) => ({ id, text: Buffer.from(`${id}${'語'.repeat(500)}`).toString() })],
])('the estimate for a row with %s is close to the memory that it takes', ([, make]) => {
  const ratio = rowBytes(make(COUNT)) / heapBytesOf(make);
  expect(ratio).toBeGreaterThan(0.9);
  expect(ratio).toBeLessThan(1.6);
});
