import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { oneCommit } from '../../host/testing/one-commit.js';
import { finishDeletion, identityOfState } from './deleted-data.js';

let [data, served] = ['', ''];
beforeEach(async () => {
  data = mkdtempSync(join(tmpdir(), 'oxbow-deleted-'));
  await oneCommit(data);
  served = identityOfState(data) ?? '';
  rmSync(join(data, 'app.json'));
});
afterEach(() => rmSync(data, { recursive: true }));

test('a state that a slow deletion of the data folder leaves behind is deleted, and a server starts empty', async () => {
  const finished = finishDeletion(data, served);
  rmSync(join(data, 'log'), { recursive: true });
  expect([await finished, await oneCommit(data)]).toEqual([true, 1]);
});

test('the data stays if only the note of its app was deleted', async () => {
  expect([await finishDeletion(data, served), await oneCommit(data)]).toEqual([false, 2]);
});

test('a state that has taken the place of the served one stays, although it has no log', async () => {
  rmSync(join(data, 'log'), { recursive: true });
  renameSync(join(data, 'state'), join(data, 'former'));
  mkdirSync(join(data, 'state'));
  expect([await finishDeletion(data, served), existsSync(join(data, 'state'))]).toEqual([false, true]);
});
