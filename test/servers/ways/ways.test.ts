import { isAtLength } from '../../chance.js';
import { suite } from './suite.js';
import { ways } from './ways.js';

for (const way of ways) {
  if (way.isQuick === true) suite(way);
  // At length, the other files of this folder run these ways.
  else if (!isAtLength && way.database === undefined) suite(way, 'one topic');
}
