import { expect, test } from 'vitest';
import { totalOf } from '../group/parts/recovery-period.js';
import { recoveryText } from './recovery-doctor.js';

const textAfterEnd = (waiting: number): string =>
  recoveryText({ ...totalOf([{ endsAt: 0, waiting }]), isWaiting: false, unanswered: [] });

test('the status of a recovery says that its counts begin when the server starts', () => {
  expect(textAfterEnd(0)).toContain('Lost updates since the server started: 0 came back');
});

test('the status says that updates which outlast the waiting period need no further step', () => {
  expect(textAfterEnd(1)).toContain('will run shortly');
  expect(textAfterEnd(0)).not.toContain('will run shortly');
});
