import { expect, test } from 'vitest';
import type { SpaceId } from '../../../protocol/index.js';
import { DownloadPlan, type Head } from './download-plan.js';

const ROOMS = 'rooms' as SpaceId;

test.each([
  ['the device goes offline', undefined], ["the user's right ends", 'absent'],
] as const)('a space that was empty is missing if it gets a commit, and then %s', (_, laterHead) => {
  let head: Head = 'absent';
  const plan = new DownloadPlan(
    { withFiles: false, checksLeaving: true, stepsMax: 1, headOf: () => head });
  plan.setNames(new Set([ROOMS]));
  plan.storeRead([]);
  for (const step of plan.next(0)) plan.finished(step, { rows: undefined, hasFiles: false }, 0);
  expect(plan.stateOf(ROOMS)).toBe('current');

  head = { history: 'h', csn: 4 };
  plan.headChanged(ROOMS);
  head = laterHead;
  expect([plan.stateOf(ROOMS), plan.isWaiting(ROOMS)]).toEqual(['missing', true]);
});
