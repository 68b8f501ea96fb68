/** `npm run sim -- --world mesh-across --seeds A..B` runs more seeds. */
import { test } from 'vitest';
import { FOLLOWS_ACROSS } from './checks/shown.js';
import { mustHold } from './sweep.js';
import { ABSENT_PEER, MESH_ACROSS } from './worlds.js';

test('an update follows the updates of peers that its author saw in other homes', () =>
  mustHold(11, 21, MESH_ACROSS, [FOLLOWS_ACROSS]));

test('a peer who stays away holds up nobody for good, however short the visits are', () =>
  mustHold(1, 7, ABSENT_PEER, [FOLLOWS_ACROSS]));
