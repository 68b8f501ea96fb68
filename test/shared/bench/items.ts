/** Rows that compress about as well as those of a real app: a UUID and 20 random words. */
import { randomUUID } from 'node:crypto';
import { randomFor } from '../../chance.js';
import type { Item } from './bench-app.js';

const WORDS = ('the of and to in is that for it with as on be at by this from or have an they which ' +
  'meeting order invoice customer project review draft budget release ticket comment address ' +
  'monday friday morning office delivery payment contract inspection photo summary question ' +
  'please change check send approve cancel update before after during between without').split(' ');

const random = randomFor('items');

export const newItem = (): Item => ({
  id: randomUUID(),
  v: Array.from({ length: 20 }, () => random.pick(WORDS)).join(' '),
});
