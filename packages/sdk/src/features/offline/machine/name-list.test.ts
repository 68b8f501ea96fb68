import { expect, test } from 'vitest';
import type { SpaceId } from '../../../protocol/index.js';
import { NameList } from './name-list.js';

const NAMES = new Set(Array.from({ length: 1_000 }, (_, at) => `{team}/page/${at}`.padEnd(50, '-') as SpaceId));

test.each([
  ['all heads of an edit', Infinity], ['only some heads', 150],
])('watches that break off after %s reach every name in turn', (_, headsMax) => {
  const list = new NameList();
  const told = new Set<SpaceId>();
  for (let watch = 0; watch < 7; watch++) {
    list.want(NAMES);
    for (const turn of [0, 1]) {
      const { edit, add = [] } = list.nextEdit() ?? {};
      const heads = add.slice(0, headsMax).map((space) => [space, 1] as const);
      list.take({ turn, edits: edit, history: 'h', heads, isListed: true, asks: false });
      for (const [space] of heads) told.add(space);
    }
    // A device without a link wants no names.
    list.want(new Set());
    list.reset();
  }
  expect(told.size).toBe(NAMES.size);
});
