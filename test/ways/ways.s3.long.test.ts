import { cleanup } from 'node-datachannel';
import { afterAll } from 'vitest';
import { suite } from './suite.js';
import { ways } from './ways.js';

// Its threads would keep the process alive.
afterAll(() => cleanup());

for (const way of ways) if (way.database !== undefined) suite(way);
