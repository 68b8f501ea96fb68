/** The combinations of ways and topics for which the gate has no time. */
import { suite } from './suite.js';
import { ways } from './ways.js';

for (const way of ways) suite(way, 'extended');
