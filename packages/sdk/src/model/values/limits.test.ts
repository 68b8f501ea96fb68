import { expect, it } from 'vitest';
import { limits } from '../../protocol/index.js';
import * as modelLimits from './limits.js';

it('everything that one execution may write fits into one message', () => {
  const atMost: readonly (readonly [string, number, number])[] = [
    ['a frame has room for any key', modelLimits.keyCharsMax, limits.keyCharsMax],
    [
      'an entry has room for the writes of any execution and for the form of the rows',
      modelLimits.writesMax + 1, limits.effectsPerEntryMax,
    ],
    ['a frame has room for any table name', modelLimits.nameCharsMax, limits.tableCharsMax],
    ['a frame has room for any mutation name', modelLimits.nameCharsMax, limits.nameCharsMax],
    ['the limit of a value keeps a row within the limit of its text', modelLimits.valueUnitsMax, limits.rowCharsMax],
    [
      'an entry has room for the effects beside the body',
      modelLimits.writeUnitsMax + limits.updateCharsMax, limits.entryCharsMax,
    ],
    ['every write is a step', modelLimits.writesMax, modelLimits.stepsMax],
  ];
  for (const [sentence, less, more] of atMost) expect(less, sentence).toBeLessThanOrEqual(more);
});
