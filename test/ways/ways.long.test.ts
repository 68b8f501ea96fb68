/** For one way or topic: `npx vitest run test/ways/ways.long -t 'on partitions damage'`. */
import { cleanup } from 'node-datachannel';
import { afterAll } from 'vitest';
import { suite } from './suite.js';
import { ways } from './ways.js';

// Its threads would keep the process alive.
afterAll(() => cleanup());

for (const way of ways) if (way.isQuick !== true && way.database === undefined) suite(way);
