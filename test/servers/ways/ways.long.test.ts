/** For one topic: `npx vitest run test/servers/ways/ways.long -t 'on partitions > damage'`. */
import { suite } from './suite.js';
import { ways } from './ways.js';

for (const way of ways) if (way.isQuick !== true && way.database === undefined) suite(way);
