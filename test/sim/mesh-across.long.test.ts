/** `npm run sim -- --world mesh-across --seeds A..B` runs more seeds. */
import { test } from 'vitest';
import { FOLLOWS_ACROSS } from './checks/shown.js';
import { mustHold } from './sweep.js';
import { MESH_ACROSS } from './worlds.js';

test('an update follows the updates of peers that its author saw in other homes', () =>
  mustHold(11, 21, MESH_ACROSS, [FOLLOWS_ACROSS]));
