import { test } from 'vitest';
import { mustHold } from './sweep.js';
import { PHONE } from './worlds.js';

test('a visible tab saves in time although the leader tab is suspended, frozen or cut off from its storage', () =>
  mustHold(1, 20, PHONE));
