import { expect, test } from 'vitest';
import type { Notice } from '../../session/notices.js';
import { withLostWork } from './lost-work.js';

const told = (id: string) => ({ id, notice: { headline: `${id} is gone`, text: 'Why.', isUndone: true } as Notice });

test('several lost changes share one notice, which repeats them in their old order', () => {
  expect(withLostWork([told('b'), told('other'), told('a')], ['a', 'b'])).toMatchObject([
    { ids: ['a', 'b'], notice: { headline: '2 of your changes were lost', text: 'b is gone. a is gone. Why.', isUndone: true } },
    told('other'),
  ]);
  expect(withLostWork([told('a')], ['a'])).toEqual([told('a')]);
});
