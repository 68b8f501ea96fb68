import { suite } from './suite.js';
import { ways } from './ways.js';

for (const way of ways) if (way.database !== undefined) suite(way);
