import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { apply, close, entry, load, opened, put, space } from '../../space/testing/store-calls.js';
import { stateThread } from './state-thread.js';
import { KINDS, openStore } from './testing/file-kinds.js';

test.each(KINDS)('opening an idle space causes no disk sync, and a busy one has its last commit (%s)', async (kind) => {
  const path = mkdtempSync(join(tmpdir(), 'oxbow-load-'));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  const commit = (name: string) => [{ space: space(name), entries: [entry(1, { effects: [put('k', { name })] })] }];
  const store = openStore(kind, { path, applyDelayMs: 600_000 });
  await opened(store);
  await Promise.all([apply(store, 1, commit('idle')), load(store, space('idle'))]);

  const transactions = vi.spyOn(stateThread, 'write').mockClear();
  const applied = apply(store, 2, commit('busy'));
  expect((await load(store, space('idle')))?.rows).toHaveLength(1);
  expect(await load(store, space('new'))).toBeUndefined();
  expect(transactions).not.toHaveBeenCalled();

  expect((await load(store, space('busy')))?.rows).toHaveLength(1);
  expect(transactions).toHaveBeenCalledOnce();
  await applied;
  await close(store);
});
