import { expect, test } from 'vitest';
import type { SpaceId } from '../../../protocol/index.js';
import { DownloadPlan, type Head } from './download-plan.js';

const ROOMS = 'rooms' as SpaceId;

test.each([
  ['the device goes offline', undefined], ["the user's right ends", 'absent'],
] as const)('a space that was empty is missing if it gets a commit, and then %s', (_, laterHead) => {
  let head: Head = 'absent';
  const plan = new DownloadPlan(
    { withFiles: false, stepsMax: 1, headOf: () => head });
  plan.setNames(new Set([ROOMS]));
  plan.storeRead([]);
  for (const step of plan.next(0)) plan.finished(step, { rows: undefined, hasFiles: false }, 0);
  expect(plan.stateOf(ROOMS)).toBe('current');

  head = { history: 'h', csn: 4 };
  plan.headChanged(ROOMS);
  head = laterHead;
  expect([plan.stateOf(ROOMS), plan.isWaiting(ROOMS)]).toEqual(['missing', true]);
});

const FIFTH = { history: 'h', csn: 5, at: 50 };

/** A plan whose one space is stored and current. */
function current() {
  let head: Head = FIFTH;
  const plan = new DownloadPlan({ withFiles: false, stepsMax: 1, headOf: () => head });
  plan.setNames(new Set([ROOMS]));
  plan.storeRead([[ROOMS, { rows: FIFTH, files: undefined }]]);
  expect([plan.stateOf(ROOMS), plan.next(0)]).toEqual(['current', []]);
  const tell = (told: Head): void => {
    head = told;
    plan.headChanged(ROOMS);
  };
  return { plan, tell };
}

test('a copy that is ahead of its head is current only while the server that sent it is watched', () => {
  const { plan, tell } = current();
  tell({ history: 'h', csn: 6, at: 60 });
  const rows = { history: 'h', csn: 7, at: 70 };
  for (const step of plan.next(0)) plan.finished(step, { rows, hasFiles: false }, 0);
  expect(plan.stateOf(ROOMS)).toBe('current');
  plan.watchBegan();
  expect(plan.stateOf(ROOMS)).toBe('stored');
});

test('a copy is not current if the app has fetched commits that the head lacks', () => {
  const { plan } = current();
  plan.watchBegan();
  plan.storeCompared([[ROOMS, { rows: { history: 'h', csn: 6, at: 60 }, files: undefined }]]);
  expect([plan.stateOf(ROOMS), plan.next(0)]).toMatchObject(['stored', [{ need: 'rows' }]]);
});

test('a space that has left the list is not checked after a reconnect if another tab has fetched it', () => {
  const { plan, tell } = current();
  plan.setNames(new Set());
  const rows = { history: 'h', csn: 6, at: 60 };
  tell(undefined);
  plan.watchBegan();
  plan.storeCompared([[ROOMS, { rows, files: undefined }]]);
  tell(rows);
  expect(plan.next(0)).toEqual([]);

  tell('absent');
  expect(plan.next(0)).toMatchObject([{ need: 'check' }]);
});

test('a busy space that has left the list is checked ever more rarely, but at once when its right ends', () => {
  const { plan, tell } = current();
  plan.setNames(new Set());
  const checkedAt: number[] = [];
  for (let second = 0; second < 100; second++) {
    const [rows, now] = [{ history: 'h', csn: 6 + second }, second * 1_000];
    tell(rows);
    for (const step of plan.next(now)) {
      checkedAt.push(second);
      plan.finished(step, { rows, hasFiles: false }, now);
    }
  }
  expect(checkedAt).toEqual([0, 2, 6, 14, 30, 62]);
  tell('absent');
  for (const step of plan.next(100_000)) plan.finished(step, { rows: undefined, hasFiles: false }, 0);
  expect(plan.watched).toEqual([]);
});

test('a refusal that crosses the return of the right is soon asked about again', () => {
  const { plan, tell } = current();
  const refused = { rows: undefined, hasFiles: false, refusal: { code: 'access-ended', message: '' } };
  tell('absent');
  const crossing = plan.next(0);
  tell(FIFTH);
  for (const step of crossing) plan.finished(step, refused, 0);
  expect(plan.isWaiting(ROOMS)).toBe(true);
  for (const step of plan.next(0)) plan.finished(step, refused, 0);
  expect([plan.next(0).length, plan.next(4_000).length]).toEqual([0, 1]);
});

test.each([
  ['is on the list', [ROOMS], undefined, 'rows'],
  ['has left the list', [], undefined, 'check'],
  ['was refused', [ROOMS], { code: 'access-ended', message: '' }, 'rows'],
] as const)('a space that %s is asked about if it gets its first rows while its head stays absent', (_, names, refusal, need) => {
  const plan = new DownloadPlan({ withFiles: false, stepsMax: 1, headOf: () => 'absent' });
  plan.setNames(new Set([ROOMS]));
  plan.storeRead([]);
  for (const step of plan.next(0)) plan.finished(step, { rows: undefined, hasFiles: false, refusal }, 0);
  plan.setNames(new Set(names));
  expect(plan.next(5_000)).toEqual([]);

  plan.closed(ROOMS, FIFTH);
  expect(plan.next(5_000)).toMatchObject([{ need }]);
});

test.each([
  ['is not checked if another tab has fetched its head', 6, []],
  ['is checked if the store lacks its head', 5, [{ need: 'check' }]],
] as const)('after a reconnect, a space that has left the list %s', (_, storedCsn, steps) => {
  let head: Head = FIFTH;
  const plan = new DownloadPlan({ withFiles: false, stepsMax: 1, headOf: () => head });
  plan.setNames(new Set([ROOMS]));
  plan.storeRead([[ROOMS, { rows: FIFTH, files: undefined }]]);
  plan.setNames(new Set());

  // The head arrives before the store has been read again.
  plan.watchBegan();
  head = { ...FIFTH, csn: 6 };
  plan.headChanged(ROOMS);
  expect(plan.next(0)).toEqual([]);

  plan.storeCompared([[ROOMS, { rows: { ...FIFTH, csn: storedCsn }, files: undefined }]]);
  expect(plan.next(0)).toMatchObject(steps);
});
