import type { ReplicaId, SpaceId } from '@oxbow/sdk/internal';
import { expect, test } from 'vitest';
import { SentOutcomes } from './sent-outcomes.js';

const about = (attempt: number) => ({
  transaction: {
    home: 'home' as SpaceId,
    update: { replica: 'ann' as ReplicaId, seq: attempt },
    attempt: `leader/${attempt}`,
  },
  space: 'lent' as SpaceId,
  csn: attempt,
  timestamp: 0,
});

test('a home repeats its last 10,000 outcomes, and forgets those before the last 20,000', () => {
  const sent = new SentOutcomes();
  const answerTo = (attempt: number) => sent.answerTo({ kind: 'vote', ...about(attempt) });
  for (let attempt = 1; attempt <= 20_001; attempt++) sent.note({ kind: 'outcome', ...about(attempt) });
  expect(answerTo(1).kind).toBe('forgotten');
  expect(answerTo(10_002)).toEqual({ kind: 'outcome', ...about(10_002) });
  expect(answerTo(20_001)).toEqual({ kind: 'outcome', ...about(20_001) });
});
